"""Generate a random value for each secret that a role needs, in the state folder of a lab or of Vagrant's machines.

Other inventories have their secrets in a vault.
"""

import re
import secrets
import string
from collections.abc import Mapping
from pathlib import Path

import yaml

from freehold import files, paths
from freehold.state import specs
from freehold.state.state_folders import lab_of

# 190 bits. Letters and digits alone: programs take a word that begins with a hyphen for an option.
LENGTH, CHARACTERS = 32, string.ascii_letters + string.digits
HEAD = "# Created by the commands `up` and `secrets`. The running system uses these values, so do not change them here."


def file(inventory: str) -> Path | None:
    """Return the file with an inventory's secrets, or None if they are in a vault.

    An inventory with a state.yml describes hosts on this machine, and the file is in their state folder. See
    ansible/plugins/inventory/lab_state.py.
    """
    source = paths.inventory(inventory) / "state.yml"
    if not source.exists():
        return None
    return lab_of(source.parent, yaml.safe_load(source.read_text())).state / "secrets.yml"


def random_text() -> str:
    """Return a new password."""
    return "".join(secrets.choice(CHARACTERS) for _ in range(LENGTH))


def random_values(*, with_sample: bool = True) -> dict[str, str]:
    """Return a random value for every secret."""
    return {name: random_text() for name in specs.secrets(with_sample=with_sample)}


class _Literal(yaml.SafeDumper):
    """Marks the texts that Ansible would take for templates."""

    def text(self, value: str) -> yaml.Node:
        """Return the node of a text."""
        # After the header #jinja2:, any characters can start an expression.
        is_template = re.search("{[{%#]|^#jinja2:", value)
        return self.represent_scalar("!unsafe", value) if is_template else self.represent_str(value)


_Literal.add_representer(str, _Literal.text)


def as_yaml(values: Mapping[str, object]) -> str:
    """Return the content of a vault from which Ansible reads exactly these values."""
    return yaml.dump(dict(values), Dumper=_Literal, default_flow_style=False, allow_unicode=True)


def for_vault(inventory: str) -> str:
    """Return new secrets as YAML, each with what uses it, for the vault of an inventory."""
    vault = f"inventories/{inventory}/group_vars/all/vault.yml"
    users = specs.secrets()
    lines = [f'{name}: "{value}"  # {", ".join(users[name])}' for name, value in random_values().items()]
    head = (
        "# New random secrets, which are not stored anywhere. Use ansible-vault to add those that are missing in "
        f"{vault}. Keep the existing ones."
    )
    return "\n".join(["---", head, *lines, ""])


def generate(path: Path) -> list[str]:
    """Add what is missing to the secrets file, keep what is there, and return the names that were added."""
    known: dict[str, str] = (yaml.safe_load(path.read_text()) or {}) if path.exists() else {}
    missing = {name: value for name, value in random_values().items() if name not in known}
    if not missing:
        return []
    files.replace(path, f"---\n{HEAD}\n{yaml.safe_dump(known | missing)}", files.PRIVATE)
    return list(missing)


def generate_for_new_lab(inventory: str) -> None:
    """Give a lab that was never built its secrets. A check of its inventory would report each as missing."""
    if (path := file(inventory)) and not path.exists() and not (path.parent / "pki").exists():
        generate(path)
