"""The optional parts stop when the inventory no longer uses them. This file must come last."""

import socket
import ssl
import time
from concurrent.futures import Future, ThreadPoolExecutor

import httpx
import pytest

from tests.support import edge
from tests.support.needs import asked, converge, variables_file
from tests.support.site import Site
from tests.system.edge.conftest import ANNOUNCED
from tests.system.edge.test_cost import PARTS

pytestmark = pytest.mark.slow("five minutes", "edge")

INSPECTED = "/v1/products?q=no+such+thing"
BODY = b"{%b}" % (b" " * 30000)
PAUSE_SECONDS = 5


def upload_across_the_reload(site: Site, run: Future[set[str]]) -> int:
    """Send a body to the WAF until 20 s after HAProxy has a configuration without it, and return the status."""
    context, holder = ssl.create_default_context(cafile=site.authority), site.vip_holder()
    head = b"POST /v1/products HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
    with context.wrap_socket(socket.create_connection((site.vip, 443), 30), server_hostname=site.vip) as slow:
        sent, pauses_left = 20000, 4
        slow.sendall(head % len(BODY) + BODY[:sent])
        while pauses_left and not run.done():
            time.sleep(PAUSE_SECONDS)
            sent += slow.send(BODY[sent : sent + 1])
            pauses_left -= "\nwaf," not in site.ask(holder, edge.ASK)
        slow.sendall(BODY[sent:])
        return int(slow.recv(12).split()[1])


def test_a_second_run_changes_nothing_and_no_request_fails_when_the_parts_stop(
    site: Site, client: httpx.Client
) -> None:
    assert converge() == set()
    variables_file(site).write_text('{"sample_shop_cache": false}', "utf-8")
    usual = client.post("/v1/products", content=BODY, headers={"Content-Type": "application/json"})
    assert usual.is_client_error
    wanted = client.get(INSPECTED).raise_for_status().text
    with asked(site, "GET", INSPECTED, wanted) as answers, ThreadPoolExecutor(1) as pool:
        run = pool.submit(converge)
        assert upload_across_the_reload(site, run) == usual.status_code
        run.result()
    assert [answer for answer in answers if not answer.is_right] == []
    for host in site.groups["edge"]:
        states = site.ask(host, f"systemctl show --property=ActiveState --value {' '.join(PARTS)}").split()
        assert (set(states), site.ask(host, f"ip address show to {ANNOUNCED}")) == ({"inactive"}, "")
