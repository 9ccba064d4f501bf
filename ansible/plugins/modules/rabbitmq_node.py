#!/usr/bin/python
"""Start a RabbitMQ node, which creates or joins its cluster, and restart or remove a node without losing a queue."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Callable
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent import files
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import run
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.rabbitmq import Api, ApiError, Queue
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import attempts
from ansible_collections.freehold.platform.plugins.module_utils.rabbitmq_commands import HOME, run_retrying
from ansible_collections.freehold.platform.plugins.module_utils.systemd_units import Unit, enable

DOCUMENTATION = r"""
module: rabbitmq_node
short_description: Check, start, restart or remove a node of a RabbitMQ cluster
description:
  - C(looked) returns whether the node has data and runs. If neither is true, it deletes the Erlang cookie that the
    package created, so that no image contains one.
  - C(started) starts the node. A node without data joins the running nodes of its cluster. If no node has data, all
    nodes create the cluster together. Otherwise, the module refuses to start it.
  - If the cluster still has the previous node of this host, C(started) first removes that one from it. A node that
    joins becomes a member of every queue and stream before the module returns. On the first host of C(addresses), the
    module also removes stopped nodes from the cluster whose hosts are not in C(addresses).
  - C(restarted) waits until every queue has all its members, transfers the node's leaderships to others, restarts the
    node, and waits until every queue has all its members again.
  - C(gone) removes a host that is not in C(addresses). It waits until every queue has a member on each host of
    C(addresses), transfers the node's leaderships to others, stops the node for good, removes it from the cluster and
    deletes its data.
  - C(reloaded) makes the node load its certificates again.
  - C(whole) waits until every queue has all its members. C(drained) then transfers the node's leaderships to others and
    closes its clients' connections. C(revived) undoes that, and waits like C(whole).
options:
  state:
    description: The operation.
    type: str
    choices: [looked, started, restarted, gone, reloaded, whole, drained, revived]
    required: true
  name:
    description: Name of this host; the node is C(rabbit@name).
    type: str
    required: true
  addresses:
    description: Address of each host of the cluster, by name. Required except for C(looked) and C(reloaded).
    type: dict
  may_found:
    description: Whether no node of the cluster has data.
    type: bool
    default: false
  vhosts:
    description: Virtual hosts. The module waits for their queues and joins their streams.
    type: list
    elements: str
    default: []
  port:
    description: Port of the management interface.
    type: int
    default: 15671
  user:
    description: User who can see all queues and nodes.
    type: str
  cookie:
    description: With C(looked), the Erlang cookie that a running node must have. All nodes must get it in the same run.
    type: str
  password:
    description: Password of the user.
    type: str
  ca_file:
    description: Certificate of the CA that signed the brokers' certificates.
    type: path
  timeout:
    description: Maximum number of seconds for each step.
    type: int
    default: 180
"""

EXAMPLES = r"""
- name: Start the broker
  rabbitmq_node:
    state: started
    name: "{{ inventory_hostname }}"
    addresses: {data1: 10.0.0.1, data2: 10.0.0.2, data3: 10.0.0.3}
    user: admin
    password: "{{ rabbitmq_admin_password }}"
    ca_file: "{{ topology_ca_file }}"
"""

RETURN = r"""
data:
  description: Whether the node had data before.
  returned: always
  type: bool
running:
  description: Whether the node ran before.
  returned: always
  type: bool
actions:
  description: The actions, or in check mode those that would be taken.
  returned: always
  type: list
"""

UNIT = "rabbitmq-server"
SPREAD = "freehold-rabbitmq-spread"
MANUAL = "docs/reference/stores.md"
COOKIE = f"{HOME}/.erlang.cookie"
CONTROL = "/usr/sbin/rabbitmqctl"
QUEUES = "/usr/lib/rabbitmq/bin/rabbitmq-queues"
STREAMS = "/usr/lib/rabbitmq/bin/rabbitmq-streams"
# This file exists from the moment when a node starts to join a cluster until it is a member of all queues. So the next
# run finishes an interrupted join.
JOINS = f"{HOME}/joins"


class Node:
    """The node of this host."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._parameters: dict[str, Any] = module.params
        self.name = f"rabbit@{module.params['name']}"
        self.data = os.path.isdir(f"{HOME}/mnesia/{self.name}")
        # A node that is just starting counts as running.
        state = run("systemctl", "show", "--property=ActiveState", "--value", UNIT, check=False)
        self.running = state in ("active", "activating", "reloading")
        self.actions: list[str] = []

    def _do(self, what: str) -> bool:
        """Add a change to the result; return whether to make it, which is false in check mode."""
        self.actions.append(what)
        return not self._module.check_mode

    def look(self) -> None:
        """Delete the package's cookie if no node has used it yet, and give a running node a changed one."""
        if not os.path.exists(COOKIE):
            return
        if not self.data and not self.running:
            if self._do("deleted the package's Erlang cookie"):
                os.unlink(COOKIE)
        elif self.running and (wanted := self._parameters["cookie"]):
            with open(COOKIE, encoding="ascii") as file:
                if file.read().rstrip("\r\n") == wanted:
                    return
            if self._do("changed the Erlang cookie"):
                self._set_cookie(wanted)

    def _set_cookie(self, cookie: str) -> None:
        """Change the cookie without a restart. Only new connections need it, so the cluster stays together."""
        new = f"{COOKIE}.new"
        files.write(new, cookie, 0o400)
        shutil.chown(new, "rabbitmq", "rabbitmq")
        # The node itself replaces the file, so that the two agree if this module is interrupted.
        change = f'{{ok, New}} = file:read_file("{new}"), erlang:set_cookie(binary_to_atom(New))'
        run_retrying(CONTROL, "eval", f'{change}, ok = file:rename("{new}", "{COOKIE}").')

    def start(self) -> None:
        """Start the node, which creates or joins its cluster, and enable it on boot."""
        if run("systemctl", "is-enabled", UNIT, check=False) != "enabled" and self._do("enabled"):
            enable(UNIT)
        if not self.running:
            if not self.data:
                self._make_way()
            if self._do("started"):
                code, out, err = self._module.run_command(["systemctl", "start", UNIT])
                if code:
                    self._module.fail_json(msg=f"{self.name} does not start: {self._log() or err or out}")
        if not self._module.check_mode:
            self._until(lambda: bool(self._api(self._parameters["name"]).call("GET", "auth")), "does not answer")
            if os.path.exists(JOINS):
                self._until(self._in_streams, "joined its cluster, but did not become a member of every stream")
                # A timer also starts this service, but that can take a minute.
                self._module.run_command(["systemctl", "start", f"{SPREAD}.service"])
                self._until(self._everywhere, "joined its cluster, but did not become a member of every queue")
                os.unlink(JOINS)
        if self.running and self._parameters["name"] == min(self._parameters["addresses"]):
            self._forget_gone()

    def restart(self) -> None:
        """Restart the node when every queue has all its members, and return when they are all back."""
        if not self._do("restarted"):
            return
        self._until(self._whole, "was not restarted, because not every queue has all its members")
        run_retrying("rabbitmq-upgrade", "drain")
        code, _, err = self._module.run_command(["systemctl", "restart", UNIT])
        if code:
            self._module.fail_json(msg=f"{self.name} does not start again: {self._log() or err}")
        self._until(self._whole, "was restarted, but not every queue has all its members again")

    def wait_until_whole(self) -> None:
        """Return when every node runs and every queue has all its members."""
        self._until(self._whole, "sees a stopped node, or a queue that lacks a member")

    def drain(self) -> None:
        """Give leaderships and clients to the other nodes, when every queue has all its members."""
        self.wait_until_whole()
        if self._do("drained"):
            run_retrying("systemctl", "stop", f"{SPREAD}.timer", f"{SPREAD}.service")
            run_retrying("nice", "rabbitmq-upgrade", "drain")

    def revive(self) -> None:
        """End a drain, if no restart has ended it."""
        if not self._module.check_mode:
            run_retrying("nice", "rabbitmq-upgrade", "revive")
            run_retrying("systemctl", "start", f"{SPREAD}.timer")
        self.wait_until_whole()

    def leave(self) -> None:
        """Leave the cluster for good, when every queue has a member on each remaining host."""
        if not self.data:
            return
        if not self._do("left its cluster"):
            return
        self._until(self._spared, "stays in the cluster, because not every queue has a member on each remaining host")
        if self.running:
            # This may fail: a node that no longer starts, or was stopped by an interrupted run, has no leaderships to
            # transfer.
            self._module.run_command(["rabbitmq-upgrade", "drain"])
        self._module.run_command(["systemctl", "disable", "--now", f"{SPREAD}.timer", UNIT], check_rc=True)
        peer = self._first_running()
        if self.name in {node["name"] for node in self._api(peer).get("nodes")}:
            self._forget(peer, self.name)
        if any(self.name in queue.members for queue in self._queues(peer)):
            run_retrying(QUEUES, "--node", f"rabbit@{peer}", "shrink", self.name)
        shutil.rmtree(f"{HOME}/mnesia/{self.name}")

    def reload(self) -> None:
        """Make the node load its certificates again. Established connections keep the old ones."""
        self.actions.append("reloaded its certificates")
        if self.running and not self._module.check_mode:
            run_retrying(CONTROL, "eval", "ssl:clear_pem_cache().")

    def _make_way(self) -> None:
        """Remove the previous node of this host from the cluster, and fail rather than create a second cluster."""
        if self._module.check_mode and not os.path.exists(self._parameters["ca_file"]):
            return  # a host that was never configured
        for peer in sorted(set(self._parameters["addresses"]) - {self._parameters["name"]}):
            try:
                known = {node["name"]: node["running"] for node in self._api(peer).get("nodes")}
            except ApiError as error:
                # With 401, the node runs but has no users yet, so it is just creating the cluster.
                if error.status == 401:
                    return
                continue
            if self.name in known and self._do("removed the previous node of this host from the cluster"):
                self._forget(peer, self.name)
            if not self._module.check_mode:
                open(JOINS, "w").close()
            return
        if not self._parameters["may_found"] and not self._module.check_mode:
            self._module.fail_json(
                msg=f"{self.name} has no data, and no other broker of its cluster answers. It was not started, because "
                "it would create a second cluster. Start another broker first. To create a new cluster, run the "
                "playbook for all brokers at once."
            )

    def _forget(self, peer: str, name: str) -> None:
        """Remove a stopped node from the cluster and from its queues, through a running one."""
        run_retrying(CONTROL, "--node", f"rabbit@{peer}", "forget_cluster_node", name)

    def _forget_gone(self) -> None:
        """Remove nodes from the cluster whose hosts are no longer in `addresses`, if all others run."""
        wanted = {f"rabbit@{name}" for name in self._parameters["addresses"]}
        try:
            known = {node["name"]: node["running"] for node in self._api(self._parameters["name"]).get("nodes")}
        except ApiError:
            return  # the node has no users yet or is still starting, so there is nothing to remove
        for name in sorted(set(known) - wanted):
            if known[name]:
                self._module.warn(
                    f"{name} runs, but its host is no longer in the group rabbitmq. Stop it there for good (systemctl "
                    f"disable --now {UNIT}), then run the same command again to remove it from the cluster."
                )
            elif all(known.get(other) for other in wanted) and self._do(f"removed {name} from the cluster"):
                self._forget(self._parameters["name"], name)

    def _in_streams(self) -> bool:
        """Become a member of every stream. The timer cannot do it, since the management interface hides the members.

        Raises ApiError if a stream accepts no member now, for example while another node copies it.
        """
        for vhost in self._parameters["vhosts"]:
            columns = ("name", "type", "members")
            listed = run_retrying(CONTROL, "list_queues", "--vhost", vhost, "--formatter", "json", "--quiet", *columns)
            for queue in json.loads(listed):
                if queue["type"] == "stream" and self.name not in queue["members"]:
                    run_retrying(STREAMS, "add_replica", "--vhost", vhost, queue["name"], self.name)
                    self.actions.append(f"became a member of {queue['name']}")
        return True

    def _first_running(self) -> str:
        """Return the first host whose broker answers; raise ApiError if none does."""
        problem = ApiError("there is no other broker")
        addresses: dict[str, str] = self._parameters["addresses"]
        for name in sorted(addresses):
            try:
                self._api(name).call("GET", "auth")
            except ApiError as error:
                problem = error
            else:
                return name
        raise problem

    def _spared(self) -> bool:
        """Return whether every queue has a running member on each remaining host."""
        nodes = {f"rabbit@{name}" for name in self._parameters["addresses"]}
        return all(queue.leader and nodes <= queue.online for queue in self._queues(self._first_running()))

    def _everywhere(self) -> bool:
        """Return whether this node is a running member of every quorum queue."""
        return all(self.name in queue.online for queue in self._queues(self._parameters["name"]))

    def _whole(self) -> bool:
        """Return True if every node runs and every queue has all its members; else raise ApiError with what lacks."""
        nodes = {f"rabbit@{name}" for name in self._parameters["addresses"]}
        if (running := self._api(self._parameters["name"]).running_nodes()) != nodes:
            raise ApiError(f"running: {', '.join(sorted(running))}; expected: {', '.join(sorted(nodes))}")
        for queue in self._queues(self._parameters["name"]):
            name = f"{queue.name} in {queue.vhost}"
            if strangers := queue.members - nodes:
                raise ApiError(f"{name} still has {', '.join(sorted(strangers))}, which is not in the inventory")
            if lacking := nodes - (queue.members & queue.online):
                raise ApiError(f"{name} lacks {', '.join(sorted(lacking))}; see {MANUAL}#replace-a-damaged-copy")
            if not queue.whole:
                raise ApiError(f"{name} has no leader; see {MANUAL}#elect-a-leader")
        return True

    def _queues(self, host: str) -> list[Queue]:
        """Return the quorum queues, as the broker on a host reports them."""
        api = self._api(host)
        return [queue for vhost in self._parameters["vhosts"] for queue in api.quorum_queues(vhost)]

    def _api(self, host: str) -> Api:
        return Api(self._parameters["addresses"][host], self._parameters, timeout=5)

    def _until(self, condition: Callable[[], bool], otherwise: str) -> None:
        problem = ""
        for _ in attempts(self._parameters["timeout"], 1):
            try:
                if condition():
                    return
            except ApiError as error:
                problem = f" ({error})"
        self._module.fail_json(msg=f"{self.name} {otherwise}{problem}.", actions=self.actions)

    def _log(self) -> str:
        errors = "\n".join(line for line in Unit(UNIT).log(200).splitlines() if "[error]" in line)
        # The cause of a failed start comes first, and long reports of crashed processes follow.
        _, failed, rest = errors.rpartition("BOOT FAILED")
        return "\n".join((failed + rest).splitlines()[:8] if failed else rest.splitlines()[-8:])


STATES: dict[str, Callable[[Node], None]] = {
    "looked": Node.look,
    "started": Node.start,
    "restarted": Node.restart,
    "gone": Node.leave,
    "reloaded": Node.reload,
    "whole": Node.wait_until_whole,
    "drained": Node.drain,
    "revived": Node.revive,
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": list(STATES), "required": True},
            "name": {"type": "str", "required": True},
            "addresses": {"type": "dict"},
            "may_found": {"type": "bool", "default": False},
            "vhosts": {"type": "list", "elements": "str", "default": []},
            "port": {"type": "int", "default": 15671},
            "user": {"type": "str"},
            "password": {"type": "str", "no_log": True},
            "cookie": {"type": "str", "no_log": True},
            "ca_file": {"type": "path"},
            "timeout": {"type": "int", "default": 180},
        },
        required_if=[
            ("state", state, ("addresses", "user", "password", "ca_file"))
            for state in STATES
            if state not in {"looked", "reloaded"}
        ],
        supports_check_mode=True,
    )
    node = Node(module)
    try:
        STATES[module.params["state"]](node)
    except (ApiError, OSError) as error:
        module.fail_json(msg=f"{node.name}: {error}", actions=node.actions)
    module.exit_json(changed=bool(node.actions), actions=node.actions, data=node.data, running=node.running)


if __name__ == "__main__":
    main()
