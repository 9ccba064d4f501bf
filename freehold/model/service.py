"""An entry of `services`. The fields of Service are its keys, from which docs/reference/services.md is generated."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, Self

from msgspec.structs import replace

from freehold.model import egress, forms, tasks
from freehold.model.calls import CALLS, HOST_NAME
from freehold.model.check import Check
from freehold.model.container import Container
from freehold.model.credentials import placeholder_problems
from freehold.model.files import file_problems
from freehold.model.forms import Form, visible
from freehold.model.limits import Limit, read_limits
from freehold.model.need import Need
from freehold.model.needs import needs_schema, read_needs, with_egress
from freehold.model.needs.rabbitmq import Rabbitmq
from freehold.model.publish import Publish
from freehold.model.routes import Route
from freehold.model.scaling import Scaling
from freehold.model.schedules import MAX_SCHEDULES, Schedule
from freehold.model.schema import json_schema
from freehold.model.section import Place, Problem, Reader, plain
from freehold.model.tasks import Task
from freehold.model.volumes import GROUP, VOLUMES, WRITABLE, mounts, taken_twice, writable_sizes
from freehold.model.waf import Waf, read_waf

MIN_HANG_SECONDS = 20
JOB_SECONDS = 3600
# Podman reads NAME=value from each line of a file, and skips comments.
SETTING = r"[^\s\0=#][^\s\0=]*"
# Printable ASCII without what ends a word in HAProxy's configuration: space, quotes, backslash and #.
_PROXY_WORD = r"[!$%&(-\[\]-~]*"
_PUBLISH = Reader(Publish.read, lambda: json_schema(Publish))
_WAF = Reader(read_waf, lambda: json_schema(Waf) | {"type": ["object", "string", "boolean"]})
_LIMITS = Reader(read_limits, lambda: {"type": ["object", "array"], "items": json_schema(Limit)})
_HOST_NAMES = forms.list_of(HOST_NAME, "")


def _hang_seconds(value: object) -> int:
    return 0 if value in (0, "0") else int(forms.number(MIN_HANG_SECONDS).read(value))


Kind = Annotated[str, forms.choice("web", "worker", "task", "tcp", "job")]
Group = Annotated[str, forms.text(r"[\w.-]+", "a group of the inventory").but(is_kept=True)]
HealthPath = Annotated[str, forms.optional_text(f"/{_PROXY_WORD}", "a path such as /readyz")]
# In the host proxy's `set-path`, % starts an expression.
MetricsPath = Annotated[str, forms.optional_text(f"(?!.*%)/{_PROXY_WORD}", "a path such as /metrics, without %")]
HangSeconds = Annotated[int, Form(_hang_seconds, f"at least {MIN_HANG_SECONDS}, or 0 for never")]
Command = tuple[object, ...]
Names = Annotated[tuple[str, ...], forms.some(forms.NAME, "a list of services such as [db, migrate]")]
Variables = tuple[Annotated[str, forms.text(r"\w[\w.-]*", "a list of names of variables")], ...]
Targets = tuple[Annotated[str, egress.ITEM], ...]
Settings = Annotated[
    Mapping[str, str],
    forms.mapping_of(Form(str, ""), "a mapping such as {LOG_LEVEL: info}").but(
        is_shown=False, schema={"additionalProperties": True}
    ),
]
Aliases = Annotated[
    Mapping[str, tuple[str, ...]],
    forms.mapping_of(_HOST_NAMES, "host names, such as {postgres: [db]}").but(verb="list"),
]


class Service(Container, frozen=True):
    """A container image that the platform runs on every host of a group."""

    example = "{name: shop, image: registry.example.com/shop:1}"

    name: Annotated[str, forms.NAME.but(is_kept=True)]
    """At most 40 lower-case letters, digits and hyphens; starts with a letter."""
    image: str
    """The [image](#images)."""
    archive: Annotated[str, forms.TEXT.or_empty()] = ""
    """OCI archive of `image` on the controller."""
    deploy_on_change: bool = True
    """Whether `freehold converge` deploys `image` after you change it. Otherwise it is only the first image. For a
    digest without a tag, the default is `false`."""
    kind: Kind = "worker"
    """`web` answers requests, `worker` does not, `task` [runs a new container for each
    event](../deploy/jobs.md#run-a-task-for-each-event), `tcp` [takes connections](../deploy/domains.md#tcp-ports),
    `job` [runs once for each deploy](#jobs-and-the-order-of-starts). With `routes`, the default is `web`."""
    number: int | None = None
    """1 to 200, by default an unused one from 101 upwards. It gives the service its network and its user IDs.
    `service-numbers.json` in the state folder records it, also for [other
    operators](../operate/people.md#operate-with-a-second-person). If you choose it yourself, take none that another
    service has had. Changing it interrupts the service on all hosts. So does removing it before `freehold converge` has
    recorded it."""

    # What runs
    command: Command = ()
    """The command, as a list, instead of that of the image."""
    entrypoint: Command = ()
    """The entry point, as a list, instead of that of the image. The image's command is then not used either."""
    pre_deploy: Command = ()
    """A command that runs once before each deploy, for example a migration. The previous image still serves meanwhile.
    `freehold converge` [can run it too](../reference/services.md#needs)."""
    schedules: tuple[Schedule, ...] = ()
    """[Commands that run at certain times](../deploy/jobs.md#run-a-command-on-a-schedule)."""
    task: Task | None = None
    """For `kind: task`, [what starts it, and its limits](../deploy/jobs.md#run-a-task-for-each-event)."""

    # Where, and how often
    hosts: Group = "app"
    """The inventory group whose hosts run the service. With `volumes`, the default is the group `volumes`."""
    replicas: int = 1
    """Replicas on each host, at most 9. Ignored if `scaling` is set."""
    singleton: bool = False
    """The service has [one replica in the whole cluster](#singletons), which moves when its host fails."""
    after: Names = ()
    """Services that must be [ready before this one](#jobs-and-the-order-of-starts) first starts, or is deployed."""
    scaling: Scaling | None = None
    """Lets the number of replicas [follow the load](#scaling)."""
    memory_mb: Annotated[int, forms.WHOLE.at_least_zero()] = 256
    """Memory limit of a replica in MiB. All replicas on a host must fit into [the memory of the
    host](../reference/inventory.md#memory). With 0, it [shares what is
    left](../reference/inventory.md#services-without-a-limit)."""
    cpus: Annotated[float, forms.DECIMAL.at_least_zero()] = 1.0
    """CPU limit of a replica, in cores, or 0 for none."""

    # How requests reach it
    port: int = 0
    """The port of plain HTTP in the container. It is required, except for a task, and for a worker without `health`
    and `metrics`. Changing it interrupts a web service until `freehold converge` has replaced a replica."""
    routes: tuple[Route, ...] = ()
    """[The requests that the edge sends to the service](edge.md#routes)."""
    publish: Annotated[Publish, _PUBLISH] | None = None
    """For `kind: tcp`, [its port at the edge](../deploy/domains.md#tcp-ports)."""
    waf: Annotated[Waf, _WAF] | None = None
    """[A web application firewall](../deploy/protection.md#waf) for its routes."""
    limits: Annotated[Sequence[Limit], _LIMITS] = ()
    """[Limits for each client or token](../deploy/protection.md#limits)."""

    # How it is watched and stopped
    health: HealthPath = ""
    """A path that answers 200 while a replica can take requests. It is checked every second, with the service's name
    as `Host`, and may take 5 s. After two failed checks, the replica gets no requests: one that hangs, after 11 s.
    Without it, a web service is ready when its port is open, so a replica that hangs stays in use. A worker is then
    ready when it has run for 5 s. With `confinement: standard`, `Host` is `localhost`, and any status below 400
    counts."""
    start_check: Check | None = None
    """[A command that must succeed in a new container](#start-checks) before the replica is ready."""
    metrics: MetricsPath = ""
    """Path for Prometheus, on the same port."""
    start_seconds: Annotated[int, forms.number(10, 86400)] | None = None
    """How long a replica may take to become ready, from 10 to 86400. The default is `service_ready_seconds` (60).
    `pre_deploy` gets the longer of the two."""
    hang_seconds: HangSeconds = 0
    """A replica is killed and started again when `health` has not answered for this long. At least 20, or 0 for never.
    Any status counts as an answer. A new replica gets `start_seconds` more, and one that waits for a
    deploy is left alone. If your program cannot answer while it works, allow more than its longest job."""
    drain_seconds: int = 10
    """How long a replica may take to finish its work before it is killed."""

    # What it gets
    settings: Settings = {}
    """Environment variables, one line each. A value arrives as you write it, also `true` or `0644`; in an encrypted
    file, put it in quotes. `{gateway}` becomes the address of the host proxy. Not for secrets."""
    secrets: Variables = ()
    """Names of variables. Each becomes the file `/run/secrets/NAME`. [`freehold secrets`](../deploy/secrets.md)
    needs no such key."""
    pre_deploy_secrets: Variables = ()
    """Secrets that only `pre_deploy` and `freehold run` get."""
    needs: Annotated[Mapping[str, Need], Reader(read_needs, needs_schema)] = {}
    """[A database, a Valkey, queues, a bucket, a login, a key or mail](../reference/services.md#needs)."""
    aliases: Aliases = {}
    """[Other host names](../reference/services.md#other-names) for its database and its Valkey."""
    calls: Annotated[Mapping[str, str], CALLS] = {}
    """[Services that its containers reach by name](../deploy/compose.md#calls-between-services), such as `[api]` or
    `{db: shop-mariadb}`."""
    egress: Targets = ()
    """[What the containers may connect to](#egress), next to their `needs`."""
    writable: Annotated[tuple[str, ...], WRITABLE] = ()
    """Folders in which a container can write, such as `[/var/cache/nginx]`. Each starts with the image's content,
    counts towards `memory_mb`, and **is lost when the container stops**. `"/scratch:512"` holds 512 MiB. Without a
    size, a folder holds 64 MiB, or half of the host's memory with `confinement: standard`."""
    volumes: Annotated[tuple[str, ...], VOLUMES] = ()
    """[Folders whose files stay](../deploy/files.md), such as `["uploads:/srv/uploads"]`. The service then runs on
    one host, **without failover**."""
    take_back: bool = False
    """Whether a failed deploy starts the previous image although the service can write to `volumes`. Leave it off if a
    new image converts those files, as that of a database does."""

    @property
    def gets_requests(self) -> bool:
        """Whether the host proxy sends requests or connections to its replicas."""
        return bool(self.routes) if self.kind == "task" else self.kind in ("web", "tcp")

    @property
    def running_task(self) -> Task | None:
        """`task`, unless the service is of another kind."""
        return self.task if self.kind == "task" else None

    def complete(self) -> Self:
        """Return the service with the defaults that depend on other keys, and with all that its keys imply."""
        # A digest without a tag names only the first image, as the sample shop's entries do. Later ones are deployed.
        is_digest = re.fullmatch(r"[^:]*@sha256:\w*|", self.image)
        service = self.with_defaults(
            kind="web" if self.routes else self.kind,
            hosts=GROUP if self.volumes else self.hosts,
            deploy_on_change=not is_digest,
        )
        if service.kind == "task":
            service = service._with_runner(self.task or Task())
        if service.kind == "job":
            service = replace(service, replicas=0).with_defaults(start_seconds=JOB_SECONDS)
        # The one host of its volumes needs no lock.
        service = replace(service, singleton=service.singleton and not service.volumes)
        return replace(service, egress=tuple(with_egress(service.egress, service.needs)))

    def _with_runner(self, task: Task) -> Self:
        needs = dict(self.needs)
        if task.has_valid_queue and isinstance(broker := needs.get("rabbitmq", Rabbitmq(name=self.name)), Rabbitmq):
            queues = broker.queues if task.queue in broker.queues else (*broker.queues, task.queue)
            needs["rabbitmq"] = replace(broker, queues=queues, given=tuple(dict.fromkeys((*broker.given, "queues"))))
        return replace(
            self,
            **tasks.RUNNER,
            task=task,
            needs=needs,
            replicas=1 if self.routes or task.queue else 0,
            drain_seconds=task.longest_seconds,
            routes=tuple(one.with_defaults(timeout_ms=task.longest_seconds * 1000) for one in self.routes),
            schedules=self.schedules + task.schedules(self.command),
        )

    def check(self, place: Place) -> Iterator[Problem]:
        """Yield each mistake that involves several keys, under the key to change."""
        yield from super().check(place)
        for key, check in _CHECKS.items():
            yield from (Problem(key, message) for message in check(self, place.at(key)))


def _command_problems(service: Service, place: Place) -> Iterator[str]:
    """Yield a message for a lone semicolon. systemd would run the words after it as root on the host."""
    is_in_unit = place.key != "command" or not service.task
    if is_in_unit and any(word == ";" or "\0" in str(word) for word in getattr(service, place.key)):
        yield f"{place} must be a list of words without a lone `;`, which needs a shell: [sh, -c, 'a; b']"


def _setting_problems(service: Service, place: Place) -> Iterator[str]:
    for name, value in service.settings.items():
        if not re.fullmatch(SETTING, name):
            yield f"{place} must have names such as LOG_LEVEL (it has {visible(name)})"
        elif re.search(r"[\r\n\0]", value):
            yield f"each of {place} must be a single line ({visible(name)} has more)"


def _hang_problems(service: Service, place: Place) -> Iterator[str]:
    if service.hang_seconds and not service.health:
        yield f"{place} needs `health`, the path that is checked"


def _start_check_problems(service: Service, place: Place) -> Iterator[str]:
    if service.start_check and service.running_task:
        yield f"{place} has no effect with `kind: task`: remove it"


def _egress_problems(service: Service, place: Place) -> Iterator[str]:
    for address in egress.addresses(service.egress):
        if address.is_within(egress.NEVER):
            yield f"{place} cannot have a loopback, link-local, multicast or metadata address (it has {address})"


def _alias_problems(service: Service, place: Place) -> Iterator[str]:
    for kind in service.aliases:
        if kind not in service.needs or not service.needs[kind].alias_port:
            yield f"{place} must be for postgres or valkey of its `needs`, without `from` and `cluster` (it has {kind})"


def _placeholder_problems(service: Service, place: Place) -> Iterator[str]:
    yield from placeholder_problems(place.owner, service.settings, service.needs)


def _task_problems(service: Service, place: Place) -> Iterator[str]:
    if task := service.running_task:
        for key in (key for key in tasks.WITHOUT_EFFECT if key in service.given):
            yield f"`{key}` of {place.owner} has no effect with `kind: task`: remove it"
        yield from task.conflicts(place, has_routes=bool(service.routes))
    elif service.task:
        yield f"{place} needs `kind: task`"


def _once_problems(service: Service, place: Place) -> Iterator[str]:
    if place.key == "singleton" and service.singleton:
        if service.kind in ("task", "job"):
            yield f"{place} has no effect with `kind: {service.kind}`: remove it"
        if service.scaling or service.replicas != 1:
            yield f"{place} means one replica: remove it, or `{'scaling' if service.scaling else 'replicas'}`"
    if place.key == "kind" and service.kind == "job":
        for key in (key for key in _NOT_OF_JOBS if getattr(service, key)):
            yield f"`{key}` of {place.owner} has no effect with `kind: job`: remove it"


def _call_problems(service: Service, place: Place) -> Iterator[str]:
    aliases = {name.lower() for names in service.aliases.values() for name in names}
    for name in sorted(aliases.intersection(service.calls)):
        yield f"{place} and `aliases` both have the host name {name}: remove one"


def _schedule_problems(service: Service, place: Place) -> Iterator[str]:
    if len(service.schedules) > MAX_SCHEDULES:
        yield f"{place} must be a list of at most {MAX_SCHEDULES}"
    for index, schedule in enumerate(service.schedules):
        if not re.fullmatch(forms.NAME_PATTERN, schedule.name):
            yield f"each of {place} needs a `name` like daily-report (it is {plain(schedule, only_given=True)})"
        elif schedule.name in (one.name for one in service.schedules[:index]):
            yield f"{place.owner} has two schedules with the name {schedule.name}"
        own = Schedule.locate({"name": schedule.name}, place)
        yield from schedule.problems(own, has_default_command=bool(service.task))


def _volume_problems(service: Service, place: Place) -> Iterator[str]:
    for folder in taken_twice(service.volumes, service.writable):
        yield f"{place} has {folder}, which is already a volume, `writable` or /tmp: remove one"


def _file_problems(service: Service, place: Place) -> Iterator[str]:
    mounted = [*(one.folder for one in mounts(service.volumes)), *writable_sizes(service.writable)]
    yield from file_problems(service.files, mounted, place)


def _route_option_problems(service: Service, place: Place) -> Iterator[str]:
    if place.key == "routes" and service.running_task and any(one.entrance for one in service.routes):
        yield f"`port` and `protocol` of {place} have no effect with `kind: task`: remove them"
    if place.key == "limits" and service.limits and not service.routes:
        yield f"{place} have no effect without `routes`: remove them"
    if place.key == "waf" and service.waf and service.waf.mode != "off" and not service.routes:
        yield f"{place} has no effect without `routes`: remove it"


def _publish_problems(service: Service, place: Place) -> Iterator[str]:
    if service.kind == "tcp":
        if not service.publish:
            yield f"{place} must be a mapping such as {Publish.example} (it is None)"
        for key in (key for key in ("routes", "health", "metrics") if getattr(service, key)):
            yield f"`{key}` of {place.owner} needs HTTP: remove it, or `kind: tcp`"
    elif service.publish:
        yield f"{place} needs `kind: tcp`"


_NOT_OF_JOBS = ("pre_deploy", "routes", "health", "start_check", "metrics", "scaling")
_CHECKS = {
    **dict.fromkeys(("command", "entrypoint", "pre_deploy"), _command_problems),
    "settings": _setting_problems,
    "hang_seconds": _hang_problems,
    "start_check": _start_check_problems,
    "egress": _egress_problems,
    "aliases": _alias_problems,
    "placeholders": _placeholder_problems,
    "task": _task_problems,
    **dict.fromkeys(("singleton", "kind"), _once_problems),
    "calls": _call_problems,
    "schedules": _schedule_problems,
    "volumes": _volume_problems,
    "files": _file_problems,
    **dict.fromkeys(("routes", "limits", "waf"), _route_option_problems),
    "publish": _publish_problems,
}
