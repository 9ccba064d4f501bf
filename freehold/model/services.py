"""All entries of `services`: how they are read, what roles get of them, and the rules that they follow together."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any

from freehold.model import egress, forms, images, order, volumes
from freehold.model.need import Consumer
from freehold.model.needs import plain_needs
from freehold.model.scaling import KNOWN_METRICS, METRIC_NAME, Scaling
from freehold.model.section import Place, Problem, parse, plain
from freehold.model.service import Service

NUMBERS = range(1, 201)
PORTS = range(1, 65536)
# On each host. The number of a replica is the last digit of its address.
MAX_REPLICAS = 9
# The keys from which roles create databases, queues and buckets. `topology_needs` has their problems.
OF_RESOURCES = ("needs", "task", "volumes")
# The keys that only the roles of the edge read, with `read_only`. These roles report their problems.
OF_EDGE = ("publish", "waf", "limits")
# The keys that only the role service or the edge's cache writes into files.
_WRITTEN_LATE = (
    "image",
    "schedules",
    "hang_seconds",
    "start_check",
    "writable",
    "aliases",
    "placeholders",
    "routes.cache",
)

Groups = Mapping[str, Sequence[str]]


def read_services(entries: Iterable[object]) -> tuple[list[Service], list[Problem]]:
    """Return the services, and each mistake that a single entry shows. Deploy nothing unless there is none."""
    problems: list[Problem] = []
    found = [read_service(entry, problems) for entry in entries]
    return [one for one in found if one], problems


def read_service(entry: object, problems: list[Problem]) -> Service | None:
    """Return the service of an entry, or None if it is too wrong, and add each mistake to `problems`."""
    if not isinstance(entry, Mapping):
        return parse(Service, entry, Place("each entry", problems=problems))
    place = Place(forms.visible(entry.get("name")), problems=problems)
    # An empty value of these keys means the same as none.
    optional = ("needs", "scaling", "task", *(() if entry.get("kind") == "tcp" else ("publish",)))
    given = {key: value for key, value in entry.items() if value or key not in optional}
    # A task's queue implies this need, so released versions accept any empty value for it.
    task, needs = given.get("task"), given.get("needs")
    if isinstance(task, Mapping) and task.get("queue") and isinstance(needs, Mapping) and "rabbitmq" in needs:
        given["needs"] = {**needs, "rabbitmq": needs["rabbitmq"] or {}}
    # Commands that only read the inventory, and roles that run no container, work without these.
    for key in ("name", "image"):
        if key not in given:
            place.at(key).report(f"{place.at(key)} is missing: add it", "missing key")
        given[key] = given.get(key) or ""
    return parse(Service, given, place)


def read_only(entries: Iterable[Mapping[str, Any]], key: str, *context: str) -> list[tuple[Service, list[str]]]:
    """Return each entry as a service with only these keys, and the messages about `key`.

    Ansible evaluates a value when it is read, and `settings` can take long.
    """
    found = []
    for entry in entries:
        services, problems = read_services([{name: entry[name] for name in ("name", key, *context) if name in entry}])
        found += [(service, [one.message for one in problems if one.is_about(key)]) for service in services]
    return found


def problems_about(entry: object, *keys: str) -> list[str]:
    """Return the messages about the values of some keys of an entry."""
    return [one.message for one in read_services([entry])[1] if one.is_about(*keys) and one.cause != "unknown key"]


def text_problems(entry: object) -> list[str]:
    """Return the messages about the values that the firewall, the proxies and the units get as they are written."""
    problems = (one for one in read_services([entry])[1] if one.cause != "unknown key")
    return [one.message for one in problems if not one.is_about(*OF_RESOURCES, *OF_EDGE, *_WRITTEN_LATE)]


def refusals(entries: Iterable[object], groups: Groups, endpoints: Collection[str]) -> list[str]:
    """Return the reasons why these entries cannot run, except unknown keys, OF_RESOURCES and OF_EDGE."""
    services, problems = read_services(entries)
    own = (one for one in problems if not one.is_about(*OF_RESOURCES, *OF_EDGE))
    single = [one.message for one in own if one.cause != "unknown key"]
    single += volume_problems(services, groups)
    return [f"{'. '.join(single)}."] * bool(single) + list(_broken_rules(services, groups, endpoints))


def as_consumer(service: Service, gateway: str = "") -> Consumer:
    """Return what its needs know of a service."""
    task = service.running_task
    return Consumer(
        name=service.name,
        needs=service.needs,
        number=service.number,
        gateway=gateway,
        routes=tuple((one.host, one.path) for one in service.routes),
        queue=task.queue if task else "",
        waits=task.waits if task else (),
        volumes=tuple(dict.fromkeys(one.name for one in volumes.mounts(service.volumes))),
    )


def for_roles(service: Service) -> dict[str, Any]:
    """Return an item of `topology_services` without OF_EDGE. To roles, each kind is a web service or a worker."""
    task = service.running_task
    entry = plain(service) | {
        "kind": "web" if service.gets_requests else "worker",
        "needs": plain_needs(service.needs, service.name),
        "routes": [
            {"path": one.path} | ({"timeout_ms": one.timeout_ms} if task else {}) | plain(one, only_given=True)
            for one in service.routes
        ],
        "scaling": plain(service.scaling, only_given=True) if service.scaling else {},
        "schedules": [plain(one, only_given=True) for one in service.schedules],
        "files": [plain(one, only_given=True) for one in service.files],
        "task": plain(task) | {"waits": list(map(list, task.waits))} if task else {},
    }
    for key in (*OF_EDGE, *{"hang_seconds", "start_check"}.difference(service.given)):
        del entry[key]
    if service.kind == "job":
        entry |= {"is_job": True, "pre_deploy": entry["command"]}
    return entry | ({"is_tcp": True} if service.kind == "tcp" else {})


def without_texts(needs: Mapping[str, Mapping[str, Any]]) -> dict[str, dict[str, Any]]:
    """Return the `needs` of an item of `topology_services` with only names and numbers. Other texts can be secret."""
    return {
        kind: {key: value for key, value in need.items() if key in ("name", "from", "queues") or isinstance(value, int)}
        for kind, need in needs.items()
    }


def with_callees(entries: Sequence[Mapping[str, Any]]) -> list[dict[str, Any]]:
    """Return items of `topology_services` with `callees`, the number behind each name of `calls`, and `is_called`."""
    numbers = {one["name"]: one["number"] for one in entries if not (one["task"] or one.get("is_job"))}
    called = {name for one in entries for name in one["calls"].values() if name in numbers}
    return [
        {
            **one,
            "callees": {host: numbers[name] for host, name in one["calls"].items() if name in numbers},
            "is_called": one["name"] in called,
        }
        for one in entries
    ]


def volume_problems(services: Sequence[Service], groups: Groups) -> Iterator[str]:
    """Yield a message for each volume that would not be on exactly one app host that stays."""
    hosts = {one.name: one.hosts for one in services}
    for volume, users in volumes.users({one.name: one.volumes for one in services}).items():
        yield from volumes.host_problems(volume, {name: hosts[name] for name in users}, groups)


def _broken_rules(services: Sequence[Service], groups: Groups, endpoints: Collection[str]) -> Iterator[str]:
    """Yield a message for each rule that is broken. It names all services or values that break it."""
    yield from _identity_rules(services)
    listening = [one for one in services if one.gets_requests or one.health or one.metrics]
    listening.sort(key=lambda one: 0 if one.gets_requests else 1 if one.health else 2)
    if any(one.port not in PORTS for one in listening):
        yield (
            f"ports must be between {PORTS[0]} and {PORTS[-1]} (they are {_list(one.port for one in listening)}). "
            "Only a worker without `health` and `metrics` needs none."
        )
    if wrong := [one for one in services if not 0 <= one.replicas <= MAX_REPLICAS]:
        yield (
            f"`replicas` of {_list(one.name for one in wrong)} must be between 0 and {MAX_REPLICAS} "
            f"(it is {_list(one.replicas for one in wrong)}). It is the number on each host."
        )
    yield from _relation_rules(services)
    yield from _scaling_rules([(one, one.scaling) for one in services if one.scaling], groups)
    if wrong := [one for one in services if one.image and not images.is_usable(one.image, one.archive)]:
        yield (
            f"`image` of {_list(one.name for one in wrong)} must have the form REGISTRY/REPOSITORY:TAG, "
            f"REPOSITORY@sha256:DIGEST, or REPOSITORY with an `archive` (it is {_list(one.image for one in wrong)})."
        )
    if unknown := sorted({name for one in services for name in egress.names(one.egress)}.difference(endpoints)):
        yield (
            f"the egress {_list(unknown)} is unknown. topology_endpoints has: {_list(endpoints)}. An address needs a "
            "port, such as 10.0.3.7:3306."
        )
    if unknown := sorted({one.hosts for one in services}.difference(groups)):
        yield f"`hosts` must be a group of the inventory (it is {_list(unknown)})."


def _identity_rules(services: Sequence[Service]) -> Iterator[str]:
    names, numbers = [one.name for one in services], [one.number for one in services]
    if invalid := [name for name in names if not re.fullmatch(forms.NAME_PATTERN, name)]:
        yield f"invalid name {_list(invalid)}. Use {forms.NAME.right}."
    if len(set(names)) < len(names):
        yield (
            f"names must be unique (they are {_list(names)}). Units, records and the edge identify a service by its "
            "name."
        )
    if len(set(numbers)) < len(numbers):
        yield (
            f"numbers must be unique (they are {_list(numbers)}). The number determines the network and the user IDs "
            "of a service. Leave `number` out of a new service: it then gets an unused one."
        )
    if any(number not in NUMBERS for number in numbers):
        yield f"numbers must be between {NUMBERS[0]} and {NUMBERS[-1]} (they are {_list(numbers)})."


def _relation_rules(services: Sequence[Service]) -> Iterator[str]:
    kinds = {one.name: one.kind for one in services}
    for one in services:
        for key, names in (("calls", one.calls.values()), ("after", one.after)):
            if unknown := sorted(set(names).difference(kinds)):
                yield f"`{key}` of {one.name} must name services (it has {_list(unknown)}). There are: {_list(kinds)}."
        if tasks := sorted({name for name in one.calls.values() if kinds.get(name) == "task"}):
            yield f"`calls` of {one.name} has the task {_list(tasks)}. Use its route or its queue instead."
    if circle := order.circle({one.name: one.after for one in services}):
        yield f"`after` must not form a circle (it is {' after '.join(circle)}). Remove one of them."


def _scaling_rules(scaled: Sequence[tuple[Service, Scaling]], groups: Groups) -> Iterator[str]:
    metrics = [metric for _, scaling in scaled for metric in scaling.metrics]
    paces = [pace for _, scaling in scaled for pace in (scaling.up, scaling.down)]
    if low := [scaling.min for _, scaling in scaled if scaling.min < 1]:
        yield (
            f"`scaling.min` must be at least 1 (it is {_list(low)}). Without a replica, no metric can show that one is "
            "needed."
        )
    if names := [one.name for one, scaling in scaled if scaling.max < scaling.min]:
        yield f"`scaling.max` of {_list(names)} must be at least its `scaling.min`."
    if names := [one.name for one, scaling in scaled if scaling.max > MAX_REPLICAS * len(groups.get(one.hosts, [""]))]:
        yield (
            f"`scaling.max` of {_list(names)} needs more than {MAX_REPLICAS} replicas on a host. Lower it or add hosts."
        )
    if names := [one.name for one, scaling in scaled if not scaling.metrics]:
        yield (
            f"`scaling.metrics` of {_list(names)} is empty. Add a metric that the number of replicas follows, such as "
            "cpu."
        )
    names = [one.name for one in metrics if not one.query and one.name not in KNOWN_METRICS]
    if names := names + [one.name for one in metrics if not re.fullmatch(METRIC_NAME, one.name)]:
        yield (
            f"`scaling.metrics` has the invalid name {_list(names)}. Use cpu, in_flight or rate, or a name of your own "
            "with a `query`. It may have lowercase letters, digits and _."
        )
    if names := [one.name for one, scaling in scaled if not scaling.is_answerable(gets_requests=one.gets_requests)]:
        yield (
            f"`scaling.metrics` of {_list(names)} has a metric twice, or counts the requests of a worker (in_flight, "
            "rate), which gets none."
        )
    if targets := [float(one.target) for one in metrics if one.target <= 0]:
        yield f"every `target` in `scaling.metrics` must be more than 0 (it is {_list(targets)})."
    if any(one.step < 1 or one.window_seconds < 0 or one.pause_seconds < 0 for one in paces):
        yield "in `scaling.up` and `scaling.down`, `step` must be at least 1, and all seconds must be at least 0."


def _list(values: Iterable[object]) -> str:
    return ", ".join(map(str, values))
