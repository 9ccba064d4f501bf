#!/usr/bin/python3
"""Distribute RabbitMQ's quorum queues: a member on every node, and each queue's leader on the node that it belongs to.

A timer runs this on every broker. A node only adds itself as a member, and only takes the leadership of its own queues,
both while every member of the queue is up. So nodes never work against each other. The role's modules import the client
from here.
"""

from __future__ import annotations

import argparse
import dataclasses
import http.client
import json
import pathlib
import ssl
import sys
import urllib.parse
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from .processes import FailedError, run
from .waiting import attempts
from .web import basic_login, send

CONTROL = "/usr/lib/rabbitmq/bin/rabbitmqctl"
QUEUES = "/usr/lib/rabbitmq/bin/rabbitmq-queues"
# After a start, the members on this node need some seconds to catch up. The program waits for that, rather than for its
# next run.
WAIT_SECONDS, PAUSE_SECONDS = 45, 2
COMMANDS: dict[str, Any] = {"timeout": 45, "cwd": "/var/lib/rabbitmq"}
# The states of a member that runs and has loaded its data. In await_condition, it takes neither entries nor the lead.
UP = frozenset({"leader", "follower", "pre_vote", "candidate"})


class ApiError(Exception):
    """The broker's management interface cannot be reached, or refuses a request."""

    def __init__(self, message: str, status: int = 0) -> None:
        super().__init__(message)
        self.status = status


class Api:
    """The management interface of one broker. `settings` have its `port`, a `user`, a `password` and a `ca_file`."""

    def __init__(self, address: str, settings: Mapping[str, Any], timeout: float = 10) -> None:
        self._place = f"{address}:{settings['port']}"
        context = ssl.create_default_context(cafile=settings["ca_file"])
        self._connection = http.client.HTTPSConnection(address, settings["port"], timeout=timeout, context=context)
        self._headers = basic_login(settings["user"], settings["password"]) | {"Content-Type": "application/json"}

    def call(self, method: str, *path: str, body: object = None, query: str = "") -> Any:  # noqa: ANN401  (what JSON holds)
        """Return the decoded answer; raise ApiError for any error. The elements of the path are quoted."""
        address = "/".join(["/api", *(urllib.parse.quote(part, safe="") for part in path)]) + query
        was_open = self._connection.sock is not None
        try:
            status, answer = send(self._connection, method, address, body, self._headers)
        except OSError as error:
            # The broker closes idle connections. A new one tells whether it can be reached.
            if was_open and isinstance(error, (ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError)):
                return self.call(method, *path, body=body, query=query)
            raise ApiError(f"{self._place}: {error}") from error
        if status >= 300:
            raise ApiError(f"{self._place}: {method} {address}: {status} {answer[:300]}", status)
        return json.loads(answer) if answer else None

    def get(self, *path: str, query: str = "") -> Any:  # noqa: ANN401
        """Return the answer to a GET request."""
        return self.call("GET", *path, query=query)

    def quorum_queues(self, vhost: str) -> list[Queue]:
        """Return the quorum queues of a virtual host."""
        return [self.verified(queue) for queue in self.listed_queues(vhost)]

    def verified(self, queue: Queue) -> Queue:
        """Return a listed queue after asking each member for its state. The list names a leader even if none leads."""
        if not queue.whole:
            return queue  # the broker would wait for the node that is down
        members = self.get("queues", "quorum", queue.vhost, queue.name, "status")
        online = frozenset(member["Node Name"] for member in members if member["Raft State"] in UP)
        is_led = any(member["Raft State"] == "leader" for member in members)
        return dataclasses.replace(queue, online=online, leader=queue.leader if is_led else "")

    def listed_queues(self, vhost: str) -> list[Queue]:
        """Return the quorum queues with one request. Here a crashed member counts as online, if its node runs."""
        listed = self.get("queues", vhost, query="?disable_stats=true&enable_queue_totals=true")
        return [Queue.parse(entry) for entry in listed if entry.get("type") == "quorum"]

    def running_nodes(self) -> set[str]:
        """Return the names of the nodes that are up."""
        return {node["name"] for node in self.get("nodes", query="?columns=name,running") if node.get("running")}

    def close(self) -> None:
        """Close the connection."""
        self._connection.close()


@dataclasses.dataclass(frozen=True)
class Queue:
    """Where the members of a quorum queue are."""

    vhost: str
    name: str
    leader: str
    members: frozenset[str]
    online: frozenset[str]

    @classmethod
    def parse(cls, entry: dict[str, Any]) -> Queue:
        """Return the queue that an entry of the management interface describes."""
        return cls(
            vhost=entry["vhost"],
            name=entry["name"],
            leader=entry.get("leader") or "",
            members=frozenset(entry.get("members") or ()),
            online=frozenset(entry.get("online") or ()),
        )

    @property
    def whole(self) -> bool:
        """Whether the queue has a leader and every member is up."""
        return bool(self.leader) and self.leader in self.online and self.members == self.online


def to_join(queues: Iterable[Queue], node: str) -> list[Queue]:
    """Return the queues that this node should join. All members of such a queue are up."""
    return [queue for queue in queues if node not in queue.members and queue.whole]


def to_lead(queues: Iterable[Queue], node: str, own: Iterable[tuple[str, str]], nodes: set[str]) -> list[Queue]:
    """Return this node's queues whose leadership it should take. All members are up, with one on every running node."""
    wanted = set(own)
    return [
        queue
        for queue in queues
        if (queue.vhost, queue.name) in wanted
        and queue.leader != node
        and queue.whole
        and node in queue.members
        and nodes <= queue.members
    ]


def erlang(text: str) -> str:
    """Return an Erlang binary of a text."""
    return f"<<{','.join(str(byte) for byte in text.encode())}>>"


def transfer(queues: Sequence[Queue], node: str) -> str:
    """Return the Erlang expression that makes a node the leader of queues."""
    names = ",".join(f"{{{erlang(queue.vhost)},{erlang(queue.name)}}}" for queue in queues)
    return (
        f"[begin {{ok,Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(V, queue, N)), "
        f"rabbit_quorum_queue:transfer_leadership(Q, '{node}') end || {{V,N}} <- [{names}]]."
    )


def show(api: Api, config: dict[str, Any]) -> dict[str, Any]:
    """Return the nodes that run, and where the members and the leader of each queue are."""
    own = {(queue["vhost"], queue["name"]): queue["node"] for queue in config["queues"]}
    shown = [
        {
            "queue": queue.name,
            "leader": queue.leader,
            "members": len(queue.members),
            "online": len(queue.online),
            "in_place": own.get((queue.vhost, queue.name), queue.leader) == queue.leader,
        }
        for vhost in config["vhosts"]
        for queue in api.quorum_queues(vhost)
    ]
    return {"running": sorted(api.running_nodes()), "queues": shown}


def take(api: Api, config: dict[str, Any]) -> bool:
    """Take the memberships and leaderships that this node can take now; return whether it lacked none."""
    node = config["node"]
    queues = [queue for vhost in config["vhosts"] for queue in api.listed_queues(vhost)]
    if joins := [queue for queue in to_join(queues, node) if api.verified(queue).whole]:
        for queue in joins:
            run(QUEUES, "add_member", "--vhost", queue.vhost, queue.name, node, **COMMANDS)
            print(f"<5>{queue.name}: {node} became a member", flush=True)
        return False
    mine = [(queue["vhost"], queue["name"]) for queue in config["queues"] if queue["node"] == node]
    if all(queue.leader == node for queue in queues if (queue.vhost, queue.name) in mine):
        return True
    # A leader accepts no messages while it waits for its successor, so it must not wait for a crashed one.
    if moves := [queue for queue in to_lead(queues, node, mine, api.running_nodes()) if api.verified(queue).whole]:
        answer = run(CONTROL, "eval", transfer(moves, node), **COMMANDS)
        print(f"<5>{', '.join(queue.name for queue in moves)}: {node} takes the leadership: {answer}", flush=True)
    return False


def main() -> int:
    """Take the memberships and leaderships of this node. With --show, print where members and leaders are, as JSON."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--config", type=pathlib.Path, default=pathlib.Path("/etc/rabbitmq/spread.json"))
    parser.add_argument("--show", action="store_true", help="print the state of the queues and change nothing")
    arguments = parser.parse_args()
    config = json.loads(arguments.config.read_text(encoding="utf-8"))
    api, problem = Api(config["address"], config), ""
    for _ in attempts(0 if arguments.show else WAIT_SECONDS, PAUSE_SECONDS):
        try:
            if arguments.show:
                print(json.dumps(show(api, config)))
            if arguments.show or take(api, config):
                return 0
            problem = ""
        except (ApiError, FailedError) as error:
            problem = f"<4>{error}\n"
    sys.stderr.write(problem)
    return 0


if __name__ == "__main__":
    sys.exit(main())
