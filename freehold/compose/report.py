"""Describe a plan. It shows no command and no value of a variable, since either can be secret."""

import re
import textwrap
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from freehold.compose.check import uses
from freehold.compose.inventory import GRANTS
from freehold.compose.plan import Plan
from freehold.compose.read.service import Service
from freehold.compose.translate import settings
from freehold.model.forms import visible

WIDTH, INDENT = 100, 12
GRANT_ADVICE = "If you agree, add these lines to the list in group_vars/all/main.yml of the inventory, or start it:"
EGRESS = {"names": "name servers", "internet": "port 443 of public addresses", "public": "public addresses"}


def text(plan: Plan) -> str:
    """Return the plan as users read it: first what they must change or agree to, then each service."""
    stops = [*plan.problems, *_of_services(plan, lambda one: one.problems)]
    lines = [f"Plan for {plan.project}, from {', '.join(plan.files)}", *_rows("STOP", stops)]
    if plan.grants:
        lines += ["", GRANT_ADVICE, "", f"{GRANTS}:", *plan.grants, ""]
    lines += _rows("question", plan.questions)
    lines += _rows("note", [*plan.notes, *_of_services(plan, lambda one: one.notes)])
    for one in plan.services:
        kind = "web service" if one.entry.get("routes") else "job" if one.is_job else "service"
        lines += [""] * bool(lines[-1]) + [f"{one.key}: {one.outcome or f'{kind} {one.name}'}"]
        lines += [_row(name, value) for name, value in _facts(one, plan) if value] if one.entry else []
    lines += ["", _failover(plan)] * (plan.is_possible and bool(plan.applications))
    # Otherwise a text of the file could forge or hide lines.
    return "\n".join(map(visible, lines)).rstrip()


def wrapped(plan: Plan) -> str:
    """Return the text in WIDTH columns, except for the grants, which users copy."""
    return "\n".join(line if line.startswith("  - ") else _wrapped(line) for line in text(plan).split("\n"))


def _wrapped(line: str) -> str:
    """Return a line as several. Code stays in one piece if it fits, so that users can copy it."""
    kept = re.sub("`[^`]*`", lambda code: code[0].replace(" ", " \0"[len(code[0]) < WIDTH - INDENT - 1]), line)
    return textwrap.fill(kept, WIDTH, subsequent_indent=" " * INDENT, break_on_hyphens=False).replace("\0", " ")


def _failover(plan: Plan) -> str:
    """Return whether the application as a whole survives a dead host."""
    if tied := [one.key for one in plan.applications if one.entry.get("volumes") and not one.is_job]:
        return f"If the host with its volumes dies, these services are down until it is back: {', '.join(tied)}."
    if not plan.has_spare_host:
        return "It has only one host."
    is_known = all(one.declared for one in plan.applications)
    return f"If any one host dies, the others take over{'' if is_known else ', unless an image declares a volume'}."


def differs(first: Plan, second: Plan) -> bool:
    """Return whether two plans for the same file have other entries, problems or notes."""
    one, other = ([(each.entry, each.problems, each.notes) for each in plan.services] for plan in (first, second))
    return one != other or first.problems != second.problems


def _of_services(plan: Plan, remarks: Callable[[Service], list[str]]) -> list[str]:
    """Return each remark once, after the services that it is about."""
    keys: dict[str, list[str]] = {}
    for one in plan.services:
        for remark in dict.fromkeys(remarks(one)):
            keys.setdefault(remark, []).append(one.key)
    return [f"[{', '.join(found)}] {remark}" for remark, found in keys.items()]


def _row(name: str, value: object) -> str:
    return f"  {name:<10}{value}"


def _rows(name: str, texts: list[str]) -> list[str]:
    return [_row(name, one) for one in dict.fromkeys(texts)]


def _facts(service: Service, plan: Plan) -> Iterator[tuple[str, object]]:
    entry = service.entry
    yield "image", f"built in {service.source.context}" if service.source.context else service.source.image
    yield "runs", _count(service) + _limits(entry)
    yield "hosts", entry.get("hosts")
    for route in entry["routes"]:
        port = (
            "the port that its image exposes"
            if service.has_port_of_image
            else f"port {route.get('port', entry.get('port'))}"
        )
        yield "route", f"{route.get('host', '')}{route['path']} is public, and leads to {port}"
    for port in uses.texts(entry, "publish.port"):
        yield "publish", f"port {port} of the edge is open to {', '.join(uses.texts(entry, 'publish.allow'))}"
    yield "ready", entry.get("health") or "when its port is open" * bool(entry["routes"])
    if (check := entry.get("start_check")) and check.get("required", True):
        yield "ready", "when its health check passes" if check.keys() & {"command", "of_image"} else "when it listens"
    yield "after", ", ".join(entry.get("after", []))
    yield "calls", _calls(service, plan)
    yield "metrics", entry.get("metrics")
    yield "needs", ", ".join(_needs(entry))
    yield "schedules", ", ".join(uses.texts(entry, "schedules.name"))
    egress = entry["egress"] if isinstance(entry["egress"], list) else [entry["egress"]]
    yield "reaches", ", ".join(["its needs", *(EGRESS.get(str(name), str(name)) for name in egress)])
    yield "volumes", ", ".join(entry.get("volumes", []))
    yield "writable", ", ".join(entry.get("writable", []))
    mounted = (one.get("folder") or one["path"] for one in entry.get("files", []) if not one.get("variable"))
    yield "files", ", ".join(dict.fromkeys(mounted))
    rewritten = [name for name, value in entry.get("settings", {}).items() if "{needs." in value]
    yield "variables", ", ".join(name for name in settings.variables(entry) if name not in rewritten)
    yield "rewritten", ", ".join(rewritten)
    named = [f"{name} of the inventory" for kind, name, _ in uses.of(entry) if kind == "secret"]
    by_hand = [f"{name} from `freehold secrets`" for name in service.other_secrets]
    yield "secrets", ", ".join(named + by_hand)


def _calls(service: Service, plan: Plan) -> str:
    called = {host: name for host, name in service.entry.get("calls", {}).items() if name != service.name}
    others = {one.name for one in plan.applications if not one.is_job} - {service.name}
    return "all services of the project" if len(called) > 1 and {*called.values()} == others else ", ".join(called)


def _count(service: Service) -> str:
    entry = service.entry
    if service.is_job:
        return "to its end, in each deploy"
    if entry.get("singleton"):
        return "1 replica, with failover"
    return (
        "by load"
        if entry.get("scaling")
        else f"{entry['replicas']} on {'one' if entry.get('volumes') else 'each'} host"
    )


def _limits(entry: Mapping[str, Any]) -> str:
    limits = [
        f"{value} {unit}"
        for value, unit in ((entry.get("memory_mb", 256), "MB"), (entry.get("cpus", 1), "CPU"))
        if value
    ]
    return f", with at most {' and '.join(limits)}" if limits else ""


def _needs(entry: Mapping[str, Any]) -> Iterator[str]:
    for kind, need in entry.get("needs", {}).items():
        what, name = uses.of_need(entry["name"], kind, need)
        public = " (public)" if need.get("public") else ""
        yield f"{kind} on the external server {name}" if what == "external" else f"{kind} {name}{public}"
