"""Which services are restarted when they hang, and what counts as an answer.

tests/system/chaos has the restart itself.
"""

from __future__ import annotations

import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from freehold.model.services import read_services
from freehold_agent.replicas.hanging import answers
from freehold_agent.services import host
from tests.support import plugins

services = plugins.load("filter/services")
WEB = {"name": "blog", "image": "", "kind": "web", "health": "/"}


@pytest.mark.parametrize(
    ("keys", "seconds"),
    [
        ({}, []),
        ({"hang_seconds": None}, []),
        ({"hang_seconds": "0"}, []),
        ({"hang_seconds": 300}, [300]),
        ({"kind": "worker", "hang_seconds": "20"}, [20]),
    ],
)
def test_only_services_that_ask_for_it_are_watched(keys: dict[str, object], seconds: list[int]) -> None:
    """A program may be silent during a long job."""
    service = WEB | {"number": 1, "port": 80} | keys
    assert read_services([service])[1] == []
    watched = plugins.load("filter/service_files").watched_services(services.complete_services([service], {}), "10.88")
    assert [one["hang_seconds"] for one in watched] == seconds


@pytest.mark.parametrize(
    ("keys", "cause"),
    [
        *(({"hang_seconds": wrong}, "must be at least 20") for wrong in (19, -1, "1m", "", True, [60])),
        ({"hang_seconds": 60, "health": ""}, "needs `health`"),
    ],
)
def test_wrong_values_are_refused(keys: dict[str, object], cause: str) -> None:
    """The message names the service."""
    (problem,) = read_services([WEB | keys])[1]
    assert f"`hang_seconds` of blog {cause}" in problem.message


def test_an_error_is_an_answer_and_a_closed_port_is_none() -> None:
    """The server answers 501."""
    with HTTPServer(("127.0.0.11", 0), BaseHTTPRequestHandler) as server:
        service = host.Service("blog", "web", "127.0.0", 1, server.server_port, "/", 0, "", pre_deploy=False)
        threading.Thread(target=server.handle_request, daemon=True).start()
        assert answers(service, 1)
    assert not answers(service, 1)
