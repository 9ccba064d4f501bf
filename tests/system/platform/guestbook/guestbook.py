"""A guestbook that knows only Compose: the web service queues each name, and the worker stores it."""

from __future__ import annotations

import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import psycopg
import valkey

VERSION = "first"
STARTS = Path("/srv/starts/versions")
QUEUE: Any = valkey.Valkey(os.environ["QUEUE_HOST"], password=os.environ["QUEUE_PASSWORD"], decode_responses=True)


def sql(statement: bytes, *values: str) -> list[str]:
    """Run a statement and return its first column."""
    with psycopg.connect(os.environ["DATABASE_URL"]) as connection:
        cursor = connection.execute(statement, values)
        return [row[0] for row in cursor] if cursor.description else []


class Pages(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path.endswith("/names"):
            self.answer("\n".join(sql(b"SELECT name FROM guests")))
        elif self.path.endswith("/variables"):
            self.answer(f"{os.environ['GREETING']}\n{os.environ['SIGNING_KEY']}")
        elif self.path.endswith("/starts"):
            self.answer(STARTS.read_text("utf-8"))
        else:
            self.answer(VERSION)

    def do_POST(self) -> None:
        QUEUE.rpush("names", self.path.rpartition("/")[2])
        self.answer("queued")

    def answer(self, text: str) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())


if sys.argv[1] == "migrate":
    sql(b"CREATE TABLE IF NOT EXISTS guests (name text)")
elif sys.argv[1] == "web":
    Path("/scratch/started").touch()
    with STARTS.open("a", encoding="utf-8") as starts:
        print(VERSION, file=starts)
    ThreadingHTTPServer(("", 80), Pages).serve_forever()
else:
    while True:
        if item := QUEUE.blpop(["names"], 2):
            sql(b"INSERT INTO guests VALUES (%s)", f"{item[1]} {VERSION}")
