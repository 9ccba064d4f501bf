"""Change values in the file with an inventory's secrets. Comments and all other values stay as they are written."""

import json
import os
import re
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from freehold import files, paths
from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.state import secrets

ENCRYPTED = b"$ANSIBLE_VAULT"
# In the project. Hold it from reading a vault until you have changed it.
LOCK = ".state/locks/vault"


def file_of(inventory: str) -> Path:
    """Return the file with an inventory's secrets."""
    return (secrets.file(inventory) or paths.inventory(inventory) / "group_vars/all/vault.yml").resolve()


def password_file(inventory: str) -> Path:
    """Return the file with the password of an inventory's vault, or the place for a new one."""
    return Path(os.environ.get(paths.PASSWORD_FILE) or paths.vault_password(inventory)).expanduser()


def _values(text: str) -> dict[str, Any]:
    """Return the variables of a text. Every value that is no list or mapping is a text, whatever its tag."""
    found = yaml.load(text, yaml.BaseLoader) or {}  # noqa: S506  (this loader builds only texts, lists and mappings)
    if not isinstance(found, dict):
        raise yaml.YAMLError("it has no variables")
    return found


def _written(value: object) -> str:
    text = json.dumps(value, ensure_ascii=False)
    return f"!unsafe {text}" if re.search("{[{%#]", text) else text


def changed(text: str, values: Mapping[str, object]) -> str:
    """Return a YAML text with these variables set, and without those that are None.

    Raises:
        YAMLError: the text has a form that this cannot change.
    """
    wanted = {name: value for name, value in (_values(text) | dict(values)).items() if value is not None}
    top = yaml.compose(text, yaml.BaseLoader)
    entries = top.value if isinstance(top, yaml.MappingNode) else []
    for key, node in reversed(entries):
        if key.value in values:
            value, last = values[key.value], node
            # A block ends where the next entry begins, after the comments of that one.
            while isinstance(last, yaml.CollectionNode) and not last.flow_style:
                last = last.value[-1][1] if isinstance(last, yaml.MappingNode) else last.value[-1]
            end = len(text[: last.end_mark.index].rstrip())
            if value is None:
                text = text[: key.start_mark.index] + text[end:].partition("\n")[2]
            else:
                text = f"{text[: key.end_mark.index]}: {_written(value)}{text[end:]}"
    known = {key.value for key, _ in entries}
    added = [f"{name}: {_written(value)}\n" for name, value in values.items() if name in wanted and name not in known]
    text = "".join([text if text.endswith("\n") else f"{text}\n", *added])
    if _values(text) != wanted:
        raise yaml.YAMLError("other values would change")
    return text


class Vault:
    """The file, which may be encrypted with ansible-vault."""

    def __init__(self, inventory: str) -> None:
        self.file = file_of(inventory)
        if not self.file.is_file():
            raise UserError(f"{paths.short(self.file)} does not exist. It must have the secrets of the environment.")
        content = self.file.read_bytes()
        self.is_encrypted = content.startswith(ENCRYPTED)
        content = self._ansible("decrypt", content) if self.is_encrypted else content
        try:
            self._text = content.decode("utf-8-sig")
            self.values = _values(self._text)
        except UnicodeError, yaml.YAMLError:
            # The error would quote secrets.
            raise UserError(f"{paths.short(self.file)} must have variables in YAML, encoded in UTF-8.") from None

    def _ansible(self, action: str, content: bytes) -> bytes:
        command, env = ["ansible-vault", action, "--output", "-"], playbooks.environment()
        done = subprocess.run(command, input=content, capture_output=True, check=False, env=env, cwd=paths.project())
        if done.returncode:
            raise UserError(f"{paths.short(self.file)}: {done.stderr.decode(errors='replace').strip()}")
        return done.stdout

    def change(self, values: Mapping[str, object]) -> None:
        """Set these variables, and remove those that are None. The file has all changes or none."""
        try:
            text = changed(self._text, values)
        except yaml.YAMLError:
            raise UserError(
                f"{paths.short(self.file)} cannot be changed. Write each variable on a line of its own, as NAME: "
                "VALUE, without anchors and without `...` at the end."
            ) from None
        content = self._ansible("encrypt", text.encode()) if self.is_encrypted else text
        files.replace(self.file, content, files.PRIVATE)
        self._text, self.values = text, _values(text)
