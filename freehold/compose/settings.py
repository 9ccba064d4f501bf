"""Decide which variables go into the inventory, and which into the vault."""

from __future__ import annotations

import json
import re
from contextlib import suppress

from freehold.compose.filled import Filled
from freehold.compose.service import Service
from freehold.model.service import SETTING
from freehold.operations.services import service_secrets

SECRET_NAME = re.compile(
    r"PASS|_PWD?\b|SECRET|TOKEN|KEY|SALT|PEPPER|CREDENTIAL|PRIVATE|DSN|WEBHOOK|AUTH\b", re.IGNORECASE
)
SECRET_VALUE = re.compile(r"://[^/\s$]+@|(password|pwd|secret|token|key)=[^\s$]", re.IGNORECASE)
PLACEHOLDER = re.compile(r"\{(gateway|needs\.\w+\.\w+)\}")
COMMANDS = ("entrypoint", "command", "pre_deploy")
IN_COMMAND = (
    "it has a secret, which the inventory would show. Put it in `environment`, and write `sh -c 'exec PROGRAM $$NAME'`."
)


def split(service: Service) -> dict[str, str]:
    """Return the settings of a service, and put its other variables into its `secrets`."""
    settings = {}
    for name, given in service.environment.items():
        looks_secret = SECRET_NAME.search(name) or SECRET_VALUE.search(given) or _has_secret_variable(given)
        # The vault has no names such as spring.profiles.active.
        is_secret = looks_secret or (isinstance(given, Filled) and re.fullmatch(service_secrets.NAME, name))
        value = _one_line(given)
        if not re.fullmatch(SETTING, name):
            service.problems.append("environment: write each variable as NAME=value, without a space in the name.")
        elif re.search("[\r\n]", value):
            service.problems.append(f"environment: {name} must be one line. Mount it as a file, or encode it.")
        elif PLACEHOLDER.search(value) and _has_secret_variable(given):
            service.problems.append(f"environment: {name} has both a placeholder and a secret. Use two variables.")
        elif value and is_secret and not PLACEHOLDER.search(value):
            service.secrets[name] = str(value)
            if not re.fullmatch(service_secrets.NAME, name):
                service.problems.append(
                    f"environment: rename {name}, because names in the vault have up to 100 letters, digits and _. "
                    "If it is no secret, write its value into `environment`."
                )
            elif len(value.encode()) > service_secrets.MAX_BYTES:
                service.problems.append(f"environment: {name} must have at most {service_secrets.MAX_BYTES} bytes.")
        else:
            settings[name] = value
    return settings


def _one_line(value: str) -> str:
    """Return a value without the line ends that mean nothing: the last one of a block of YAML, and those in JSON."""
    value = value.rstrip("\n")
    if "\n" in value:
        with suppress(ValueError, RecursionError):
            json.loads(value)
            return re.sub(r"\s*\n\s*", " ", value)
    return value


def _has_secret_variable(text: str) -> bool:
    return isinstance(text, Filled) and any(map(SECRET_NAME.search, text.names))


def hide_scripts(service: Service) -> None:
    """Move the script of `sh -c` to the vault if it has a secret. Ask about one that the file itself shows."""
    entry = service.entry
    for key in COMMANDS:
        words, texts = entry.get(key, []), service.holder(key).texts(key)
        has_variable = any(map(_has_secret_variable, texts))
        if not has_variable and not any(map(SECRET_VALUE.search, texts)):
            continue
        start = [*(entry.get("entrypoint", []) if key == "command" else ()), *words][:-1]
        is_script = re.fullmatch(r"(\S*/)?(ba|a|da)?sh( -\w+)* -\w*c", " ".join(start).removeprefix("env "))
        if is_script and 0 < len(words[-1].encode()) <= service_secrets.MAX_BYTES:
            name = f"{key.upper()}_SCRIPT"
            service.secrets[name] = str(words[-1])
            entry[key] = [*words[:-1], f". /run/secrets/{name}"]
        elif any(isinstance(text, Filled) for text in texts):
            service.problems.append(f"{key}: {IN_COMMAND}")
        elif service.previous.get(key) != words:
            service.questions.append(f"Write the {key} of {service.key} into the inventory, with the secret in it?")


def check_commands(service: Service) -> None:
    """Report commands with a secret, because the inventory and the hosts' units show them."""
    for key in COMMANDS:
        for text in service.holder(key).texts(key):
            if SECRET_VALUE.search(text) or _has_secret_variable(text):
                service.problems.append(f"{key}: {IN_COMMAND}")
