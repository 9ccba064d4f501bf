#!/usr/bin/python
"""Refuse default limits that would stop what runs on this host."""

from __future__ import annotations

import json
import math
import sqlite3
from collections.abc import Callable
from contextlib import closing
from functools import cache
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.files import replace
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import run, succeeds
from ansible_collections.freehold.platform.plugins.module_utils.postgres_sessions import OPTIONS

DOCUMENTATION = r"""
module: default_limits
short_description: Refuse default limits that would stop what runs on this host
description:
  - Compares limits with what the running stores have, and fails with the lines that the inventory needs.
  - Otherwise it records the defaults in the local fact C(default_limits). That changes nothing that runs, so the
    module reports no change.
options:
  limits:
    description: "New limits: C(variable), C(kind), C(name) and C(limit)."
    type: list
    elements: dict
    required: true
  defaults: {description: The defaults that this host uses, by variable., type: dict, required: true}
  port: {description: Port of PostgreSQL., type: int, required: true}
"""

FACT = Path("/etc/ansible/facts.d/default_limits.fact")
ACCOUNTS = Path("/var/lib/swift/disk/accounts")
MB = 2**20
# What is this close to a limit would reach it soon.
NEAR = 0.8
# `rabbitmqctl list_queues` does not show the bytes of a quorum queue. _1 is the virtual host.
LARGEST_QUORUM_QUEUE = """
  lists:max([0 | [Bytes || Queue <- rabbit_amqqueue:list(_1), amqqueue:get_type(Queue) == rabbit_quorum_queue,
    {ok, #{machine := #{enqueue_message_bytes := Bytes}}, _} <- [ra:member_overview(amqqueue:get_pid(Queue))]]]).
"""
NEARLY = ", and its default limit is {limit}. Add `{variable}: 0` for no limit, or a higher quota"
MESSAGES = {
    "database_mb": "The database {name} has {used} MB" + NEARLY,
    "bucket_mb": "The bucket {name} has {used} MB" + NEARLY,
    "objects": "The bucket {name} has {used} objects" + NEARLY,
    "queue_mb": "A queue of {name} has {used} MB" + NEARLY,
    "messages": "A queue of {name} has {used} messages" + NEARLY,
    "queues": "The virtual host {name} has {used} queues" + NEARLY,
    "sign_up": "Anybody can sign up for your services, and by default nobody can. Add `{variable}: true` to keep that, "
    "or `{variable}: false`",
    "login_flow": "The second factor for operators would replace your own login flow. Add `{variable}: false`",
    "no_ipv6": "The edge serves IPv6 by default, but this kernel has none. Add `{variable}: false`",
}


def _sql(port: int, database: str, query: str) -> Any:  # noqa: ANN401
    psql = ("psql", "--no-psqlrc", "--tuples-only", "--no-align", "--set=ON_ERROR_STOP=1", f"--port={port}", database)
    printed = run("runuser", "--user=postgres", "--", "env", f"PGOPTIONS={OPTIONS}", *psql, stdin=query, cwd="/")
    return json.loads(printed or "{}")


@cache
def _databases(port: int) -> dict[str, int]:
    """Return the bytes of each database; nothing if PostgreSQL does not run here."""
    if not Path(f"/run/postgresql/.s.PGSQL.{port}").exists() or not succeeds("pg_isready", f"--port={port}"):
        return {}
    return dict(_sql(port, "postgres", "SELECT json_object_agg(datname, pg_database_size(oid)) FROM pg_database"))


@cache
def _realms(port: int) -> dict[str, dict[str, Any]]:
    """Return `is_open` and `flow` of each realm of Keycloak."""
    has_tables = "SELECT to_json(to_regclass('public.authentication_flow') IS NOT NULL)"
    if "keycloak" not in _databases(port) or not _sql(port, "keycloak", has_tables):
        return {}
    query = (
        "SELECT json_object_agg(r.name, json_build_object('is_open', r.registration_allowed, 'flow', f.alias)) "
        "FROM public.realm r JOIN public.authentication_flow f ON f.id = r.browser_flow"
    )
    return dict(_sql(port, "keycloak", query))


@cache
def _buckets() -> dict[str, tuple[int, int]]:
    """Return the bytes and the number of objects of each bucket."""
    found = {}
    for file in ACCOUNTS.glob("*/*/*/*.db"):
        with closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True, timeout=30)) as account:
            name, size, count = account.execute("SELECT account, bytes_used, object_count FROM account_stat").fetchone()
        found[name.removeprefix("AUTH_")] = (size, count)
    return found


@cache
def _vhosts() -> list[str]:
    if not succeeds("systemctl", "is-active", "rabbitmq-server"):
        return []
    return [one["name"] for one in json.loads(run("rabbitmqctl", "list_vhosts", "--silent", "--formatter=json"))]


@cache
def _queues(vhost: str) -> list[tuple[int, int]]:
    """Return the bytes and the number of messages of each queue. Only classic ones report their bytes."""
    if vhost not in _vhosts():
        return []
    command = ("rabbitmqctl", "list_queues", "--silent", "--formatter=json", f"--vhost={vhost}")
    listed = json.loads(run(*command, "name", "message_bytes", "messages", timeout=120))
    return [(int(one.get("message_bytes") or 0), int(one.get("messages") or 0)) for one in listed]


def _largest_queue(vhost: str) -> int:
    """Return the bytes in the largest queue."""
    if not (queues := _queues(vhost)):
        return 0
    return max(int(run("rabbitmqctl", "eval", LARGEST_QUORUM_QUEUE, vhost, timeout=120)), *(size for size, _ in queues))


def _used(kind: str, name: str, port: int) -> int:
    measures: dict[str, Callable[[], float]] = {
        "database_mb": lambda: _databases(port).get(name, 0) / MB,
        "bucket_mb": lambda: _buckets().get(name, (0, 0))[0] / MB,
        "objects": lambda: _buckets().get(name, (0, 0))[1],
        "queue_mb": lambda: _largest_queue(name) / MB,
        "messages": lambda: max((count for _, count in _queues(name)), default=0),
        "queues": lambda: len(_queues(name)),
        "sign_up": lambda: _realms(port).get(name, {}).get("is_open", False),
        "login_flow": lambda: _realms(port).get(name, {}).get("flow") not in (None, "browser", "freehold-browser"),
        "no_ipv6": lambda: not Path("/proc/net/if_inet6").exists(),
    }
    return math.ceil(measures[kind]())


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "limits": {"type": "list", "elements": "dict", "required": True},
            "defaults": {"type": "dict", "required": True},
            "port": {"type": "int", "required": True},
        },
        supports_check_mode=True,
    )
    try:
        problems = [
            MESSAGES[one["kind"]].format(used=used, **one) + "."
            for one in module.params["limits"]
            if (used := _used(one["kind"], one["name"], module.params["port"])) > NEAR * one["limit"]
        ]
    except (OSError, ValueError, sqlite3.Error) as error:
        names = ", ".join(sorted({one["variable"] for one in module.params["limits"]}))
        module.fail_json(msg=f"A store could not be compared with the defaults: {error}. Repair it, or set {names}.")
    if problems:
        advice = "Nothing was changed. Add these lines to group_vars/all/main.yml, and run the command again."
        module.fail_json(msg="\n".join([*problems, advice]))
    if not module.check_mode:
        FACT.parent.mkdir(parents=True, exist_ok=True)
        replace(FACT, json.dumps(module.params["defaults"]))
    module.exit_json(changed=False)


if __name__ == "__main__":
    main()
