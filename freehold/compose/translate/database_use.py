"""What the init scripts and the clients of a PostgreSQL do that the owner of one database cannot."""

import re
from collections.abc import Iterator, Sequence

from freehold.compose.check.grants import FREE
from freehold.compose.read import mounts
from freehold.compose.read.service import Service
from freehold.compose.read.texts import read_text
from freehold.compose.translate import files, known_images
from freehold.compose.translate.store_settings import INIT
from freehold.model import init_scripts

# What the owner of one database cannot do.
_SUPERUSER = re.compile(
    r"(?im)\b(create|alter|drop)\s+(database|user|role|group|system|tablespace|publication|event\s+trigger)\b|"
    r"\b(create|drop)(db|user)\b|^\s*\\c(onnect)?\s|\bowner\s+to\b|\b(grant|revoke)\s|\bfrom\s+(program\s+)?'/|"
    r"\b(comment\s+on|alter)\s+extension\b|\bset\s+(local\s+)?role\b(?!\s*=)|session_replication_role|"
    r"\b(session|schema(\s+\S+){0,4})\s+authorization\b|\bdisable\s+trigger\s+all\b"
)
# The scripts run without the files next to them, without the server's, and without a network.
_OTHER_FILES = re.compile(
    rf"(?m)^[^#\n-]*{INIT}|\b(pg_restore|dirname)\b|^\s*\\(ir?|include|copy)\s|\bpsql\b.{{0,300}}\s(-f|--file|<)[ =]|"
    r"\bPGDATA\b|/var/lib/postgresql|\b(postgresql|pg_hba)\.conf\b|^\s*(pg_ctl|curl|wget|apt|apt-get|apk|source)\s"
)
_ADMIN = re.compile(r"(?i)(?<![a-z])(POSTGRES|PG|DATABASE|DB)_(ADMIN|ROOT|SUPER)_?USER")
_EXTENSION = re.compile(r"(?i)create\s+extension\s+(?:if\s+not\s+exists\s+)?\\?\"?([\w-]+)")
_CREATES = re.compile(
    r"(?i)\bdb:(create|setup)\b|createdb|\becto\.(create|setup)|database:create|db_create\b|create database"
)


def scripts_of(service: Service) -> dict[str, bytes]:
    """Return the scripts that the image would run in a new database, by their names."""
    found = files.of_configs(service)
    for mount in mounts.of(service):
        if mount.kind == "bind" and f"{mount.target}/".startswith(f"{INIT}/"):
            found += files.of_mount(service, mount)
    named = {one.path.removeprefix(f"{INIT}/"): one.content for one in found if one.path.startswith(f"{INIT}/")}
    return {name: named[name] for name in sorted(named) if re.fullmatch(r"[^/]*\.(sh|sql(\.(gz|xz|zst))?)", name)}


def of_scripts(service: Service, scripts: dict[str, bytes]) -> Iterator[str]:
    """Yield each reason why the scripts need their container."""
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


def of_clients(clients: Sequence[Service], *, is_named: bool, is_older: bool) -> Iterator[str]:
    """Yield each reason why the clients need the container.

    `is_named` is whether the file names the database, and `is_older` whether the platform has a newer version.
    """
    for one in clients:
        # A variable without a value still shows what the program can do.
        variables = {
            name for name, value in (one.fields.pairs("environment") | one.environment).items() if value != "false"
        }
        command = " ".join(one.words("entrypoint") + one.words("command"))
        if one.program in known_images.WITH_OWN_DATABASES or _CREATES.search(" ".join([command, *variables])):
            yield "the application creates its database itself"
        if one.program in known_images.WITH_SUPERUSER or any(map(_ADMIN.search, variables)) or "pg_dumpall" in command:
            yield "the application needs a superuser"
        if is_older and ("pg_dump" in command or re.search("(postgres|pg).*backup", one.program)):
            yield f"pg_dump in {one.key} would refuse a newer server"
        if re.search(r"(?m)^ +migrations_paths:", rails := _rails_databases(one)):
            yield "config/database.yml names several databases in it"
        elif rails and not is_named:
            yield "only config/database.yml names its database"


def databases(service: Service, clients: Sequence[Service]) -> set[str]:
    """Return the databases that the variables of its clients name."""
    found = set()
    for one in clients:
        for name, value in one.environment.items():
            if service.is_named_in(name, value):
                start = re.escape(re.sub("(?i)HOST(NAME)?$|SERVER$", "", name))
                found |= set(re.findall(r"://(?:\S{0,500}@)?[\w.-]+(?::\d+)?/([\w.-]+)", value))
                found |= set(re.findall(r"(?i)(?:^|[;\s])(?:dbname|database)=([\w.-]+)", value))
                names = (
                    key for key in one.environment if re.fullmatch(f"(?i){start}(NAME|(DB|DATABASE)(_?NAME)?)", key)
                )
                found |= {one.environment[key] for key in names} - {""}
    return found


def _rails_databases(service: Service) -> str:
    """Return the settings for databases, if the project builds a Rails application."""
    if not service.fields.values.get("build"):
        return ""
    file = (service.path(service.fields.below("build").text("context")) / "config/database.yml").resolve()
    return read_text(file) if service.document.boundary.is_open(file) and file.is_file() else ""
