"""Find the services that end, and the order in which services start."""

import re
from collections.abc import Collection, Mapping, Sequence

from freehold.compose.read.project import Project
from freehold.compose.read.service import Service
from freehold.compose.translate import known_images

_ALWAYS = ("always", "unless-stopped", "any")
_WORD = r"(?<![a-z])({})(?![a-z])"
ENDS = re.compile(
    _WORD.format(
        r"(db)?migrat(e|ions?|or)|init(db|ialize)?|setup|seed(er|s)?|bootstrap|collectstatic|pre-?start|prepare|"
        r"provision|flyway|liquibase|alembic|chown|fixtures|create-?(buckets?|db|site)|configurator"
    )
)
# Commands that end, and clients that the image of a store also has.
_SHORT = re.compile(
    r"\s*((\S*/)?(ba)?sh -\w*c\s+)?(\S*/)?"
    r"(exit|true|echo|mkdir|chmod|chown|cp|ln|rm|touch|mc|mongo(sh|import|restore)?|psql|mysql)(\s|$)"
)
# Words of a shell that are no command.
_SYNTAX = re.compile(r"\s*(?:(?:then|else|do|fi|done|esac)(?!\S)|[{}()])\s*")
# Names that say that a service is a server, or only holds the keys that others share.
_SERVERS = re.compile(_WORD.format(r"web\w*|www|app|api|(back|front)end|php|nginx|caddy|apache|proxy|bot|queue|agent"))
_TEMPLATES = re.compile(r"(.*[-_.])?(base|common|defaults?|shared|template|anchor)")
# Their default command is a shell or a prompt.
_BARE = re.compile(
    r"(docker\.io/)?(library/)?(alpine|busybox|debian|ubuntu|fedora|bash|node|python|ruby|golang|rust)([:@].*)?"
)
STAYS = re.compile(
    _WORD.format(
        r"\w*server?|\w*work(er)?|\w*beat|crond?|schedul\w+|consumer?|sidekiq|[gu]v?unicorn|uvicorn|start|watch|dev|"
        r"sleep|tail|while|\w*daemon|\w*fpm|supervisord"
    )
)


def find(project: Project, routed: Collection[Service]) -> None:
    """Give `kind: job` to the services that end. Ask where the file does not show whether one does."""
    awaited = {key for one in project.applications for key in one.awaited}
    for one in list(project.applications):
        may_end = one not in routed and not _serves(one, project)
        if kind := one.extension.text("kind"):
            is_job = kind == "job"
        elif one.key not in awaited and may_end and _is_idle(one, project):
            one.outcome, is_job = "left out, because it has no command. To run it, give it `restart: always`", False
            one.entry, one.problems, one.notes, one.questions = {}, [], [], []
            project.applications.remove(one)
        else:
            is_job = one.key in awaited or (may_end and _ends(one))
            if may_end and not is_job and not one.previous and _is_unclear(one, project):
                one.questions.append(
                    f"Keep {one.key} running, and start it again whenever it ends? If it should run once for each "
                    "deploy, give it `x-freehold: {kind: job}`."
                )
        if is_job:
            one.entry = {key: value for key, value in one.entry.items() if key not in ("port", "health")}
            one.entry["kind"] = "job"


def _serves(service: Service, project: Project) -> bool:
    is_checked = any(one.dependencies.get(service.key) == "service_healthy" for one in project.applications)
    has_ports = any(service.fields.values.get(key) for key in ("ports", "expose")) or "port" in service.entry
    return is_checked or has_ports or _is_store(service)


def _is_store(service: Service) -> bool:
    is_client = ENDS.search(service.key) or _SHORT.match(_last_command(service))
    return bool(known_images.store_port(service)) and not is_client


def _last_command(service: Service) -> str:
    """Return the command that decides whether a service ends: of `migrate && serve`, the second."""
    script = _script(service)
    if re.search(r"\bwhile (true|:|sleep)[^\n]*?[;\n]\s*do\b", script[-10_000:]):
        return "while"
    parts = (part[:1000] for part in reversed(re.split(r"&&|;|\n", script)))
    commands = (part[found.end() :] if (found := _SYNTAX.match(part)) else part for part in parts)
    return next(filter(str.strip, commands), "")


def _script(service: Service) -> str:
    return " ".join(service.words("entrypoint") + service.words("command"))


def _restart(service: Service) -> str:
    return service.fields.below("deploy").below("restart_policy").text("condition") or service.fields.text("restart")


def _lends_its_image(service: Service, project: Project) -> bool:
    """Return whether another service runs its image with a command."""
    return any(one is not service and one.source == service.source and _script(one) for one in project.applications)


def _is_used(service: Service, project: Project) -> bool:
    """Return whether the file checks it, configures it for the platform, or gives its address to another service."""
    others = (item for one in project.applications if one is not service for item in one.environment.items())
    is_described = service.fields.values.get("healthcheck") or service.extension.values
    return bool(is_described) or any(service.is_named_in(name, value) for name, value in others)


def _is_idle(service: Service, project: Project) -> bool:
    """Return whether it only holds keys for others, or a shell for `docker compose run`."""
    if _script(service) or service.previous or _restart(service) in _ALWAYS or _is_used(service, project):
        return False
    if _TEMPLATES.fullmatch(service.key):
        others = [one for one in project.applications if one is not service]
        is_needed = any(service.key in one.dependencies for one in others)
        return not is_needed and any(one.source == service.source for one in others)
    return bool(_BARE.fullmatch(service.fields.text("image"))) and "build" not in service.fields.values


def _is_unclear(service: Service, project: Project) -> bool:
    """Return whether nothing shows that it keeps running. An image that is run as it is counts as a server."""
    text = f"{service.key} {_last_command(service)}".lower()
    if _restart(service) in _ALWAYS or STAYS.search(text) or _SERVERS.search(service.key.lower()):
        return False
    is_changed = _script(service) or _restart(service) or _lends_its_image(service, project)
    return bool(is_changed) and not known_images.is_tool(service) and not _is_used(service, project)


def _ends(service: Service) -> bool:
    restart, last = _restart(service), _last_command(service)
    text = f"{service.key} {last}".lower()
    is_named, is_never_restarted = ENDS.search(text) or _SHORT.match(last), restart in ("no", "none", "false")
    if restart in _ALWAYS or (STAYS.search(text) and not ENDS.search(service.key)):
        return False
    if not is_named and not is_never_restarted:
        return False
    if not (is_named and restart) and not service.previous:
        service.questions.append(
            f"Run {service.key} once for each deploy, as a job? If it does not end, give it `restart: always`."
        )
    return not service.previous or service.previous.get("kind") == "job" or bool(is_named and restart)


def order(project: Project) -> dict[Service, list[str]]:
    """Return for each service those that must be ready first, or as jobs must have ended."""
    every = project.applications
    given = {one: [other for other in every if other.key in one.dependencies] for one in every}
    stores = {one: _reached(one, given) for one in every if _is_store(one)}
    awaited = {one: given[one] + _awaited_stores(one, stores) for one in every}
    # A job that awaits a service with its image has to come after that.
    early = [
        job
        for job in every
        if job.is_job and not any(one.source == job.source and not one.is_job for one in _reached(job, awaited))
    ]
    for one in (one for one in every if not one.is_job):
        # Compose starts them together, and the program waits or fails until the job has prepared its data.
        awaited[one] += [job for job in early if job.source == one.source]
    return {one: list(dict.fromkeys(other.name for other in awaited[one] if other is not one)) for one in every}


def _awaited_stores(job: Service, stores: Mapping[Service, set[Service]]) -> list[Service]:
    """Return the stores that a job awaits, since under Compose they start next to it. Each has those before it."""
    if not job.is_job:
        return []
    # A store may wait for jobs, such as one that prepares its volume. These must not wait for it in turn.
    is_early = any(job in before for before in stores.values())
    return [
        one
        for one, before in stores.items()
        if not one.is_job and one.networks & job.networks
        if not before or (not is_early and all(other.is_job for other in before))
    ]


def _reached(service: Service, awaited: Mapping[Service, Sequence[Service]]) -> set[Service]:
    """Return the other services that it awaits, those that these await, and so on."""
    found, rest = {service}, [service]
    while rest:
        rest += (new := set(awaited[rest.pop()]) - found)
        found |= new
    return found - {service}
