"""Read how a file sets up its PostgreSQL or Redis. A setting that is not known to be harmless is a difference."""

import math
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any
from zoneinfo import available_timezones

from freehold.compose.read import mounts
from freehold.compose.read.service import Service
from freehold.compose.translate import binds, files, store_words
from freehold.model.needs.postgres import ISOLATIONS

INIT = "/docker-entrypoint-initdb.d"
# The newest version of each image whose commands Debian's Valkey has. PostgreSQL's is in the inventory.
NEWEST = {"redis": "7.2", "valkey": "8.1"}
_EXTENSIONS = {"pgvector": "vector", "postgis": "postgis"}
_MAKERS = (
    "",
    "library",
    "docker",
    "bitnami",
    "bitnamilegacy",
    "pgvector",
    "ankane",
    "postgis",
    "valkey",
    "pgautoupgrade",
)
# The parts of a tag that mean no more than a version, a distribution or one of the extensions.
_PLAIN_TAG = (
    r"(v|r|pg|rc|beta)?[\d.]*|latest|(alpine|debian|ubi|pgvector|postgis)[\d.]*|buster|bullseye|bookworm|trixie"
)
# Folders for data. A file in one of them, such as postgresql.conf, could change the server.
_MOUNTS = (
    r"(/var/lib/(postgresql|redis)|/data)(/[\w-]+)*|/bitnami(/\w+(/data)?)?|"
    rf"(/backups?|/dumps?|/run/secrets|{INIT})(/.*)?|/etc/(localtime|timezone)|/dev/shm"
)
# A server reads no other variables than these, so it ignores the others in a file that it shares with its clients.
_OF_SERVERS = {"postgres": r"(PG(?!_|ADMIN|BOUNCER)|POSTG|LC_|LANG|LD_).*", "valkey": r"(REDIS|VALKEY|LC_|LD_).*"}
_VARIABLES = {
    "postgres": r"POSTGRES(QL)?_((USER(NAME)?|PASSWORD|DB|DATABASE)(_FILE)?|HOST(NAME)?|SERVER|PORT|UR[LI])|"
    r"POSTGRES_(HOST_AUTH_METHOD|INITDB_ARGS)|PG(DATA|USER|PASSWORD|DATABASE|HOST|TZ|PORT)|TZ|LANG",
    "valkey": r"(REDIS|VALKEY)_(PASSWORD|PASS|HOST(NAME)?|PORT|DB|UR[LI])|REDISCLI_AUTH|ALLOW_EMPTY_PASSWORD|TZ",
}
# Each pattern is for "NAME VALUE". These only tune a server, or have the value that the platform's has too.
_POSTGRES = (
    r"(max_connections|\w+_buffers|\w*work_mem|effective_\w+|(min|max)_wal_size|checkpoint_\w+|\w+_cost|huge_pages|jit|"
    r"default_statistics_target|max_(worker|parallel)_\w+|log\w+|listen_addresses|fsync|synchronous_commit|track_\w+|"
    r"full_page_writes|wal_compression|autovacuum\w*|pg_stat_statements\.\w+|password_encryption) .*|"
    r"port 5432|wal_level (replica|minimal)|shared_preload_libraries (pg_stat_statements)?|"
    r"(data_checksums|k|auth(_host|_local)?) .*|(encoding|e) utf-?8"
)
_VALKEY = (
    r"(appendonly|save|loglevel|logfile|bind|protected-mode|dir|dbfilename|appendfilename|tcp-\w+|rdb\w+|daemonize|"
    r"stop-writes-on-bgsave-error|io-threads|auto-aof-\S+|maxmemory-samples) .*|port 6379|timeout 0|"
    r"appendfsync (everysec|no)|databases (1[0-6]|\d)|notify-keyspace-events |locale-collate |cluster-enabled no"
)
_REPLICAS = {
    "postgres": r"pg_basebackup|POSTGRES(QL)?_REPLICATION_MODE",
    "valkey": r"--(replicaof|slaveof|sentinel)\b|(redis|valkey)-sentinel|(REDIS|VALKEY)_REPLICATION_MODE",
}
_LOCALES = {"c": "C", "posix": "C", "c.utf8": "C.UTF-8", "en_us.utf8": "en_US.UTF-8"}
_UNITS = {"": 1, "b": 1, "k": 10**3, "kb": 2**10, "m": 10**6, "mb": 2**20, "g": 10**9, "gb": 2**30}


@dataclass
class Server:
    """The `options` of the need that behaves like a store's container, and the `differences` that would remain."""

    service: Service
    kind: str
    clients: list[Service] = field(default_factory=list)
    options: dict[str, Any] = field(default_factory=dict)
    differences: list[str] = field(default_factory=list)
    # The mounted files that were read as its settings.
    read_files: set[str] = field(default_factory=set)

    def file(self, path: str) -> str:
        """Return the text of a file that the container gets."""
        found = [one for one in files.of_configs(self.service) if one.path == path]
        for mount in mounts.of(self.service):
            if mount.kind == "bind" and f"{path}/".startswith(f"{mount.target}/"):
                self.read_files.add(mount.target)
                found += [one for one in files.of_mount(self.service, mount) if one.path == path]
        self.read_files.add(path)
        if not found:
            self.differences.append("it reads a file that it does not mount")
        return found[-1].content.decode(errors="replace") if found else ""

    def variable(self, *names: str) -> str:
        """Return the first of these variables that has a value, also in a file that NAME_FILE names."""
        given = self.service.environment
        for name in names:
            if value := given.get(name) or (
                given.get(f"{name}_FILE") and self.file(given[f"{name}_FILE"]).rstrip("\n")
            ):
                return str(value)
        return ""

    def arguments(self) -> list[str]:
        """Return the words that the server's program gets."""
        words = self.service.words("entrypoint") + self.service.words("command")
        if len(words) == 3 and re.fullmatch(r"(/(usr/)?bin/)?(ba)?sh -e?c", " ".join(words[:2])):
            found = store_words.of_script(words[2], self.service.environment, self.file)
            self.differences += ["a script starts it"] * (found is None)
            words = found or []
        for program in ("exec", r"(\S*/)?docker-entrypoint\.sh", r"(\S*/)?(postgres|(redis|valkey)-server)"):
            words = words[1:] if words and re.fullmatch(program, words[0]) else words
        return words

    def refuse_unknown(self, settings: dict[str, str], harmless: str) -> None:
        """Add a difference for each setting that does not match a pattern."""
        unknown = (name for name, value in settings.items() if not re.fullmatch(harmless, f"{name} {value}".lower()))
        # A word that is no option can be a value, such as a password.
        self.differences += [f"it sets {name}" if name else "it has a command of its own" for name in unknown]


def read(service: Service, kind: str, others: Sequence[Service], postgres_version: int) -> Server:
    """Return the server of a service with the image of a PostgreSQL or a Valkey."""
    server = Server(service, kind, [one for one in others if one.networks & service.networks])
    server.differences += _of_image(service, NEWEST | {"": str(postgres_version)})
    (_postgres if kind == "postgres" else _valkey)(server)
    for name, value in service.environment.items():
        is_for_clients = not re.fullmatch(_OF_SERVERS[kind], name) and any(
            one.environment.get(name) == value for one in server.clients
        )
        if not is_for_clients and not re.fullmatch(_VARIABLES[kind], name):
            server.differences.append(f"it has the variable {name}")
    server.differences += _of_mounts(server, others)
    for one in server.clients:
        words = " ".join([*one.words("entrypoint"), *one.words("command"), *one.environment])
        if re.search(_REPLICAS[kind], words):
            server.differences.append(f"{one.key} replicates it")
    return server


def _of_mounts(server: Server, others: Sequence[Service]) -> Iterator[str]:
    service = server.service
    own = [one for one in mounts.of(service) if one.kind != "tmpfs"]
    for target in [one.target for one in own] + [one.path for one in files.of_configs(service)]:
        has_data = f"{service.environment.get('PGDATA', '')}/".startswith(f"{target}/")
        if not (has_data or target in server.read_files or re.fullmatch(_MOUNTS, target)):
            yield f"it mounts {target}"
    # A backup would find the folder empty, and scripts that a job writes there would never run.
    written = {one.source for one in own if one.kind == "volume" or binds.is_data(service, one)} - {""}
    for one in others:
        if any(mount.source in written for mount in mounts.of(one)):
            yield f"{one.key} also mounts its volume"


def _tag(service: Service) -> str:
    return service.fields.text("image").partition("@")[0].rpartition("/")[2].partition(":")[2]


def _of_image(service: Service, newest: dict[str, str]) -> Iterator[str]:
    maker, tag = ["", *service.fields.text("image").split("/")][-2], _tag(service)
    is_registry = "." in maker or ":" in maker
    if not (is_registry or maker in _MAKERS) or not all(re.fullmatch(_PLAIN_TAG, one) for one in tag.split("-")):
        yield "its image may have extensions of its own"
    most, found = newest.get(service.program, newest[""]), version(service)
    if not found or found[: most.count(".") + 1] > [*map(int, most.split("."))]:
        yield (
            f"the tag {tag} is newer than {most}" if found else f"without a version in its tag, it is newer than {most}"
        )


def version(service: Service) -> list[int]:
    """Return the version in the tag of its image, or nothing. A tag such as 7 means the last one that starts so."""
    tag = _tag(service)
    found = re.search(r"(?:^|-)pg(\d+)", tag) or re.match(r"(\d+(?:\.\d+)?)", tag * (service.program != "pgvector"))
    return [*map(int, found[1].split(".")), 1 if (service.program, tag[:1]) == ("valkey", "8") else 99] if found else []


def _postgres(server: Server) -> None:
    service, variable = server.service, server.variable
    # Only the images with this name, such as Bitnami's, read the other spellings.
    has_more = "postgresql" in service.program

    def given(*ends: str) -> str:
        names = [f"{start}_{end}" for start in ("POSTGRES", "POSTGRESQL") for end in ends]
        return variable(*(names if has_more else names[:1]))

    user = given("USER", "USERNAME") or "postgres"
    login = {"database": given("DB", "DATABASE") or ("postgres" if has_more else user)}
    password = given("PASSWORD").partition("\n")[0].rstrip("\r")  # initdb reads one line
    if password and variable("POSTGRES_HOST_AUTH_METHOD") != "trust":
        login |= {"user": user, "password": password}
    settings = {"port": variable("PGPORT") or "5432"} | store_words.postgres_options(server.arguments())
    first = store_words.postgres_options(variable("POSTGRES_INITDB_ARGS").replace("'", "").replace('"', "").split())
    zone = settings.pop("timezone", variable("TZ")).strip("'")
    isolation = settings.pop("default_transaction_isolation", "").strip("'").lower()
    chosen = {
        "accept": login,
        "locale": _locale(server, first),
        "time_zone": zone and {one.lower(): one for one in available_timezones()}.get(zone.lower()),
        "isolation": isolation * (isolation in ISOLATIONS),
        "extensions": [name for word, name in _EXTENSIONS.items() if word in service.fields.text("image")],
    }
    server.options |= {key: value for key, value in chosen.items() if value}
    for key, value in (("time_zone", zone), ("isolation", isolation)):
        server.differences += [f"its {key.replace('_', ' ')} is unknown"] * bool(value and not chosen[key])
    server.refuse_unknown(settings | first, _POSTGRES)


def _locale(server: Server, first: dict[str, str]) -> str:
    """Return how a new database sorts, and take the options for that out of those of initdb."""
    usual = first.pop("locale", server.variable("LANG") or "en_US.utf8")
    names = {first.pop(part, usual).lower().replace("-", "") for part in ("lc_collate", "lc_ctype")}
    if len(names) > 1 or not names <= _LOCALES.keys():
        server.differences.append("it has a locale of its own")
        return ""
    locale = _LOCALES[names.pop()]
    # Alpine's C library sorts by code point in each language.
    return "" if locale == "en_US.UTF-8" and "alpine" in _tag(server.service) else locale


def _valkey(server: Server) -> None:
    given = store_words.valkey_options(server.arguments())
    if (file := given.get("") or "").endswith(".conf"):
        given = store_words.valkey_lines(server.file(file)) | {name: given[name] for name in given if name}
    server.differences += [f"it sets {name}" for name, value in given.items() if value is None]
    settings = {name: value for name, value in given.items() if value is not None}
    is_bitnami = "bitnami" in server.service.fields.text("image")
    password = settings.pop("requirepass", server.variable("REDIS_PASSWORD", "VALKEY_PASSWORD") * is_bitnami)
    server.options["accept"] = {"password": password} if password else {}
    # Without a limit, no policy ever evicts.
    policy = settings.pop("maxmemory-policy", "noeviction").lower()
    if size := re.fullmatch(r"(\d{1,15})([kmg]?b?)", settings.get("maxmemory", "0").lower()):
        settings.pop("maxmemory", None)
        if limit := int(size[1]) * _UNITS[size[2]]:
            server.options["memory_mb"] = max(16, math.ceil(limit / 2**20))
            server.options |= {"evict": True} if policy.startswith("allkeys") else {}
            settings |= {} if policy in ("noeviction", "allkeys-lru", "allkeys-lfu") else {"maxmemory-policy": policy}
    server.refuse_unknown(settings, _VALKEY)
