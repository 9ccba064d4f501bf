"""Where an inventory keeps what belongs to its hosts alone: the CA's key, pinned host keys, secrets, artifacts."""

import hashlib
import os
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import jinja2.sandbox
import yaml

from freehold.lab import Lab, lab_name

VARIABLE = "topology_state_dir"
# The inventories whose hosts Freehold creates on this machine.
LAB_INVENTORY, VAGRANT_INVENTORY = "lab", "vagrant"
# The most characters that a lab's name leaves to a suffix.
KEPT_CHARACTERS = 24


class _Loader(yaml.SafeLoader):
    """Reads variables without what `!vault` and other tags of Ansible hide."""


_Loader.add_multi_constructor("!", lambda _loader, _suffix, _node: "")


def lab_of(inventory: Path, settings: Mapping[str, Any]) -> Lab:
    """Return the lab whose state folder an inventory uses, by the settings of its state.yml (the plugin lab_state)."""
    name = str(settings.get("lab") or lab_name())
    if settings.get("inventory") in {None, "", inventory.name}:
        return Lab(name)
    own = hashlib.sha256(f"{name}/{inventory.name}".encode()).hexdigest()[:6]
    return Lab(f"{name[:KEPT_CHARACTERS]}-{own}")


def lab_in(inventory: Path) -> Lab:
    """Return the lab of an inventory with a state.yml."""
    return lab_of(inventory, _read(inventory / "state.yml"))


def state_folder(inventory: Path) -> Path | None:
    """Return an inventory's state folder as its files name it, without Ansible, whose plugins may ask a cloud."""
    if (inventory / "state.yml").exists():
        return lab_in(inventory).state
    for variables in _variables(inventory):
        if template := variables.get(VARIABLE):
            return _rendered(str(template), inventory)
    return None


def sharing(inventory: Path) -> list[str]:
    """Return the names of the inventories in the same parent folder that have the same state folder."""
    inventory = inventory.resolve()
    own = state_folder(inventory)
    others = (path for path in sorted(inventory.parent.iterdir()) if path.is_dir() and path != inventory)
    return [path.name for path in others if own is not None and state_folder(path) == own]


def warning(inventory: Path) -> str:
    """Return what to tell the user of an inventory that shares its state folder, or an empty text."""
    others = sharing(inventory)
    if not others:
        return ""
    return (
        f"The inventories {', '.join([inventory.name, *others])} share the state folder "
        f"{state_folder(inventory.resolve())}, and therefore the CA, so a host of one can "
        "impersonate a host of another. "
        "docs/reference/inventory.md#the-state-folder shows how to separate them."
    )


def _variables(inventory: Path) -> Iterator[dict[str, Any]]:
    """Yield the variables of all hosts, file by file, those that win first."""
    folder = inventory / "group_vars"
    for file in [*sorted((folder / "all").glob("*.yml"), reverse=True), folder / "all.yml"]:
        if file.exists():
            yield _read(file)


def _read(file: Path) -> dict[str, Any]:
    """Return a file's variables, or none if it is encrypted or invalid. Ansible reports invalid files."""
    try:
        found = yaml.load(file.read_text(encoding="utf-8"), _Loader)  # noqa: S506  (a safe loader)
    except yaml.YAMLError:
        return {}
    return found if isinstance(found, dict) else {}


def _rendered(template: str, inventory: Path) -> Path | None:
    environment = jinja2.sandbox.SandboxedEnvironment(undefined=jinja2.StrictUndefined)
    environment.filters |= {"basename": os.path.basename, "dirname": os.path.dirname}
    try:
        return Path(os.path.normpath(environment.from_string(template).render(inventory_dir=str(inventory))))
    except jinja2.TemplateError:
        return None
