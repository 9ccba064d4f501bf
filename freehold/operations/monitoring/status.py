"""`status`: the hosts, what runs on them, and who leads what. All hosts are asked at once."""

import json
import time
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

from freehold import files
from freehold.connect import ssh
from freehold.connect.playbooks import InventoryError
from freehold.errors import FAILED, NO_ANSWER
from freehold.inventory import inventory_cache, resolved
from freehold.inventory.inventory_cache import Part, Variables, on_first
from freehold.model import components
from freehold.operations.backup import recovery_sheet

PROBE = Path(__file__).with_name("probe.py")
SHOWN_UNITS = ",".join(f"{unit.name}:{unit.package}" for unit in components.UNITS if unit.is_shown)
SWITCH = "alertmanager_dead_mans_switch_url"
NO_SWITCH = "none: nobody notices if the alerts fail. Set alertmanager_dead_mans_switch_url, see docs/operate/alerts.md"
RUNNING = {"running", "listening", "exited", "reloading"}
# Alerts fire if anything is wrong, but for this one: it always fires, to show that alerting works.
HEARTBEAT = "DeadMansSwitch"
# The version of each package that Freehold's patches are written for.
PATCHED = {"patroni": "4.0.7", "rabbitmq-server": "4.0.5"}
PATCHES_PAGE = "docs/reference/stores.md#patches"
STORES = ("rabbitmq", "valkey")
PROBE_SECONDS = 120

Answers = dict[str, dict[str, Any]]


@dataclass
class Host:
    """A host, with the state of its systemd units."""

    zone: str
    address: str
    up: bool
    groups: list[str]
    versions: dict[str, str]
    units: dict[str, str]
    updates: str


@dataclass
class Service:
    """A service, job or task. `cpus` and `memory_mb` are what all its running `replicas` use together."""

    kind: str
    addresses: list[str]
    images: list[str]
    replicas: int
    cpus: float
    memory_mb: int


@dataclass
class Count:
    """How many replicas of a service, or hosts of a tier, are ready.

    The autoscaler records how many there should be, from `min` to `max`.
    """

    ready: int
    recorded: int
    min: int
    max: int

    def __str__(self) -> str:
        """Return the count as text."""
        return f"{self.ready} of {self.recorded} ({self.min} to {self.max})"


@dataclass
class Status:
    """What the hosts report, and what is wrong."""

    inventory: str
    hosts: dict[str, Host]
    vip: str
    services: dict[str, Service] = field(default_factory=dict)
    stopped: list[str] = field(default_factory=list)
    vip_hosts: list[str] = field(default_factory=list)
    leaders: dict[str, list[str]] = field(default_factory=dict)
    valkeys: dict[str, list[str]] = field(default_factory=dict)
    queues: dict[str, str] = field(default_factory=dict)
    replicas: dict[str, Count] = field(default_factory=dict)
    singletons: dict[str, list[str]] = field(default_factory=dict)
    tiers: dict[str, Count] = field(default_factory=dict)
    alerts: list[str] | None = None
    alert_receivers: list[str] = field(default_factory=list)
    has_dead_mans_switch: bool = False
    backups: str = ""
    restarts: dict[str, list[str]] = field(default_factory=dict)
    memory_kills: list[str] = field(default_factory=list)
    patches: list[str] = field(default_factory=list)
    idle_stores: list[str] = field(default_factory=list)
    skipped: dict[str, str] = field(default_factory=dict)
    problems: list[str] = field(default_factory=list)

    @property
    def exit_status(self) -> int:
        """Return 0 if nothing is wrong."""
        if not any(host.up for host in self.hosts.values()):
            return NO_ANSWER
        return FAILED if self.problems else 0


def _settings(hosts: Variables) -> dict[str, Any]:
    """Return the fields of Status that the inventory alone decides."""
    first = next(iter(hosts.values()))
    return {
        "alert_receivers": [str(receiver["name"]) for receiver in first["alertmanager_receivers"] or []],
        "has_dead_mans_switch": any(one.get(SWITCH) for one in hosts.values()),
        "backups": recovery_sheet.gap(first) or "at two places",
    }


SETTINGS = Part("status", ("alertmanager_receivers", SWITCH, *recovery_sheet.VARIABLES), _settings)
UNUSED_STORES = Part(
    "unused-stores",
    ("unused",),
    lambda hosts: [store["name"] for one in hosts.values() for store in one["unused"]],
    given={"unused": on_first("app", "topology_unused_stores")},
    has_services=True,
)


def read(inventory: str) -> Status:
    """Return what the hosts of an inventory report."""
    try:
        # All parts at once, because one playbook evaluates those that are outdated.
        settings, unused, listed, facts = inventory_cache.read(
            inventory, SETTINGS, UNUSED_STORES, resolved.SERVICES, resolved.PLATFORM
        )
        services, problems = resolved.Service.all_of(listed), []
    except InventoryError as error:
        # A mistake in the entry of one service must not hide the state of the platform.
        settings, facts = inventory_cache.read(inventory, SETTINGS, resolved.PLATFORM)
        services, unused, problems = {}, STORES, [f"the services cannot be read: {error}"]
    platform = resolved.Platform.of(facts)
    answers = _ask_status(platform)
    status = summarise(inventory, platform, answers, settings)
    status.services = {name: _service(service, answers) for name, service in services.items()}
    own = []
    for name, service in services.items() if list(_each(answers, "services")) else ():
        running = {host: _of(name, answer, "services").get("running", 0) for host, answer in answers.items()}
        own += service_problems(service, answers, running, {})
    # After the hosts that do not answer, which may be the cause.
    first = sum(bool(answer.get("problem")) for answer in answers.values())
    status.problems[first:first] = own
    needed = [store for store in status.idle_stores if store not in unused]
    status.problems += problems + [f"{store} is needed, but not started. Run a converge." for store in needed]
    return status


def _ask_status(platform: resolved.Platform) -> Answers:
    """Return the answers of all hosts. A list of the queues is work for all brokers, so at first only one is asked."""
    brokers = platform.group("rabbitmq")
    first = platform.hosts[brokers[0]].address if brokers else "none"
    words = (SHOWN_UNITS, str(platform.ports["etcd_client"]), first, platform.vip)
    answers = ask(platform, "status", *filter(None, words))
    if not list(_each(answers, "rabbitmq")):
        others = [
            host
            for host in brokers
            if (answer := answers.get(host, {})).get("versions", {}).get("rabbitmq-server")
            and "rabbitmq" not in (*answer, *answer["unconfigured"])
        ]
        for host, answer in ask(platform, "rabbitmq", only=others).items() if others else ():
            answers[host]["rabbitmq"] = answer.get("rabbitmq", answer.get("problem"))
    return answers


def ask(platform: resolved.Platform, *words: str, only: Collection[str] = ()) -> Answers:
    """Return what the probe answers on each host, or `only` on some, or the `problem` why it does not."""
    remote, probe = ssh.as_root("python3", "-I", "-S", "-", *words), PROBE.read_text(encoding="utf-8")
    log_ins = {host: log_in for host, log_in in platform.log_ins().items() if host in only or not only}
    return {host: _answer(done) for host, done in ssh.ask_all(log_ins, remote, probe, seconds=PROBE_SECONDS).items()}


def summarise(inventory: str, platform: resolved.Platform, answers: Answers, settings: Mapping[str, Any]) -> Status:
    """Return the status that follows from the answers of the hosts. `settings` are the facts of SETTINGS."""
    status = Status(
        inventory,
        hosts={host: _host(known, answers.get(host, {})) for host, known in platform.hosts.items()},
        vip=platform.vip,
        stopped=stopped(answers),
        vip_hosts=[host for host, answer in answers.items() if answer.get("holds_vip")],
        replicas=_counts(answers, "service", "freehold_replicas_ready", "freehold_replicas"),
        tiers=_counts(answers, "tier", "freehold:hosts_present", "freehold_hosts"),
        memory_kills=memory_kills(answers),
        skipped=_skipped(platform.state_dir),
        **settings,
    )
    # First, because they explain most of the others.
    status.problems += [f"{host}: {answer['problem']}" for host, answer in answers.items() if answer.get("problem")]
    if status.vip:
        status.problems += _unless_one(f"virtual IP {status.vip}", status.vip_hosts)
    _add_idle_stores(status, answers)
    _add_leaders(status, answers)
    _add_own_valkeys(status, answers)
    _add_singletons(status, answers)
    _add_alerts(status, answers)
    _add_restarts(status, answers)
    _add_patches(status)
    _add_public_certificates(status, answers)
    status.problems += [
        f"{name}: {unit} is {state}"
        for name, host in status.hosts.items()
        for unit, state in host.units.items()
        if state not in RUNNING and not unit.startswith(tuple(f"svc-{one}@" for one in status.stopped))
    ]
    return status


def service_problems(
    service: resolved.Service, answers: Answers, running: Mapping[str, int], runs: Mapping[str, Any]
) -> list[str]:
    """Return why a service does not do its work. `running` has the number of its replicas on each host.

    `runs` has the last run of each schedule, if etcd was asked. The hosts' agents know it some seconds later.
    """
    name = service.name
    if name in stopped(answers):
        return []
    checks = {host: found for host, answer in answers.items() if (found := _of(name, answer, "checks"))}
    known = {schedule for one in checks.values() for schedule in one["failed_schedules"]}
    failed = [schedule for schedule, run in runs.items() if run["failed"]] if runs else sorted(known)
    problems = [f"the schedule {schedule} of {name} has failed" for schedule in failed]
    is_wanted = not checks or any(one["wanted"] for one in checks.values()) if service.is_scaled else service.replicas
    # If a host's agent does not answer, its replicas are not known to fail.
    ready = sum(checks[host]["ready"] if host in checks else count for host, count in running.items())
    if is_wanted and not (ready or service.is_job or service.is_task):
        problems.insert(0, f"{name} has no replica that {'passes its check' if any(running.values()) else 'runs'}")
    return problems


def _of(service: str, answer: Mapping[str, Any], part: str) -> dict[str, Any]:
    """Return what a host reports of a service, or nothing."""
    return found.get(service, {}) if isinstance(found := answer.get(part), dict) else {}


def stopped(answers: Answers) -> list[str]:
    """Return the services that most hosts know as stopped. A host that cannot reach etcd may have an old list."""
    lists = list(_each(answers, "stopped"))
    hosts = Counter(name for names in lists for name in names)
    return sorted(name for name, count in hosts.items() if 2 * count > len(lists))


def memory_kills(answers: Answers) -> list[str]:
    """Return a line for each container in which the kernel has killed a process. The replica may be healthy again."""
    lines = []
    for host, answer in answers.items():
        found = answer.get("memory_kills", {})
        if isinstance(found, str):
            lines.append(f"unknown on {host}: {found}")
            continue
        for name, times in sorted(found.items()):
            often = f"{len(times)} times, last " * (len(times) > 1)
            lines.append(f"{name} on {host}, {often}at {utc(max(times))}")
    return lines


def utc(moment: float) -> str:
    """Return a time as `status` shows it."""
    return time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(moment))


def _answer(done: CompletedProcess[str]) -> dict[str, Any]:
    """Return what a host reported, or the problem why it did not."""
    if done.returncode:
        return {"problem": ssh.last_words(done)}
    # The login's shell may print a greeting first.
    read: dict[str, Any] = json.loads(done.stdout.splitlines()[-1])
    return read


def _service(service: resolved.Service, answers: Answers) -> Service:
    found = [reported[service.name] for reported in _each(answers, "services") if service.name in reported]
    # A host on which a singleton stands by also has an image.
    running = [one for one in found if one["running"]]
    return Service(
        kind="job" if service.is_job else "task" if service.is_task else "service",
        addresses=service.addresses,
        images=sorted({one["image"] for one in running or found} - {""}),
        replicas=sum(one["running"] for one in running),
        cpus=round(sum(one["cpus"] for one in running), 2),
        memory_mb=round(sum(one["bytes"] for one in running) / 2**20),
    )


def _host(known: resolved.Host, answer: dict[str, Any]) -> Host:
    units = answer.get("units", {})
    return Host(
        zone=known.zone,
        address=known.address,
        up=bool(answer) and not answer.get("problem"),
        groups=known.groups,
        versions=dict(sorted(answer.get("versions", {}).items())),
        units=units if isinstance(units, dict) else {"units": units},
        updates=answer.get("updates", ""),
    )


def _add_idle_stores(status: Status, answers: Answers) -> None:
    """Add the stores that were started on none of their hosts. An image may have their packages all the same."""
    for store in STORES:
        hosts = {name: host for name, host in status.hosts.items() if store in host.groups and host.up}
        if hosts and all(store in answers[name].get("unconfigured", []) for name in hosts):
            status.idle_stores.append(store)
            for host in hosts.values():
                host.units.pop(f"{store}-server", None)
                host.versions.pop(f"{store}-server", None)


def _add_leaders(status: Status, answers: Answers) -> None:
    """Add who leads each cluster, each that has no leader or several, and standbys that do not follow."""
    members = [member for cluster in _each(answers, "patroni") for member in cluster["members"]]
    status.leaders["postgresql"] = sorted({str(one["name"]) for one in members if one["role"] == "leader"})
    status.leaders["etcd"] = sorted(
        host
        for host, answer in answers.items()
        if isinstance(answer.get("etcd"), list)
        for entry in answer["etcd"]
        if entry["Status"].get("leader") == entry["Status"]["header"]["member_id"]
    )
    status.problems += _unless_one("PostgreSQL primary", status.leaders["postgresql"])
    if behind := sorted({one["name"] for one in members if one["role"] != "leader" and one["state"] != "streaming"}):
        status.problems.append(f"PostgreSQL: these standbys follow no primary: {', '.join(behind)}")
    status.problems += _unless_one("etcd leader", status.leaders["etcd"])
    names = {host.address: name for name, host in status.hosts.items()}
    for cluster in ("sessions", "cache"):
        views = [view[cluster] for view in _each(answers, "valkey") if isinstance(view.get(cluster), dict)]
        nodes = views[0]["nodes"] if views else []
        led = sorted(names.get(node["address"], node["address"]) for node in nodes if not node["primary"])
        status.leaders[f"valkey_{cluster}"] = led
        wrong = sorted({view["state"] for view in views} - {"ok"})
        if _runs(status, "valkey") and (wrong or not led):
            status.problems.append(f"Valkey {cluster}: {', '.join(wrong) or 'no answer'}")
    _add_queues(status, answers)


def _add_queues(status: Status, answers: Answers) -> None:
    """Add who leads each queue, and the queues that lack a copy or a leader."""
    brokers = {name.replace(".", "-"): name for name in status.hosts}
    queues: list[dict[str, Any]] = next(_each(answers, "rabbitmq"), [])
    if lacking := sorted(queue["queue"] for queue in queues if queue["online"] < queue["members"]):
        status.problems.append(f"RabbitMQ: these queues lack a copy: {', '.join(lacking)}")
    if unled := sorted(queue["queue"] for queue in queues if not queue["leader"]):
        status.problems.append(f"RabbitMQ: these queues have no leader: {', '.join(unled)}")
    for queue in queues:
        broker = str(queue["leader"]).rpartition("@")[2].partition(".")[0]
        status.queues[queue["queue"]] = brokers.get(broker, broker)
    if _runs(status, "rabbitmq") and not any(isinstance(one.get("rabbitmq"), list) for one in answers.values()):
        status.problems.append("RabbitMQ: no queue is known")


def _add_own_valkeys(status: Status, answers: Answers) -> None:
    """Add the primary of each Valkey that a service has for itself, and each server that does not follow it."""
    for host, answer in answers.items():
        for name, server in sorted(answer.get("own_valkeys", {}).items()):
            primaries = status.valkeys.setdefault(name, [])
            if isinstance(server, str):
                status.problems.append(f"Valkey of {name}: {host}: {server}")
            elif server["primary"]:
                primaries.append(host)
            elif not server["follows"]:
                status.problems.append(f"Valkey of {name}: {host} does not follow the primary")
    for name, primaries in status.valkeys.items():
        status.problems += _unless_one(f"primary of the Valkey of {name}", primaries)


def _runs(status: Status, group: str) -> bool:
    """Return whether the inventory has a part that is optional, and it was started."""
    return group not in status.idle_stores and any(group in host.groups for host in status.hosts.values())


def _add_singletons(status: Status, answers: Answers) -> None:
    """Add the host of each singleton."""
    for host, answer in answers.items():
        for found in _each({host: answer}, "singletons"):
            for name, has_lock in found.items():
                if name not in status.stopped:
                    status.singletons.setdefault(name, []).extend([host] * has_lock)
    for name, hosts in status.singletons.items():
        status.problems += _unless_one(f"singleton {name}", hosts)


def _add_alerts(status: Status, answers: Answers) -> None:
    """Add the alerts that fire on any Prometheus, and what is wrong with alerting itself."""
    seen = list(_each(answers, "alerts"))
    silent = [host for host, answer in answers.items() if isinstance(answer.get("alerts"), str)]
    if seen:
        keys = ("alertname", "service", "instance")
        names = {" ".join(one[key] for key in keys if key in one) for alerts in seen for one in alerts}
        status.alerts = sorted(names - {HEARTBEAT})
    if silent or not seen:
        status.problems.append(f"Prometheus: no answer from {', '.join(silent) or 'any host'}")
    elif not all(any(labels["alertname"] == HEARTBEAT for labels in alerts) for alerts in seen):
        status.problems.append("Prometheus: its rules are not evaluated")


def _add_restarts(status: Status, answers: Answers) -> None:
    """Add the hosts that need a restart, and those that are not back from an update."""
    for host, answer in answers.items():
        found = answer.get("restart", {})
        if isinstance(found, str):
            status.problems.append(f"{host}: {found}")
            continue
        if found.get("reasons"):
            status.restarts[host] = found["reasons"]
        if found.get("unfinished"):
            status.problems.append(f"{host}: its update has not ended, or it is drained. If no update runs, resume it")


def _add_patches(status: Status) -> None:
    """Add each patched package that a host has in another version. That is no problem: it may need no patch."""
    for package, wanted in PATCHED.items():
        found = {name: host.versions.get(package, wanted) for name, host in status.hosts.items()}
        if others := ", ".join(f"{name} has {version}" for name, version in found.items() if version != wanted):
            status.patches.append(f"those of {package} are for {wanted}, but {others}")


def _add_public_certificates(status: Status, answers: Answers) -> None:
    """Add each edge host whose public certificate clients refuse."""
    for host, answer in answers.items():
        refused = answer.get("public_certificate")
        if isinstance(refused, str):
            status.problems.append(f"{host}: the public certificate cannot be checked: {refused}")
        elif refused:
            reason = next(iter(refused.values()))
            status.problems.append(f"{host}: no valid public certificate for {', '.join(refused)} ({reason})")


def _counts(answers: Answers, label: str, ready: str, prefix: str) -> dict[str, Count]:
    """Return how many there are of each service or tier whose number follows the load."""
    numbers = {
        (labels["__name__"], labels[label]): round(value)
        for counts in _each(answers, "counts")
        for labels, value in counts
        if label in labels
    }
    names = sorted(name for metric, name in numbers if metric == f"{prefix}_recorded")
    metrics = (ready, *(f"{prefix}_{part}" for part in ("recorded", "least", "most")))
    return {name: Count(*(numbers.get((metric, name), 0) for metric in metrics)) for name in names}


def _each(answers: Answers, part: str) -> Iterator[Any]:
    """Yield what the hosts report of a part; a text is the reason why a host could not."""
    for answer in answers.values():
        if part in answer and not isinstance(answer[part], str):
            yield answer[part]


def _unless_one(what: str, found: list[str]) -> list[str]:
    return [] if len(found) == 1 else [f"{what}: {', '.join(found) or 'on no host'}"]


def _skipped(state: str) -> dict[str, str]:
    """Return what an environment runs without, and why; nothing if its folder or the list is not on this machine."""
    return files.read_json(Path(state, "artifacts", "skipped.json")) if state else {}
