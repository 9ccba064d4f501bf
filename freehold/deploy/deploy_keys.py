"""An SSH key with which a CI job can deploy one service on the controller, and do nothing else.

The SSH server runs `main` for such a key, whatever command the client asks for.
"""

import os
import re
import shlex
import sys
import tempfile
from pathlib import Path
from typing import IO

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import load_ssh_public_key

from freehold import paths
from freehold.connect import playbooks
from freehold.errors import UserError, WrongValueError
from freehold.terminal.progress import notes

ENTRY_POINT = "freehold.deploy_keys"
MAX_GB, CHUNK_BYTES = 4, 1 << 20
HOW = "Send the image: podman save --format oci-archive IMAGE | ssh USER@CONTROLLER deploy"


def _public_key(file: Path) -> str:
    """Return the type and the key, without its comment."""
    try:
        key = " ".join(file.read_text(encoding="utf-8-sig").split()[:2])
        load_ssh_public_key(key.encode())
    except OSError, ValueError, UnsupportedAlgorithm:
        raise WrongValueError("key", f"must be the .pub file that ssh-keygen writes (it is {file})") from None
    return key


def line(inventory: str, services: str, file: Path) -> str:
    """Return the line for authorized_keys. `services` has commas between names that share an image."""
    key = _public_key(file)
    for name in services.split(","):
        playbooks.service(inventory, name)
    kept = {name: os.environ[name] for name in (paths.PASSWORD_FILE, "FREEHOLD_LAB") if name in os.environ}
    variables = [f"{name}={value}" for name, value in kept.items()]
    command = ["env", "-C", str(paths.project()), *variables, sys.executable, "-m", ENTRY_POINT, inventory, services]
    if unusable := next((word for word in command if re.search(r"[\\\r\n]", word)), ""):
        raise UserError(f"authorized_keys cannot have a path with a backslash or a line end (it is {unusable}).")
    quoted = shlex.join(command).replace('"', '\\"')
    return f'restrict,command="{quoted}" {key} deploys {services} in {inventory}'


def _save(source: IO[bytes], target: IO[bytes]) -> None:
    while chunk := source.read(CHUNK_BYTES):
        target.write(chunk)
        if target.tell() > MAX_GB << 30:
            raise UserError(f"An image must have at most {MAX_GB} GB.")
    if not target.tell():
        raise UserError(f"No image arrived. {HOW}")
    target.flush()


def receive(inventory: str, services: str) -> None:
    """Deploy the archive on the standard input. With a name instead, a job could run another service's image."""
    asked = os.environ.get("SSH_ORIGINAL_COMMAND", "").split()
    if asked not in (["deploy"], ["deploy", "--canary"]):
        raise UserError(f"This key can only deploy {services}. {HOW}")
    os.environ["FREEHOLD_OPERATOR"] = "deploy-key"
    os.environ["PATH"] = f"{Path(sys.executable).parent}:{os.environ.get('PATH', '')}:/usr/sbin:/sbin"
    with tempfile.NamedTemporaryFile(dir="/var/tmp", suffix=".tar") as archive:  # /tmp is often in memory
        _save(sys.stdin.buffer, archive)
        image = {"image": services.partition(",")[0], "archive": archive.name}
        playbooks.play(inventory, "deploy", variables={"service": services, "canary": "--canary" in asked, **image})


def main() -> int:
    """Deploy to the inventory and services that the arguments name, and return the exit status."""
    try:
        receive(*sys.argv[1:])
    except UserError as error:
        notes.print(str(error))
        return error.status
    return 0
