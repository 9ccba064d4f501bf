"""Let Docker Compose read the files of a project, as far as they are inside it."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from freehold.compose.inventory import Inventory
from freehold.compose.read import choice, origin, outline
from freehold.compose.read.boundary import Boundary
from freehold.compose.read.parser import ENV_FILES, Parser
from freehold.compose.read.references import References
from freehold.compose.read.texts import slug
from freehold.errors import UserError
from freehold.model.forms import NAME_PATTERN, visible

PROJECT = "COMPOSE_PROJECT_NAME"


@dataclass(frozen=True)
class Document:
    """The merged files in Compose's long form. `content` is empty if one of them may not be read."""

    project: str
    content: dict[str, Any]
    choice: choice.Choice
    origin: origin.Origin
    parser: Parser
    boundary: Boundary


def read(
    places: Sequence[Path], shell: Mapping[str, str], inventory: Inventory, *, only_name: bool = False
) -> Document:
    """Return the project of these files, or of one folder. The variables of `shell` override its .env."""
    chosen = None if len(places) == 1 and places[0].is_dir() else choice.named(places)
    main = chosen.files[0] if chosen else choice.main_file(places[0]) or places[0] / choice.NAMES[0]
    source = origin.of(main)
    parser, boundary = Parser(main.parent, shell), Boundary(source.root, inventory)
    start = Path.cwd() if chosen else main.parent
    _add_dotenv(start, parser, boundary)
    if not chosen:
        chosen = choice.of_folder(main.parent, parser.setting("COMPOSE_FILE"), parser.setting("COMPOSE_PATH_SEPARATOR"))
        # Git may track the first file of COMPOSE_FILE, if there is no main file.
        if not main.exists() and chosen.files[0].resolve().is_relative_to(folder := main.parent.resolve()):
            tracked = origin.of(chosen.files[0])
            source = tracked if folder.is_relative_to(tracked.root) else source
            boundary.root = source.root
    files = [file for file in chosen.files if chosen.is_named or boundary.allows("files", file)]
    if files and files[0].parent != parser.folder:
        parser.folder = files[0].parent
        _add_dotenv(start, parser, boundary)
    project = _project(files, main, parser)
    if chosen.add_override(project, inventory) and boundary.allows("files", chosen.files[-1]):
        project = _project(files := chosen.files, main, parser)
    chosen.compare(project, inventory)
    if listed := shell.get(ENV_FILES):
        chosen.notes.append(f"It reads {listed} instead of .env, because your shell sets {ENV_FILES}.")
    parser.project = boundary.project = project
    if only_name:
        return Document(project, {}, chosen, source, parser, boundary)
    references, content = References(parser, boundary), {}
    for file in () if boundary.has_refused else files:
        references.follow(file, parser.folder)
    if not boundary.has_refused:
        content = parser.config(files)
    return Document(project, content, chosen, source, parser, boundary)


def _add_dotenv(start: Path, parser: Parser, boundary: Boundary) -> None:
    parser.add_dotenv([file for file in parser.files_of_variables(start) if boundary.allows(".env", file)])


def _project(files: Sequence[Path], main: Path, parser: Parser) -> str:
    """Return the name of the project. Compose would drop its dots and spaces, and name it after any folder."""
    documents = [one for file in files for one in parser.written(file)]
    written = [name for one in documents for name in outline.texts(outline.below([one], "name"))[:1]]
    if not (name := parser.setting(PROJECT)) and written:
        parser.named.update(outline.names_in(written[-1]))
        # Compose always sets this variable, so the text gets one that is not set.
        (name,) = parser.fill([written[-1].replace(PROJECT, f"{PROJECT}_")])
        parser.unset.discard(f"{PROJECT}_")
    project = slug(name or origin.folder(main).name)
    if not re.fullmatch(NAME_PATTERN, project):
        rule = "at most 40 characters that start with a letter"
        raise UserError(visible(f"{main.name}: name must be set to {rule} (it is `{project}`)."))
    return project
