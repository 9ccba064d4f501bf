"""A deploy skips the tags of site.yml that its changes do not affect."""

import re

import yaml

from freehold.model import effects
from freehold.model.needs import KINDS
from tests import ROOT

PLAYS = yaml.safe_load((ROOT / "ansible/site.yml").read_text("utf-8"))
TAGS = {
    role["role"]: {*play.get("tags", []), *role.get("tags", [])} for play in PLAYS for role in play.get("roles", [])
}
OF_ENTRIES = re.compile(r"topology_(entries|services|needs|all_buckets|bucket_keys|own_valkeys|tcp)\b|service_secrets")


def test_the_parts_are_the_tags():
    tags = {tag for play in PLAYS for tag in play.get("tags", [])}.union(*TAGS.values())
    assert tags - {"always"} == effects.PARTS
    assert {part for kind in KINDS.values() for part in kind.applied_by or ()} <= effects.PARTS


def test_no_role_that_deploys_always_skip_depends_on_entries():
    files = (
        file
        for role, tags in TAGS.items()
        if "platform" in tags
        for folder in ("defaults", "tasks", "templates", "vars")
        for file in (ROOT / "roles" / role / folder).glob("*.*")
    )
    # The first has only rules, which a deploy validates. The second pushes archives, which no Compose project has.
    expected = {"roles/base/vars/main.yml", "roles/registry/vars/main.yml"}
    assert {str(file.relative_to(ROOT)) for file in files if OF_ENTRIES.search(file.read_text("utf-8"))} == expected
