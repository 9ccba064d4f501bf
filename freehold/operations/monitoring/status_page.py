"""The text of `status`: what is wrong, then the services, the hosts and the rest, in 100 columns."""

import json
import textwrap
from collections.abc import Sequence
from dataclasses import asdict
from itertools import zip_longest

from freehold.operations.monitoring import status
from freehold.operations.monitoring.status import Service, Status
from freehold.terminal.progress import console

COLUMNS, MIN_COLUMNS = 100, 60
LABEL_COLUMNS = 23
DIGEST_CHARACTERS = 12
# The groups that say what a host is for. The others follow from them.
TIERS = ("edge", "app", "data", "ops", "volumes", "replica", "shard", "broker", "standby")
NO_RECEIVERS = "nobody: alertmanager_receivers is empty, see docs/operate/alerts.md"


def show(inventory: str, *, as_json: bool = False, versions: bool = False, only: Sequence[str] = ()) -> int:
    """Print the status of an inventory's hosts and return the exit status. `only` limits the table of services."""
    found = status.read(inventory)
    if as_json:
        print(json.dumps({"healthy": not found.problems, **asdict(found)}, indent=2))
    else:
        found.services = {name: one for name, one in found.services.items() if name in only or not only}
        _print(found, versions=versions)
    return found.exit_status


def print_wrong(problems: Sequence[str], memory_kills: Sequence[str]) -> None:
    """Print the problems, and the containers that were killed for memory with what helps."""
    for problem in problems:
        _line("wrong: ", problem)
    for line in memory_kills:
        _line("killed for memory: ", line)
    if memory_kills:
        print("Raise `memory_mb` of the service, or of the host. See docs/reference/inventory.md#memory")


def _print(found: Status, *, versions: bool) -> None:
    print_wrong(found.problems, found.memory_kills)
    _lines({"alerts that fire": "unknown" if found.alerts is None else ", ".join(found.alerts)})
    if not (found.problems or found.memory_kills or found.alerts):
        print("All is healthy, and no alert fires.")
    services = [_service(name, one, is_stopped=name in found.stopped) for name, one in found.services.items()]
    _table(("service", "address", "version", "replicas", "CPU", "memory"), services)
    hosts = [
        (name, host.zone, host.address, "up" if host.up else "down", " ".join(filter(host.groups.__contains__, TIERS)))
        for name, host in found.hosts.items()
    ]
    _table(("host", "zone", "address", "state", "tiers"), hosts)
    print()
    _lines(_details(found))
    for name, reason in found.skipped.items():
        _line("skipped: ", f"{name}: {reason}")
    for name, host in found.hosts.items() if versions else ():
        print(f"\n{name}")
        packages = ", ".join(f"{part} {version}" for part, version in host.versions.items())
        _lines({"  groups": " ".join(host.groups), "  versions": packages})


def _service(name: str, service: Service, *, is_stopped: bool) -> tuple[str, ...]:
    """Return a row. An image with a digest has its start as the version, and another one its tag."""
    versions = [
        image.rpartition(":")[2][:DIGEST_CHARACTERS] if "@" in image else image.rpartition("/")[2].rpartition(":")[2]
        for image in service.images
    ]
    used = (f"{service.cpus:.0%}", f"{service.memory_mb} MB") if service.replicas else ("-", "-")
    replicas = str(service.replicas) if service.kind == "service" else service.kind
    if is_stopped:
        replicas = f"{service.replicas}, stopping" if service.replicas else "stopped"
    return (name, " ".join(service.addresses) or "-", " ".join(versions) or "-", replicas, *used)


def _details(found: Status) -> dict[str, str]:
    data_hosts = sum("postgres" in host.groups for host in found.hosts.values())
    leaders = {name: ", ".join(hosts) or "none" for name, hosts in found.leaders.items()}
    updates = ", ".join(f"{name} {host.updates}" for name, host in found.hosts.items() if host.updates)
    scaled = (f"{name} {count}" for name, count in found.replicas.items() if name not in found.stopped)
    return {
        "virtual IP": found.vip and f"{found.vip} on {', '.join(found.vip_hosts) or 'no host'}",
        "PostgreSQL primary": leaders["postgresql"],
        "etcd leader": leaders["etcd"],
        "Valkey sessions": leaders["valkey_sessions"],
        "Valkey cache": leaders["valkey_cache"],
        **{f"Valkey of {name}": ", ".join(hosts) or "none" for name, hosts in found.valkeys.items()},
        "RabbitMQ queues": ", ".join(sorted(f"{queue} {host}" for queue, host in found.queues.items())) or "none",
        "not started": ", ".join(found.idle_stores),
        "replicas by load": ", ".join(scaled),
        "singletons": ", ".join(f"{name} {'+'.join(hosts) or 'nowhere'}" for name, hosts in found.singletons.items()),
        "hosts by load": ", ".join(f"{name} {count}" for name, count in found.tiers.items()),
        "alert receivers": ", ".join(found.alert_receivers) or NO_RECEIVERS,
        "dead man's switch": "set" if found.has_dead_mans_switch else status.NO_SWITCH,
        "backups": found.backups,
        "failover": "none: all data is on one host" if data_hosts == 1 else "",
        "packages to update": updates or "none",
        "hosts to restart": "; ".join(f"{name}: {', '.join(why)}" for name, why in found.restarts.items()),
        "patches": f"{'; '.join(found.patches)}. See {status.PATCHES_PAGE}" if found.patches else "",
    }


def _columns() -> int:
    return max(MIN_COLUMNS, min(COLUMNS, console.width))


def _fold(text: str, width: int) -> list[str]:
    return textwrap.wrap(text, width, break_on_hyphens=False) or [""]


def _line(label: str, text: str) -> None:
    """Print a text behind a label. Further lines are indented, so only the first one starts with a word."""
    print(label + f"\n{' ' * len(label)}".join(_fold(text, max(_columns() - len(label), MIN_COLUMNS // 2))))


def _lines(lines: dict[str, str]) -> None:
    for label, text in lines.items():
        if text:
            _line(f"{label} ".ljust(LABEL_COLUMNS), text)


def _table(head: Sequence[str], rows: Sequence[Sequence[str]]) -> None:
    """Print a table after an empty line. If it is too wide, the cells of its widest columns are folded."""
    if not rows:
        return
    widths = [max(map(len, column)) for column in zip(head, *rows, strict=True)]
    while sum(widths) + 2 * (len(widths) - 1) > _columns():
        widths[widths.index(max(widths))] -= 1
    print()
    for row in (head, *rows):
        for cells in zip_longest(*map(_fold, row, widths, strict=True), fillvalue=""):
            print("  ".join(map(str.ljust, cells, widths, strict=True)).rstrip())
