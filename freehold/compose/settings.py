"""Decide which variables go into the inventory, and which into the vault."""

from __future__ import annotations

import re

from freehold.compose.service import Service
from freehold.compose.variables import Filled

SECRET_NAME = re.compile(
    r"PASS|_PWD?\b|SECRET|TOKEN|KEY|SALT|PEPPER|CREDENTIAL|PRIVATE|DSN|WEBHOOK|AUTH\b", re.IGNORECASE
)
SECRET_VALUE = re.compile(r"://[^/\s$]+@|(password|pwd|secret|token|key)=[^\s$]", re.IGNORECASE)
PLACEHOLDER = re.compile(r"\{(gateway|needs\.\w+\.\w+)\}")
COMMANDS = ("entrypoint", "command", "pre_deploy")


def split(service: Service) -> dict[str, str]:
    """Return the settings of a service, and put its other variables into its `secrets`."""
    settings = {}
    for name, value in service.environment.items():
        is_secret = isinstance(value, Filled) or SECRET_NAME.search(name) or SECRET_VALUE.search(value)
        if not re.fullmatch(r"[A-Za-z_][\w.-]*", name, re.ASCII):
            service.problems.append("environment: write each variable as NAME=value, with letters, digits and _.")
        elif re.search("[\r\n]", value):
            service.problems.append(f"environment: {name} must be one line. Encode it, for example with base64.")
        elif PLACEHOLDER.search(value) and _has_secret_variable(value):
            service.problems.append(f"environment: {name} has both a placeholder and a secret. Use two variables.")
        elif value and is_secret and not PLACEHOLDER.search(value):
            service.secrets[name] = str(value)
            if not name.isidentifier():
                service.problems.append(f"environment: rename {name}. Names in the vault have letters, digits and _.")
        else:
            settings[name] = value
    return settings


def _has_secret_variable(text: str) -> bool:
    return isinstance(text, Filled) and any(map(SECRET_NAME.search, text.names))


def check_commands(service: Service) -> None:
    """Report commands with a secret, because the inventory and the hosts' units show them."""
    for key in COMMANDS:
        for text in service.holder(key).texts(key):
            if SECRET_VALUE.search(text) or _has_secret_variable(text):
                service.problems.append(
                    f"{key}: it has a secret, which the inventory would show. Put it in `environment`, and write "
                    "`sh -c 'exec PROGRAM $$NAME'`."
                )
