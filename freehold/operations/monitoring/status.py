"""`status`: the hosts, what runs on them, and who leads what. All hosts are asked at once."""

from __future__ import annotations

import json
import shlex
import time
from collections.abc import Iterator
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from rich.table import Table

from freehold import files
from freehold.controller import playbooks
from freehold.controller.progress import console
from freehold.errors import FAILED, NO_ANSWER
from freehold.model import components
from freehold.operations.backup import recovery_sheet

PROBE = Path(__file__).with_name("probe.py")
SHOWN_UNITS = ",".join(f"{unit.name}:{unit.package}" for unit in components.UNITS if unit.is_shown)
NO_RECEIVERS = "nobody: alertmanager_receivers is empty, see docs/how-to/alerts.md"
SWITCH = "alertmanager_dead_mans_switch_url"
NO_SWITCH = "none: nobody notices if the alerts fail. Set alertmanager_dead_mans_switch_url, see docs/how-to/alerts.md"
RUNNING = {"running", "listening", "exited", "reloading"}
# Alerts fire if anything is wrong, but for this one: it always fires, to show that alerting works.
HEARTBEAT = "DeadMansSwitch"
# The version of each package that Freehold's patches are written for.
PATCHED = {"patroni": "4.0.7", "rabbitmq-server": "4.0.5"}
PATCHES_PAGE = "docs/reference/upstream-patches.md"
VARIABLES = (
    *("address", "zone", "group_names", "topology_vip", "topology_ports", "alertmanager_receivers", SWITCH),
    *recovery_sheet.VARIABLES,
)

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


def show(inventory: str, *, as_json: bool = False) -> int:
    """Print the status of an inventory's hosts and return the exit status."""
    status = read(inventory, playbooks.variables(inventory, "all", *VARIABLES))
    if as_json:
        print(json.dumps({"healthy": not status.problems, **asdict(status)}, indent=2))
    else:
        _print(status)
    return status.exit_status


def read(inventory: str, variables: Answers) -> Status:
    """Return what the hosts of an inventory report. `variables` has their `VARIABLES`."""
    first = next(iter(variables.values()))
    words = (SHOWN_UNITS, str(first["topology_ports"]["etcd_client"]), first["topology_vip"])
    status = summarise(inventory, variables, ask(inventory, "status", *filter(None, words)))
    if status.idle_stores:
        found = playbooks.first(inventory, "app[0]", "topology_unused_stores")
        needed = set(status.idle_stores) - {store["name"] for store in found["topology_unused_stores"]}
        status.problems += [f"{store} is needed, but not started. Run a converge." for store in sorted(needed)]
    return status


def ask(inventory: str, *words: str) -> Answers:
    """Return what the probe answers on each host, or the `problem` why it does not."""
    probe = f"{shlex.join([str(PROBE), *words])} executable=python3"
    said = playbooks.ask(inventory, "all", "ansible.builtin.script", probe)
    return {host: _answer(answer) for host, answer in said.items()}


def summarise(inventory: str, variables: Answers, answers: Answers) -> Status:
    """Return the status that follows from the variables of the hosts and their answers."""
    first = next(iter(variables.values()))
    status = Status(
        inventory,
        hosts={host: _host(known, answers.get(host, {})) for host, known in variables.items()},
        vip=first["topology_vip"],
        vip_hosts=[host for host, answer in answers.items() if answer.get("holds_vip")],
        replicas=_counts(answers, "service", "freehold_replicas_ready", "freehold_replicas"),
        tiers=_counts(answers, "tier", "freehold:hosts_present", "freehold_hosts"),
        alert_receivers=[str(receiver["name"]) for receiver in first["alertmanager_receivers"] or []],
        has_dead_mans_switch=any(one.get(SWITCH) for one in variables.values()),
        backups=recovery_sheet.gap(first) or "at two places",
        memory_kills=memory_kills(answers),
        skipped=_skipped(first["topology_state_dir"]),
    )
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
    status.problems += [f"{host}: {answer['problem']}" for host, answer in answers.items() if answer.get("problem")]
    status.problems += [
        f"{name}: {unit} is {state}"
        for name, host in status.hosts.items()
        for unit, state in host.units.items()
        if state not in RUNNING
    ]
    return status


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


def print_memory_kills(lines: list[str]) -> None:
    """Print the result of memory_kills, and what helps."""
    for line in lines:
        console.print(f"killed for memory: {line}")
    if lines:
        console.print("Raise `memory_mb` of the service, or of the host. See docs/reference/memory.md")


def _answer(answer: dict[str, Any]) -> dict[str, Any]:
    """Return what a host reported, or the problem why it did not."""
    if answer.get("unreachable"):
        return {"problem": "does not answer over SSH"}
    if answer.get("rc", 1):
        return {"problem": str(answer.get("stderr") or answer.get("msg", "")).strip().rpartition("\n")[2]}
    read: dict[str, Any] = json.loads(answer["stdout"])
    return read


def _host(variables: dict[str, Any], answer: dict[str, Any]) -> Host:
    units = answer.get("units", {})
    return Host(
        zone=str(variables["zone"]),
        address=str(variables["address"]),
        up=bool(answer) and not answer.get("problem"),
        groups=variables["group_names"],
        versions=dict(sorted(answer.get("versions", {}).items())),
        units=units if isinstance(units, dict) else {"units": units},
        updates=answer.get("updates", ""),
    )


def _add_idle_stores(status: Status, answers: Answers) -> None:
    """Add the stores that were started on none of their hosts. An image may have their packages all the same."""
    for store in ("rabbitmq", "valkey"):
        hosts = {name: host for name, host in status.hosts.items() if store in host.groups and host.up}
        if hosts and all(store in answers[name].get("unconfigured", []) for name in hosts):
            status.idle_stores.append(store)
            for host in hosts.values():
                host.units.pop(f"{store}-server", None)
                host.versions.pop(f"{store}-server", None)


def _add_leaders(status: Status, answers: Answers) -> None:
    """Add who leads each cluster, and each that has no leader or several."""
    status.leaders["postgresql"] = sorted(
        {
            str(member["name"])
            for cluster in _each(answers, "patroni")
            for member in cluster["members"]
            if member["role"] == "leader"
        }
    )
    status.leaders["etcd"] = sorted(
        host
        for host, answer in answers.items()
        if isinstance(answer.get("etcd"), list)
        for entry in answer["etcd"]
        if entry["Status"].get("leader") == entry["Status"]["header"]["member_id"]
    )
    status.problems += _unless_one("PostgreSQL primary", status.leaders["postgresql"])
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
                status.singletons.setdefault(name, []).extend([host] * has_lock)
    for name, hosts in status.singletons.items():
        status.problems += _unless_one(f"singleton {name}", hosts)


def _add_alerts(status: Status, answers: Answers) -> None:
    """Add the alerts that fire on any Prometheus, and what is wrong with alerting itself."""
    seen = list(_each(answers, "alerts"))
    silent = [host for host, answer in answers.items() if isinstance(answer.get("alerts"), str)]
    if seen:
        names = {f"{one['alertname']} {one.get('instance', '')}".strip() for alerts in seen for one in alerts}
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


def _print(status: Status) -> None:
    console.print(_table(status))
    data_hosts = sum("postgres" in host.groups for host in status.hosts.values())
    leaders = {name: ", ".join(hosts) or "none" for name, hosts in status.leaders.items()}
    lines = {
        "virtual IP": status.vip and f"{status.vip} on {', '.join(status.vip_hosts) or 'no host'}",
        "PostgreSQL primary": leaders["postgresql"],
        "etcd leader": leaders["etcd"],
        "Valkey sessions": leaders["valkey_sessions"],
        "Valkey cache": leaders["valkey_cache"],
        **{f"Valkey of {name}": ", ".join(hosts) or "none" for name, hosts in status.valkeys.items()},
        "RabbitMQ queues": ", ".join(sorted(f"{queue} {host}" for queue, host in status.queues.items())) or "none",
        "not started": ", ".join(status.idle_stores),
        "replicas by load": ", ".join(f"{name} {count}" for name, count in status.replicas.items()),
        "singletons": ", ".join(f"{name} {'+'.join(hosts) or 'nowhere'}" for name, hosts in status.singletons.items()),
        "hosts by load": ", ".join(f"{name} {count}" for name, count in status.tiers.items()),
        "alerts that fire": "unknown" if status.alerts is None else ", ".join(status.alerts) or "none",
        "alert receivers": ", ".join(status.alert_receivers) or NO_RECEIVERS,
        "dead man's switch": "set" if status.has_dead_mans_switch else NO_SWITCH,
        "backups": status.backups,
        "failover": "none: all data is on one host" if data_hosts == 1 else "",
        "packages to update": ", ".join(f"{name} {host.updates}" for name, host in status.hosts.items() if host.updates)
        or "none",
        "hosts to restart": "; ".join(f"{name}: {', '.join(why)}" for name, why in status.restarts.items()),
        "patches": f"{'; '.join(status.patches)}. See {PATCHES_PAGE}" if status.patches else "",
    }
    for name, text in lines.items():
        if text:
            console.print(f"{name:<22} {text}")
    print_memory_kills(status.memory_kills)
    for name, reason in status.skipped.items():
        console.print(f"skipped: {name}: {reason}")
    for problem in status.problems:
        console.print(f"wrong: {problem}")


def _table(status: Status) -> Table:
    table = Table(box=None, pad_edge=False, header_style="")
    for column in ("host", "zone", "address", "state", "groups", "versions"):
        table.add_column(column, overflow="fold")
    for name, host in status.hosts.items():
        versions = ", ".join(f"{part} {version}" for part, version in host.versions.items())
        table.add_row(name, host.zone, host.address, "up" if host.up else "down", " ".join(host.groups), versions)
    return table
