"""An API that stores notes. The address of its database is in its code, and the password in a secret."""

from __future__ import annotations

from pathlib import Path
from wsgiref.types import StartResponse, WSGIEnvironment

import psycopg

PASSWORD = Path("/run/secrets/db-password").read_text("utf-8").strip()


def application(request: WSGIEnvironment, respond: StartResponse) -> list[bytes]:
    """Store the note of a POST, and answer with the release and all notes."""
    with psycopg.connect("host=db port=5432 user=postgres dbname=notes sslmode=disable", password=PASSWORD) as db:
        db.execute("CREATE TABLE IF NOT EXISTS note (text text)")
        if request["REQUEST_METHOD"] == "POST":
            db.execute("INSERT INTO note VALUES (%s)", [request["wsgi.input"].read().decode()])
        notes = [text for (text,) in db.execute("SELECT text FROM note")]
    respond("200 OK", [("Content-Type", "text/plain")])
    return ["\n".join(["release-1", *notes]).encode()]
