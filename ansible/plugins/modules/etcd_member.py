#!/usr/bin/python
"""Form or join an etcd cluster, replace or restart a member, and manage the users."""

from __future__ import annotations

import functools
import os
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.etcd import Etcd, RefusedError, key_range
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import attempts, wait_for
from ansible_collections.freehold.platform.plugins.module_utils.systemd_units import Unit, enable

DOCUMENTATION = r"""
module: etcd_member
short_description: Make this host a member of the etcd cluster, and manage its users
description:
  - C(look) reports whether this member has data and whether it runs.
  - C(present) starts a member that has data. A member without data forms a new cluster with the others if C(may_found).
    Otherwise it joins the cluster, after removing the lost member that had its address. Then the module waits until
    the member is healthy, enables authentication, and creates or changes C(users).
  - C(restarted) fails unless every other member is healthy. It hands the leadership to another member, restarts this
    one, and waits until it has caught up.
  - C(whole) waits until every member is healthy.
options:
  state: {type: str, choices: [look, present, restarted, whole], required: true}
  connection:
    description: How to reach the cluster.
    type: dict
    required: true
    suboptions:
      name: {description: Name of this member., type: str, required: true}
      members: {description: Addresses of all members by name., type: dict, required: true}
      client_port: {type: int, required: true}
      peer_port: {type: int, required: true}
      ca_file: {type: path, required: true}
      certificate: {type: path, required: true}
      key: {type: path, required: true}
      data_dir: {type: path, required: true}
      timeout: {description: "Time limit for the whole module, in seconds.", type: int, required: true}
  join_file: {description: Environment file that lets etcd start without data., type: path}
  may_found: {description: Whether no member at all has data., type: bool, default: false}
  token: {description: Token of a new cluster., type: str}
  root_password: {type: str}
  other_root_passwords:
    description: If root still has one of these, it gets C(root_password) together with C(users).
    type: list
    elements: str
  users:
    description: >-
      Users, each with C(name), C(password), C(prefix) and C(access). All other users are removed. If the list is empty,
      users stay as they are.
    type: list
    elements: dict
"""

RETURN = r"""
data: {description: Whether the member had data before., type: bool, returned: always}
running: {description: Whether it ran before., type: bool, returned: always}
did: {description: Changes that were made, as text., type: list, returned: always}
"""

READ_WRITE = "READWRITE"
UNIT = Unit("etcd.service")
REQUEST_SECONDS = 10


class Member:
    """The member on this host, and the cluster as it sees it."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._params: dict[str, Any] = module.params
        self._connection: dict[str, Any] = module.params["connection"]
        self._name: str = self._connection["name"]
        self._members: dict[str, str] = self._connection["members"]
        self._others = [name for name in sorted(self._members) if name != self._name]
        self._timeout: int = self._connection["timeout"]
        self._deadline = time.monotonic() + self._timeout
        self.did: list[str] = []
        self.has_data = os.path.isdir(os.path.join(self._connection["data_dir"], "member"))
        self.is_running = UNIT.is_("active")
        self._etcd = Etcd(self._connection, REQUEST_SECONDS)
        self._at = {name: f"{address}:{self._connection['client_port']}" for name, address in self._members.items()}

    def _post(self, member: str, path: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
        return self._etcd.post(self._at[member], path, body)

    def _is_healthy(self, member: str) -> bool:
        return self._etcd.is_healthy(self._at[member])

    def _wait(self, what: str, holds: Callable[[], bool]) -> None:
        if not wait_for(holds, self._deadline - time.monotonic(), 0.3):
            raise OSError(f"after {self._timeout} s, {what}. Last lines of its log: {UNIT.log()}")

    def present(self) -> None:
        """Make this host a running, healthy member."""
        if not self.has_data:
            self.did.append("formed a new cluster" if self._params["may_found"] else "joined the cluster")
        elif not self.is_running:
            self.did.append("started")
        if not UNIT.is_("enabled"):
            self.did.append("enabled")
        if self._module.check_mode:
            if not self.is_running:
                return
        else:
            self._start()
        if self._params["users"]:
            self._users()

    def _start(self) -> None:
        if "enabled" in self.did:
            enable(UNIT.name)
        join_file = self._params["join_file"]
        if not self.has_data:
            cluster = self._members if self._params["may_found"] else self._take_place()
            peers = ",".join(f"{name}={self._peer_url(address)}" for name, address in sorted(cluster.items()))
            state = "new" if self._params["may_found"] else "existing"
            os.makedirs(os.path.dirname(join_file), exist_ok=True)
            with open(join_file, "w", encoding="ascii") as file:
                file.write(f"ETCD_INITIAL_CLUSTER={peers}\nETCD_INITIAL_CLUSTER_STATE={state}\n")
                file.write(f"ETCD_INITIAL_CLUSTER_TOKEN={self._params['token']}\n")
        if not self.is_running:
            # etcd reports to systemd only once it has a quorum, and the other hosts are still starting.
            UNIT.must("--no-block", "start")
        self._wait(
            f"{self._name} is not healthy (a quorum of {', '.join(sorted(self._members))} must run)",
            lambda: self._is_healthy(self._name),
        )
        if not self.has_data:
            os.unlink(join_file)

    def _peer_url(self, address: str) -> str:
        return f"https://{address}:{self._connection['peer_port']}"

    def _take_place(self) -> dict[str, str]:
        """Replace the lost member of this address with this host, and return the members' addresses by name.

        The lost member's votes were lost with its data, so its identity must not be used again.
        """
        mine = self._peer_url(self._members[self._name])
        answers = [name for name in self._others if self._is_healthy(name)]
        if not answers:
            raise OSError(
                f"{self._name} has no data, and none of {', '.join(self._others)} answers. At least one of them has "
                "data or was left out of this run, so no new cluster is formed. Start etcd on those hosts first."
            )
        peer = answers[0]
        self._root(peer)
        urls = {self._peer_url(address): name for name, address in self._members.items()}
        cluster = {}
        for member in self._add(peer, mine):
            url = member["peerURLs"][0]
            cluster[member.get("name") or urls.get(url, "")] = url.split("//")[1].rsplit(":", 1)[0]
        return cluster

    def _add(self, peer: str, url: str) -> list[dict[str, Any]]:
        """Add a member instead of any other with this URL, and return all members."""
        for _ in attempts(self._deadline - time.monotonic(), 1):
            try:
                for member in self._post(peer, "/v3/cluster/member/list")["members"]:
                    if url in member["peerURLs"]:
                        self._post(peer, "/v3/cluster/member/remove", {"ID": member["ID"]})
                        self.did.append(f"removed the lost member {member['ID']}")
                return list(self._post(peer, "/v3/cluster/member/add", {"peerURLs": [url]})["members"])
            except RefusedError as error:
                # Members join one after another: etcd accepts the next one only when the last one has started.
                if "unhealthy" not in (reason := str(error)):
                    break
        raise RefusedError(f"{peer} refused to add {self._name} to the cluster: {reason}")

    def _root(self, member: str) -> bool:
        for password in self._params["other_root_passwords"]:
            with suppress(RefusedError):
                return self._etcd.log_in(self._at[member], "root", password)
        try:
            return self._etcd.log_in(self._at[member], "root", self._params["root_password"])
        except RefusedError as error:
            raise OSError(
                f"{member} refuses the user root with etcd_root_password: {error}. Set the variable to the cluster's "
                "password, or change that one with `etcdctl user passwd root`."
            ) from error

    def _call(self, word: str, path: str, body: dict[str, Any]) -> None:
        self.did.append(word)
        if not self._module.check_mode:
            self._post(self._name, path, body)

    def _users(self) -> None:
        """Create, change and remove users and roles, and enable authentication."""
        self._change_root_password()
        enabled = self._root(self._name)
        users = set(self._post(self._name, "/v3/auth/user/list").get("users", []))
        roles = set(self._post(self._name, "/v3/auth/role/list").get("roles", []))
        for user in self._params["users"]:
            self._role(user["name"], user["prefix"], user["access"], known=user["name"] in roles)
            self._user(user["name"], user["password"], user["name"], known=user["name"] in users, enabled=enabled)
        wanted = {user["name"] for user in self._params["users"]} | {"root"}
        for name in sorted(users - wanted):
            self._call(f"removed the user {name}", "/v3/auth/user/delete", {"name": name})
            if name in roles:
                self._call(f"removed the role {name}", "/v3/auth/role/delete", {"role": name})
        if not enabled:
            if "root" not in roles:
                self._call("created the role root", "/v3/auth/role/add", {"name": "root"})
            self._user("root", self._params["root_password"], "root", known="root" in users, enabled=False)
            self._call("enabled authentication", "/v3/auth/enable", {})

    def _change_root_password(self) -> None:
        password = self._params["root_password"]
        if self._params["other_root_passwords"] and self._root(self._name) and not self._takes("root", password):
            self._call("set the password of root", "/v3/auth/user/changepw", {"name": "root", "password": password})

    def _role(self, name: str, prefix: str, access: str, *, known: bool) -> None:
        permission = key_range(prefix) | ({} if access == "read" else {"permType": READ_WRITE})
        now: list[dict[str, str]] = []
        if known:
            now = self._post(self._name, "/v3/auth/role/get", {"role": name}).get("perm", [])
        else:
            self._call(f"created the role {name}", "/v3/auth/role/add", {"name": name})
        if permission not in now:
            self._call(f"granted {name} access to {prefix}", "/v3/auth/role/grant", {"name": name, "perm": permission})
        for other in now:
            if other != permission:
                body = {"role": name, "key": other.get("key"), "range_end": other.get("range_end")}
                self._call(f"revoked a permission of {name}", "/v3/auth/role/revoke", body)

    def _user(self, name: str, password: str, role: str, *, known: bool, enabled: bool) -> None:
        held: list[str] = []
        if not known:
            self._call(f"created the user {name}", "/v3/auth/user/add", {"name": name, "password": password})
        else:
            held = self._post(self._name, "/v3/auth/user/get", {"name": name}).get("roles", [])
            if not enabled or not self._takes(name, password):
                self._call(
                    f"set the password of {name}", "/v3/auth/user/changepw", {"name": name, "password": password}
                )
        if role not in held:
            self._call(f"granted {name} its role", "/v3/auth/user/grant", {"user": name, "role": role})
        for other in held:
            if other != role:
                self._call(f"revoked the role {other} of {name}", "/v3/auth/user/revoke", {"name": name, "role": other})

    def _takes(self, name: str, password: str) -> bool:
        try:
            return Etcd(self._connection, REQUEST_SECONDS).log_in(self._at[self._name], name, password)
        except RefusedError as error:
            if "authentication failed" not in str(error):
                raise
            return False

    def restarted(self) -> None:
        """Restart while the other members keep the quorum, and wait until this one has caught up."""
        self.did.append("restarted")
        if self._module.check_mode:
            return
        self._wait(
            "the other members are not healthy, so this one is not restarted",
            lambda: all(self._is_healthy(name) for name in self._others),
        )
        if self.is_running and self._others:
            self._root(self._name)
            if successor := self._etcd.hand_over(self._at[self._name]):
                self.did.insert(0, f"moved the leadership to {successor}")
        UNIT.must("restart")
        self._wait(f"{self._name} is not healthy", lambda: self._is_healthy(self._name))
        if self._others:
            self._root(self._name)  # it has forgotten who was logged in
            self._wait(f"{self._name} has not caught up", self._has_caught_up)

    def whole(self) -> None:
        """Wait until every member is healthy."""
        for name in sorted(self._members):
            self._wait(f"{name} is not healthy", functools.partial(self._is_healthy, name))

    def _has_caught_up(self) -> bool:
        try:
            return self._applied(self._name) >= self._applied(self._others[0]) - 100
        except RefusedError:  # the other member does not know of the login yet
            return False

    def _applied(self, member: str) -> int:
        return int(self._post(member, "/v3/maintenance/status")["raftAppliedIndex"])


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["look", "present", "restarted", "whole"], "required": True},
            "connection": {
                "type": "dict",
                "required": True,
                "options": {
                    "name": {"type": "str", "required": True},
                    "members": {"type": "dict", "required": True},
                    "client_port": {"type": "int", "required": True},
                    "peer_port": {"type": "int", "required": True},
                    "ca_file": {"type": "path", "required": True},
                    "certificate": {"type": "path", "required": True},
                    "key": {"type": "path", "required": True, "no_log": False},
                    "data_dir": {"type": "path", "required": True},
                    "timeout": {"type": "int", "required": True},
                },
            },
            "join_file": {"type": "path"},
            "may_found": {"type": "bool", "default": False},
            "token": {"type": "str", "no_log": False},
            "root_password": {"type": "str", "no_log": True},
            "other_root_passwords": {"type": "list", "elements": "str", "default": [], "no_log": True},
            "users": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": {
                    "name": {"type": "str", "required": True},
                    "prefix": {"type": "str", "required": True},
                    "access": {"type": "str", "choices": ["read", "readwrite"], "default": "readwrite"},
                    "password": {"type": "str", "required": True, "no_log": True},
                },
            },
        },
        supports_check_mode=True,
    )
    member = Member(module)
    try:
        if module.params["state"] == "present":
            member.present()
        elif module.params["state"] == "restarted":
            member.restarted()
        elif module.params["state"] == "whole":
            member.whole()
    except OSError as error:
        module.fail_json(msg=f"etcd: {error}", did=member.did)
    module.exit_json(changed=bool(member.did), data=member.has_data, running=member.is_running, did=member.did)


if __name__ == "__main__":
    main()
