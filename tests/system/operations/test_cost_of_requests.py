"""A request of `make bench` must not become much more expensive. The unit is an empty handler on the same machine."""

import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.load import bench, customers, references, vegeta
from tests.load.meter import Meter
from tests.load.shop import Shop
from tests.load.vegeta import Request, Server
from tests.support import ports, watch
from tests.support.site import Site

# docs/reference/measurements.md has today's number. The rest is room for noise.
MAX_EMPTY_HANDLERS = 40
# A machine can lose half of its speed between two measurements, so one try within the limit is enough.
TRIES = 3
CUSTOMERS, SECONDS, EMPTY_SECONDS = 200, 20, 4


@pytest.fixture
def empty_ms() -> Iterator[Callable[[int], float]]:
    """Return a function that measures the CPU time of a request to an empty handler, at a rate."""
    (port,) = ports.free(1)
    options = ("--interface=asginl", "--http=1", "--no-ws", "--no-log", f"--port={port}")
    server = Server(f"http://127.0.0.1:{port}")
    with subprocess.Popen([sys.executable, "-m", "granian", *options, "empty:app"], cwd=references.FOLDER) as granian:

        def used() -> dict[str, float]:
            children = " ".join(file.read_text() for file in Path(f"/proc/{granian.pid}/task").glob("*/children"))
            return {"granian": sum(map(references.cpu_seconds, map(int, children.split())))}

        def measure(rate: int) -> float:
            return float(Meter(used, 0.5).load(server, [Request("/")] * rate * EMPTY_SECONDS, rate)["cpu_ms"])

        try:
            watch.wait_for(lambda: [one.error for one in vegeta.send(server, [Request("/")] * 100) if one.error])
            yield measure
        finally:
            granian.terminate()


def test_the_generator_begins_tls_with_x25519() -> None:
    """With another key exchange, the benchmark would depend on the Go that has built the generator."""
    vegeta.program()
    with ThreadPoolExecutor() as pool, socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(60)
        pool.submit(vegeta.send, Server(f"https://127.0.0.1:{server.getsockname()[1]}"), [Request("/")])
        with server.accept()[0] as client, client.makefile("rb") as stream:
            hello = stream.read(int.from_bytes(stream.read(5)[3:]))
    # The extension key_share, its two lengths, the group X25519, and the length of its key.
    assert bytes.fromhex("0033 0026 0024 001d 0020") in hello


@pytest.mark.slow("two minutes", "hangs")
def test_a_request_costs_no_more_than_it_used_to(site: Site, empty_ms: Callable[[int], float]) -> None:
    """The cost depends on the rate, so the rate is the same on every machine."""
    rate, ratios = bench.LOW_RATE, []
    with customers.signer(site) as signer:
        shop = Shop(site, [signer.token() for _ in range(CUSTOMERS)], SECONDS)
        for _ in range(TRIES):
            before, found, after = empty_ms(rate), shop.load(rate, SECONDS), empty_ms(rate)
            print(f"{rate} requests a second: {found}; the empty handler: {before} and {after} ms")
            ratios.append(round(found["cpu_ms"] / ((before + after) / 2), 1) if "cpu_ms" in found else found["errors"])
            if "cpu_ms" in found and ratios[-1] <= MAX_EMPTY_HANDLERS:
                print(f"a request costs {ratios[-1]} empty handlers")
                return
    raise AssertionError(
        f"a request may cost {MAX_EMPTY_HANDLERS} empty handlers; the tries had these costs or errors: {ratios}"
    )
