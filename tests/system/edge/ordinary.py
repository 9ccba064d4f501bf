"""Servers and clients for traffic that is no short request. proxies_program.py runs them in its container."""

from __future__ import annotations

import http.client
import json
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from typing import Any

import grpc  # type: ignore[import-untyped]  # Debian's package, in the container
from websockets.sync import client, server  # type: ignore[import-not-found]  # the same

EDGE, CA, NAME = "127.0.0.17", "/etc/freehold/pki/ca.crt", "edge1.freehold.internal"
MIB = 1 << 20
KEPT: list[object] = []


def serve_grpc(address: str, port: int) -> None:
    """Answer gRPC calls of the service `echo.Echo`, whose messages are plain bytes."""

    def one(message: bytes, call: Any) -> bytes:  # noqa: ANN401
        call.set_trailing_metadata([("length", str(len(message)))])
        if message == b"fail":
            call.abort(grpc.StatusCode.NOT_FOUND, "no such thing")
        return message

    methods = {
        "One": grpc.unary_unary_rpc_method_handler(one),
        "Many": grpc.stream_stream_rpc_method_handler(lambda messages, _: messages),
    }
    made = grpc.server(ThreadPoolExecutor(8), [grpc.method_handlers_generic_handler("echo.Echo", methods)])
    made.add_insecure_port(f"{address}:{port}")
    made.start()
    KEPT.append(made)


def serve_websockets(address: str, port: int) -> None:
    """Send back each message of a WebSocket."""

    def echo(line: Any) -> None:  # noqa: ANN401
        for message in line:
            line.send(message)

    threading.Thread(target=server.serve(echo, address, port).serve_forever, daemon=True).start()


def _channel() -> Any:  # noqa: ANN401
    with open(CA, "rb") as file:
        trust = grpc.ssl_channel_credentials(file.read())
    options = [("grpc.ssl_target_name_override", NAME)]
    return grpc.secure_channel(f"{EDGE}:443", trust, options)


def _secure() -> ssl.SSLSocket:
    return ssl.create_default_context(cafile=CA).wrap_socket(
        socket.create_connection((EDGE, 443)), server_hostname=NAME
    )


def _connect(host: str) -> http.client.HTTPConnection:
    connection = http.client.HTTPConnection(host)
    connection.sock = _secure()
    return connection


def _get(connection: http.client.HTTPConnection, headers: dict[str, str]) -> http.client.HTTPResponse:
    connection.request("GET", "/", headers=headers)
    return connection.getresponse()


def grpc_call(text: str, times: int = 1) -> list[object]:
    """Return the status of a call, its details and its trailers."""
    with _channel() as channel:
        call = channel.unary_unary("/echo.Echo/One").future(text.encode() * times, timeout=20)
        return [call.code().name, call.details() or "", dict(call.trailing_metadata()).get("length")]


def grpc_stream(silence: float) -> list[str]:
    """Return the answers in a stream that sends its second message some seconds after the first answer."""
    answers: list[str] = []

    def messages() -> Iterator[bytes]:
        yield b"first"
        while not answers:
            time.sleep(0.05)
        time.sleep(silence)
        yield b"second"

    with _channel() as channel:
        for answer in channel.stream_stream("/echo.Echo/Many")(messages(), timeout=silence + 20):
            answers.append(answer.decode())
    return answers


def websocket(host: str, silence: float) -> list[str]:
    """Return the answers to two messages with a pause between them."""
    with client.connect(f"ws://{host}/socket", sock=_secure(), ping_interval=None) as line:
        line.send("first")
        first = line.recv(20)
        time.sleep(silence)
        line.send("second")
        return [first, line.recv(20)]


def open_websockets(host: str, count: int) -> list[int]:
    """Return the statuses of handshakes for WebSockets that all stay open."""
    headers = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13"}
    with ExitStack() as stack:
        statuses = []
        for _ in range(count):
            connection = stack.enter_context(closing(_connect(host)))
            connection.request("GET", "/socket", headers=headers | {"Sec-WebSocket-Key": "A" * 22 + "=="})
            statuses.append(connection.getresponse().status)
    return statuses


def events(host: str, silence: float) -> list[float]:
    """Return after how many seconds each of two events arrived."""
    began = time.monotonic()
    with closing(_get(_connect(host), {"X-Events": str(silence)})) as answer:
        return [time.monotonic() - began for line in answer if line.startswith(b"data:")]


def curl(host: str, path: str, options: list[str], upload_mib: int = 0) -> list[object]:
    """Return the status of a request and the replica's answer. A body has a length, unless `options` prevent that."""
    command = ["curl", "--silent", "--cacert", CA, "--resolve", f"{NAME}:443:{EDGE}", "--header", f"Host: {host}"]
    if upload_mib:
        subprocess.run(["truncate", f"--size={upload_mib}M", file := f"/run/{upload_mib}.bin"], check=True)
        command += ["--request", "POST", "--upload-file", file]
    command += ["--write-out", "\n%{http_code}", *options, f"https://{NAME}{path}"]
    text, _, status = subprocess.run(command, capture_output=True, text=True, check=False).stdout.rpartition("\n")
    return [int(status), json.loads(text or "{}")]


def next_to_stalled_downloads(host: str) -> list[int]:
    """Return the statuses of downloads that start one after the other, and of which clients read nothing."""
    connections = [_connect(host) for _ in range(12)]
    # HAProxy shares its connections to hosts more readily after a client's first request.
    for one in connections:
        one.sock.settimeout(10)
        _get(one, {}).read()
    with ExitStack() as stalled:
        statuses = []
        for one in connections:
            statuses.append(stalled.enter_context(_get(one, {"X-Send": str(100 * MIB)})).status)
            time.sleep(0.3)
    return statuses


def next_to_slow_uploads(host: str, count: int, others: list[list[Any]]) -> list[object]:
    """Start uploads that stall after 20 kB. Return how many got a 429, and the results of other calls meanwhile."""
    start = f"POST / HTTP/1.1\r\nHost: {host}\r\nContent-Length: {MIB}\r\n\r\n".encode() + bytes(20_000)
    with ExitStack() as stack:
        lines, refused = [stack.enter_context(_secure()) for _ in range(count)], 0
        for line in lines:
            line.sendall(start)
        results = at_once(others)
        for line in lines:
            line.settimeout(0.02)
            with suppress(TimeoutError):
                refused += line.recv(100).startswith(b"HTTP/1.1 429")
    return [refused, *results]


def nft(commands: str, after_seconds: float = 0) -> None:
    """Change the packet filter of this container."""
    time.sleep(after_seconds)
    subprocess.run(["nft", commands], check=True)


SERVERS = {"grpc": serve_grpc, "websockets": serve_websockets}
CLIENTS = (
    *(grpc_call, grpc_stream, websocket, open_websockets, events, curl),
    *(next_to_stalled_downloads, next_to_slow_uploads, nft),
)


def at_once(calls: list[list[Any]]) -> list[object]:
    """Return the result of each call, which is the name of a client and its arguments, or the text of its error."""
    clients: dict[str, Any] = {one.__name__: one for one in CLIENTS}
    with ThreadPoolExecutor(len(calls)) as pool:
        started = [pool.submit(clients[name], *arguments) for name, *arguments in calls]
    return [repr(one.exception()) if one.exception() else one.result() for one in started]
