"""One container of a task: it gets one event on its standard input, and is removed afterwards."""

from __future__ import annotations

import base64
import json
import os
import selectors
import subprocess
import time
from collections.abc import Mapping
from contextlib import ExitStack
from dataclasses import dataclass

from ..jobs.container import ON_EVENT, Container

MAX_BODY_BYTES, MAX_OUTPUT_BYTES = 2**20, 4 * 2**20
WORKED, FAILED, TIMED_OUT, NOT_STARTED = "worked", "failed", "timeout", "not_started"
PODMAN_FAILED = 125


@dataclass(frozen=True)
class Outcome:
    """How a run ended. `result` is one of the four above, and `text` says it for people."""

    result: str
    text: str
    output: bytes = b""


def body_fields(body: bytes) -> dict[str, object]:
    """Return the fields of an event that carry a body."""
    try:
        return {"body": body.decode(), "isBase64Encoded": False}
    except UnicodeDecodeError:
        return {"body": base64.b64encode(body).decode(), "isBase64Encoded": True}


def exchange(process: subprocess.Popen[bytes], given: bytes, seconds: float, *, is_logged: bool) -> Outcome:
    """Send a process its input, and wait for its end. Its output goes to the log, or is returned up to a limit."""
    assert process.stdin is not None
    assert process.stdout is not None
    give_up, unsent, output = time.monotonic() + seconds, memoryview(given), bytearray()
    late = Outcome(TIMED_OUT, f"did not end within {seconds} s")
    os.set_blocking(process.stdin.fileno(), False)
    with selectors.DefaultSelector() as pipes:
        pipes.register(process.stdin, selectors.EVENT_WRITE)
        pipes.register(process.stdout, selectors.EVENT_READ)
        while pipes.get_map():
            if (left := give_up - time.monotonic()) <= 0:
                return late
            for pipe, _ in pipes.select(left):
                if pipe.fileobj is process.stdin:
                    if not (unsent := unsent[_write(pipe.fd, unsent) :]):
                        pipes.unregister(process.stdin)
                        process.stdin.close()
                elif not (chunk := os.read(pipe.fd, 65536)):
                    pipes.unregister(process.stdout)
                elif is_logged:
                    os.write(1, chunk)
                else:
                    output += chunk
            if len(output) > MAX_OUTPUT_BYTES:
                return Outcome(FAILED, f"printed more than {MAX_OUTPUT_BYTES} bytes")
    try:
        status = process.wait(max(give_up - time.monotonic(), 1))
    except subprocess.TimeoutExpired:
        return late
    if status == PODMAN_FAILED:
        return Outcome(NOT_STARTED, "could not start: Podman failed")
    return Outcome(FAILED, f"failed with status {status}") if status else Outcome(WORKED, WORKED, bytes(output))


def _write(pipe: int, data: memoryview) -> int:
    try:
        return os.write(pipe, data)
    except BrokenPipeError:  # a program need not read its event
        return len(data)


class Run:
    """A started container that waits for its event."""

    def __init__(self, container: Container, command: list[str]) -> None:
        self._stack = ExitStack()
        # To systemd, an end by SIGTERM is a success. A run that a shutdown stops would then count as done.
        options = ["--pipe", "--property=KillSignal=SIGKILL"]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        self.process = self._stack.enter_context(
            container.running(ON_EVENT, command, options, ["--interactive"], **pipes)
        )
        self.started = time.monotonic()

    def handle(self, event: Mapping[str, object], seconds: float) -> Outcome:
        """Give it the event, and return when the container is gone."""
        with self._stack:
            line = json.dumps(event, default=str).encode() + b"\n"
            return exchange(self.process, line, seconds, is_logged=event["source"] != "http")

    def discard(self) -> None:
        """Remove the container without an event."""
        self._stack.close()
