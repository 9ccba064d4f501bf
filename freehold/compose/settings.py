"""Decide which variables go into the inventory, and which into the vault."""

import hashlib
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
IN_COMMAND = (
    "it has a secret, which the inventory would show. Put it in `environment`, and write `sh -c 'exec PROGRAM $$NAME'`."
)


def split(service: Service) -> dict[str, str]:
    """Return the settings of a service, and put its other variables into its `secrets`.

    A value of several lines becomes an item of the entry's `files`. So does a secret with a name that the vault
    lacks, such as db.password.
    """
    settings = {}
    for name, value in service.environment.items():
        looks_secret = SECRET_NAME.search(name) or SECRET_VALUE.search(value) or _has_secret_variable(value)
        # The vault has no names such as spring.profiles.active.
        is_secret = looks_secret or (isinstance(value, Filled) and re.fullmatch(service_secrets.NAME, name))
        stored = _in_vault(name)
        if not re.fullmatch(SETTING, name):
            service.problems.append("environment: write each variable as NAME=value, without a space in the name.")
        elif re.search("[\r\n]", value) and PLACEHOLDER.search(value):
            service.problems.append(f"environment: {name} must be one line. Encode it, for example with base64.")
        elif PLACEHOLDER.search(value) and _has_secret_variable(value):
            service.problems.append(f"environment: {name} has both a placeholder and a secret. Use two variables.")
        elif value and is_secret and not PLACEHOLDER.search(value):
            service.secrets[stored] = str(value)
            if not re.fullmatch(service_secrets.NAME, stored):
                service.problems.append(
                    f"environment: rename {name}, because it looks like a secret, and names in the vault have up to "
                    "100 letters, digits and _."
                )
            elif len(value.encode()) > service_secrets.MAX_BYTES:
                service.problems.append(f"environment: {name} must have at most {service_secrets.MAX_BYTES} bytes.")
        else:
            settings[name] = value
        if re.search("[\r\n]", value) or (stored != name and stored in service.secrets):
            body = {"secret": stored} if stored in service.secrets else {"content": settings.pop(name, "")}
            service.entry.setdefault("files", []).append({"path": f"/run/variables/{name}", "variable": name, **body})
    return settings


def _in_vault(name: str) -> str:
    """Return the name of a variable in the vault. One with dots or hyphens gets a checksum instead."""
    if re.fullmatch(service_secrets.NAME, name) or not re.fullmatch(r"[A-Za-z_][\w.-]{0,80}", name, re.ASCII):
        return name
    return f"FILE_{re.sub('[.-]', '_', name).upper()}_{hashlib.sha256(name.encode()).hexdigest()[:6].upper()}"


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
