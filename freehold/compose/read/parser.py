"""Run `docker compose config`. It gets no engine, no remote files, and only the variables that the files name."""

import os
import re
import resource
import subprocess
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import yaml

from freehold.compose.read import outline, program
from freehold.compose.read.outline import names_in
from freehold.compose.read.texts import MAX_BYTES, read_text
from freehold.errors import UserError
from freehold.model.forms import is_true, visible

# Forty lines of `A=$A$A` would take a terabyte.
MAX_MEMORY, MAX_CPU_SECONDS = 2**29, 30
# For the YAML of one file, whose aliases can expand without end. It gets a second more for each BYTES_A_SECOND.
MIN_CPU_SECONDS, BYTES_A_SECOND = 4, 2**13
TOO_LARGE = "The Compose files are too large with their aliases and variables. The limit is 1 MiB."
# Compose also takes its settings from .env, unless its environment has them.
SETTINGS = {
    "COMPOSE_EXPERIMENTAL_GIT_REMOTE": "false",
    "COMPOSE_EXPERIMENTAL_OCI_REMOTE": "false",
    "COMPOSE_ANSI": "never",
    "COMPOSE_PROGRESS": "plain",
    "GOMAXPROCS": "2",  # the stack of each thread counts for MAX_MEMORY
}
# These messages quote the file, which may have a password.
QUOTING = {
    r"(?:failed to read|failed to load) (.*?): line (\d+):": r"\1, line \2: write NAME=value, and close each quote.",
    r"(?:failed to read (.*?): [Ii]nvalid template|invalid interpolation format for (.*?)\.\n)": (
        r"\1\2: write a variable as ${NAME} or ${NAME:-default}, and a dollar as $$."
    ),
    r"failed to read (.*?): (?!required variable)": r"\1: write NAME=value, and close each quote.",
}
YAML_ADVICE = "Check the indentation, quotes and anchors."
YAML_ERRORS = {
    "already defined": "The key is already defined.",
    "cycle detected": "Its aliases form a cycle.",
    "excessive aliasing": TOO_LARGE,
    "non-string key": "Put each key in quotes that looks like a number or a truth value.",
}
# Shorter values would also replace parts of words.
MIN_HIDDEN = 4
ENV_FILES = "COMPOSE_ENV_FILES"
AS_WRITTEN = ("--no-env-resolution", "--no-interpolate", "--no-path-resolution")

# The files of variables of each `include` on the way to a file.
Scope = tuple[tuple[Path, ...], ...]


class _RefusedError(UserError):
    """Compose has refused the files."""


@dataclass
class Parser:
    """Compose for one project. `named` has the variables that its files name, and `unset` those without a value."""

    folder: Path
    shell: Mapping[str, str]
    project: str = "project"
    dotenv: dict[Path, dict[str, str]] = field(default_factory=dict)
    named: set[str] = field(default_factory=set)
    unset: set[str] = field(default_factory=set)
    _resolved: dict[str, dict[str, str]] = field(default_factory=dict)
    _written: dict[str, list[Any]] = field(default_factory=dict)

    def setting(self, name: str) -> str:
        """Return a variable such as COMPOSE_FILE from the shell, or else from .env."""
        return next((one[name] for one in (self.shell, *self.dotenv.values()) if name in one), "")

    def files_of_variables(self, start: Path) -> list[Path]:
        """Return those of COMPOSE_ENV_FILES, whose paths begin at `start`, or else .env. The last one counts most."""
        if listed := self.shell.get(ENV_FILES):
            return [Path(os.path.normpath(start / name)) for name in listed.split(",") if name]
        is_off = is_true(self.shell.get("COMPOSE_DISABLE_ENV_FILE"))
        return [file] if (file := self.folder / ".env").is_file() and not is_off else []

    def add_dotenv(self, files: Sequence[Path]) -> None:
        """Use the variables of these files, unless an earlier call gave them."""
        if new := [file for file in files if file not in self.dotenv]:
            values = Parser(self.folder, self.shell, named=self.named).resolve({}, [(file, "") for file in new])
            self.dotenv |= dict.fromkeys(reversed(new), values)

    def note_names(self, file: Path) -> None:
        """Remember the variables that a file of variables reads."""
        text = re.sub(r"(?m)^[ \t]*#.*", "", read_text(file))
        self.named.update(names_in(text), re.findall(r"(?m)^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t\r]*$", text))

    def config(self, files: Sequence[Path]) -> dict[str, Any]:
        """Return the merged files with the services of all profiles. Each `env_file` is still unread."""
        with TemporaryDirectory() as temporary:
            return self._run(files, Path(temporary), "--no-env-resolution")

    def templates(self, files: Sequence[Path]) -> dict[str, Any]:
        """Return the merged files with their variables as they are written, so that none of them needs a value."""
        with TemporaryDirectory() as temporary:
            return self._run(files, Path(temporary), *AS_WRITTEN)

    def written(self, file: Path) -> list[Any]:
        """Return the YAML documents of one file with their aliases expanded. Compose opens no file that they name."""
        if (text := read_text(file, is_yaml=True)) not in self._written:
            seconds = min(MIN_CPU_SECONDS + len(text) // BYTES_A_SECOND, MAX_CPU_SECONDS)
            with TemporaryDirectory() as temporary:
                copy = Path(temporary, "compose.yaml")
                copy.write_bytes(outline.as_extensions(text).encode())
                try:
                    printed = Parser(copy.parent, {})._run([copy], copy.parent, *AS_WRITTEN, seconds=seconds)
                except _RefusedError as error:
                    raise _invalid(file, str(error).replace(str(copy), "")) from None
            self._written[text] = outline.documents(printed)
        return self._written[text]

    def fill(self, texts: Sequence[str], scope: Scope = ()) -> list[str]:
        """Return texts with their variables replaced."""
        if not any("$" in text for text in texts):
            return list(texts)
        return list(self._ask({"x-texts": list(texts)}, scope)["x-texts"])

    def resolve(self, given: Mapping[str, str | None], files: Sequence[tuple[Path, str]] = ()) -> dict[str, str]:
        """Return the variables of a service with this `environment`, and these files with their formats."""
        service = {
            "environment": {name: value and value.replace("$", "$$") for name, value in given.items()},
            "env_file": [{"path": str(file).replace("$", "$$"), "format": form} for file, form in files],
        }
        if (key := repr(service)) not in self._resolved:
            for file, _ in files:
                self.note_names(file)
            found = self._ask(service).get("environment", {})
            self._resolved[key] = {name: value for name, value in found.items() if value is not None}
        return self._resolved[key]

    def _ask(self, service: Mapping[str, object], scope: Scope = ()) -> dict[str, Any]:
        """Return what Compose makes of one service, in a file that is included with the variables of `scope`."""
        with TemporaryDirectory() as temporary:
            files = [Path(temporary, f"{number}.yaml") for number in range(len(scope) + 1)]
            includes = [
                {"include": [{"path": str(file), "env_file": [str(one).replace("$", "$$") for one in variables]}]}
                for file, variables in zip(files[1:], scope, strict=True)
            ]
            for file, content in zip(files, [*includes, {"services": {"one": service}}], strict=True):
                file.write_text(yaml.safe_dump(content, default_style='"', width=MAX_BYTES), encoding="utf-8")
            return dict(self._run(files[:1], Path(temporary))["services"]["one"])

    def _run(self, files: Sequence[Path], empty: Path, *options: str, seconds: int = MAX_CPU_SECONDS) -> dict[str, Any]:
        command = [
            *(str(program.path()), f"--project-name={self.project}", "--profile=*"),
            "--all-resources",  # otherwise it drops the network `default` as unused, also if that is internal
            *(f"--env-file={file}" for file in [*reversed(self.dotenv)] or [Path(os.devnull)]),
            *(f"--file={file}" for file in files),
            # The plan has its own checks of dependencies, and its own defaults.
            *("config", "--no-consistency", "--no-normalize", *options),
        ]
        shell = {name: value for name, value in self.shell.items() if name in self.named}
        env = {"HOME": str(Path.home()), **shell, **SETTINGS, "DOCKER_CONFIG": str(empty)}
        limit = partial(_limit, seconds)
        done = subprocess.run(command, capture_output=True, check=False, cwd=self.folder, env=env, preexec_fn=limit)
        messages = done.stderr.decode(errors="replace")
        if done.returncode < 0 or len(done.stdout) > MAX_BYTES or re.search("(?m)^(fatal error|runtime)", messages):
            raise UserError(TOO_LARGE)
        if done.returncode:
            raise _RefusedError(self._explain(messages, shell))
        self.unset.update(re.findall(r'The \\"(\w+)\\" variable is not set', messages))
        # Compose doubles each dollar, so that its output is a Compose file again.
        printed = done.stdout if options == AS_WRITTEN else done.stdout.replace(b"$$", b"$")
        try:
            return dict(_value(yaml.compose(printed, yaml.CSafeLoader), ""))
        except RecursionError:
            raise UserError(TOO_LARGE) from None

    def _explain(self, messages: str, shell: Mapping[str, str]) -> str:
        """Return Compose's error without the lines of files and the values of variables."""
        text = re.sub(r"(?m)^time=.*\n", "", messages).strip()
        for pattern, instead in QUOTING.items():
            if found := re.search(pattern, text):
                return visible(found.expand(instead))
        values = [pair for one in (shell, *self.dotenv.values()) for pair in one.items() if pair[0] in self.named]
        for name, value in sorted(values, key=lambda pair: -len(pair[1])):
            if len(value) >= MIN_HIDDEN:
                text = re.sub(f"(?i){re.escape(value)}", f"${{{name}}}", text)
        return f"Docker Compose refuses the files: {visible(' '.join(text.split()))}"


def _invalid(file: Path, message: str) -> UserError:
    """Return the error for what Compose reports about `outline.as_extensions`. Its message can quote a password."""
    lines = re.findall(r"(?: at L|line )(\d+)", message.partition("already defined")[0])
    line = int(lines[-1]) - 1 if lines else 0
    advice = next((text for start, text in YAML_ERRORS.items() if start in message), YAML_ADVICE)
    return UserError(visible(f"{file}{f', line {line}' * (line > 0)}: invalid YAML. {advice}"))


def _limit(seconds: int) -> None:
    limits = {resource.RLIMIT_CPU: seconds} | ({resource.RLIMIT_DATA: MAX_MEMORY} if sys.platform == "linux" else {})
    for kind, wanted in limits.items():
        if not 0 <= resource.getrlimit(kind)[1] < wanted:
            resource.setrlimit(kind, (wanted, wanted))


def _value(node: yaml.Node | None, place: str) -> Any:  # noqa: ANN401
    """Return a part of Compose's output. Numbers and truth values stay texts."""
    if node is None or node.tag.endswith(":null"):
        return None
    if isinstance(node, yaml.MappingNode):
        return {key.value: _value(child, f"{place}.{key.value}") for key, child in node.value}
    if isinstance(node, yaml.SequenceNode):
        return [_value(child, place) for child in node.value]
    if "\0" in node.value or node.tag.endswith(":binary"):
        raise UserError(
            visible(f"{re.sub(r'^[.](x-[0-9]+[.])?', '', place)} must be a text in UTF-8 without a null character.")
        )
    return node.value
