"""Turn mounted settings, `configs` and `secrets` into the `files` of an entry."""

import base64
import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Any

from freehold.compose.read import mounts
from freehold.compose.read.fields import Fields
from freehold.compose.read.service import Service
from freehold.errors import UserError
from freehold.model.files import MAX_FILES, MAX_MB

MAX_BYTES = MAX_MB * 2**20
LIMIT = f"A service can get {MAX_FILES} files with {MAX_MB} MB together"


@dataclass(frozen=True)
class File:
    """A file of a container. `folder` is the mounted folder that it is in."""

    path: str
    content: bytes
    mode: str = "0644"
    folder: str = ""


def text_of(content: bytes) -> str | None:
    """Return a file's text, or None if it is binary."""
    try:
        return None if b"\0" in content else content.decode()
    except UnicodeError:
        return None


def below(folder: Path) -> list[Path]:
    """Return the files of a folder. It stops after one more than a service can have."""

    def walk() -> Iterator[Path]:
        for top, folders, names in os.walk(folder):
            folders[:] = sorted(set(folders) - {".git", "__pycache__"})
            yield from (
                Path(top, name) for name in sorted(set(names) - {".gitkeep", ".keep", ".gitignore", ".DS_Store"})
            )

    return list(islice(walk(), MAX_FILES + 1))


def is_too_large(source: Path) -> bool:
    """Return whether a file or a folder exceeds the limits."""
    found = below(source) if source.is_dir() else [source]
    return len(found) > MAX_FILES or sum(one.stat().st_size for one in found if one.is_file()) > MAX_BYTES


def may_read(service: Service, key: str, path: Path) -> bool:
    """Return whether a path is inside the project, or granted. Otherwise the plan prints the grant."""
    service.files.append((key, real := Path(os.path.realpath(path))))
    return service.document.boundary.is_open(real)


def _content(service: Service, key: str, file: Path) -> bytes | None:
    name = service.document.boundary.name(file)
    if not file.is_file():  # a pipe or a device would never end
        service.problems.append(f"{key}: {name} does not exist, or is not a file. Create it.")
    elif is_too_large(file):
        service.problems.append(f"{key}: {name} is too large. {LIMIT}. Copy it into the image.")
    else:
        try:
            return file.read_bytes()
        except OSError as error:
            raise UserError(f"Cannot read {file}: {error.strerror}.") from None
    return None


def of_mount(service: Service, mount: mounts.Mount) -> list[File]:
    """Return a mounted file, or the files of a mounted folder."""
    source, found = service.path(mount.source), []
    if not may_read(service, "volumes", source):
        return []
    if is_too_large(source):
        service.problems.append(
            f"volumes: {mounts.shown(service, mount)} is too large. {LIMIT}. Copy it into the image."
        )
        return []
    folder = mount.target if source.is_dir() else ""
    for file in below(source) if folder else [source]:
        # A link can lead out of the folder.
        is_open = not file.is_symlink() or may_read(service, "volumes", file)
        if is_open and (content := _content(service, "volumes", file)) is not None:
            path = f"{folder}/{file.relative_to(source)}" if folder else mount.target
            found.append(File(path, content, "0755" if file.stat().st_mode & 0o100 else "0644", folder))
    return found


def of_configs(service: Service) -> list[File]:
    """Return its `configs` and `secrets`."""
    found = []
    for key, folder in (("configs", "/"), ("secrets", "/run/secrets")):
        for one in service.fields.each(key, "source"):
            name = one.text("source")
            declared = Fields(service.document.content, "").below(key).below(name)
            path = os.path.join(folder, one.text("target") or name)
            mode = one.text("mode", "0?o?[0-7]{1,4}", "a mode such as 0440").replace("o", "")
            if (content := _declared(service, key, name, declared)) is not None:
                # The file's owner may not be the program's user.
                found.append(File(path, content, "0555" if int(mode or "0", 8) & 0o111 else "0444"))
    return found


def _declared(service: Service, key: str, name: str, declared: Fields) -> bytes | None:
    if file := declared.text("file"):
        return _content(service, key, service.path(file)) if may_read(service, key, service.path(file)) else None
    if variable := declared.text("environment"):
        service.document.parser.named.add(variable)
        if (value := service.document.parser.resolve({variable: None}).get(variable)) is not None:
            return value.encode()
        service.problems.append(f"{key}: {name} needs the variable {variable}. Set it in .env or in your shell.")
    elif "content" in declared.values:
        return declared.text("content").encode()
    else:
        service.problems.append(f"{key}: {name} is external, or not declared. Give it a `file` or an `environment`.")
    return None


def items(service: Service, found: Sequence[File]) -> list[dict[str, Any]]:
    """Return the key `files`. The innermost mount counts."""
    by_path = {one.path: one for one in sorted(found, key=lambda one: (not one.folder, len(one.folder)))}
    if len(by_path) > MAX_FILES or sum(len(one.content) for one in by_path.values()) > MAX_BYTES:
        service.problems.append(f"volumes: it mounts too much. {LIMIT}. Copy the others into the image.")
        return []
    return [
        {"path": path, **_body(one), "mode": one.mode} | ({"folder": one.folder} if one.folder else {})
        for path, one in sorted(by_path.items())
    ]


def _body(file: File) -> dict[str, str]:
    text = text_of(file.content)
    return {"base64": base64.b64encode(file.content).decode()} if text is None else {"content": text}
