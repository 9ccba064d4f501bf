"""Take images from the controller, on the standard input of an SSH login.

The host greets first. Each request is a line of JSON with `do`, followed by `size` bytes. Each answer is a line of
JSON with `result` or `error`. freehold/running/registries.py is the other side.
"""

from __future__ import annotations

import json
import signal
import sys
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from .api import CHUNK_BYTES, OwnRegistry, Registry
from .storage import Image

VERSION = 1
# A controller that disappeared must not keep the lock. One that builds an image is silent for a long time.
SILENCE_SECONDS = 4 * 3600
MAX_LINE_BYTES = 1 << 20
Check = Callable[[Mapping[str, Any]], None]


def serve(own: OwnRegistry, peers: Mapping[str, Registry], check: Check = lambda _: None) -> None:
    """Answer requests until the input ends. No image is removed meanwhile. `check` sees each request first."""
    with own.storage.locked():
        _say({"freehold": VERSION})
        while line := sys.stdin.buffer.readline(MAX_LINE_BYTES):
            check(request := json.loads(line))
            body = _body(request.get("size", 0))
            try:
                answer = {"result": _do(own, peers, request, body)}
            except OSError as error:
                answer = {"error": str(error)}
            for _ in body:  # what a failed request has left
                pass
            _say(answer)


def _say(answer: Mapping[str, object]) -> None:
    signal.alarm(SILENCE_SECONDS)
    print(json.dumps(answer), flush=True)


def _body(size: int) -> Iterator[bytes]:
    while size:
        signal.alarm(SILENCE_SECONDS)
        if not (chunk := sys.stdin.buffer.read(min(size, CHUNK_BYTES))):
            sys.exit("The controller disconnected during an upload.")
        size -= len(chunk)
        yield chunk


def _do(own: OwnRegistry, peers: Mapping[str, Registry], request: Mapping[str, Any], body: Iterator[bytes]) -> object:
    image = Image(request["repository"], request.get("digest", ""))
    match request["do"]:
        case "holds":
            if (is_held := own.storage.holds(image)) and request["renew"]:
                own.add_manifest(image, own.manifest(image))
            return is_held
        case "layers":
            return own.storage.layers(image.repository, request["config"], request["diff_ids"])
        case "lacking":
            return own.lacking(image.repository, request["digests"])
        case "blob":
            own.add_blob(image.repository, image.digest, request["size"], body)
        case "manifest":
            own.add_manifest(image, b"".join(body))
        case "copy" if request["host"] in peers:
            own.copy(image, peers[request["host"]])
        case _:
            raise OSError(f"this host cannot do {json.dumps(request)}")
    return None
