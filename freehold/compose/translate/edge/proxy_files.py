"""The files that a proxy gets from the project: through mounts and `configs`, or built into its image."""

import posixpath
import re
from collections.abc import Iterator
from pathlib import Path, PurePosixPath

from freehold.compose.read import mounts
from freehold.compose.read.service import Service
from freehold.compose.read.texts import read_text
from freehold.compose.translate import files

FOLDERS = (
    r"(/usr/local)?/etc/(nginx|caddy|traefik|haproxy|apache2|httpd)/.*|/usr/local/(apache2|openresty/nginx)/conf/.*"
)
SETTINGS = re.compile(rf"{FOLDERS}|.*(/Caddyfile|\.(htaccess|conf|cfg|template))")
_COPIES = re.compile(r"(?im)(?:^[ \t]*(?:COPY|ADD)|\b(?:cp|mv))[ \t]+([^\n&;]+)")
# Instructions of a Dockerfile that change no setting, except by the files that they copy.
_PLAIN = re.compile(
    r"(?i)(FROM|ARG|EXPOSE|LABEL|MAINTAINER|VOLUME|USER|HEALTHCHECK|STOPSIGNAL) .*|"
    r"(COPY|ADD)( --(chown|chmod|link)\S*)*( [\w./*-]+)+ /[\w./-]*|CMD\W+nginx\W+g\W+daemon off\W*|"
    r"RUN ((mkdir|touch|chmod|chown|rm)( [\w./*:+-]+)+( && |$))+"
)


def recipe(service: Service) -> tuple[Path, str]:
    """Return the folder in which its image is built, and the Dockerfile without comments and continued lines."""
    build = service.fields.below("build")
    context = service.source.context or service.path(build.text("context"))
    names = [build.text("dockerfile")] if build.text("dockerfile") else ["Dockerfile", "Containerfile"]
    found = [service.source.recipe, *((context / name).resolve() for name in names if build.values)]
    file = next((one for one in found if one and service.document.boundary.is_open(one) and one.is_file()), None)
    return context, re.sub(r"\\[ \t]*\r?\n", " ", re.sub(r"(?m)^[ \t]*#.*\n?", "", read_text(file))) if file else ""


def bases(service: Service) -> list[str]:
    """Return the name of its image, or that of each FROM if the project builds it."""
    return re.findall(r"(?im)^[ \t]*FROM\s+(?:--\S+\s+)*(?:\S*/)?([\w.-]+)", recipe(service)[1]) or [service.program]


def unknown_instructions(service: Service) -> list[str]:
    """Return the instructions of its Dockerfile that could change its settings."""
    lines = [words for line in recipe(service)[1].splitlines() if (words := line.split())]
    found = [f"Dockerfile: {words[0]}" for words in lines if not _PLAIN.fullmatch(" ".join(words))]
    return found[:1] + ["Dockerfile: FROM"] * bool(bases(service)[1:])


class Files:
    """Files by their paths in the container. A mount whose files are not known, such as a volume, has no source."""

    def __init__(self, service: Service) -> None:
        self.service = service
        mounted = [pair for one in mounts.of(service) for pair in self._mounted(one)]
        mounted += [(one.path, one.content) for one in files.of_configs(service)]
        targets = [*(one.target for one in mounts.of(service) if one.kind == "bind"), *(path for path, _ in mounted)]
        built = [pair for pair in self._built() if not any(map(PurePosixPath(pair[0]).is_relative_to, targets))]
        self.sources = built + mounted
        self.unread = dict(self.sources)

    def read(self, pattern: str) -> list[str]:
        """Return the texts of the files whose paths fit a pattern. Those that it cannot read stay in `unread`."""
        found = []
        for path, source in sorted(self.sources, key=lambda pair: pair[0]):
            if PurePosixPath(path).full_match(pattern):
                self.unread[path] = None
                if (text := self.text(source)) is not None:
                    found.append(text)
                    del self.unread[path]
        return found

    def text(self, source: Path | bytes | None) -> str | None:
        """Return the text of a file, if the project may read it."""
        if isinstance(source, Path):
            file = source.resolve()
            try:
                is_fit = self.service.document.boundary.is_open(file) and file.is_file()
                source = file.read_bytes() if is_fit and not files.is_too_large(file) else None
            except PermissionError:  # such as the file in which it keeps its certificates
                return None
        return None if source is None else files.text_of(source.removeprefix(b"\xef\xbb\xbf"))

    def _below(self, source: Path, target: str) -> list[tuple[str, Path | bytes | None]]:
        if not self.service.document.boundary.is_open(source.resolve()):
            return []
        if source.is_dir():
            return [(posixpath.join(target, one.relative_to(source)), one) for one in files.below(source)]
        return [(target, source)] * source.exists()

    def _mounted(self, mount: mounts.Mount) -> list[tuple[str, Path | bytes | None]]:
        found = self._below(self.service.path(mount.source), mount.target) if mount.kind == "bind" else []
        return found or [(mount.target, None)]

    def _built(self) -> Iterator[tuple[str, Path | bytes | None]]:
        context, text = recipe(self.service)
        for copy in _COPIES.findall(text) if self.service.document.boundary.is_open(context) else ():
            words = [word.strip("[]\"',") for word in copy.split() if not word.startswith("-")]
            for word in words[:-1]:
                target = posixpath.normpath(posixpath.join("/", words[-1]))
                parts = [one for one in re.sub(r"\$\{[^}]*\}|\$\w+|\*+", "*", word).split("/") if one.strip(".")]
                # A file of an earlier stage has the end of its path in the context.
                starts = (index for index in range(len(parts)) if not index or parts[index:] != ["*"])
                ends = (sorted(context.glob("/".join(parts[index:]))) for index in starts)
                for source in next(filter(None, ends), []) if parts else [context]:
                    is_folder = words[-1].endswith("/") or re.search(r"(\.d|/nginx|/caddy|/traefik|^/)$", target)
                    is_inside = is_folder and not source.is_dir()
                    yield from self._below(source, posixpath.join(target, source.name) if is_inside else target)
