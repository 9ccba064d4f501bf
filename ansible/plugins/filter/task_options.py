"""Read an entry of `services` with `kind: task` (docs/how-to/tasks.md).

To the other roles, such an entry is a web service or a worker whose only replica on each host is the task's runner.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

QUEUE = r"(?!amq\.)[A-Za-z0-9_][A-Za-z0-9_.-]{0,99}(?<!-dead)"
DEFAULTS = {
    "queue": "",
    "cron": "",
    "timezone": "UTC",
    "timeout_seconds": 30,
    "concurrency": 2,
    "retries": 3,
    "warm": 0,
}
LIMITS = {"timeout_seconds": range(1, 901), "concurrency": range(1, 17), "retries": range(11), "warm": range(17)}
# The host proxy waits five minutes for a response.
MAX_REQUEST_SECONDS = 240
# For a free container, its removal, and the way back.
SPARE_SECONDS = 15
PAUSES_SECONDS = (5, 30, 300)
RUNNER = {"port": 9107, "health": "/ready", "metrics": "/metrics", "scaling": {}}
RUNNER_MB = 32


def _conflicts(service: Mapping[str, Any], task: Mapping[str, Any]) -> list[str]:
    name, routes = service.get("name"), service.get("routes")
    found = [
        f"`{key}` of {name} has no effect with `kind: task`: remove it"
        for key in (*RUNNER, "replicas", "drain_seconds", "hang_seconds")
        if key in service
    ]
    if not (task["queue"] or task["cron"] or routes):
        found.append(f"nothing starts the task {name}: give it `routes`, `task.queue` or `task.cron`")
    elif task["warm"] and not (task["queue"] or routes):
        found.append(f"`task.warm` of {name} has no effect on `task.cron`: remove it")
    if task["warm"] > task["concurrency"]:
        found.append(
            f"`task.warm` of {name} must be at most its concurrency, {task['concurrency']} (it is {task['warm']})"
        )
    if routes and task["timeout_seconds"] > MAX_REQUEST_SECONDS:
        found.append(
            f"`task.timeout_seconds` of {name} must be at most {MAX_REQUEST_SECONDS} with `routes` "
            f"(it is {task['timeout_seconds']})"
        )
    if task["queue"] and not re.fullmatch(QUEUE, task["queue"]):
        found.append(
            f"`task.queue` of {name} must be one name of letters, digits and _.- that neither starts with amq. nor "
            f"ends with -dead (it is {task['queue']})"
        )
    return found


def read_task(service: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """Return `task` with all keys, or empty for another kind of service; and a message for each mistake."""
    name, given = service.get("name"), service.get("task") or {}
    if service.get("kind") != "task":
        return {}, [f"`task` of {name} needs `kind: task`"] * bool(given)
    task: dict[str, Any] = dict(DEFAULTS)
    problems = []
    if not isinstance(given, Mapping):
        given, problems = {}, [f"`task` of {name} must be a mapping such as {{queue: uploads}} (it is {given})"]
    for key, value in given.items():
        text = str(value).strip()
        if key not in DEFAULTS:
            problems.append(f"`task` of {name} can have {', '.join(DEFAULTS)} (it has {key})")
        elif value is None:
            continue
        elif key not in LIMITS:
            task[key] = text
        elif re.fullmatch("[0-9]{1,9}", text) and int(text) in LIMITS[key]:
            task[key] = int(text)
        else:
            problems.append(
                f"`task.{key}` of {name} must be from {LIMITS[key][0]} to {LIMITS[key][-1]} (it is {value})"
            )
    # For each retry, the queue in which a message waits, and for how many seconds.
    pauses = (PAUSES_SECONDS[min(retry, len(PAUSES_SECONDS) - 1)] for retry in range(task["retries"]))
    task["waits"] = [[f"{task['queue']}:wait-{seconds}s", seconds] for seconds in pauses if task["queue"]]
    return task, problems + _conflicts(service, task)


def with_task_queue(service: Mapping[str, Any]) -> object:
    """Return the `needs` of an entry, with the queue of its task. Wrong ones stay as they are, to be refused later."""
    needs, queue = service.get("needs") or {}, read_task(service)[0].get("queue", "")
    if not re.fullmatch(QUEUE, queue) or not isinstance(needs, Mapping):
        return needs
    broker = needs.get("rabbitmq") or {}
    if not isinstance(broker, Mapping) or not isinstance(queues := broker.get("queues") or [], list):
        return needs
    return {**needs, "rabbitmq": {**broker, "queues": queues if queue in queues else [*queues, queue]}}


def with_runner(service: Mapping[str, Any]) -> dict[str, Any]:
    """Return an entry that has its defaults, as the roles read it."""
    if not (task := read_task(service)[0]):
        return {**service, "task": {}}
    routes, schedules, seconds = service["routes"], service["schedules"], task["timeout_seconds"] + SPARE_SECONDS
    if isinstance(routes, list):
        routes = [{"timeout_ms": seconds * 1000, **one} if isinstance(one, dict) else one for one in routes]
    if task["cron"] and isinstance(schedules, list):
        times = {key: task[key] for key in ("cron", "timezone", "timeout_seconds", "retries")}
        schedules = [*schedules, {"name": "cron", "command": service["command"], **times}]
    return {
        **service,
        **RUNNER,
        "kind": "web" if routes else "worker",
        "replicas": 1 if routes or task["queue"] else 0,
        "drain_seconds": seconds,
        "needs": with_task_queue(service),
        "routes": routes,
        "schedules": schedules,
        "task": task,
    }


def replica_network(service: Mapping[str, Any], prefix: str) -> str:
    """Return the first three numbers of the addresses of a service's replicas. A runner listens on loopback."""
    return f"{'127.1' if service['task'] else prefix}.{service['number']}"


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"replica_network": replica_network}
