"""`status SERVICE`: the replicas of one service, and the state of what it needs."""

import json
from dataclasses import asdict, dataclass, field
from datetime import datetime
from typing import Any

from freehold.errors import FAILED, NO_ANSWER
from freehold.inventory import resolved
from freehold.model.need import Need
from freehold.model.needs import own_needs, read_needs
from freehold.model.section import Place
from freehold.operations.monitoring import status, status_page
from freehold.running import etcd_keys
from freehold.terminal.progress import console

STOPS = "/freehold/scaling/stopped/"


@dataclass
class ServiceStatus:
    """What the hosts report of a service. `needs` has a line of text for each need.

    `stopped` is None unless an operator has stopped it. It then has `at` and `by`, if etcd answers.
    """

    service: str
    images: list[str]
    replicas: dict[str, dict[str, str]]
    stopped: dict[str, str] | None = None
    needs: dict[str, str] = field(default_factory=dict)
    volumes: dict[str, str] = field(default_factory=dict)
    schedules: dict[str, str] = field(default_factory=dict)
    memory_kills: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)


def _parts(answers: status.Answers, part: str) -> dict[str, Any]:
    """Return the answers to one question by host, without those of hosts that could not tell."""
    return {host: one[part] for host, one in answers.items() if isinstance(one.get(part), dict)}


def _needs(service: resolved.Service) -> dict[str, Need]:
    return read_needs(service.needs, Place(service.name))


def _described(needs: dict[str, Need], answers: status.Answers) -> dict[str, str]:
    """Return the state of each need in words, or nothing if it is unavailable."""
    own = own_needs(needs)
    return {
        kind: own[kind].status(_parts(answers, kind)) if kind in own else f"external.{need.external}, not checked"
        for kind, need in needs.items()
    }


def _last_run(run: dict[str, Any]) -> str:
    if not run["due"]:
        return "has not run yet"
    return f"{run['result']} on {run['host']}, started {status.utc(run['due'])}"


def _stop(entry: dict[str, str]) -> str:
    if not entry:
        return "yes"
    return f"by {entry['by'] or 'unknown'} at {status.utc(datetime.fromisoformat(entry['at']).timestamp())}"


def _add_volume(found: ServiceStatus, name: str, answers: status.Answers) -> None:
    found.volumes[name] = "unknown"
    for host, one in ((host, part[name]) for host, part in _parts(answers, "volumes").items() if name in part):
        if not isinstance(one, dict):
            found.problems.append(f"{host}: volume {name}: {one}")
        elif not one["is_current"]:
            found.problems.append(f"{host} runs with outdated files of the volume {name}")
        else:
            times = [*map(status.utc, one["backups"][:1] + one["backups"][-1:])]
            backups = f"backups from {' to '.join(times)}" if times else "no backup"
            found.volumes[name] = f"{one['mb']} MB on {host}, {backups}"
    if found.volumes[name] == "unknown":
        found.problems.append(f"no host reports the current files of its volume {name}")


def summarise(service: resolved.Service, answers: status.Answers) -> ServiceStatus:
    """Return the status that follows from the inventory and the answers of the hosts."""
    found = ServiceStatus(
        service.name,
        images=sorted({one["image"] for one in answers.values() if one.get("image")}),
        replicas={host: units for host, units in _parts(answers, "replicas").items() if units},
        stopped={} if service.name in status.stopped(answers) else None,
        needs=_described(_needs(service), answers),
        memory_kills=status.memory_kills(answers),
        problems=[f"{host}: {one['problem']}" for host, one in answers.items() if one.get("problem")],
    )
    runs: dict[str, Any] = next(iter(_parts(answers, "schedules").values()), {})
    running = {host: [*units.values()].count("running") for host, units in _parts(answers, "replicas").items()}
    if running:
        found.problems += status.service_problems(service, answers, running, runs)
    found.problems += [
        f"{host}: replica {number} is {state}"
        for host, units in found.replicas.items()
        for number, state in units.items()
        if state != "running" and found.stopped is None
    ]
    if service.is_task and service.replicas and not found.replicas and found.stopped is None:
        found.problems.append(f"{service.name} has no runner")
    found.problems += [f"its {kind} does not answer" for kind, text in found.needs.items() if not text]
    for name in service.volumes:
        _add_volume(found, name, answers)
    for name in service.schedules:
        found.schedules[name] = _last_run(runs[name]) if name in runs else "unknown"
        if name not in runs:
            found.problems.append(f"no host reports its schedule {name}")
    return found


def show(inventory: str, name: str, *, as_json: bool) -> int:
    """Print the status of a service and return the exit status."""
    service = resolved.service(inventory, name)
    own = {kind: need.name for kind, need in own_needs(_needs(service)).items()}
    asked = [*own.items(), *(("volume", one) for one in service.volumes)]
    platform = resolved.platform(inventory)
    answers = status.ask(platform, "service", name, *map(":".join, asked))
    found = summarise(service, answers)
    if found.stopped is not None:
        found.stopped = json.loads((etcd_keys.below(platform, STOPS)[0] or {}).get(name, "{}"))
    if as_json:
        print(json.dumps({"healthy": not found.problems, **asdict(found)}, indent=2))
    else:
        status_page.print_wrong(found.problems, found.memory_kills)
        running = {host: sum(state == "running" for state in units.values()) for host, units in found.replicas.items()}
        lines = {
            "image": ", ".join(found.images),
            **({} if found.stopped is None else {"stopped": _stop(found.stopped)}),
            "runners" if service.is_task else "replicas": ", ".join(
                f"{count} on {host}" for host, count in running.items()
            ),
            **found.needs,
        }
        for label, text in lines.items():
            console.print(f"{label:<9} {text or 'none'}")
        for volume, text in found.volumes.items():
            console.print(f"volume    {volume}: {text}")
        for schedule, text in found.schedules.items():
            console.print(f"schedule  {schedule}: {text}")
    if all(one.get("problem") for one in answers.values()):
        return NO_ANSWER
    return FAILED if found.problems else 0
