"""Turn a request into the event of a task, and its output into the response."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Callable
from dataclasses import dataclass
from http import HTTPStatus
from http.client import responses
from wsgiref.types import StartResponse, WSGIEnvironment
from wsgiref.util import is_hop_by_hop

from prometheus_client import generate_latest

from .pool import LOGGER, BusyError, Pool
from .run import MAX_BODY_BYTES, NOT_STARTED, TIMED_OUT, WORKED, body_fields

WAIT_SECONDS = 5
# The request ID with which the edge measures the health path (overload.lua). No user can choose an ID.
PROBE = "probe"
TEXT, JSON = "text/plain; charset=utf-8", "application/json"
Response = tuple[int, list[tuple[str, str]], bytes]


def _text(status: int, text: str, *more: tuple[str, str]) -> Response:
    return status, [("Content-Type", TEXT), *more], f"{text}\n".encode()


def _utf8(value: str) -> str:
    """Return the text of a value of WSGI, which has one character for each byte."""
    return value.encode("latin-1").decode(errors="replace")


def event_of(request: WSGIEnvironment) -> dict[str, object]:
    """Return the event for a request."""
    return {
        "source": "http",
        "id": request["HTTP_X_REQUEST_ID"],
        "method": request["REQUEST_METHOD"],
        "path": _utf8(request["PATH_INFO"]),
        "query": _utf8(request["QUERY_STRING"]),
        "headers": {
            name.removeprefix("HTTP_").replace("_", "-").lower(): _utf8(value)
            for name, value in request.items()
            if name.startswith(("HTTP_", "CONTENT_"))
        },
        **body_fields(request["wsgi.input"].read()),
    }


def _headers(given: object) -> list[tuple[str, str]]:
    if not isinstance(given, dict):
        raise TypeError("headers must be an object")
    found = []
    for name, values in given.items():
        for value in map(str, values if isinstance(values, list) else [values]):
            if not re.fullmatch(r"[\w!#$%&'*+.^`|~-]+", name, re.ASCII) or re.search(r"[\0-\x08\n-\x1f\x7f]", value):
                raise ValueError(f"the header {name!r} has characters that HTTP does not allow")
            if not is_hop_by_hop(name) and name.lower() != "content-length":
                found.append((name, value.encode().decode("latin-1")))
    return found if any(name.lower() == "content-type" for name, _ in found) else [*found, ("Content-Type", TEXT)]


def response_of(output: bytes) -> Response:
    """Return the response that a program has printed, or raise ValueError or TypeError."""
    try:
        given = json.loads(output)
    except (ValueError, RecursionError):
        return HTTPStatus.OK, [("Content-Type", TEXT)], output
    if not isinstance(given, dict) or "statusCode" not in given:
        return HTTPStatus.OK, [("Content-Type", JSON)], output
    if not re.fullmatch("[2-5][0-9][0-9]", str(given["statusCode"])):
        raise ValueError(f"statusCode must be from 200 to 599 (it is {given['statusCode']!r:.40})")
    if not isinstance(body := "" if given.get("body") is None else given["body"], str):
        raise TypeError("body must be a string")
    content = base64.b64decode("".join(body.split()), validate=True) if given.get("isBase64Encoded") else body.encode()
    return int(given["statusCode"]), _headers(given.get("headers") or {}), content


@dataclass(frozen=True)
class Application:
    """Answers the host proxy. `problem` returns why the runner is not ready."""

    pool: Pool
    problem: Callable[[], str]
    has_routes: bool

    def __call__(self, request: WSGIEnvironment, start: StartResponse) -> list[bytes]:
        """Answer a request. The edge gives those of users an ID, so they can have any path."""
        if request.get("HTTP_X_REQUEST_ID", PROBE) != PROBE and self.has_routes:
            status, headers, body = self._run(request)
        elif request["PATH_INFO"] == "/metrics":
            status, headers, body = HTTPStatus.OK, [("Content-Type", "text/plain; version=0.0.4")], generate_latest()
        elif problem := self.problem():
            status, headers, body = _text(HTTPStatus.SERVICE_UNAVAILABLE, problem)
        else:
            status, headers, body = _text(HTTPStatus.OK, "ready")
        start(f"{status:d} {responses.get(status, 'Unknown')}", [*headers, ("Content-Length", str(len(body)))])
        return [] if request["REQUEST_METHOD"] == "HEAD" else [body]

    def _run(self, request: WSGIEnvironment) -> Response:
        if int(request.get("CONTENT_LENGTH") or 0) > MAX_BODY_BYTES:
            return _text(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, f"The task takes at most {MAX_BODY_BYTES} bytes.")
        try:
            outcome = self.pool.run(lambda: event_of(request), WAIT_SECONDS)
            if outcome.result == WORKED:
                return response_of(outcome.output)
            if outcome.result == TIMED_OUT:
                return _text(HTTPStatus.GATEWAY_TIMEOUT, "The task did not end in time.")
            if outcome.result == NOT_STARTED:
                return _text(HTTPStatus.SERVICE_UNAVAILABLE, "The task could not start.")
        except BusyError:
            return _text(HTTPStatus.SERVICE_UNAVAILABLE, "The task is busy.", ("Retry-After", str(WAIT_SECONDS)))
        except (TypeError, ValueError) as error:
            LOGGER.warning("http event %r printed an invalid response: %s", request["HTTP_X_REQUEST_ID"], error)
        return _text(HTTPStatus.BAD_GATEWAY, "The task failed.")
