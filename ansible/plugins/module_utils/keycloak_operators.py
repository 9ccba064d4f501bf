"""The logins of operators in Keycloak.

Anybody can sign up with any address. So only members of a group, which this code creates with them, get its roles.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

GROUP, ROLE_PREFIX = "freehold-operators", "freehold-"


@dataclass(frozen=True)
class Operators:
    """`get` reads a path of the realm. `change` takes a text, a method, such a path and an object."""

    get: Callable[[str], Any]
    change: Callable[[str, str, str, object], None]

    def _members(self) -> dict[str, dict[str, Any]]:
        group = self.get(f"/group-by-path/{GROUP}")
        return {one["username"]: one for one in self.get(f"/groups/{group['id']}/members?max=-1")} if group else {}

    def apply(self, roles: Mapping[str, str]) -> None:
        """Give each address its role, and lock all other members out. Raise ValueError for a stranger's account."""
        if roles and not self.get(f"/group-by-path/{GROUP}"):
            self.change("created the group of operators", "POST", "/groups", {"name": GROUP})
        taken = []
        for email in sorted(roles.keys() - self._members().keys()):
            if self.get(f"/users?exact=true&username={quote(email)}"):
                taken.append(email)
            else:
                user = {"username": email, "email": email, "groups": [GROUP]}
                self.change(f"created the login {email}", "POST", "/users", user)
        for email, user in self._members().items():
            self._set(user, roles.get(email, ""))
        if taken:
            raise ValueError(
                f"topology_operators: somebody has signed up as {', '.join(taken)}, and nothing proves who. Choose "
                "another `email`, or adopt that account (docs/operate/people.md)."
            )

    def _set(self, user: Mapping[str, Any], role: str) -> None:
        path, name = f"/users/{user['id']}", user["username"]
        mappings = f"{path}/role-mappings/realm"
        has = {one["name"]: one for one in self.get(mappings) if one["name"].startswith(ROLE_PREFIX)}
        if not role and (has or user["enabled"]):
            self.change(f"disabled {name}", "PUT", path, {**user, "enabled": False})
            self._forget(user)
        # Only together with the first role: an account that was disabled by hand stays so.
        if role and not has:
            self.change(f"enabled {name}", "PUT", path, {**user, "enabled": True})
            # An adopted account may have a session that began without a second factor.
            self.change(f"logged {name} out", "POST", f"{path}/logout", {})
        if role and not has.pop(ROLE_PREFIX + role, None):
            self.change(f"allowed {name} to {role}", "POST", mappings, [self.get(f"/roles/{ROLE_PREFIX}{role}")])
        if has:
            self.change(f"removed roles from {name}", "DELETE", mappings, list(has.values()))

    def _forget(self, user: Mapping[str, Any]) -> None:
        path, name = f"/users/{user['id']}", user["username"]
        for one in self.get(f"{path}/credentials"):
            self.change(f"deleted the {one['type']} of {name}", "DELETE", f"{path}/credentials/{one['id']}", {})
        self.change(f"logged {name} out", "POST", f"{path}/logout", {})

    def invite(self, email: str) -> str:
        """Return a password that the person must replace at the next login. Their other credentials end."""
        if not (user := self._members().get(email)) or not user["enabled"]:
            raise ValueError(f"{email} has no login yet, or it is disabled. Run `freehold converge` first.")
        # With each kind of character that a password policy can ask for.
        password = f"Aa1-{secrets.token_urlsafe(24)}"
        self._forget(user)
        credential = {"type": "password", "value": password, "temporary": True}
        self.change(f"invited {email}", "PUT", f"/users/{user['id']}/reset-password", credential)
        return password
