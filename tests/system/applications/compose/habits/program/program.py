"""A program with the habits of ordinary applications. Each function of HABITS is one, and has a path of its name.

It speaks HTTP on port 9000, and says its name on port 7000, which no file declares.
"""

from __future__ import annotations

import asyncio
import hashlib
import json
import multiprocessing
import os
import shutil
import socket
import tempfile
import threading
import time
import traceback
import urllib.request
from collections.abc import AsyncIterator, Callable
from contextlib import ExitStack
from multiprocessing.shared_memory import SharedMemory
from pathlib import Path
from typing import Any

import psycopg.sql
import redis
from aiohttp import web

NAME, STARTED, MB = os.environ.get("NAME", ""), time.time(), 2**20
DATABASE = "postgres://postgres:example@db:5432/postgres?sslmode=disable"
HABITS: dict[str, Callable[..., object]] = {}
routes = web.RouteTableDef()


def habit(function: Callable[..., object]) -> Callable[..., Any]:
    """Register a habit."""
    HABITS[function.__name__] = function
    return function


@habit
def process() -> dict[str, object]:
    """Return how this process runs."""
    facts = {"user": os.getuid(), "group": os.getgid(), "pid": os.getpid(), "folder": os.getcwd()}
    return {"name": NAME, "started": STARTED, "shm_mb": shutil.disk_usage("/dev/shm").total // MB, **facts}  # noqa: S108


@habit
def read(path: str) -> str:
    """Return the text of a file."""
    return Path(path).read_text("utf-8")


@habit
def write(path: str, text: str) -> int:
    """Write a file."""
    return Path(path).write_text(text, "utf-8")


@habit
def temporary_file(megabytes: int) -> int:
    """Write a temporary file, and return its size."""
    with tempfile.TemporaryFile() as file:
        file.writelines(bytes(MB) for _ in range(megabytes))
        return file.tell() // MB


@habit
def shared_memory(megabytes: int) -> int:
    """Fill shared memory while holding a lock of multiprocessing."""
    with multiprocessing.Lock():
        memory = SharedMemory(create=True, size=megabytes * MB)
        size = Path("/dev/shm", memory.name).write_bytes(bytes(memory.size))  # noqa: S108
        memory.close()
        memory.unlink()
    return size // MB


@habit
def memory(megabytes: int) -> int:
    """Use memory."""
    return len(b"x" * (megabytes * MB)) // MB


@habit
def crash() -> None:
    """Exit with 1 after the answer."""
    threading.Timer(0.5, os._exit, [1]).start()


@habit
def sql(statement: str) -> list[tuple[Any, ...]]:
    """Return the rows of a statement."""
    with psycopg.connect(DATABASE, connect_timeout=10) as connection:
        cursor = connection.execute(statement)
        return cursor.fetchall() if cursor.description else []


@habit
def pool(size: int) -> int:
    """Hold connections that are each in a transaction, and return how many backends serve them."""
    with ExitStack() as stack:
        connections = [stack.enter_context(psycopg.connect(DATABASE, connect_timeout=10)) for _ in range(size)]
        return len({one.execute("SELECT pg_backend_pid()").fetchone() for one in connections})


@habit
def count(key: str) -> object:
    """Increment a counter in Redis."""
    with redis.Redis("redis", 6379) as client:
        return client.incr(key)


@habit
def resolve(host: str) -> str:
    """Return the address of a name."""
    return socket.gethostbyname(host)


@habit
def greeting(host: str) -> str:
    """Return what port 7000 of a host says, or an empty text if nothing answers."""
    try:
        with socket.create_connection((host, 7000), timeout=5) as connection:
            return connection.recv(100).decode()
    except OSError:
        return ""


@habit
def call(host: str, name: str, arguments: list[object]) -> object:
    """Return the result of a habit of another service."""
    with urllib.request.urlopen(f"http://{host}:9000/habits/{name}", json.dumps(arguments).encode(), 30) as answer:
        result = json.load(answer)
    if "error" in result:
        raise RuntimeError(result["error"])
    return result["value"]


@routes.post("/habits/{name}")
async def run_habit(request: web.Request) -> web.Response:
    """Run a habit with the arguments in the body."""
    try:
        value = await asyncio.to_thread(HABITS[request.match_info["name"]], *await request.json())
    except (OSError, RuntimeError, psycopg.Error, redis.RedisError):
        return web.json_response({"error": traceback.format_exc()})
    return web.json_response({"value": value})


@routes.get("/")
async def home(_: web.Request) -> web.Response:
    """Answer with the service's name."""
    return web.Response(text=NAME)


@routes.post("/upload")
async def upload(request: web.Request) -> web.Response:
    """Answer with the checksum of the body."""
    checksum = hashlib.sha256()
    async for part in request.content.iter_any():
        checksum.update(part)
    return web.Response(text=checksum.hexdigest())


@routes.get("/slow/{seconds}")
async def slow(request: web.Request) -> web.Response:
    """Answer late. With `job`, record first that the work has started."""
    if job := request.query.get("job"):
        await asyncio.to_thread(sql, psycopg.sql.SQL("INSERT INTO run VALUES ({})").format(job))
    await asyncio.sleep(int(request.match_info["seconds"]))
    return web.Response(text="done")


@routes.get("/events/{seconds}")
async def events(request: web.Request) -> web.StreamResponse:
    """Send an event, and after a pause another."""
    stream = web.StreamResponse(headers={"Content-Type": "text/event-stream"})
    await stream.prepare(request)
    await stream.write(b"data: first\n\n")
    await asyncio.sleep(int(request.match_info["seconds"]))
    await stream.write(b"data: second\n\n")
    return stream


@routes.get("/echo")
async def echo(request: web.Request) -> web.WebSocketResponse:
    """Repeat the messages of a WebSocket."""
    line = web.WebSocketResponse()
    await line.prepare(request)
    async for message in line:
        await line.send_str(message.data)
    return line


async def greeter(_: web.Application) -> AsyncIterator[None]:
    """Say the service's name on a port that is not HTTP."""

    def greet(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(NAME.encode())
        writer.close()

    async with await asyncio.start_server(greet, port=7000):
        yield


if __name__ == "__main__":
    application = web.Application()
    application.add_routes(routes)
    application.cleanup_ctx.append(greeter)
    web.run_app(application, port=9000, backlog=512)
