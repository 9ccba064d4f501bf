#!/usr/bin/python
"""Let Keycloak's requests wait in the host proxy while PostgreSQL's primary moves. Keycloak repeats no transaction."""

from __future__ import annotations

import http.client
import uuid
from contextlib import closing
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.haproxy import Haproxy, NotRunningError
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import wait_for
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.web import send

DOCUMENTATION = r"""
module: held_logins
short_description: Delay the requests to this host's Keycloak
description:
  - C(looked) changes nothing.
  - C(users) delays requests from the edge. Services can still complete the logins that are under way.
  - C(all) also delays the requests of services, and waits for those that Keycloak has already.
  - C(released) waits until Keycloak reaches its database, and lets the requests pass.
  - They also pass after 20 s, so an interrupted run blocks nobody.
options:
  state: {type: str, choices: [looked, users, all, released], required: true}
  socket: {description: Runtime socket of the host proxy., type: path, required: true}
  port: {description: Keycloak's port on the loopback interface., type: int, required: true}
  primary: {description: Name of the new primary if there is one., type: str, default: ""}
"""

RETURN = r"""
ready: {description: Whether this host has a Keycloak that passes its checks., type: bool, returned: always}
"""

MAX_SECONDS = 20
OPEN_REQUEST_SECONDS = 1.5
# Keycloak can report a failed check of its database for some seconds after the database is back.
TRUST_SECONDS = 15
DATABASES = "postgres-read-write"


def keycloak(path: str) -> dict[str, str]:
    """Return the host proxy's statistics of Keycloak; empty if the proxy does not run or does not know it yet."""
    try:
        rows = Haproxy(path).statistics()
    except NotRunningError:
        return {}
    return next((row for row in rows if (row["pxname"], row["svname"]) == ("service-identity", "local")), {})


def set_deadline(path: str, name: str, seconds: int) -> None:
    """Set a variable of the host proxy to the time in some seconds."""
    Haproxy(path).tell(f"experimental-mode on; set var proc.{name} date({seconds})")


def hold_users(parameters: dict[str, Any]) -> None:
    """Delay requests from the edge."""
    set_deadline(parameters["socket"], "identity_trusted", MAX_SECONDS)
    set_deadline(parameters["socket"], "users_held", MAX_SECONDS)


def hold_all(parameters: dict[str, Any]) -> None:
    """Delay the requests of services too, and wait for the open ones."""
    path = parameters["socket"]
    hold_users(parameters)
    set_deadline(path, "services_held", MAX_SECONDS)
    wait_for(lambda: keycloak(path).get("scur", "0") == "0", OPEN_REQUEST_SECONDS, pause=0.05)


def reaches_database(port: int) -> bool:
    """Return whether Keycloak can look for a realm that is in no cache.

    Each failure removes a closed connection from Keycloak's pool. It opens a new one only when none is left.
    """
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=3)) as line:
        return send(line, "GET", f"/auth/realms/{uuid.uuid4()}")[0] == http.client.NOT_FOUND


def release(parameters: dict[str, Any]) -> None:
    """Let all requests pass as soon as Keycloak can answer them."""
    path, primary = parameters["socket"], parameters["primary"]
    # The proxy's own checks would take up to three seconds more.
    for row in Haproxy(path).statistics() if primary else []:
        if row["pxname"] == DATABASES and row["svname"] not in ("FRONTEND", "BACKEND"):
            health = "up" if row["svname"] == primary else "down"
            Haproxy(path).tell(f"set server {DATABASES}/{row['svname']} health {health}")
    works = wait_for(lambda: reaches_database(parameters["port"]), MAX_SECONDS / 2, pause=0.05, despite=OSError)
    set_deadline(path, "identity_trusted", TRUST_SECONDS if works else 0)
    set_deadline(path, "services_held", 0)
    set_deadline(path, "users_held", 0)


STATES = {"users": hold_users, "all": hold_all, "released": release}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["looked", *STATES], "required": True},
            "socket": {"type": "path", "required": True},
            "port": {"type": "int", "required": True},
            "primary": {"type": "str", "default": ""},
        },
    )
    try:
        if change := STATES.get(module.params["state"]):
            change(module.params)
        status = keycloak(module.params["socket"]).get("status", "")
        module.exit_json(changed=change is not None, ready=status.startswith("UP"))
    except OSError as error:
        module.fail_json(msg=f"host proxy: {error}")


if __name__ == "__main__":
    main()
