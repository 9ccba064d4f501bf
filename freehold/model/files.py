"""The key `files` of a service: files that its containers get, such as settings (docs/reference/services.md)."""

import base64
from collections.abc import Iterator, Mapping, Sequence
from pathlib import PurePosixPath
from typing import Annotated, Any

from freehold.model import forms
from freehold.model.forms import Form
from freehold.model.section import Place, Section

SECRETS = PurePosixPath("/run/secrets")
# The variables of Compose services that no setting can hold. `freehold shell` reads them there.
VARIABLES = "/run/variables"
MAX_FILES, MAX_MB = 1000, 8
# Linux starts no program with a variable of 128 KiB.
MAX_VARIABLE_BYTES = 100_000
_SOURCES = ("content", "base64", "secret")
_OF_PLATFORM = ("ca.crt", "external.crt")
_RIGHT_PATH = "an absolute path without `..`, outside of /proc, /sys and /dev"


def _path(value: object) -> str:
    path = PurePosixPath("/", forms.text(r"/[^\0\n]{1,1000}", "").read(value).lstrip("/"))
    is_too_long = any(len(part.encode()) > 240 for part in path.parts)
    if not path.name or ".." in path.parts or path.parts[1] in ("proc", "sys", "dev") or is_too_long:
        raise ValueError(value)
    return str(path)


def _base64(value: object) -> str:
    text = "".join(forms.TEXT.read(value).split())
    base64.b64decode(text, validate=True)
    return text


def _mode(value: object) -> str:
    """Return four octal digits. A number is ambiguous: YAML reads 0644 as 420."""
    if not isinstance(value, str):
        raise TypeError(value)
    return f"{int(forms.text('(0o?)?[0-7]{3}', '').read(value), 8):04o}"


class File(Section, frozen=True):
    """A file that each container gets when it starts."""

    example = "{path: /etc/app.conf, content: TEXT}"

    path: Annotated[str, Form(_path, _RIGHT_PATH)]
    """Where the container has it."""
    content: Annotated[str, forms.TEXT.but(is_shown=False)] | None = None
    """Its text."""
    base64: Annotated[str, Form(_base64, "in base64", is_shown=False)] | None = None
    """Instead of `content`, its bytes in base64."""
    secret: Annotated[str, forms.text(r"\w[\w.-]*", "the name of a secret")] | None = None
    """Instead of `content`, the name of a [secret of the service](../deploy/secrets.md)."""
    mode: Annotated[str, Form(_mode, 'octal digits in quotes, such as "0644"')] = "0644"
    """Its permissions, in quotes. It belongs to the user who starts the container's command."""
    folder: Annotated[str, Form(_path, _RIGHT_PATH).or_empty()] = ""
    """A folder above `path`. It then has only the files of this list, and none of the image."""
    variable: Annotated[str, forms.text("[A-Za-z_][A-Za-z0-9_.-]*", "the name of a variable").or_empty()] = ""
    """An environment variable of the command that gets its text too. Use it for a value with several lines."""
    read_only: bool = False
    """Whether a write to it, or to its `folder`, fails with `confinement: standard` too. Otherwise a container can
    change its copy, and loses that when it stops."""

    @property
    def is_among_secrets(self) -> bool:
        """Whether it is below /run/secrets."""
        return PurePosixPath(self.path).is_relative_to(SECRETS)

    def data(self, secrets: Mapping[str, str]) -> bytes:
        """Return its bytes. `secrets` has the values by name."""
        if self.base64 is not None:
            return base64.b64decode(self.base64)
        return (secrets.get(self.secret, "") if self.secret else self.content or "").encode()

    @classmethod
    def locate(cls, given: Mapping[str, Any], place: Place) -> Place:
        """Return a place with the path of the file."""
        return place.called(f"the file {forms.visible(given.get('path'))} of {place.owner}")

    def check(self, place: Place) -> Iterator[str]:
        """Yield each mistake that involves several keys."""
        path = PurePosixPath(self.path)
        if sum(key in self.given for key in _SOURCES) != 1:
            yield f"{place} must have exactly one of `content`, `base64` and `secret`"
        if self.variable and (self.base64 or b"\0" in self.data({}) or len(self.data({})) > MAX_VARIABLE_BYTES):
            yield f"{place.at('variable')} needs a `secret`, or a `content` of at most {MAX_VARIABLE_BYTES} bytes"
        if self.folder and PurePosixPath(self.folder) not in path.parents:
            yield f"{place.at('folder')} must be a folder above it (it is {forms.visible(self.folder)})"
        elif self.folder and SECRETS.is_relative_to(self.folder):
            yield f"{place.at('folder')} would hide {SECRETS}: remove it"
        if SECRETS.is_relative_to(path) or (self.is_among_secrets and path.parent != SECRETS):
            yield f"{place} needs another path: {SECRETS} is a folder, and has no folders in it"
        elif self.is_among_secrets and path.name in _OF_PLATFORM:
            yield f"{place} needs another name: the platform has its own certificates there"


def file_problems(files: Sequence[File], mounted: Sequence[str], place: Place) -> Iterator[str]:
    """Yield a message for each reason why these files do not fit together. `mounted` has the other mounted folders."""
    size = sum(len(one.data({})) for one in files)
    if len(files) > MAX_FILES or size > MAX_MB << 20:
        yield (
            f"{place} must be at most {MAX_FILES} files with {MAX_MB} MB together (they are {len(files)} with "
            f"{size / 2**20:.1f} MB): put the others into the image"
        )
        return
    taken = {str(parent) for one in files for parent in PurePosixPath(one.path).parents}
    taken |= {str(above) for one in mounted for above in (PurePosixPath(one), *PurePosixPath(one).parents)}
    for one in files:
        if one.path in taken:
            yield f"{place} has {forms.visible(one.path)}, which is already a file or a folder: remove one"
        taken.add(one.path)
    for folder in sorted({one.folder for one in files}.intersection(mounted)):
        yield f"{place} has the `folder` {folder}, which is already a volume or `writable`: remove one"
