"""Follow `include`, `extends` and `label_file` before Compose does, since it would open any file of this machine.

Paths are resolved as in the loader of compose-go.
"""

import os
import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from freehold.compose.read import outline
from freehold.compose.read.boundary import Boundary
from freehold.compose.read.outline import below, items, texts
from freehold.compose.read.parser import Parser, Scope
from freehold.errors import UserError
from freehold.model.forms import visible

MAX_FILES = 200
INCLUDE = ("path", "project_directory", "env_file")
NO_TEXT = re.compile(r"-?[0-9][0-9.e+-]*|true|false")
# Remote files, and what Compose could take for a home folder.
ELSEWHERE = re.compile(r"(^|/)~|\0|://|^[\w.-]+@[\w.-]+:|^github\.com/")


@dataclass
class References:
    """Collects the variables of all files of a project, and lets `boundary` judge each file before it is read."""

    parser: Parser
    boundary: Boundary
    _seen: set[tuple[Path, Path, Scope, bool]] = field(default_factory=set)

    def follow(self, file: Path, folder: Path, scope: Scope = (), parents: tuple[Path, ...] | None = ()) -> None:
        """Visit a file whose paths start at `folder`. `parents` include it, and are None for a file of `extends`."""
        if file in (parents or ()):
            raise UserError(visible(f"include: {file} includes itself. Remove the cycle."))
        if (visit := (file, folder, scope, parents is None)) in self._seen:
            return
        self._seen.add(visit)
        if len(self._seen) > MAX_FILES:
            raise UserError(f"The project has too many Compose files. The limit is {MAX_FILES}.")
        documents = self.parser.written(file)
        self.parser.named.update(outline.variables(documents))
        for one in items(below(documents, "include")) if parents is not None else ():
            self._include(one, folder, scope, (*(parents or ()), file))
        services = below(below(documents, "services"))
        for path in self._paths("extends", below(below(services, "extends"), "file"), folder, scope):
            if self.boundary.allows("extends", path) and path.exists():
                self.follow(path, path.parent, scope, None)
        for path in self._paths("label_file", below(services, "label_file"), folder, scope):
            if self.boundary.allows("label_file", path) and path.exists():
                self.parser.note_names(path)

    def _include(self, node: object, folder: Path, scope: Scope, parents: tuple[Path, ...]) -> None:
        if not _is_plain(node):
            raise UserError(visible(f"{parents[-1]}: an `include` must have only texts, and no numbers."))
        files, chosen, variables = (
            self._paths("include", below([node], key) or [node] * (key == "path"), folder, scope) for key in INCLUDE
        )
        # At this depth, Compose starts these two paths in another folder than the file's.
        if (chosen or variables) and len(parents) > 2:
            raise UserError(visible(f"{parents[-1]}: this `include` is nested too deeply for other keys than `path`."))
        if not files:
            return
        own = chosen[0] if chosen else files[0].parent
        if chosen and not own.is_dir():
            raise UserError(visible(f"include: project_directory must be a folder (it is {own})."))
        if not variables and (own / ".env").exists() and not (own / ".env").is_dir():
            variables = [own / ".env"]
        read = [one for one in variables if one != Path(os.devnull)]
        verdicts = [self.boundary.allows("include", one) for one in (*read, *files)]
        if all(verdicts):
            for one in read:
                self.parser.note_names(one)
            for file in files:
                self.follow(file, own, (*scope, tuple(read)) if read else scope, parents)

    def _paths(self, key: str, nodes: Sequence[object], folder: Path, scope: Scope) -> list[Path]:
        paths = []
        for text in self.parser.fill(texts(nodes), scope):
            if ELSEWHERE.search(text) or (key == "include" and not text):
                raise UserError(f"{key} must name a file on this machine, without `~`. Copy it into the project.")
            if not text:
                continue
            path = Path(os.path.normpath(folder / text))
            # Compose removes `link/..` from some paths, and follows the link in others.
            if os.path.realpath(path) != os.path.realpath(folder / text):
                raise UserError(f"{key}: a path must not have `..` after a symbolic link. Write the real path.")
            paths.append(path)
        return paths


def _is_plain(include: object) -> bool:
    """Return whether it has only texts. Compose makes paths of other values in its own way."""
    return all(isinstance(one, str) and not NO_TEXT.fullmatch(one) for one in items(below([include]) or [include]))
