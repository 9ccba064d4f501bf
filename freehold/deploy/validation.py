"""Check the inventory as it would be after a deploy, before any image is built."""

from pathlib import Path
from tempfile import TemporaryDirectory

from freehold.compose import record
from freehold.compose.plan import Plan
from freehold.connect import playbooks
from freehold.state import secret_versions, secrets

# No rule depends on the content of an image.
DIGEST = f"sha256:{'0' * 64}"


def variables(plan: Plan) -> dict[str, object]:
    """Return the secrets of services as the deploy will store them. The check needs only their names."""
    versions = [secret_versions.Secret(1, secret_versions.GIVEN, "", "", "hidden").stored()]
    stored = {service: dict.fromkeys(names, versions) for service, names in plan.secret_names.items()}
    return {secret_versions.VARIABLE: stored}


def problems(inventory: str, plan: Plan) -> list[str]:
    """Return the reasons why `freehold validate` would refuse the entries of a plan. The inventory stays."""
    secrets.generate_for_new_lab(inventory)
    file = record.file_of(inventory)
    entries = [one.entry | {"image": f"{plan.project}@{DIGEST}"} for one in plan.applications]
    with TemporaryDirectory() as folder:
        copy = Path(folder, file.name)
        if file.exists():
            copy.write_bytes(file.read_bytes())
        with record.changed(copy, plan.project, entries, {}):
            more = playbooks.extra_variables(variables(plan))
            answers = playbooks.answers(inventory, "all", "validate", "-e", f"@{copy}", *more)
    messages = (str(one.get("msg")) for one in answers.values() if one.get("failed"))
    return list(dict.fromkeys(line.removeprefix("services: ") for one in messages for line in one.splitlines()))
