"""The first stage of the WAF: requests that fit a service's OpenAPI document and so need no inspection."""

import json
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import yaml
from ansible_collections.freehold.platform.plugins.filter.schema_patterns import (
    FORMATS,
    SAFE,
    SAFE_CHARACTERS,
    UnprovenError,
    Values,
    resolved,
)

ROLES = Path(__file__).resolve().parents[3] / "roles"
MAX_BYTES, MAX_OPERATIONS = 5 * 2**20, 1000
# PCRE2 refuses an expression whose code has more than 64 kB, and repeats the code of a counted group.
MAX_CODE = 30000
METHODS = ("get", "head", "post", "put", "patch", "delete", "options")
# A schema's own pattern may backtrack for long. The expression then gives up, and the request is inspected.
START = "(*LIMIT_MATCH=100000)"
_WORD = "[A-Za-z0-9_.-]++"
_CHOICE = rf"(?:{_WORD}|\*)(?:/(?:[A-Za-z0-9.+-]++|\*))?(?:; ?{_WORD}={_WORD})*+"
_CHOICES = rf"{_CHOICE}(?:, ?{_CHOICE})*+"
_TAG = rf'(?:W/)?"{SAFE}++"'
_BRAND = '"(?:[A-Za-z ]{1,30}|Not[ ()./:;=?_-]A[ ()./:;=?_-]Brand)";v="[0-9.]++"'
_COOKIE = rf"{_WORD}={SAFE}*+=*+"
_PRODUCT = rf"{_WORD}(?:/{_WORD})?"
# What browsers and HTTP libraries send. A document does not describe these headers.
HEADERS = {
    "accept|accept-encoding|accept-language": _CHOICES,
    "authorization": "(?i:bearer) [A-Za-z0-9_.~+/-]++=*+",
    "cache-control|pragma|connection|te|dnt|sec-gpc|priority|upgrade-insecure-requests": (
        rf"{_WORD}(?:={_WORD})?(?:, ?{_WORD}(?:={_WORD})?)*+"
    ),
    "content-length": "[0-9]++",
    "content-type": "(?i:application/json(?:; ?charset=utf-8)?)",
    "cookie": rf"{_COOKIE}(?:; {_COOKIE})*+",
    "host": f"{SAFE}++",
    "if-modified-since": "[A-Z][a-z]{2}, [0-9]{2} [A-Z][a-z]{2} [0-9]{4} [0-9:]{8} GMT",
    "if-none-match|if-match": rf"\*|{_TAG}(?:, ?{_TAG})*+",
    "origin|referer": rf"https?://{SAFE}++(?:/(?!\.){SAFE}*+)*+",
    "sec-ch-ua": rf"{_BRAND}(?:, {_BRAND})*+",
    "sec-ch-ua-platform": '"[A-Za-z ]{1,20}"',
    "sec-ch-ua-mobile|sec-fetch-(?:dest|mode|site|user|storage-access)": r"\??[a-z01-]++",
    "user-agent": rf"{_PRODUCT}(?: \((?![^)]*\.\.)[A-Za-z0-9 ;,_.:/+-]{{1,80}}\)| {_WORD}/{_WORD}| Mobile)*+",
    # Counters and IDs of requests. Clients cannot set the edge's own headers, which it has removed before.
    "x-[a-z-]{1,40}+": f"[0-9]++|{FORMATS['uuid']}",
    # From a load balancer of AWS.
    "x-amzn-trace-id": "(?:Self=[0-9a-f-]++;)?Root=[0-9a-f-]++",
}


def _parameters(document: Mapping[str, Any], nodes: list[object]) -> dict[str, dict[str, tuple[str, bool]]]:
    """Return by place and name the expression of each parameter that has one, and whether it is required."""
    declared = {(str(one.get("in")), str(one.get("name"))): one for one in (resolved(document, node) for node in nodes)}
    found: dict[str, dict[str, tuple[str, bool]]] = {"path": {}, "query": {}, "header": {}}
    for (place, name), one in declared.items():
        try:
            is_plain = one.get("style", "form") in ("form", "simple") and set(name) <= SAFE_CHARACTERS
            if place not in found or not is_plain:
                raise UnprovenError
            found[place][name] = (Values(document, place).of(one.get("schema")), bool(one.get("required")))
        except UnprovenError:
            if one.get("required"):
                raise
    return found


def _line(method: str, path: str, parameters: Mapping[str, Mapping[str, tuple[str, bool]]]) -> str:
    """Return the expression for `METHOD /path?query`."""
    parts = re.split(r"\{([^{}]*)\}", path)
    if not set(parts[1::2]) <= set(parameters["path"]) or not set("".join(parts[::2])) <= SAFE_CHARACTERS | {"/"}:
        raise UnprovenError
    parts[::2] = map(re.escape, parts[::2])
    parts[1::2] = (f"(?={SAFE})" + parameters["path"][name][0] for name in parts[1::2])
    query = {re.escape(name): one for name, one in parameters["query"].items()}
    required = "".join(f"(?=.*[?&]{name}=)" for name, (_, is_required) in query.items() if is_required)
    fields = "|".join(f"{name}=(?!.*&{name}=){value}" for name, (value, _) in query.items())
    end = rf"{required}(?:\?(?:(?:{fields})(?:&(?!\z)|\z))++)?" if query else ""
    return rf"\A{method.upper()} (?!.*[/.]\.){''.join(parts)}{end}\z"


def _headers(own: Mapping[str, tuple[str, bool]], *, has_body: bool) -> str:
    """Return the expression for all headers, each in a line with a lowercase name."""
    named = {re.escape(name.lower()): one for name, one in own.items()}
    required = [name for name, (_, is_required) in named.items() if is_required]
    required += ["content-type", "content-length"] * has_body
    lines = [f"(?:{name}): (?:{value})" for name, value in HEADERS.items()]
    lines += [f"{name}: {value}" for name, (value, _) in named.items()]
    present = "".join(rf"(?=(?:[^\n]*+\n)*?{name}: )" for name in required)
    return rf"\A{present}(?:(?:{'|'.join(lines)})\r\n)*+\r\n\z"


def _bodies(document: Mapping[str, Any], operation: Mapping[str, Any]) -> list[str]:
    """Return the expression for a JSON body, if there is one, and an empty text if the body is optional."""
    body = resolved(document, operation.get("requestBody", {}))
    found = [] if body.get("required") else [""]
    with suppress(UnprovenError):
        media = resolved(document, resolved(document, body.get("content")).get("application/json"))
        found.append(Values(document, "body").body(media.get("schema")))
    return found


def _code(expression: str) -> int:
    """Return at least the bytes that PCRE2 makes of an expression."""
    sizes = [0]
    for token in re.finditer(r"\\.|(\[(?:\\.|[^\]])+\])|(\()|\)(?:\{(?:[0-9]+,(?=[0-9]))?([0-9]+),?\})?|.", expression):
        if token[2]:
            sizes.append(8)
        elif token[0].startswith(")"):
            inner = sizes.pop()
            sizes[-1] += (inner + 8 * bool(token[3])) * max(int(token[3] or 1), 1)
        else:
            sizes[-1] += 33 if token[1] else 2
    return sizes[0]


def _operations(document: Mapping[str, Any]) -> Iterator[tuple[str, str, Mapping[str, Any], Mapping[str, Any]]]:
    servers = document.get("servers")
    first = servers[0] if isinstance(servers, list) and servers and isinstance(servers[0], Mapping) else {}
    base = urlsplit(str(first.get("url", ""))).path.rstrip("/")
    for path, item in document["paths"].items():
        for method in METHODS if isinstance(item, Mapping) else ():
            if isinstance(item.get(method), Mapping):
                yield method, f"{base}{path}", item, item[method]


def _joined(lines: list[str]) -> list[str]:
    """Return the alternatives in as few expressions as PCRE2 takes, because each one costs HAProxy time."""
    groups, size = list[list[str]](), MAX_CODE
    for line in lines:
        if (size := size + _code(line) + 8) > MAX_CODE:
            groups.append([])
            size = _code(line)
        groups[-1].append(line)
    return [START + "|".join(group) for group in groups]


def shapes(document: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the requests that skip the rule engine: their `lines`, for each pair of `headers` and `body`."""
    found: dict[tuple[str, str], list[str]] = {}
    for method, path, item, operation in _operations(document):
        with suppress(UnprovenError):
            listed = [one.get("parameters", []) for one in (item, operation)]
            if not all(isinstance(one, list) for one in listed):
                continue
            parameters = _parameters(document, [*listed[0], *listed[1]])
            line = _line(method, path, parameters)
            for body in _bodies(document, operation):
                headers = _headers(parameters["header"], has_body=bool(body))
                if max(map(_code, (line, headers, body))) <= MAX_CODE:
                    found.setdefault((START + headers, body and START + body), []).append(line)
    return [{"lines": _joined(lines), "headers": headers, "body": body} for (headers, body), lines in found.items()]


@cache
def _read(file: Path) -> tuple[list[dict[str, Any]], str]:
    """Return the shapes of a document, or what is wrong with it."""
    if file.stat().st_size > MAX_BYTES:
        return [], f"must have at most {MAX_BYTES // 2**20} MiB"
    try:
        try:
            document = json.loads(file.read_bytes())
        except ValueError:
            document = yaml.load(file.read_bytes(), yaml.CSafeLoader)
    except (yaml.YAMLError, RecursionError, ValueError, OSError) as error:
        return [], f"must be JSON or YAML in UTF-8: {' '.join(str(error).split())}"
    is_known = isinstance(document, Mapping) and str(document.get("openapi")).startswith("3.")
    if not is_known or not isinstance(document.get("paths"), Mapping):
        return [], "must be a document of OpenAPI 3, with the keys openapi and paths"
    if sum(1 for _ in _operations(document)) > MAX_OPERATIONS:
        return [], f"must have at most {MAX_OPERATIONS} operations"
    return shapes(document), ""


def with_shapes(waf: Mapping[str, Any], inventory: str) -> dict[str, Any]:
    """Return the WAF of a service with the `shapes` of its document, which is in the inventory or in a role."""
    found, problem = list[dict[str, Any]](), ""
    if waf["openapi"]:
        file = next(filter(Path.is_file, (Path(folder, waf["openapi"]) for folder in (inventory, ROLES))), None)
        found, problem = _read(file) if file else ([], "must be a file, with a full path or in the inventory's folder")
    problems = [f"`waf.openapi` of {waf['service']} {problem} (it is {waf['openapi']})"] if problem else []
    return {**waf, "shapes": found, "problems": waf["problems"] + problems}


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"with_shapes": with_shapes}
