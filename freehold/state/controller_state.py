"""What only the controller has, as one encrypted text: inventory, vault password, CA, and the record of added hosts."""

import base64
import gzip
import hashlib
import json
import os
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from cryptography.fernet import Fernet, InvalidToken

from freehold.errors import UserError
from freehold.state import service_numbers

FORMAT = "freehold-controller-1"
# Everything else in a state folder can be built again.
STATE = ("pki/ca.crt", "pki/ca.key", "secrets.yml", "hosts.json", service_numbers.FILE, "recovery-sheet.confirmed")
MAX_BYTES = 16 << 20


def _walk(folder: Path) -> Iterator[str]:
    """Yield the files below a folder, without hidden folders such as .git."""
    for parent, folders, names in os.walk(folder, followlinks=True):
        folders[:] = [name for name in folders if not name.startswith(".")]
        yield from (str(Path(parent, name).relative_to(folder)) for name in names)


def _read(folder: Path, names: Iterable[str]) -> dict[str, tuple[int, str]]:
    files, size = {}, 0
    for name in names:
        if (file := folder / name).is_file():
            if (size := size + file.stat().st_size) > MAX_BYTES:
                raise UserError(f"{folder} must have at most {MAX_BYTES >> 20} MB, because every backup contains it.")
            files[name] = (file.stat().st_mode & 0o777, base64.b64encode(file.read_bytes()).decode())
    return files


def collect(inventory: Path, state: Path, passwords: list[bytes]) -> dict[str, Any]:
    """Return mode and content of the files of `inventory` and `state`, and the `passwords` of the vaults."""
    return {
        "inventory": _read(inventory, _walk(inventory)),
        "state": _read(state, STATE),
        "passwords": [base64.b64encode(password).decode() for password in dict.fromkeys(passwords)],
    }


def _cipher(passphrase: str, salt: str) -> Fernet:
    key = hashlib.scrypt(passphrase.encode(), salt=salt.encode(), n=2**14, r=8, p=1, dklen=32)
    return Fernet(base64.urlsafe_b64encode(key))


def encrypt(content: dict[str, Any], passphrase: str) -> str:
    """Return a line with the format, a salt, and the encrypted content."""
    salt = os.urandom(16).hex()
    return f"{FORMAT} {salt} {_cipher(passphrase, salt).encrypt(gzip.compress(json.dumps(content).encode())).decode()}"


def decrypt(text: str, passphrase: str) -> dict[str, Any]:
    """Return the content of such a line.

    Raises:
        UserError: the passphrase is wrong, or the text is damaged.
    """
    words = text.split()
    if len(words) != 3 or words[0] != FORMAT:
        raise UserError("The backup of the controller's state is damaged, or a newer version of Freehold wrote it.")
    try:
        content: dict[str, Any] = json.loads(gzip.decompress(_cipher(passphrase, words[1]).decrypt(words[2])))
    except InvalidToken:
        raise UserError("The passphrase on the recovery sheet does not open this backup.") from None
    return content


def write(folder: Path, files: dict[str, tuple[int, str]]) -> None:
    """Write those of the files that do not exist."""
    for name, (mode, content) in files.items():
        if not (file := folder / name).exists():
            file.parent.mkdir(parents=True, exist_ok=True)
            with os.fdopen(os.open(file, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode), "wb") as opened:
                opened.write(base64.b64decode(content))
