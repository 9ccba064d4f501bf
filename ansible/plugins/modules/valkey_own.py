#!/usr/bin/python
"""Start, form and drain the Valkeys that services have for themselves. Sentinel does their failover."""

from __future__ import annotations

import contextlib
import json
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.valkey.spread import (
    LOGIN,
    Connection,
    Login,
    Reply,
    ValkeyError,
)
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import wait_while

DOCUMENTATION = r"""
module: valkey_own
short_description: Start, form and drain the Valkeys of single services
description:
  - C(started) starts the servers and Sentinels of this host, and stops those that are not listed. Their data stays.
  - C(formed) runs on one host for all. It makes new servers replicas, and tells new Sentinels the primary. It chooses
    a primary only if all servers answer and none has ever had one.
  - C(whole) waits until each Valkey can lose a host. C(drained) also moves its primary away from this host, without
    losing a write.
extends_documentation_fragment: [freehold.platform.valkey_login]
options:
  state:
    description: The operation.
    type: str
    choices: [started, formed, whole, drained]
    required: true
  valkeys:
    description: Each with C(name), C(number), C(port) and C(sentinel_port).
    type: list
    elements: dict
    required: true
  replica_passwords:
    description: The password with which Sentinel logs in, for each of C(valkeys).
    type: list
    elements: str
    required: true
  watch:
    description: Other settings with which Sentinel watches a primary.
    type: dict
    required: true
  address:
    description: Address of this host.
    type: str
    required: true
  addresses:
    description: Addresses of all hosts that have a copy.
    type: list
    elements: str
    required: true
  required:
    description: Addresses of the hosts that must answer for C(formed).
    type: list
    elements: str
    default: []
  timeout:
    description: Maximum number of seconds for each step.
    type: int
    default: 60
"""

EXAMPLES = r"""
- name: Move the primaries away from this host
  valkey_own:
    state: drained
    valkeys: [{name: shop, number: 3, port: 17203, sentinel_port: 17403}]
    replica_passwords: ["{{ password }}"]
    watch: {auth-user: replica}
    address: 10.0.0.1
    addresses: [10.0.0.1, 10.0.0.2, 10.0.0.3]
    user: admin
    password: "{{ valkey_admin_password }}"
    ca_file: "{{ topology_ca_file }}"
"""

DATA = Path("/var/lib/valkey/own")
# These three are also in the role's start-own. A new server is a replica of NOBODY.
NOBODY, MAIN, QUORUM = "127.0.0.1", "main", 2
# Until every host proxy has noticed that a server fails its checks.
NOTICE_SECONDS = 2
PAUSE_SECONDS = 20


def _fields(reply: Reply) -> dict[str, str]:
    words = list(map(str, reply)) if isinstance(reply, list) else []
    return dict(zip(words[::2], words[1::2], strict=True))


class Valkey:
    """The servers and Sentinels of one Valkey, on all hosts."""

    def __init__(self, module: AnsibleModule, valkey: dict[str, Any], replica_password: str) -> None:
        self._module, self._valkey = module, valkey
        self._watch = {**module.params["watch"], "auth-pass": replica_password}
        self._login = Login.of(module.params)
        self._addresses: list[str] = module.params["addresses"]
        self._changed = False

    def formed(self) -> bool:
        """Return whether something changed, when the required hosts follow the primary."""
        self._until(self._form, "not all hosts follow one primary")
        return self._changed

    def whole(self) -> bool:
        """Return when any one host may stop."""
        self._until(self._is_whole, "it cannot lose a host")
        return False

    def drained(self) -> bool:
        """Return whether the primary had to move, when it is on another host."""
        self.whole()
        here = self._module.params["address"]
        if len(self._addresses) == 1 or self._primary() != here:
            return False
        with self._server(here) as server:
            try:
                # The checks of the host proxies now fail, so they let clients wait for the next primary.
                server.call("ACL", "SETUSER", "proxy", "off")
                time.sleep(NOTICE_SECONDS)
                # Sentinel alone would let the old primary confirm writes that the new one never gets.
                server.call("CLIENT", "PAUSE", PAUSE_SECONDS * 1000, "WRITE")
                self._hand_over(server, here)
            finally:
                server.call("CLIENT", "UNPAUSE")
                server.call("ACL", "SETUSER", "proxy", "on")
        self.whole()
        return True

    def _hand_over(self, server: Connection, here: str) -> None:
        written = int(server.info("replication")["master_repl_offset"])
        others = [address for address in self._addresses if address != here]

        def copied() -> bool:
            states = self._states()
            return all(int(states.get(address, {}).get("slave_repl_offset", -1)) >= written for address in others)

        self._until(copied, "not drained, because a replica lags", PAUSE_SECONDS / 4)
        with self._sentinel(here) as sentinel:
            sentinel.call("SENTINEL", "FAILOVER", MAIN)
        self._until(lambda: self._primary() in others, "not drained, because no replica takes over", PAUSE_SECONDS / 2)
        self._follow(server, self._primary())
        for kind in ("normal", "pubsub"):
            server.call("CLIENT", "KILL", "TYPE", kind)

    def _until(self, condition: Callable[[], bool], otherwise: str, seconds: float = 0) -> None:
        def problem() -> str:
            try:
                return "" if condition() else f"{otherwise}."
            except ValkeyError as error:
                return f"{otherwise}. {error}"

        if found := wait_while(problem, seconds or self._module.params["timeout"]):
            raise ValkeyError(found)

    def _server(self, address: str) -> Connection:
        return Connection(address, self._valkey["port"], self._login)

    def _sentinel(self, address: str) -> Connection:
        return Connection(address, self._valkey["sentinel_port"], self._login)

    def _answering(self, connect: Callable[[str], Connection]) -> Iterator[Connection]:
        for address in self._addresses:
            try:
                connection = connect(address)
            except ValkeyError:
                if address in self._module.params["required"]:
                    raise
                continue
            with connection:
                yield connection

    def _states(self) -> dict[str, dict[str, str]]:
        """Return what each server says about its replication, by address."""
        return {server.address: server.info("replication") for server in self._answering(self._server)}

    def _views(self) -> dict[str, dict[str, str]]:
        """Return what each Sentinel says about the primary, by address. A new one says nothing."""
        replies = {one.address: one.call("SENTINEL", "MASTERS") for one in self._answering(self._sentinel)}
        return {address: _fields(one[0]) if isinstance(one, list) and one else {} for address, one in replies.items()}

    def _primary(self) -> str:
        """Return the address that the latest failover chose, or nothing."""
        epochs = {address: int(view["config-epoch"]) for address, view in self._views().items() if view}
        if not epochs:
            return ""
        # During a failover, only this command already names the new primary.
        with self._sentinel(max(epochs, key=epochs.__getitem__)) as sentinel:
            reply = sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", MAIN)
        return str(reply[0]) if isinstance(reply, list) else ""

    def _follow(self, server: Connection, primary: str) -> None:
        self._changed = True
        server.call("REPLICAOF", *(("NO", "ONE") if primary == server.address else (primary, self._valkey["port"])))
        server.call("CONFIG", "REWRITE")

    def _found(self, states: dict[str, dict[str, str]]) -> str:
        """Return the primary of a Valkey that no Sentinel knows. A host that is away might have the only data."""
        if away := sorted(set(self._addresses) - set(states)):
            raise ValkeyError(f"A new one needs all hosts, and {', '.join(away)} does not answer. Leave --limit out.")
        primaries = [address for address, state in states.items() if state["role"] == "master"]
        if len(primaries) == 1:
            return primaries[0]
        if any(state.get("master_host") != NOBODY for state in states.values()):
            raise ValkeyError(
                "It has data, but no Sentinel knows its primary. See docs/runbooks/valkey.md#valkeynoprimary."
            )
        first = self._addresses[int(self._valkey["number"]) % len(self._addresses)]
        with self._server(first) as server:
            self._follow(server, first)
        return first

    def _form(self) -> bool:
        primary = self._primary() or self._found(self._states())
        states = self._states()
        # If the primary has lost its disk, Sentinel soon chooses a replica.
        if states.get(primary, {}).get("role") != "master":
            raise ValkeyError(f"{primary} should be the primary, and is not.")
        with self._server(primary) as server:
            server.call("ACL", "SETUSER", "proxy", "on")  # after an interrupted drain
        for address, state in states.items():
            if state.get("master_host") == NOBODY:
                with self._server(address) as server:
                    self._follow(server, primary)
        self._check_replicas(states, primary, self._module.params["required"])
        for address in (address for address, view in self._views().items() if not view):
            self._changed = True
            with self._sentinel(address) as sentinel:
                sentinel.call("SENTINEL", "MONITOR", MAIN, primary, self._valkey["port"], QUORUM)
                sentinel.call("SENTINEL", "SET", MAIN, *(word for one in self._watch.items() for word in one))
        return True

    def _check_replicas(self, states: dict[str, dict[str, str]], primary: str, addresses: list[str]) -> None:
        for address in set(addresses).intersection(self._addresses) - {primary}:
            state = states.get(address, {})
            if (state.get("master_host"), state.get("master_link_status")) != (primary, "up"):
                raise ValkeyError(f"{address} does not follow the primary {primary}.")

    def _is_whole(self) -> bool:
        primary, views = self._primary(), self._views()
        self._check_replicas(self._states(), primary, self._addresses)
        for address in self._addresses:
            view = views.get(address, {})
            if (view.get("ip"), view.get("flags")) != (primary, "master"):
                raise ValkeyError(f"The Sentinel on {address} does not see the primary {primary}.")
            if len(self._addresses) > 1 and int(view["quorum"]) != QUORUM:
                raise ValkeyError(f"The Sentinel on {address} has just started.")
            with self._sentinel(address) as sentinel:
                replies = [sentinel.call("SENTINEL", kind, MAIN) for kind in ("REPLICAS", "SENTINELS")]
            others = [_fields(one) for reply in replies if isinstance(reply, list) for one in reply]
            well = [one for one in others if one["flags"] in ("slave", "sentinel") and one["runid"]]
            if len(well) < 2 * (len(self._addresses) - 1):
                raise ValkeyError(f"The Sentinel on {address} does not see all other hosts.")
        return True


def _has_other_port(name: str, port: int) -> bool:
    with contextlib.suppress(FileNotFoundError):
        return f"tls-port {port}" not in (DATA / name / "server.conf").read_text(encoding="utf-8").splitlines()
    return False


def start(module: AnsibleModule) -> bool:
    """Return whether a unit of this host had to be started or stopped."""
    listed = module.run_command(["systemctl", "list-units", "--output=json", "valkey-own@*"], check_rc=True)[1]
    running = {one["unit"] for one in json.loads(listed) if one["active"] != "failed"}
    wanted = {
        f"valkey-own@{one['name']}.{part}.service": _has_other_port(one["name"], one["port"])
        for one in module.params["valkeys"]
        for part in ("server", "sentinel")
    }
    due = {
        "stop": sorted(running - set(wanted)),
        "restart": [unit for unit, has_moved in wanted.items() if has_moved],
        "start": sorted(set(wanted) - running),
    }
    for verb, units in due.items():
        if units and not module.check_mode:
            module.run_command(["systemctl", verb, *units], check_rc=True)
    return any(due.values())


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["started", "formed", "whole", "drained"], "required": True},
            "valkeys": {"type": "list", "elements": "dict", "required": True},
            "replica_passwords": {"type": "list", "elements": "str", "required": True, "no_log": True},
            "watch": {"type": "dict", "required": True},
            "address": {"type": "str", "required": True},
            "addresses": {"type": "list", "elements": "str", "required": True},
            "required": {"type": "list", "elements": "str", "default": []},
            **LOGIN,
            "timeout": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    if module.params["state"] == "started":
        module.exit_json(changed=start(module))
    changed = False
    valkeys = zip(module.params["valkeys"], module.params["replica_passwords"], strict=True)
    for valkey, password in [] if module.check_mode else valkeys:
        try:
            changed |= getattr(Valkey(module, valkey, password), module.params["state"])()
        except ValkeyError as error:
            module.fail_json(msg=f"Valkey of {valkey['name']}: {error}", changed=changed)
    module.exit_json(changed=changed)


if __name__ == "__main__":
    main()
