"""What each kind of need states in its file in needs/ (docs/contributing.md#add-a-kind-of-need)."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, Any, ClassVar, Self

import msgspec

from freehold.model import forms, passwords
from freehold.model.external import Server
from freehold.model.section import Place, Section

# In a container: the platform's authority, and a file that also has the public ones and those of external servers.
AUTHORITY, BUNDLE = "/run/secrets/ca.crt", "/run/ca-bundle.crt"
# What the access matrix says that a service may do.
USE, OWN, IN_COMMANDS = "read, write", "read, write, change tables", " (in pre_deploy and run)"

Entry = Annotated[str, forms.text(r"[\w.-]{1,100}", "the name of an entry of `external`")]
_SECRET = forms.text(r"[^\0]{1,1000}", "a text of at most 1000 characters").but(is_shown=False)


class Accepted(Section, frozen=True):
    """The login that the containers of a need with `trusted` must send. Any value passes for a key that is missing."""

    example = "{password: changeme}"

    password: Annotated[str, _SECRET] = ""


class DatabaseAccepted(Accepted, frozen=True):
    """The same for PostgreSQL."""

    user: Annotated[str, _SECRET] = ""
    database: Annotated[str, _SECRET] = ""


class Platform(msgspec.Struct, frozen=True):
    """The variables of the inventory from which addresses and passwords follow."""

    secret: str
    rotation: passwords.Rotation
    domain: str
    ports: Mapping[str, int]
    url: str
    issuer: str
    bucket_keys: Mapping[str, str]
    valkey_addresses: Sequence[str]
    external: object


class Consumer(msgspec.Struct, frozen=True):
    """A service, as far as its needs depend on it."""

    name: str
    needs: Mapping[str, Need] = {}
    number: object = None
    gateway: str = ""
    # The host and the path of each route.
    routes: tuple[tuple[str, str], ...] = ()
    # The queue of its task, and for each retry the queue in which a message waits, with the seconds.
    queue: str = ""
    waits: tuple[tuple[str, int], ...] = ()
    volumes: tuple[str, ...] = ()


class Need(Section, frozen=True):
    """A kind of need. Its fields are its options. With the field `source` (`from`), it can use an external server."""

    # Its position in lists and messages. Without one, it comes last.
    position: ClassVar[int] = 100
    # The thing that the access matrix names, and what a service may do with it.
    right: ClassVar[tuple[str, str]]
    # The keys of its entry in `external`.
    server: ClassVar[type[Server]]
    # Its variables with secrets, which also become files in /run/secrets.
    files: ClassVar[tuple[str, ...]] = ()
    # The variable from which placeholders such as {needs.KIND.host} take their parts.
    url_variable: ClassVar[str] = ""
    # Whether containers find KIND.DOMAIN at their gateway, so that they can verify its certificate.
    has_host_name: ClassVar[bool] = False
    # The port that programs expect behind an alias, and the key of `topology_ports` that it leads to.
    usual_port: ClassVar[tuple[int, str] | None] = None
    # The tags of site.yml that create it. Without them, a deploy that changes it runs all.
    applied_by: ClassVar[tuple[str, ...] | None] = None

    @property
    def external(self) -> str:
        """The name of its entry in `external`, or nothing if the platform provides it."""
        return str(getattr(self, "source", None) or "")

    @property
    def alias_port(self) -> tuple[int, str] | None:
        """`usual_port`, if an alias can lead to this need."""
        return None if self.external else self.usual_port

    @property
    def is_trusted(self) -> bool:
        """Whether the host proxy logs in for the service's containers, at `usual_port` of their gateway."""
        return bool(getattr(self, "trusted", False) and self.alias_port)

    @property
    def has_own_login(self) -> bool:
        """Whether the service brings its own address and login, and so gets no variables."""
        return "accept" in self.given

    def egress(self) -> str:
        """Return the key of `topology_endpoints` that it opens. An external server adds its own firewall rule."""
        return "names"

    def rights(self) -> Iterator[tuple[str, str, str]]:
        """Yield its rows in the access matrix: the kind of a thing, its name, and what is allowed."""
        yield self.right[0], f"external.{self.external}", self.right[1]


class OwnNeed(Need, frozen=True):
    """A kind of need that the platform can provide."""

    # What messages call it.
    noun: ClassVar[str]
    # The key of `topology_endpoints` that leads to it.
    endpoint: ClassVar[str]
    # Whether it has a password that is derived from `needs_secret`.
    has_password: ClassVar[bool] = True
    # With one of these options, it has no server of its own to configure, and can have only the options next to it.
    only_with: ClassVar[Mapping[str, tuple[str, ...]]] = {"from": ()}
    # Options to which services that share it must not give different values.
    agreed: ClassVar[tuple[str, ...]] = ()
    # The role whose remove.yml deletes its data, and the group of hosts on which that runs.
    removed_by: ClassVar[tuple[str, str] | None] = None

    name: Annotated[str, forms.NAME] = ""
    """By default the name of the service. Services that give the same name share it."""

    def check(self, place: Place) -> Iterator[str]:
        """Yield a message for each option that has no effect."""
        for key, allowed in self.only_with.items():
            if self.external if key == "from" else getattr(self, key):
                for other in (one for one in self.given if one not in (key, *allowed)):
                    yield f"{place.at(other)} has no effect with `{key}`: remove one of them"
        if self.has_own_login and not self.is_trusted:
            yield f"{place.at('accept')} needs `trusted: true`"

    def egress(self) -> str:
        """Return the key of `topology_endpoints` that it opens."""
        return super().egress() if self.external else self.endpoint

    def rights(self) -> Iterator[tuple[str, str, str]]:
        """Yield its rows in the access matrix."""
        yield from super().rights() if self.external else [(self.right[0], self.name, self.right[1])]

    def variables(self, service: Consumer, platform: Platform, *, one_off: bool) -> dict[str, str]:
        """Return the environment variables of a replica, or of a one-off command such as `pre_deploy`."""
        raise NotImplementedError

    def status(self, reports: Mapping[str, Any]) -> str:
        """Return its line in `status`, or nothing if it is unavailable. `reports` has the probe's answers by host."""
        return f"{self.noun} {self.name}, not checked"

    @classmethod
    def resources(cls, used: Sequence[Shared[Self]], url: str) -> dict[str, Any]:
        """Return its keys of `topology_needs`, from which roles create things. Nothing in them is secret."""
        return {}

    @classmethod
    def implied(cls, service: Consumer) -> list[Self]:
        """Return what the platform itself needs of this kind for a service. The service gets no credentials for it."""
        return []

    @classmethod
    def taken_names(cls, name: str, resources: Mapping[str, Any]) -> list[str]:
        """Return the names that nothing else on its server may have. `resources` is `topology_needs`."""
        return [name]

    @classmethod
    def clashes(cls, used: Sequence[Shared[Self]]) -> Iterator[str]:
        """Yield a message for each mistake that shows only with all of its kind."""
        yield from ()

    @classmethod
    def problems(cls, shared: Shared[Self]) -> Iterator[str]:
        """Yield a message for each mistake that shows only with all services that share it."""
        for key in (key for key in cls.agreed if len(shared.values(key)) > 1):
            places = " and ".join(f"{getattr(one, key)} for {name}" for name, one in shared.giving(key).items())
            yield f"`needs.{shared.kind}.{key}` of the shared {shared.kind} {shared.name} is {places}: give it once"


class Shared[N: OwnNeed](msgspec.Struct, frozen=True):
    """One thing that the platform provides. `needs` and `services` have the services that use it, by their names."""

    kind: str
    name: str
    needs: Mapping[str, N]
    services: Mapping[str, Consumer]

    def giving(self, key: str) -> dict[str, N]:
        """Return the needs that give an option."""
        return {name: one for name, one in self.needs.items() if key in one.given}

    @property
    def trusting(self) -> list[str]:
        """The services that reach it without a login."""
        return [name for name, one in self.needs.items() if one.is_trusted]

    def values(self, key: str) -> list[Any]:
        """Return the different values that services give to an option."""
        return list(dict.fromkeys(getattr(one, key) for one in self.giving(key).values()))

    def items(self, key: str) -> list[str]:
        """Return the different items that services give to an option that is a list."""
        return list(dict.fromkeys(item for items in self.values(key) for item in items))
