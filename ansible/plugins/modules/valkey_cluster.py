#!/usr/bin/python
"""Form a Valkey cluster with a shard for each host, and add instances again that have lost their data."""

from __future__ import annotations

import contextlib
import itertools
from collections import Counter
from collections.abc import Callable
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.valkey.spread import (
    LOGIN,
    SLOTS,
    AnsweredError,
    Connection,
    Login,
    Move,
    Node,
    Reply,
    ValkeyError,
    View,
    make,
    synced,
    wait_for,
)

DOCUMENTATION = r"""
module: valkey_cluster
short_description: Form Valkey clusters and add replaced instances back
description:
  - Runs on one host for all of them. If no instance of a cluster serves a slot, the module forms the cluster. Then the
    first instance of each host is a primary, and the second replicates the primary of a host in another zone. The
    module also completes an interrupted formation.
  - An empty instance outside the cluster joins as the replica of a primary that has none. The cluster forgets the
    previous instance at its address. If an instance outside the cluster has keys, the module fails. It never deletes
    data.
  - A new host gets a shard of its own. The other hosts move keys to it while requests continue. An instance that is no
    longer in C(instances) moves its keys to the others and leaves the cluster. Both take a few seconds, plus the time
    to copy the keys.
extends_documentation_fragment: [freehold.platform.valkey_login]
options:
  clusters:
    description: >-
      Clusters, each with C(name) and C(instances), a list of C(host), C(address), C(zone) and C(port). The primaries of
      a new cluster come first.
    type: list
    elements: dict
    required: true
  required:
    description: Addresses whose instances must answer. Others may be unavailable if the cluster already exists.
    type: list
    elements: str
    required: true
  timeout:
    description: >-
      Maximum number of seconds for instances to answer, to agree on the cluster, and to follow their primaries.
    type: int
    default: 60
"""

EXAMPLES = r"""
- name: Form the clusters
  valkey_cluster:
    clusters: "{{ __valkey_formation }}"
    required: "{{ ansible_play_hosts | map('extract', topology_addresses) | list }}"
    user: admin
    password: "{{ valkey_admin_password }}"
    ca_file: "{{ topology_ca_file }}"
  run_once: true
"""

RETURN = r"""
actions:
  description: The actions, or in check mode those that would be taken.
  returned: always
  type: list
"""


# A shard may have this much more or less than its share of the slots. A larger difference is left over from an
# interrupted move.
UNEVEN = 0.05
MOVES = 5
# Each instance writes the moving slots to its disk. Several slots at once need only one write.
SLOTS_AT_ONCE = 128
KEYS_AT_ONCE = 100
MOVE_SECONDS = 30
# An instance answers no other requests while it sends keys to another one.
SILENT_MS = 5000


class RefusedError(Exception):
    """The cluster is in a state that an operator must check."""


class Cluster:
    """One cluster, its wanted instances and the connections to them."""

    def __init__(
        self,
        wanted: dict[str, Any],
        login: Login,
        run: Callable[..., tuple[int, str, str]],
        *,
        required: set[str],
        timeout: int,
        check: bool,
    ) -> None:
        self.name: str = wanted["name"]
        self._instances: list[dict[str, Any]] = wanted["instances"]
        self._zones = {item["address"]: item["zone"] for item in self._instances}
        self._wanted = [(item["address"], item["port"]) for item in self._instances]
        self._login, self._run, self._required, self._timeout, self._check = login, run, required, timeout, check
        self._open: dict[tuple[str, int], Connection] = {}
        # Members that answer but are no longer wanted.
        self._leaving: dict[tuple[str, int], Connection] = {}
        self.actions: list[str] = []

    def connect(self) -> list[str]:
        """Connect to every instance and return the errors of those that are not required."""
        problems: dict[tuple[str, int], str] = {}

        def connected() -> bool:
            for place in self._wanted:
                if place in self._open:
                    continue
                try:
                    self._open[place] = self._connection(place)
                    problems.pop(place, None)
                except ValkeyError as error:
                    problems[place] = str(error)
            return not any(address in self._required for address, _ in problems)

        if not wait_for(connected, 0 if self._check else self._timeout, 0.5):
            raise ValkeyError("; ".join(problems.values()))
        return list(problems.values())

    def _connection(self, place: tuple[str, int]) -> Connection:
        """Return a connection for the whole run. A dead instance fails soon, but one that has answered may stall."""
        connection = Connection(*place, self._login)
        connection.extend_timeout(self._timeout)
        return connection

    def close(self) -> None:
        """Close all connections."""
        for connection in [*self._open.values(), *self._leaving.values()]:
            connection.close()

    def converge(self) -> None:
        """Form the cluster, or correct its membership."""
        views = {place: connection.nodes() for place, connection in self._open.items()}
        members = [place for place, nodes in views.items() if len(nodes) > 1 or any(node.slots for node in nodes)]
        if not members and len(self._open) < len(self._instances):
            raise RefusedError("a new cluster needs every instance, but some do not answer")
        strangers = [place for place in views if place not in members]
        for place in strangers:
            self._refuse_data(place)
        seed = max(members, key=lambda place: len(views[place])) if members else next(iter(self._open))
        self._assign_slots(seed, first=not members)
        if strangers and not (not members and strangers == [seed]):
            self._meet(seed, [place for place in strangers if place != seed])
        self._find_leaving(seed)
        serving = self._choose(seed)
        self._replicate(seed, serving)
        if self._move_keys(seed, serving):
            self._replicate(seed, self._choose(seed))
        self._forget(seed)
        if not self._check:
            self._settle()

    def _refuse_data(self, place: tuple[str, int]) -> None:
        keys = self._open[place].call("DBSIZE")
        if keys:
            raise RefusedError(
                f"{place[0]}:{place[1]} is in no cluster but has {keys} keys. It was not changed. Save the keys or "
                "empty its folder, then run the same command again"
            )

    def _planned_primaries(self) -> list[tuple[str, int]]:
        seen: dict[str, int] = {}
        for item in self._instances:
            seen.setdefault(item["address"], item["port"])
        return list(seen.items())

    def _assign_slots(self, seed: tuple[str, int], *, first: bool) -> None:
        """Assign every free slot to its planned primary. Only an incomplete cluster has free slots."""
        owned: set[int] = set()
        for connection in self._open.values():
            for node in connection.nodes():
                for low, high in node.slots:
                    owned.update(range(low, high + 1))
        if len(owned) == SLOTS:
            return
        primaries = self._planned_primaries()
        if missing := [place for place in primaries if place not in self._open]:
            raise RefusedError(f"some slots have no primary, and {missing[0][0]}:{missing[0][1]} does not answer")
        bounds = [SLOTS * index // len(primaries) for index in range(len(primaries) + 1)]
        for epoch, (place, (low, high)) in enumerate(zip(primaries, itertools.pairwise(bounds), strict=True), start=1):
            free = [slot for slot in range(low, high) if slot not in owned]
            if not free:
                continue
            if not self._act(f"{place[0]}:{place[1]} serves the slots {free[0]} to {free[-1]}"):
                continue
            if first:
                self._open[place].call("CLUSTER", "SET-CONFIG-EPOCH", epoch)
            self._open[place].call("CLUSTER", "ADDSLOTS", *free)

    def _meet(self, seed: tuple[str, int], strangers: list[tuple[str, int]]) -> None:
        for place in strangers:
            if self._act(f"{place[0]}:{place[1]} joins"):
                self._open[seed].call("CLUSTER", "MEET", place[0], place[1])
        if self._check:
            return

        def all_know_all() -> bool:
            ids = {connection.text("CLUSTER", "MYID") for connection in self._open.values()}
            return all(
                ids <= {node.id for node in connection.nodes() if not node.failing}
                for connection in self._open.values()
            )

        if not wait_for(all_know_all, self._timeout):
            raise RefusedError(
                "the instances did not find each other in time. The cluster bus (port + 10000) must be open between "
                "the hosts"
            )

    def _find_leaving(self, seed: tuple[str, int]) -> None:
        for node in self._open[seed].nodes():
            if node.place not in self._wanted and not node.failing:
                with contextlib.suppress(ValkeyError):
                    self._leaving[node.place] = self._connection(node.place)

    def _staying(self, seed: tuple[str, int]) -> View:
        """Return the cluster without what leaves it."""
        return View([node for node in self._open[seed].nodes() if node.place not in self._leaving], self._zones)

    def _choose(self, seed: tuple[str, int]) -> list[Node]:
        """Return the instances that should serve all keys: one of each host.

        If the instances of a host are new or lost, this includes another one that serves keys at present.
        """
        if not self._check:
            # Wait until replicas have taken over the slots of dead hosts that are no longer wanted.
            self._await_view(
                lambda view: (
                    sum(node.slot_count for node in view.nodes) == SLOTS
                    and not any(node.failing and node.slots and node.place not in self._wanted for node in view.nodes)
                )
            )
        hosts = len(self._planned_primaries())
        while len(self._staying(seed).primaries) < hosts and (move := self._rescue(seed)):
            self._carry_out(move)
            if self._check:
                break
        nodes = self._staying(seed).nodes
        first: dict[str, Node] = {}
        others = []
        for node in sorted(nodes, key=lambda node: -node.slot_count):
            if node.slots and first.setdefault(node.address, node) is not node:
                others.append(node)
        serving = [*first.values(), *others][:hosts]
        for address, _ in self._planned_primaries():
            if len(serving) < hosts and address not in first:
                serving += [node for node in nodes if node.address == address and self._is_new(node)][:1]
        return serving

    def _move_keys(self, seed: tuple[str, int], serving: list[Node]) -> bool:
        """Distribute all slots evenly over the wanted instances; return whether slots had to move."""
        wanted = {node.id for node in serving}
        self._end_moves()
        if self._is_even(seed, wanted):
            return False
        places = ", ".join(f"{node.address}:{node.port}" for node in serving)
        if not self._act(f"keys are distributed evenly over {places}"):
            return False
        problem = ""
        # An instance may be busy for a moment.
        for _ in range(MOVES):
            self._settle()
            if not wanted <= {node.id for node in self._open[seed].nodes() if "master" in node.flags}:
                # valkey-spread has made a replica the primary in the meantime.
                wanted = {node.id for node in self._choose(seed)}
            self._end_moves()
            problem = self._mend(seed) if self._broken_off() else ""
            nodes = [node for node in self._open[seed].nodes() if "master" in node.flags and not node.failing]
            if missing := wanted - {node.id for node in nodes}:
                raise RefusedError(
                    f"{len(missing)} primaries do not answer, so no keys can move. Start their hosts first"
                )
            problem = problem or self._even_out(nodes, wanted)
            if self._is_even(seed, wanted):
                break
        else:
            raise RefusedError(
                f"not all keys moved in {MOVES} attempts. Run the same command again to continue. Last error: {problem}"
            )
        count = len(wanted)
        self._await_view(
            lambda view: (
                len(view.primaries) == count and not any(node.place in self._leaving for node in view.primaries)
            )
        )
        return True

    def _is_even(self, seed: tuple[str, int], wanted: set[str]) -> bool:
        fair = SLOTS / len(wanted)
        return not self._broken_off() and all(
            abs(node.slot_count - fair) <= fair * UNEVEN if node.id in wanted else not node.slots
            for node in self._open[seed].nodes()
        )

    def _broken_off(self) -> bool:
        """Return whether a slot is being moved."""
        return any(node.moving for node, _ in self._themselves().values())

    def _end_moves(self) -> None:
        """Clear moves on replicas that their primaries have finished.

        A replica that was unavailable at the end of a move still reports it, and valkey-cli only repairs primaries. So
        this sends the command to the primary, which passes it on.
        """
        themselves = self._themselves()
        for node, _ in themselves.values():
            primary, connection = themselves.get(node.primary, (node, None))
            for slot in sorted(node.moving - primary.moving):
                self._act(f"{node.address}:{node.port} no longer reports slot {slot} as moving")
                if connection and not self._check:
                    connection.call("CLUSTER", "SETSLOT", slot, "STABLE")

    def _themselves(self) -> dict[str, tuple[Node, Connection]]:
        """Return each instance that answers, as it describes itself, by its ID."""
        return {
            node.id: (node, connection)
            for connection in [*self._open.values(), *self._leaving.values()]
            for node in connection.nodes()
            if "myself" in node.flags
        }

    def _rescue(self, seed: tuple[str, int]) -> Move | None:
        """Return a takeover by a remaining replica for a shard whose primary leaves. So no keys move without need."""
        nodes = self._open[seed].nodes()
        led = {node.id for node in nodes if node.slots and node.place in self._leaving}
        return next((Move(node) for node in nodes if node.primary in led and node.place in self._open), None)

    def _is_new(self, node: Node) -> bool:
        """Return whether an instance answers and does not serve or replicate anything yet."""
        return "master" in node.flags and not node.slots and node.place in self._open and self._is_idle(node)

    def _even_out(self, nodes: list[Node], wanted: set[str]) -> str:
        """Distribute the slots evenly over the wanted instances; return the error, if there was one."""
        # The instances with the most slots keep the remainder of the division, so that fewer slots move.
        staying = sorted((node for node in nodes if node.id in wanted), key=lambda node: -node.slot_count)
        fair, rest = divmod(SLOTS, len(staying))
        share = {node.id: fair + (place < rest) for place, node in enumerate(staying)}
        given = [(node, slot) for node in nodes for slot in node.served[share.get(node.id, 0) :]]
        taken = [node for node in staying for _ in range(share[node.id] - node.slot_count)]
        moves = [(source, target, slot) for (source, slot), target in zip(given, taken, strict=False)]
        with contextlib.ExitStack() as stack:
            lines: dict[str, list[Connection]] = {}

            def ask(node: Node, commands: list[tuple[str | int, ...]], *, may_refuse: bool = False) -> list[Reply]:
                """Send all commands before waiting for the first answer."""
                own = lines.setdefault(node.id, [])
                while len(own) < len(commands):
                    own.append(stack.enter_context(Connection(*node.place, self._login, timeout=MOVE_SECONDS)))
                for line, words in zip(own, commands, strict=False):
                    line.send(*words)
                answers: list[Reply] = []
                for line in own[: len(commands)]:
                    try:
                        answers.append(line.answer())
                    except AnsweredError:
                        if not may_refuse:
                            raise
                return answers

            try:
                for (source, target), group in itertools.groupby(moves, key=lambda move: move[:2]):
                    slots = [slot for _, _, slot in group]
                    for start in range(0, len(slots), SLOTS_AT_ONCE):
                        self._move_slots(ask, source, target, slots[start : start + SLOTS_AT_ONCE])
            except ValkeyError as error:
                return str(error)
        return ""

    def _move_slots(self, ask: Callable[..., list[Any]], source: Node, target: Node, slots: list[int]) -> None:
        """Move some slots by the steps of https://valkey.io/commands/cluster-setslot/, each for all slots at once."""

        def told(*words: str) -> list[tuple[str | int, ...]]:
            return [("CLUSTER", "SETSLOT", slot, *words) for slot in slots]

        ask(target, told("IMPORTING", source.id))
        ask(source, told("MIGRATING", target.id))
        login = ("AUTH2", self._login.user, self._login.password)
        left = slots
        while left:
            found = ask(source, [("CLUSTER", "GETKEYSINSLOT", slot, KEYS_AT_ONCE) for slot in left])
            left = [slot for slot, keys in zip(left, found, strict=True) if keys]
            for keys in filter(None, found):
                # One after the other, because the instance answers no other requests in the meantime.
                ask(source, [("MIGRATE", *target.place, "", 0, SILENT_MS, *login, "KEYS", *keys)])
        ask(target, told("NODE", target.id))
        # If the source already knows about the move, it may have no slots left and be a replica. Then it refuses the
        # command.
        ask(source, told("NODE", target.id), may_refuse=True)

    def _mend(self, seed: tuple[str, int]) -> str:
        """Let valkey-cli finish interrupted moves; return the error, if there was one."""
        login = ["--no-auth-warning", "--user", self._login.user, "--tls", "--cacert", self._login.ca_file]
        words = ["valkey-cli", *login, "--cluster", "fix", f"{seed[0]}:{seed[1]}"]
        status, output, errors = self._run(words, environ_update={"REDISCLI_AUTH": self._login.password})
        said = [line for line in (output + errors).splitlines() if line.strip("#")]
        return f"valkey-cli --cluster fix: {' / '.join(said[-4:])}" if status else ""

    def _await_view(self, condition: Callable[[View], bool]) -> None:
        """Wait until the condition is true in the view of every remaining instance."""
        if not wait_for(
            lambda: all(condition(View(each.nodes(), self._zones)) for each in self._open.values()), self._timeout
        ):
            raise RefusedError(
                f"after {self._timeout} s, the instances do not agree on which one serves which slots. Check "
                "`valkey-spread --show`, start all hosts, then run the same command again to continue"
            )

    def _replicate(self, seed: tuple[str, int], serving: list[Node]) -> None:
        """Turn the other instances into replicas of the primaries with the fewest, preferably in other zones."""
        if self._check:
            return
        view = self._staying(seed)
        alive = [primary for primary in serving if not primary.failing]
        count = Counter(node.primary for node in view.nodes if not node.failing)
        # This includes replicas whose primary has moved all its keys away.
        chosen = {primary.id for primary in serving}
        followed = chosen | {node.id for node in self._open[seed].nodes() if node.slots}
        idle = [
            node
            for node in view.nodes
            if node.id not in chosen
            and (self._is_new(node) or (node.place in self._open and node.primary and node.primary not in followed))
        ]
        for node in sorted(idle, key=lambda node: self._wanted.index(node.place)):
            position = [address for address, _ in self._planned_primaries()].index(node.address)

            def cost(primary: Node, node: Node = node, position: int = position) -> tuple[int, bool, int]:
                hosts = [address for address, _ in self._planned_primaries()]
                behind = hosts.index(primary.address) if primary.address in hosts else 0
                return count[primary.id], view.zone(primary) == view.zone(node), (position - 1 - behind) % len(hosts)

            # A single host can only replicate itself.
            others = [primary for primary in alive if primary.address != node.address or len(self._zones) == 1]
            target = min(others, key=cost, default=None)
            if target is None:
                raise RefusedError(f"there is no primary for the replica {node.address}:{node.port}")
            self._act(f"{node.address}:{node.port} replicates {target.address}:{target.port}")
            connection = self._open[node.place]
            if not wait_for(partial(_knows, connection, target), self._timeout):
                raise RefusedError(f"{node.address}:{node.port} did not find {target.address}:{target.port} in time")
            connection.call("CLUSTER", "REPLICATE", target.id)
            count[target.id] += 1
        if self._leaving:
            self._spread(seed)

    def _spread(self, seed: tuple[str, int]) -> None:
        """Give each remaining primary a replica before the others leave. Otherwise, valkey-spread does it later."""
        self._settle()
        while move := self._staying(seed).next_move():
            self._carry_out(move)
            self._settle()

    def _carry_out(self, move: Move) -> None:
        if not self._act(str(move)):
            return
        if not wait_for(lambda: make(move, self._login), self._timeout):
            raise RefusedError(f"{move}: not done after {self._timeout} s. Run the same command again to continue")
        target = move.target.id if move.target else ""
        self._await_view(lambda view: view.by_id[move.replica.id].primary == target)

    def _is_idle(self, node: Node) -> bool:
        """Return whether the node itself reports no slots. After a restart, it may report slots that it has lost."""
        return any("myself" in own.flags and not own.slots for own in self._open[node.place].nodes())

    def _forget(self, seed: tuple[str, int]) -> None:
        """Remove members that are gone for good: without slots, and with an address that is reused or not wanted."""
        present = {connection.text("CLUSTER", "MYID") for connection in self._open.values()}
        gone = [
            node
            for node in self._open[seed].nodes()
            if node.id not in present
            and node.flags & {"fail", "noaddr"}
            and not node.slots
            and (node.place in self._open or node.place not in self._wanted)
        ]
        for node in gone:
            if not self._act(f"the cluster forgets {node.id[:8]}, previously at {node.address}:{node.port}"):
                continue
            for connection in self._open.values():
                with contextlib.suppress(ValkeyError):
                    connection.call("CLUSTER", "FORGET", node.id)
        for place, connection in self._leaving.items():
            if self._act(f"{place[0]}:{place[1]} leaves"):
                self._let_go(connection)

    def _let_go(self, leaving: Connection) -> None:
        identifier = leaving.text("CLUSTER", "MYID")
        for connection in self._open.values():
            with contextlib.suppress(ValkeyError):  # an instance may have forgotten it already
                connection.call("CLUSTER", "FORGET", identifier)
        self._await_view(lambda view: identifier not in view.by_id)
        leaving.call("CLUSTER", "RESET")

    def _settle(self) -> None:
        """Wait until every instance that answers reports a healthy cluster, and every replica follows its primary."""

        def well() -> bool:
            for connection in self._open.values():
                if connection.info("cluster state")["cluster_state"] != "ok":
                    return False
                if connection.info("replication")["role"] == "slave" and not synced(connection):
                    return False
            return True

        if not wait_for(well, self._timeout):
            states = [
                f"{connection.address}:{connection.port} {connection.info('cluster state')['cluster_state']}, "
                f"{connection.info('replication')['role']}, "
                f"link {connection.info('replication').get('master_link_status')}"
                for connection in self._open.values()
            ]
            raise RefusedError(f"the cluster is not healthy after {self._timeout} s: " + "; ".join(states))

    def _act(self, what: str) -> bool:
        """Add a change to the result; return whether to make it, which is false in check mode."""
        self.actions.append(f"{self.name}: {what}")
        return not self._check


def _knows(connection: Connection, node: Node) -> bool:
    """Return whether an instance has heard of another one."""
    return node.id in {other.id for other in connection.nodes()}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "clusters": {"type": "list", "elements": "dict", "required": True},
            "required": {"type": "list", "elements": "str", "required": True},
            **LOGIN,
            "timeout": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    parameters = module.params
    login = Login.of(parameters)
    actions: list[str] = []
    for wanted in parameters["clusters"]:
        cluster = Cluster(
            wanted,
            login,
            module.run_command,
            required=set(parameters["required"]),
            timeout=parameters["timeout"],
            check=module.check_mode,
        )
        try:
            for problem in cluster.connect():
                module.warn(f"Valkey cluster {cluster.name}: {problem}")
            cluster.converge()
        except RefusedError as error:
            module.fail_json(msg=f"Valkey cluster {cluster.name}: {error}.", actions=actions + cluster.actions)
        except (ValkeyError, OSError) as error:
            if module.check_mode:
                module.exit_json(changed=True, actions=[*actions, f"{cluster.name}: not running yet ({error})"])
            module.fail_json(msg=f"Valkey cluster {cluster.name}: {error}", actions=actions + cluster.actions)
        finally:
            cluster.close()
        actions += cluster.actions
    module.exit_json(changed=bool(actions), actions=actions)


if __name__ == "__main__":
    main()
