"""The defaults and argument specs of the roles, read once for tests, documentation and secrets."""

from dataclasses import dataclass
from itertools import chain
from pathlib import Path
from typing import Any

import yaml

from freehold import paths

# The first name hides the file from Ansible. It does not repeat the defaults of its role.
FILES = ("meta/variables.yml", "meta/argument_specs.yml")


@dataclass(frozen=True)
class Role:
    """A role's public face."""

    name: str
    path: Path
    specs: str  # the file in its folder
    description: str
    defaults: dict[str, Any]
    options: dict[str, dict[str, Any]]


def roles() -> list[Role]:
    """Return every role that has argument specs, by name."""
    return [read(path) for path in sorted(paths.ROLES.iterdir()) if any((path / file).exists() for file in FILES)]


def _load(file: Path) -> dict[str, Any]:
    """Return the content of a file. Some builds of PyYAML lack the faster parser."""
    return yaml.load(file.read_text(), yaml.CSafeLoader) or {}


def read(path: Path) -> Role:
    """Return the role in a folder, with the options of its first entry point."""
    specs = next(file for file in FILES if (path / file).exists())
    entries = _load(path / specs)["argument_specs"]
    main = next(iter(entries.values()))
    file, options = path / "defaults/main.yml", main.get("options") or {}
    defaults = _load(file) if file.exists() else {}
    if specs == FILES[0]:
        options |= {name: options[name] | {"default": defaults[name]} for name in options.keys() & defaults}
    return Role(
        name=path.name,
        path=path,
        specs=specs,
        description=main.get("short_description", ""),
        defaults=defaults,
        options=options,
    )


def kind(option: dict[str, Any]) -> str:
    """Return the type of an option, such as `list of dict`."""
    elements = option.get("elements")
    return str(option.get("type", "str")) + (f" of {elements}" if elements else "")


def applications() -> list[str]:
    """Return the names of the roles that describe an application instead of a component."""
    return [entry["role"] for entry in _load(paths.ROLES / "topology/meta/main.yml")["dependencies"]]


def rule_files() -> list[Path]:
    """Return the files with the alerts of the platform and of its applications."""
    folders = ("prometheus/files/rules", *(f"{name}/files" for name in applications()))
    return sorted(file for folder in folders for file in paths.ROLES.glob(f"{folder}/*.yml"))


def secrets(*, with_sample: bool = True) -> dict[str, list[str]]:
    """Return the names of all secrets, each with its users.

    Those are the roles' str options with `no_log: true`, and what the services of an application name as their own.
    """
    found: dict[str, list[str]] = {}
    names = applications()
    for role in (role for role in roles() if with_sample or role.name not in names):
        for name, option in role.options.items():
            if option.get("no_log") and option.get("type") == "str":
                found.setdefault(name, []).append(role.name)
        lists = (value for value in role.defaults.values() if role.name in names and isinstance(value, list))
        for service in chain(*lists):
            for name in (*service.get("secrets", []), *service.get("pre_deploy_secrets", [])):
                found.setdefault(name, []).append(service["name"])
    return dict(sorted(found.items()))
