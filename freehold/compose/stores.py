"""Replace a store by the platform's PostgreSQL, Valkey or RabbitMQ, if its clients would notice no difference."""

import re
from collections.abc import Iterator
from typing import Any

from freehold.compose import files, known_images, mounts
from freehold.compose.fields import Fields
from freehold.compose.grants import FREE
from freehold.compose.project import TITLES, Project, Store
from freehold.compose.service import Service
from freehold.compose.texts import read_text
from freehold.model import init_scripts
from freehold.model.needs.valkey import TRUSTED_MEMORY_MB

IMAGES = {"postgres": "postgres(ql)?|pgvector|postgis", "valkey": "redis|valkey", "rabbitmq": "rabbitmq"}
PORTS = {"postgres": "5432", "valkey": "6379", "rabbitmq": "5672"}
EXTENSIONS = {"pgvector": "vector", "postgis": "postgis"}
INIT = "/docker-entrypoint-initdb.d"
# The parts of a tag that mean no more than a version, a distribution or one of EXTENSIONS.
_PLAIN_TAG = re.compile(
    r"(v|r|pg|rc|beta)?[\d.]*|latest|master|(alpine|debian|ubi|pgvector|postgis)[\d.]*|buster|bullseye|bookworm|trixie|"
    r"management"
)
_OWN_BUILDS = re.compile(r"supabase|immich|timescale|paradedb|tensorchord")
_OWN_SETTINGS = re.compile(
    r"(shared_preload_libraries|wal_level|loadmodule|unixsocket|tls-port|cluster-enabled|notify-keyspace-events|"
    r"replicaof|slaveof|sentinel|locale|lc-collate)(?![\w-])(?![ =]+(''|\"\"|no\b|'?replica|'?en_US))"
)
# What the owner of one database cannot do.
_SUPERUSER = re.compile(
    r"(?im)\b(create|alter|drop)\s+(database|user|role|group|system|tablespace|publication|event\s+trigger)\b|"
    r"\b(create|drop)(db|user)\b|^\s*\\c(onnect)?\s|\bowner\s+to\b|\b(grant|revoke)\s|\bfrom\s+(program\s+)?'/|"
    r"\b(comment\s+on|alter)\s+extension\b|\bset\s+(local\s+)?role\b(?!\s*=)|session_replication_role|"
    r"\b(session|schema(\s+\S+){0,4})\s+authorization\b|\bdisable\s+trigger\s+all\b"
)
# The scripts run without the files next to them.
_OTHER_FILES = re.compile(
    rf"(?m)^[^#\n-]*{INIT}|\b(pg_restore|dirname)\b|^\s*\\(ir?|include|copy)\s|\bpsql\b.{{0,300}}\s(-f|--file|<)[ =]"
)
_ADMIN = re.compile(r"(?i)(?<![a-z])(POSTGRES|PG|DATABASE|DB)_(ADMIN|ROOT|SUPER)_?USER")
_EXTENSION = re.compile(r"(?i)create\s+extension\s+(?:if\s+not\s+exists\s+)?\\?\"?([\w-]+)")
_CREATES = re.compile(
    r"(?i)\bdb:(create|setup)\b|createdb|\becto\.(create|setup)|database:create|db_create\b|create database"
)
_SERVER = re.compile(r"(?m)(^|-c |exec |&& |; |\.sh )\s*(\S*/bin/)?(postgres|\w+-server)(\s|$)")
_AMQP = re.compile(r"(py)?amqp://\S+")


def replace(project: Project) -> None:
    """Add the stores that become needs. A store never changes sides by itself, since its data would stay behind."""
    found = [(one, kind) for one in project.active.values() if (kind := _kind(one))]
    found.sort(key=lambda pair: _priority(pair[0], pair[1], project), reverse=True)
    for service, kind in found:
        is_chosen = service.extension.text("replace") == kind or project.had_need(kind, service.name)
        if service.previous and not is_chosen:
            continue
        scripts = _scripts(service) if kind == "postgres" else {}
        taken = [one for one in project.stores if one.kind == kind and _share_clients(one.service, service, project)]
        reasons = [f"{one.service.key} is the project's {TITLES[kind]} already" for one in taken]
        reasons += [] if is_chosen else _differences(service, kind, scripts, project)
        if reasons and is_chosen:
            service.problems.append(f"It cannot be replaced: {reasons[0]}. Set `x-freehold: {{replace: false}}`.")
        elif reasons:
            service.notes.append(f"It runs as its container, not as the platform's {TITLES[kind]}: {reasons[0]}.")
        else:
            project.stores.append(_store(service, kind, scripts))
    for service in project.active.values():
        if service.program == "rabbitmq":  # it finds its data under this name, by default that of the container
            service.environment.setdefault("RABBITMQ_NODENAME", "rabbit@localhost")


def _priority(service: Service, kind: str, project: Project) -> tuple[bool, ...]:
    """Return what speaks for replacing this one of several stores. A cache needs no failover."""
    return project.had_need(kind, service.name), bool(service.extension.text("replace")), "cache" not in service.key


def _kind(service: Service) -> str:
    chosen = service.extension.text("replace", "|".join([*IMAGES, "false"]), "postgres, valkey, rabbitmq or false")
    if chosen or "build" in service.fields.values:
        return "" if chosen == "false" else chosen
    kind = next((kind for kind, names in IMAGES.items() if re.fullmatch(names, service.program)), "")
    # The same images also run clients, such as a backup with pg_dump.
    words = service.words("entrypoint") + service.words("command")
    is_server = not words or words[0].startswith("-") or _SERVER.search(" ".join(words))
    return kind if is_server else ""


def _share_clients(one: Service, other: Service, project: Project) -> bool:
    return any(each.networks & one.networks and each.networks & other.networks for each in project.services)


def _scripts(service: Service) -> dict[str, bytes]:
    """Return the scripts that the image would run in a new database, by their names."""
    found = files.of_configs(service)
    for mount in mounts.of(service):
        if mount.kind == "bind" and f"{mount.target}/".startswith(f"{INIT}/"):
            found += files.of_mount(service, mount)
    named = {one.path.removeprefix(f"{INIT}/"): one.content for one in found if one.path.startswith(f"{INIT}/")}
    return {name: named[name] for name in sorted(named) if re.fullmatch(r"[^/]*\.(sh|sql(\.\w+)?)", name)}


def _settings(service: Service) -> Iterator[str]:
    """Yield the mounted settings of a server, without their comments."""
    for mount in mounts.of(service):
        if mount.kind == "bind" and mount.target.endswith(".conf") and service.path(mount.source).is_file():
            for one in files.of_mount(service, mount):
                yield re.sub("#.*", "", files.text_of(one.content) or "")


def _differences(service: Service, kind: str, scripts: dict[str, bytes], project: Project) -> Iterator[str]:
    """Yield each reason why clients could tell the platform's server from this one."""
    image, command = service.fields.text("image").partition("@")[0], " ".join(service.words("command"))
    tag = image.rpartition("/")[2].partition(":")[2]
    if _OWN_BUILDS.search(image) or not all(map(_PLAIN_TAG.fullmatch, tag.split("-"))):
        yield "its image has extensions of its own"
    settings = "\n".join([command, service.environment.get("POSTGRES_INITDB_ARGS", ""), *_settings(service)])
    if found := _OWN_SETTINGS.search(settings):
        yield f"it sets {found[1]}"
    ports = re.findall(r"(?:-p |\bport[ =]+)(\d+)", settings)
    ports += [value for name, value in service.environment.items() if re.fullmatch(r"PGPORT|\w+_PORT_NUMBER", name)]
    if set(ports) - {PORTS[kind]}:
        yield "it listens on another port"
    if any(re.search(r"/run/|\.sock|^/tmp", one.target) and one.source for one in mounts.of(service)):
        yield "it shares its socket"
    clients = [one for one in project.active.values() if one is not service]
    if kind == "postgres":
        yield from _of_scripts(service, scripts)
        yield from _of_postgres(service, clients)
    elif kind == "rabbitmq":
        yield from _of_rabbitmq(service, clients)


def _of_scripts(service: Service, scripts: dict[str, bytes]) -> Iterator[str]:
    for name, content in scripts.items():
        text = content.decode(errors="replace")
        named = set(re.findall(r"\$\{?([A-Z]\w+)", text)) & service.environment.keys() if name.endswith(".sh") else ()
        if not name.endswith((".sql", ".sh")) or files.text_of(content) is None:
            yield f"{name} is no plain text"
        elif _SUPERUSER.search(text) or not set(_EXTENSION.findall(text.lower())) <= set(FREE["extension"].split()):
            yield f"{name} needs a superuser"
        elif set(named) - {"POSTGRES_USER", "POSTGRES_DB"}:
            yield f"{name} needs the container's variables"
        elif _OTHER_FILES.search(text):
            yield f"{name} needs other files"
    if sum(map(len, scripts.values())) > init_scripts.MAX_BYTES:
        yield "its scripts are too large"


def _of_postgres(service: Service, clients: list[Service]) -> Iterator[str]:
    for one in clients:
        # A variable without a value still shows what the program can do.
        variables = {
            name for name, value in (one.fields.pairs("environment") | one.environment).items() if value != "false"
        }
        if one.program in known_images.WITH_OWN_DATABASES or _CREATES.search(
            " ".join([*one.words("entrypoint"), *one.words("command"), *variables])
        ):
            yield "the application creates its database itself"
        if one.program in known_images.WITH_SUPERUSER or any(map(_ADMIN.search, variables)):
            yield "the application needs a superuser"
        if _has_rails_databases(one):
            yield "config/database.yml names several databases in it"
    databases = set()
    for one in clients:
        for name, value in one.environment.items():
            if service.is_named_in(name, value):
                start = re.escape(re.sub("(?i)HOST(NAME)?$|SERVER$", "", name))
                databases |= set(re.findall(r"://(?:\S{0,500}@)?[\w.-]+(?::\d+)?/([\w-]+)", value))
                names = (key for key in one.environment if re.fullmatch(f"(?i){start}(NAME|DB|DATABASE)", key))
                databases |= {one.environment[key] for key in names} - {""}
    if len(databases) > 1:
        yield "the variables name several databases in it"


def _has_rails_databases(service: Service) -> bool:
    """Return whether the project builds a Rails application with databases for its cache and its queue."""
    if not service.fields.values.get("build"):
        return False
    file = (service.path(service.fields.below("build").text("context")) / "config/database.yml").resolve()
    is_there = service.document.boundary.is_open(file) and file.is_file()
    return is_there and bool(re.search(r"(?m)^ +migrations_paths:", read_text(file)))


def _of_rabbitmq(service: Service, clients: list[Service]) -> Iterator[str]:
    values = [value for one in clients for name, value in one.environment.items() if service.is_named_in(name, value)]
    commands = [" ".join(one.words("command")) for one in clients]
    if not values or not all(map(_AMQP.fullmatch, values)) or any(service.is_named_in("", one) for one in commands):
        yield "its clients do not take its address from a URL in a variable"
    if len({re.sub(r".*://[^/]*/*", "", value) for value in values}) > 1:
        yield "the variables name several virtual hosts in it"
    if any("celery" in one for one in commands):
        yield "Celery's defaults do not work with quorum queues"
    if service.fields.values.get("configs") or any(one.target.startswith("/etc/") for one in mounts.of(service)):
        yield "it has settings of its own"


def _store(service: Service, kind: str, scripts: dict[str, bytes]) -> Store:
    service.outcome = f"replaced by the platform's {TITLES[kind]}, as {service.name}"
    if unused := [
        one.target for one in mounts.of(service) if re.search(r"\.conf$|/etc/(?!localtime|timezone)", one.target)
    ]:
        service.notes.append(f"Not used, because the platform configures the server: {', '.join(unused)}.")
    options: dict[str, Any] = {"name": service.name}
    if kind == "postgres":
        init = [{"name": name, "content": content.decode(errors="replace")} for name, content in scripts.items()]
        extensions = [name for word, name in EXTENSIONS.items() if word in service.fields.text("image")]
        options |= {"trusted": True}
        options |= {key: value for key, value in (("extensions", extensions), ("init", init)) if value}
        limits = "It is one database, whose owner is no superuser."
    elif kind == "valkey":
        options |= {"trusted": True} | _memory(service)
        limits = f"It has {options.get('memory_mb', TRUSTED_MEMORY_MB)} MB for data, unless you set `memory_mb`."
    else:
        limits = "Clients must use TLS. Durable queues are quorum queues, which refuse global QoS."
    return Store(service, kind, options, f"{limits} To keep the container, set `x-freehold: {{replace: false}}`.")


def _memory(service: Service) -> dict[str, Any]:
    """Return the options for what the command of a Valkey says about its memory."""
    command = " ".join(service.words("command"))
    found: dict[str, Any] = {"evict": True} if re.search(r"maxmemory-policy[ =]allkeys", command) else {}
    if size := re.search(r"(?i)maxmemory[ =]([1-9]\d{0,11}([kmg]b?)?)\b", command):
        found["memory_mb"] = max(16, Fields({"size": size[1]}, "").mebibytes("size"))
    return found


def connect(service: Service, project: Project) -> list[Store]:
    """Return the stores that a service reaches. The URLs of RabbitMQ get the generated login."""
    found = []
    for store in (one for one in project.stores if one.service.networks & service.networks):
        named = [name for name, value in service.environment.items() if store.service.is_named_in(name, value)]
        is_client = named or store.service.key in service.dependencies
        if store.kind == "rabbitmq":
            urls = [name for name in named if _AMQP.fullmatch(service.environment[name])]
            service.environment.update(dict.fromkeys(urls, "{needs.rabbitmq.url}"))
            if rest := [name for name in named if name not in urls]:
                service.problems.append(
                    f"environment: {', '.join(rest)} must be a URL such as amqp://{store.service.key}. Or set it in "
                    "`x-freehold.settings` with {needs.rabbitmq.host}, and the port, user, password and name."
                )
        # Programs can have the name of a store in their code. Another store has no use for it.
        if is_client or not known_images.store_port(service):
            found.append(store)
    return found
