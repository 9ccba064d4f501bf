"""An ordinary Django application that has every need, and a program that keeps the logins of its Compose file."""

import uuid

from freehold.sample import app_image
from tests.support import openbao, people, watch
from tests.support.needs import eventually
from tests.support.site import Site
from tests.system.services.declared import IDLE, PROGRAMS, Declared

NAME, NUMBER, WORKER = "my-notes", 78, "notes-worker"
TRUSTED, TRUSTED_DATABASE, TRUSTED_NUMBER = "ordinary", "Its_Data", 91
SERVER = ["python3", "-m", "granian", "--interface=wsgi", "--host=0.0.0.0", "--port=8000", "--blocking-threads=16"]
REPEATED = {"method": "GET", "retries": 3, "retry_timeouts": True}
WEB = {
    "number": NUMBER,
    "port": 8000,  # like the sample shop
    "health": "/health",
    "drain_seconds": 2,
    "command": [*SERVER, "notes:application"],
    "routes": [
        {"path": "/notes/", "timeout_ms": 25000},
        {"path": "/notes/rows/", **REPEATED},
        {"path": "/notes/keys/", "timeout_ms": 25000, **REPEATED},
        {"path": "/notes/encrypted/", "timeout_ms": 10000, **REPEATED},
    ],
    "pre_deploy": ["python3", "-m", "notes", "migrate"],
    "needs": {
        "postgres": {"extensions": ["pgvector", "pg_trgm"]},
        "rabbitmq": {"queues": ["mails"]},
        "valkey": {"memory_mb": 16},
        "bucket": {"public": True},
        "encryption": {},
        "login": None,
    },
}
CELERY = {
    "number": NUMBER + 1,
    "memory_mb": 192,
    "command": ["python3", "-m", "celery", "--app=notes", "worker", "--pool=threads"],
    "needs": {"postgres": {"name": NAME, "owner": True}, "valkey": {"name": NAME}},
}
INIT = [{"name": "1.sql", "content": "CREATE EXTENSION vector; CREATE TABLE seen AS SELECT '[3,4]'::vector AS place;"}]
OWN_LOGINS = {
    "number": TRUSTED_NUMBER,
    "settings": {"DATABASE_URL": "postgres://app:changeme@db/app", "REDIS_URL": "redis://:changeme@redis/2"},
    "aliases": {"postgres": ["db"], "valkey": ["redis"]},
    "needs": {
        "postgres": {"trusted": True, "extensions": ["vector"], "init": INIT, "database": TRUSTED_DATABASE}
        | {"locale": "en_US.UTF-8", "accept": {"user": "app", "password": "changeme", "database": "app"}},
        "valkey": {"trusted": True, "accept": {"password": "changeme"}, "memory_mb": 16},
        "rabbitmq": {},
    },
}
WRITE = """
import os, psycopg, valkey
pool = [psycopg.connect(os.environ["DATABASE_URL"], autocommit=True, connect_timeout=10) for _ in range(20)]
print(*pool[-1].execute("UPDATE seen SET place = place RETURNING current_user, place <-> '[0,0]'").fetchall())
other = valkey.Valkey("redis", db=2, password="changeme")
print(valkey.from_url(os.environ["REDIS_URL"]).set("key", 1), other.get("key"))
assert pool[0].execute("SELECT 'adam' < 'Zoe'").fetchone() == (True,)
"""


def declare(declared: Declared) -> None:
    """Add them, unless they are there."""
    if NAME not in declared.entries:
        source = PROGRAMS / "notes"
        added = {"opt/lib": app_image.site_packages(source / "requirements.txt"), "opt/notes.py": source / "notes.py"}
        image = declared.image("notes", added, Env=["PATH=/usr/bin:/bin", "PYTHONPATH=/opt:/opt/lib:/opt/orders/lib"])
        declared.entries |= {NAME: image | WEB, WORKER: image | CELERY, TRUSTED: image | IDLE | OWN_LOGINS}
        declared.variables["openbao_program"] = openbao.program()


def uses_its_needs(site: Site) -> None:
    """Write to each store and read that again. Each write must work at once."""
    text = uuid.uuid4().hex
    with people.browser(site) as client:
        for page in (f"/notes/rows/{text}", f"/notes/keys/{text}", "/notes/messages/mails"):
            client.post(page, content=text).raise_for_status()
            eventually(client, page, text)
        client.post(f"/notes/objects/{text}", content=text).raise_for_status()
        eventually(client, f"/files/{NAME}/{text}", text)
        eventually(client, f"/notes/tasks/{text}", text.upper())
        eventually(client, f"/notes/encrypted/{text}", text)


def keeps_its_logins(site: Site, hosts: list[str]) -> None:
    """Wait until the replicas of `ordinary` on these hosts write to both stores."""

    def complaints() -> list[str]:
        found = site.ask_all(hosts, f"sudo podman exec --interactive {TRUSTED}-1 python3 -", WRITE)
        right = f"('{TRUSTED}_owner', 5.0)\nTrue b'1'"
        return [f"{host}: {text}" for host, text in found.items() if str(text).strip() != right]

    watch.wait_for(complaints)
