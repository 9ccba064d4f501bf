"""The files and names that a Compose file's author wrote. Errors never show a file's content."""

import codecs
import hashlib
import re
from pathlib import Path

from freehold.errors import UserError

MAX_BYTES = 2**20
MAX_NAME = 40


def read_text(file: Path, *, is_yaml: bool = False) -> str:
    """Return the text of a file without its BOM. Like Compose, it accepts UTF-16 only for YAML."""
    if not file.is_file():  # a pipe or a device would never end
        raise UserError(f"{file} does not exist, or is not a file.")
    try:
        with file.open("rb") as opened:
            content = opened.read(MAX_BYTES + 1)
        if len(content) > MAX_BYTES:
            raise UserError(f"{file} is too large. The limit is 1 MiB.")
        is_wide = is_yaml and content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        return content.decode("utf-16" if is_wide else "utf-8-sig")
    except OSError as error:
        raise UserError(f"Cannot read {file}: {error.strerror}.") from None
    except UnicodeError:
        raise UserError(f"{file} must be a text in UTF-8.") from None


def slug(text: str) -> str:
    """Return a text in the letters that names of services may have."""
    return re.sub("[^a-z0-9]+", "-", text.lower()).strip("-")


def short_name(project: str, *parts: str) -> str:
    """Return the name of a service or a volume. One that is too long keeps the project's, and gets a checksum."""
    name = slug("-".join((project, *parts)))
    start = name[: max(len(project), MAX_NAME - 7)].rstrip("-")
    return name if len(name) <= MAX_NAME else f"{start}-{hashlib.sha256(name.encode()).hexdigest()}"[:MAX_NAME]
