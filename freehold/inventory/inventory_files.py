"""The files of an inventory that Ansible reads, and where their YAML is wrong."""

import json
import os
import subprocess
from contextlib import suppress
from pathlib import Path

import yaml

from freehold import paths
from freehold.connect import playbooks
from freehold.inventory.vault import ENCRYPTED

YAML = (".yml", ".yaml", ".json")
VARIABLES = ("group_vars", "host_vars")


def of(folder: Path) -> dict[str, Path]:
    """Return the files with hosts and with variables, by their names in the inventory."""
    below = (
        Path(parent, name)
        for top in VARIABLES
        for parent, _, names in os.walk(folder / top, followlinks=True)
        for name in names
    )
    found = {str(file.relative_to(folder)): file for file in sorted([*folder.glob("*"), *below])}
    return {
        name: file
        for name, file in found.items()
        if file.suffix in (*YAML, ".ini", "") and "/." not in f"/{name}" and not name.endswith("~") and file.is_file()
    }


def yaml_error(folder: Path, *, decrypt: bool) -> str:
    """Return the file, the line and the cause of the first error in the YAML of an inventory, or nothing."""
    for name, file in of(folder).items():
        if file.suffix not in YAML and (file.suffix or not name.startswith(VARIABLES)):
            continue  # hosts can also be in INI
        try:
            content = file.read_bytes()
            if decrypt and content.startswith(ENCRYPTED):
                content = _decrypted(file)
            # Ansible tries JSON first, which may be indented with tabs.
            with suppress(ValueError):
                json.loads(content)
                continue
            yaml.compose(content, yaml.CBaseLoader)
        except OSError:
            continue
        except yaml.YAMLError as error:
            return f"{paths.short(file)}, {_described(error, content)}"
    return ""


def _decrypted(file: Path) -> bytes:
    """Return the content of a vault, or nothing without its password."""
    command, env = ["ansible-vault", "decrypt", "--output", "-", str(file)], playbooks.environment()
    return subprocess.run(command, input=b"", capture_output=True, check=False, env=env, cwd=paths.project()).stdout


def _described(error: yaml.YAMLError, content: bytes) -> str:
    """Return the place and the cause. The error's own text can quote the line, which may have a password."""
    if not (isinstance(error, yaml.MarkedYAMLError) and error.problem_mark):
        line = content[: getattr(error, "position", 0)].count(b"\n") + 1
        return f"line {line}: invalid YAML. It must be a text in UTF-8 without control characters."
    line, start = error.problem_mark.line + 1, error.context_mark.line + 1 if error.context_mark else 0
    begun = f" ({error.context}, from line {start})" if 0 < start != line else ""
    return f"line {line}: invalid YAML: {error.problem}{begun}."
