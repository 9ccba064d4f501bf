"""A service of a Compose file, and what the plan makes of it."""

import os
import re
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any

from freehold.compose.read.document import Document
from freehold.compose.read.fields import Fields

EXTENSION = "x-freehold"
ONLY_LOCAL = "remove it. To leave the service out, set `x-freehold: {skip: true}`"
HOST = re.compile(r"(.*?)(?:HOST(?:NAME)?|SERVER|ADDR(?:ESS)?|ENDPOINT|UPSTREAM)", re.IGNORECASE)


@dataclass(frozen=True)
class Source:
    """Where an image comes from: a name, or the folder to build it in."""

    image: str = ""
    context: Path | None = None
    options: tuple[str, ...] = ()
    arguments: tuple[tuple[str, str], ...] = ()
    pull_policy: str = ""
    recipe: Path | None = None


@dataclass(frozen=True)
class Declared:
    """The folders that an image declares as volumes, and the TCP ports that it exposes."""

    volumes: tuple[str, ...] = ()
    ports: tuple[int, ...] = ()


@dataclass(eq=False)
class Service:
    """`key` is its name in the file, and `name` that on the platform. `problems` stop the deploy, `notes` do not.

    `other_secrets` are those from `freehold secrets set` that it keeps. `files` are those that it reads.
    `previous` is its entry of the last deploy. `declared` is known once its image is built.
    """

    key: str
    name: str
    fields: Fields
    document: Document
    project: str
    outcome: str = ""
    source: Source = Source()
    entry: dict[str, Any] = field(default_factory=dict)
    other_secrets: list[str] = field(default_factory=list)
    files: list[tuple[str, Path]] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    questions: list[str] = field(default_factory=list)
    previous: dict[str, Any] = field(default_factory=dict)
    declared: Declared | None = None
    has_port_of_image: bool = False

    @property
    def program(self) -> str:
        """Return the name of its image without registry and tag, such as postgres."""
        return re.split("[:@]", self.fields.text("image").partition("@")[0].rpartition("/")[2])[0]

    @property
    def is_job(self) -> bool:
        """Return whether it runs once for each deploy."""
        return self.entry.get("kind") == "job"

    @property
    def may_be_replaced(self) -> bool:
        """Return whether the platform may do its work instead."""
        return self.extension.text("replace") != "false"

    @property
    def extension(self) -> Fields:
        """Return its `x-freehold`."""
        return self.fields.below(EXTENSION)

    def path(self, text: str) -> Path:
        """Return a path that the file names."""
        return Path(os.path.realpath(self.document.parser.folder / text))

    def variables(self, fields: Fields, key: str) -> dict[str, str]:
        """Return variables. One without a value gets that of the shell or of .env, if there is one."""
        given = fields.pairs(key)
        bare = {name: None for name, value in given.items() if value is None}
        known = self.document.parser.resolve(bare) if bare else {}
        return {
            name: known[name] if value is None else value
            for name, value in given.items()
            if value is not None or name in known
        }

    @cached_property
    def environment(self) -> dict[str, str]:
        """Return the variables of its containers. The plan can change them."""
        return self.of_compose | self.own_settings

    @cached_property
    def own_settings(self) -> dict[str, str]:
        """Return `x-freehold.settings`, which can have placeholders."""
        return self.variables(self.extension, "settings")

    @cached_property
    def of_compose(self) -> dict[str, str]:
        """Return the variables that it has under Compose."""
        files = []
        for one in self.fields.each("env_file"):
            file = self.path(one.text("path"))
            self.files.append(("env_file", file))
            if not self.document.boundary.is_open(file):
                continue
            if file.exists():
                files.append((file, one.text("format")))
            elif one.flag("required", default=True):
                self.problems.append(f"env_file: {self.document.boundary.name(file)} does not exist. Create it.")
        resolved = self.document.parser.resolve(self.fields.pairs("environment"), files) if files else {}
        return resolved | self.variables(self.fields, "environment")

    def holder(self, key: str) -> Fields:
        """Return the mapping whose value counts, for a key that both Compose and an entry have."""
        return self.extension if key in self.extension.values else self.fields

    def words(self, key: str) -> list[str]:
        """Return `command`, `entrypoint` or `pre_deploy`."""
        return self.holder(key).words(key)

    @cached_property
    def dependencies(self) -> dict[str, str]:
        """Return the services that it depends on, each with its condition."""
        found = {link.partition(":")[0]: "" for link in self.fields.texts("links")}
        given = self.fields.below("depends_on")
        return found | {key: given.below(key).text("condition") for key in given.values}

    @property
    def awaited(self) -> list[str]:
        """Return the services that must have ended before it starts."""
        return [key for key, condition in self.dependencies.items() if condition == "service_completed_successfully"]

    @cached_property
    def networks(self) -> set[str]:
        """Return the networks that it is on."""
        return set(self.fields.texts("networks")) or {"default"}

    def is_named_in(self, name: str, value: str) -> bool:
        """Return whether a variable or a command has its address."""
        if not any(map(value.__contains__, self.hosts)) or re.search("ALLOWED|ORIGIN|NO_PROXY|IMAGE", name.upper()):
            return False
        if value in self.hosts:
            return bool(HOST.fullmatch(name))
        host = f"(?:{'|'.join(map(re.escape, self.hosts))})"
        before = r"://(?:[^\s/]*@)?|(?i:host|server)=|--host |-h "
        return bool(re.search(rf"(?:{before}){host}(?![\w.-]|[^\s/]*@)|(?<![\w./-]){host}:\d+(?![\w.@])", value))

    @cached_property
    def hosts(self) -> list[str]:
        """Return the host names that Compose gives it."""
        names = [self.key, self.fields.text("container_name"), self.fields.text("hostname")]
        networks = self.fields.below("networks")
        names += [alias for key in networks.values for alias in networks.below(key).texts("aliases")]
        others = Fields(self.document.content, "").below("services")
        links = [link.partition(":") for key in others.values for link in others.below(key).texts("links")]
        return list(dict.fromkeys(filter(None, names + [alias for key, _, alias in links if key == self.key])))
