"""Decide which variables go into the inventory, and which into the vault."""

from __future__ import annotations

import re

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


def split(service: Service) -> dict[str, str]:
    """Return the settings of a service, and put its other variables into its `secrets`."""
    settings = {}
    for name, value in service.environment.items():
        is_secret = isinstance(value, Filled) or SECRET_NAME.search(name) or SECRET_VALUE.search(value)
        if not re.fullmatch(SETTING, name):
            service.problems.append("environment: write each variable as NAME=value, without a space in the name.")
        elif re.search("[\r\n]", value):
            service.problems.append(f"environment: {name} must be one line. Encode it, for example with base64.")
        elif PLACEHOLDER.search(value) and _has_secret_variable(value):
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
