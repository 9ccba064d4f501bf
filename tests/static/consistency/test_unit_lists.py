"""Preflight, updates and `freehold status` know every server that the roles install."""

import re
from fnmatch import fnmatch
from typing import Any

import pytest
import yaml
from jinja2 import Environment

from freehold import paths
from freehold.model import components
from freehold.operations.monitoring import status

UNIT_FILE = re.compile(r"""src'?: '?([\w.-]+)'?,\s+'?dest'?: '?/etc/systemd/system/([\w@-]+\.service)(\.d/)?""")
# They listen on no port, and must keep working while an update stops the others.
UNTOUCHED = {"claim-address.service", "elastic-ip.service", "freehold-wal@.service"}
# Roles adjust them, but they are no part of the platform.
DEBIAN = {"apt-daily-upgrade.service"}
# They open no port themselves, and follow a unit that is listed.
FOLLOWERS = {"announce-address.service", "edge-canary.service", "freehold-check@.service", "waf-audit.service"}
# `freehold status` shows these only after they have failed.
AUXILIARY = ("*-answers.service", "*-exporter.service", "host-figures.service")


def installed() -> list[str]:
    """Return the services that roles write or adjust, and that keep running."""
    found = {"openbao.service"}  # its path is a variable
    for file in (*paths.ROLES.glob("*/vars/main.yml"), *paths.ROLES.glob("*/tasks/*.yml")):
        for template, unit, is_drop_in in UNIT_FILE.findall(file.read_text(encoding="utf-8")):
            text = (file.parents[1] / "templates" / template).read_text(encoding="utf-8")
            if is_drop_in or "Type=oneshot" not in text:
                found.add(unit)
    return sorted(found - UNTOUCHED - FOLLOWERS - DEBIAN)


def playbook(file: str) -> list[dict[str, Any]]:
    """Return the plays of a playbook."""
    return list(yaml.safe_load((paths.HOME / "ansible" / file).read_text(encoding="utf-8")))


def test_the_search_finds_units_of_every_form() -> None:
    assert {"edge-dns.service", "grafana.service", "patroni.service", "valkey-own@.service"} <= set(installed())


def test_preflight_takes_no_server_of_the_platform_for_a_stranger() -> None:
    """Otherwise a second `freehold up` stops at a port that the platform itself uses."""
    given = playbook("preflight.yml")[0]["vars"] | {"topology_components": {"stop_order": components.stop_order()}}
    jinja = Environment()  # noqa: S701
    jinja.filters["flatten"] = lambda lists: [one for inner in lists for one in inner]
    own = re.compile(jinja.from_string(given["__preflight_own_units"]).render(given))
    assert [unit for unit in installed() if not own.match(unit.replace("@", "@one"))] == []
    assert [unit for unit in ("nginx.service", "pdns.service", "postgresql@17-main.service") if own.match(unit)] == []


def test_an_update_stops_every_server() -> None:
    patterns = [pattern for stage in components.stop_order() for pattern in stage]
    assert [unit for unit in installed() if not any(fnmatch(unit, pattern) for pattern in patterns)] == []


@pytest.mark.parametrize("unit", installed())
def test_status_shows_every_server(unit: str) -> None:
    patterns = [*(one.partition(":")[0] for one in status.SHOWN_UNITS.split(",")), *AUXILIARY]
    assert any(fnmatch(unit, pattern) for pattern in patterns)


def test_site_runs_each_component_on_its_groups() -> None:
    """Patterns of plays cannot come from `topology_components`, because validate.yml reads them as text."""
    found: dict[str, set[str]] = {}
    for play in playbook("site.yml")[1:-1]:
        hosts = [play["hosts"]] if isinstance(play["hosts"], str) else play["hosts"]
        for role in play.get("roles", []):
            found.setdefault(role["role"], set()).update(one for one in hosts if not one.startswith("!"))
    stated = {name: set(component.groups) for name, component in components.COMPONENTS.items() if name in found}
    assert stated == {name: groups for name, groups in found.items() if name not in ("backup", "firewall", "pki")}
