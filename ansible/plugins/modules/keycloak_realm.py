#!/usr/bin/python
"""Create or change a realm of Keycloak, with its roles, scopes and clients."""

from __future__ import annotations

import json
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus
from typing import Any
from urllib.error import HTTPError
from urllib.parse import quote, urlencode

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.urls import open_url
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import retried
from ansible_collections.freehold.platform.plugins.module_utils.keycloak_keys import STEPS, Keys, Rotation
from ansible_collections.freehold.platform.plugins.module_utils.keycloak_operators import Operators
from ansible_collections.freehold.platform.plugins.module_utils.keycloak_second_factor import SecondFactor

DOCUMENTATION = r"""
module: keycloak_realm
short_description: Create or change a realm of Keycloak
description:
  - Waits until Keycloak is ready, compares the realm with the options, and writes the differences. Settings that the
    options do not name stay as they are. It deletes only C(absent_clients), but it removes roles and scopes from a
    client that should not have them.
  - A second run changes nothing. In check mode, it writes nothing.
options:
  url: {description: Address of Keycloak with its path., type: str, required: true}
  ready_url: {description: Address at which Keycloak reports that it is ready., type: str, required: true}
  admin: {description: Client of the realm C(master) that can manage Keycloak., type: str, required: true}
  secret: {description: Its secret., type: str, required: true}
  realm: {description: "The realm, in the format of RealmRepresentation.", type: dict, required: true}
  roles:
    description: Roles of the realm, each with C(name) and C(description).
    type: list
    elements: dict
    default: []
  sign_up_roles: {description: Roles that a new user gets., type: list, elements: str, default: []}
  client_scopes:
    description: Scopes in the format of ClientScopeRepresentation.
    type: list
    elements: dict
    default: []
  clients:
    description: >-
      Clients in the format of ClientRepresentation. C(serviceAccountRoles) has the roles of the client itself. With
      C(ownAudience), its access tokens name it as an audience.
    type: list
    elements: dict
    default: []
  absent_clients:
    description: Clients to delete. With these, the module changes nothing else in the realm.
    type: list
    elements: str
    default: []
  operators: {description: "Role of each operator, by address. Former operators are locked out.", type: dict}
  second_factor_roles:
    description: Users with one of these roles need a one-time password. With an empty list, nobody must set one up.
    type: list
    elements: str
  invited:
    description: Address of an operator. The module then only gives them a password, and returns it as C(temporary).
    type: str
  signing_keys:
    description: >-
      The last rotation of the keys, with its C(name) and C(cache_seconds), and its C(step) while it runs. The module
      then also replaces the keys of this realm and of C(master). With a step, it waits until services have followed.
    type: dict
  previous_secrets:
    description: If the admin client still has one of these, it gets C(secret).
    type: list
    elements: str
  client_secrets: {description: "Secret of each client, by its C(clientId).", type: dict, required: true}
  timeout:
    description: Seconds to wait until Keycloak is ready, and for each of its answers. Answers get at least 30.
    type: int
    default: 300
"""

MIN_ANSWER_SECONDS = 30
AUDIENCE = "freehold-audience"  # the name of a client's mapper
_UNORDERED = {"defaultClientScopes", "optionalClientScopes", "redirectUris", "webOrigins"}

Json = dict[str, Any]


class KeycloakError(Exception):
    """Keycloak refused a request; the message has the request and the answer."""

    @property
    def status(self) -> int | None:
        """Return the status of the answer, if there was one."""
        return self.__cause__.code if isinstance(self.__cause__, HTTPError) else None


def differs(wanted: Json, found: Json) -> bool:
    """Return whether `found` differs from `wanted`. Names that `wanted` does not have are ignored."""
    for name, value in wanted.items():
        other = found.get(name)
        if isinstance(value, dict) and isinstance(other, dict):
            if differs(value, other):
                return True
        elif name in _UNORDERED:
            if set(value) != set(other or []):
                return True
        elif value != other:
            return True
    return False


class Keycloak:
    """A client of Keycloak's admin REST API."""

    def __init__(self, url: str, admin: str, secret: str, seconds: float) -> None:
        self._url, self.seconds = url, seconds
        self._form = {"grant_type": "client_credentials", "client_id": admin, "client_secret": secret}
        self._headers = self._log_in()

    def _log_in(self) -> dict[str, str]:
        answer = self._send("POST", "/realms/master/protocol/openid-connect/token", urlencode(self._form).encode(), {})
        return {"Authorization": f"Bearer {answer['access_token']}", "Content-Type": "application/json"}

    def _send(self, method: str, path: str, data: bytes | None, headers: dict[str, str]) -> Any:  # noqa: ANN401
        # Keycloak requires HTTPS. The edge sets this header for users; on loopback there is no TLS.
        headers = {**headers, "X-Forwarded-Proto": "https"}
        try:
            with open_url(
                self._url + path, method=method, data=data, headers=headers, timeout=self.seconds, use_proxy=False
            ) as answer:
                body = answer.read()
        except HTTPError as error:
            text = error.read().decode(errors="replace")[:300]
            raise KeycloakError(f"{method} {path}: {error.code} {text}") from error
        except TimeoutError as error:
            raise TimeoutError(f"Keycloak did not answer {method} {path} within {self.seconds:g} s.") from error
        return json.loads(body) if body else None

    def _as_admin(self, method: str, path: str, data: bytes | None) -> Any:  # noqa: ANN401
        try:
            return self._send(method, f"/admin/realms{path}", data, self._headers)
        except KeycloakError as error:
            if error.status != HTTPStatus.UNAUTHORIZED:
                raise
        # A token lasts a minute. On a slow machine, the creation of a realm takes longer.
        self._headers = self._log_in()
        return self._send(method, f"/admin/realms{path}", data, self._headers)

    def get(self, path: str) -> Any:  # noqa: ANN401
        """Return the object at a path, or None if there is none."""
        try:
            return self._as_admin("GET", path, None)
        except KeycloakError as error:
            if error.status == HTTPStatus.NOT_FOUND:
                return None
            raise

    def write(self, method: str, path: str, content: object) -> None:
        """Send an object to a path."""
        self._as_admin(method, path, json.dumps(content).encode())

    def use_secret(self, secret: str) -> None:
        """Get further tokens with another secret."""
        self._form["client_secret"] = secret


class Realm:
    """Create or change a realm, step by step."""

    def __init__(self, keycloak: Keycloak, name: str, *, dry: bool) -> None:
        self._keycloak = keycloak
        self._name, self._path = name, f"/{quote(name)}"
        self._dry = dry
        self.done: list[str] = []

    def _change(self, what: str, method: str, path: str, content: object) -> None:
        self.done.append(what)
        if not self._dry:
            self._keycloak.write(method, path, content)

    def _change_below(self, what: str, method: str, path: str, content: object) -> None:
        self._change(what, method, self._path + path, content)

    def _get(self, path: str) -> Any:  # noqa: ANN401
        return self._keycloak.get(self._path + path)

    def settings(self, wanted: Json) -> bool:
        """Create or change the realm itself, and return whether it exists now."""
        found = self._get("")
        if found is None:
            self._change(f"created the realm {wanted['realm']}", "POST", "", wanted)
            return not self._dry
        if differs(wanted, found):
            # Keycloak removes the attributes that an update leaves out.
            attributes = found.get("attributes", {}) | wanted.get("attributes", {})
            self._change(f"changed the realm {wanted['realm']}", "PUT", self._path, wanted | {"attributes": attributes})
        return True

    def roles(self, wanted: list[Json], sign_up: list[str]) -> None:
        """Create or change the roles of the realm, and choose those of new users."""
        found = {role["name"]: role for role in self._get("/roles")}
        for role in wanted:
            name = role["name"]
            if name not in found:
                self._change(f"created the role {name}", "POST", f"{self._path}/roles", role)
            elif differs(role, found[name]):
                self._change(f"changed the role {name}", "PUT", f"{self._path}/roles/{quote(name)}", role)
        default = f"/roles/{quote('default-roles-' + self._path[1:])}/composites"
        ours = {role["name"] for role in wanted}
        has = {role["name"] for role in self._get(default) if role["name"] in ours}
        self._assign("new users", default, has, set(sign_up))

    def _assign(self, whom: str, path: str, has: set[str], wanted: set[str]) -> None:
        for method, names, word in (
            ("POST", wanted - has, "gave roles to"),
            ("DELETE", has - wanted, "removed roles from"),
        ):
            if names:
                roles = [self._get(f"/roles/{quote(name)}") for name in sorted(names)]
                self._change(
                    f"{word} {whom}: {', '.join(sorted(names))}", method, self._path + path, list(filter(None, roles))
                )

    def client_scopes(self, wanted: list[Json]) -> None:
        """Create or change the scopes, and what they add to tokens."""
        found = {scope["name"]: scope for scope in self._get("/client-scopes")}
        for scope in wanted:
            name = scope["name"]
            known = found.get(name)
            if known is None:
                self._change(f"created the scope {name}", "POST", f"{self._path}/client-scopes", scope)
                continue
            mappers = scope["protocolMappers"]
            path = f"{self._path}/client-scopes/{known['id']}"
            if differs({key: value for key, value in scope.items() if key != "protocolMappers"}, known):
                self._change(f"changed the scope {name}", "PUT", path, {**known, **scope, "protocolMappers": None})
            there = {mapper["name"]: mapper for mapper in known.get("protocolMappers", [])}
            for mapper in mappers:
                other = there.get(mapper["name"])
                if other is None:
                    self._change(
                        f"created a mapper of the scope {name}", "POST", f"{path}/protocol-mappers/models", mapper
                    )
                elif differs(mapper, other):
                    at = f"{path}/protocol-mappers/models/{other['id']}"
                    self._change(f"changed a mapper of the scope {name}", "PUT", at, {**other, **mapper})

    def client(self, wanted: Json) -> None:
        """Create or change a client, with its secret, scopes and roles."""
        wanted = dict(wanted)
        roles = wanted.pop("serviceAccountRoles", None)
        has_audience = wanted.pop("ownAudience", False)
        name = wanted["clientId"]
        (known,) = self._get(f"/clients?clientId={quote(name)}") or (None,)
        if known is None:
            self._change(f"created the client {name}", "POST", f"{self._path}/clients", wanted)
            (known,) = self._get(f"/clients?clientId={quote(name)}") or (None,)
        elif differs(wanted, known):
            self._change(
                f"changed the client {name}", "PUT", f"{self._path}/clients/{known['id']}", {**known, **wanted}
            )
            self._scopes(name, known, wanted)
        if known:
            self._audience(known, is_wanted=has_audience)
        if known and roles is not None:
            user = self._get(f"/clients/{known['id']}/service-account-user")["id"]
            path = f"/users/{user}/role-mappings/realm"
            has = {role["name"] for role in self._get(path)}
            self._assign(f"the client {name}", path, has, set(roles))

    def _audience(self, client: Json, *, is_wanted: bool) -> None:
        name, path = client["clientId"], f"{self._path}/clients/{client['id']}/protocol-mappers/models"
        config = {"included.custom.audience": name, "access.token.claim": "true", "introspection.token.claim": "true"}
        mapper = {"name": AUDIENCE, "protocol": "openid-connect", "protocolMapper": "oidc-audience-mapper"}
        found = next((one for one in client.get("protocolMappers", []) if one["name"] == AUDIENCE), None)
        if is_wanted and not found:
            self._change(f"gave the client {name} its own audience", "POST", path, mapper | {"config": config})
        elif found and not is_wanted:
            self._change(f"removed the audience of the client {name}", "DELETE", f"{path}/{found['id']}", {})

    def second_factor(self) -> SecondFactor:
        """Return the flow that asks for one-time passwords."""
        return SecondFactor(self._get, self._change_below)

    def operators(self) -> Operators:
        """Return the logins of the operators."""
        return Operators(self._get, self._change_below)

    def keys(self) -> Keys:
        """Return the keys for tokens."""
        return Keys(self._name, self._get, self._change_below)

    def delete_client(self, name: str) -> None:
        """Delete a client, if there is one."""
        for known in self._get(f"/clients?clientId={quote(name)}") or []:
            self._change(f"deleted the client {name}", "DELETE", f"{self._path}/clients/{known['id']}", {})

    def secret(self, name: str, secret: str) -> None:
        """Change only the secret of a client."""
        (known,) = self._get(f"/clients?clientId={quote(name)}")
        path = f"{self._path}/clients/{known['id']}"
        self._change(f"changed the secret of the client {name}", "PUT", path, {**known, "secret": secret})

    def _scopes(self, name: str, known: Json, wanted: Json) -> None:
        # Keycloak ignores scopes in an update of a client. Each must be added or removed by a request of its own.
        identifiers = {scope["name"]: scope["id"] for scope in self._get("/client-scopes")}
        for kind, key in (("default", "defaultClientScopes"), ("optional", "optionalClientScopes")):
            has, should = set(known.get(key, [])), set(wanted.get(key, []))
            for method, names in (("PUT", should - has), ("DELETE", has - should)):
                for scope in sorted(names):
                    path = f"{self._path}/clients/{known['id']}/{kind}-client-scopes/{identifiers[scope]}"
                    self._change(f"changed the scopes of the client {name}", method, path, {})


def log_in(asked: Json) -> tuple[Keycloak, bool]:
    """Return a client of the API, and whether it had to use a previous secret.

    Raises:
        KeycloakError: no secret is accepted.
    """
    seconds = max(asked["timeout"], MIN_ANSWER_SECONDS)
    try:
        return Keycloak(asked["url"], asked["admin"], asked["secret"], seconds), False
    except KeycloakError:
        for secret in asked["previous_secrets"]:
            with suppress(KeycloakError):
                return Keycloak(asked["url"], asked["admin"], secret, seconds), True
        raise


def wait_until_ready(url: str, seconds: int) -> None:
    """Wait until Keycloak reports that it is ready.

    Raises:
        TimeoutError: it was not ready in time.
    """
    try:
        retried(lambda: open_url(url, timeout=5, use_proxy=False).close(), seconds, 0.5, despite=OSError)
    except OSError as error:
        raise TimeoutError(f"Keycloak is not ready after {seconds} s ({error}).") from error


def run(module: AnsibleModule, fail: Callable[..., None]) -> None:
    """Wait for Keycloak, and create or change the realm."""
    asked = module.params
    try:
        wait_until_ready(asked["ready_url"], asked["timeout"])
        keycloak, is_outdated = log_in(asked)
        master = Realm(keycloak, "master", dry=module.check_mode)
        if is_outdated:
            master.secret(asked["admin"], asked["secret"])
            if not module.check_mode:
                keycloak.use_secret(asked["secret"])
        realm = Realm(keycloak, asked["realm"]["realm"], dry=module.check_mode)
        if asked["invited"]:
            module.exit_json(changed=True, temporary=realm.operators().invite(asked["invited"]))
        for name in asked["absent_clients"]:
            realm.delete_client(name)
        if not asked["absent_clients"] and realm.settings(asked["realm"]):
            realm.roles(asked["roles"], asked["sign_up_roles"])
            realm.client_scopes(asked["client_scopes"])
            for client in asked["clients"]:
                realm.client({**client, "secret": asked["client_secrets"][client["clientId"]]})
            if asked["second_factor_roles"] is not None:
                realm.second_factor().apply(asked["second_factor_roles"])
            if asked["operators"] is not None:
                realm.operators().apply(asked["operators"])
        if keys := asked["signing_keys"]:
            # In check mode, the realm may not exist yet.
            others = [one for one in (realm.keys(),) if one.get("")]
            rotation = Rotation(master.keys(), others, keys["name"], keys["cache_seconds"])
            rotation.advance(keys["step"] or STEPS[-1], wait=bool(keys["step"]) and not module.check_mode)
    except TimeoutError as error:
        advice = "try again" if asked["invited"] else "raise keycloak_start_seconds"
        fail(msg=f"{error} `freehold logs keycloak` shows why. If it only needs more time, {advice}.")
    except (KeycloakError, OSError, ValueError) as error:
        fail(msg=str(error))
    else:
        module.exit_json(changed=bool(master.done + realm.done), done=master.done + realm.done)


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        {
            "url": {"type": "str", "required": True},
            "ready_url": {"type": "str", "required": True},
            "admin": {"type": "str", "required": True},
            "secret": {"type": "str", "required": True, "no_log": True},
            "previous_secrets": {"type": "list", "elements": "str", "default": [], "no_log": True},
            "realm": {"type": "dict", "required": True},
            "roles": {"type": "list", "elements": "dict", "default": []},
            "sign_up_roles": {"type": "list", "elements": "str", "default": []},
            "client_scopes": {"type": "list", "elements": "dict", "default": []},
            "clients": {"type": "list", "elements": "dict", "default": []},
            "absent_clients": {"type": "list", "elements": "str", "default": []},
            "operators": {"type": "dict"},
            "second_factor_roles": {"type": "list", "elements": "str"},
            "invited": {"type": "str"},
            "signing_keys": {
                "type": "dict",
                "options": {
                    "name": {"type": "str", "required": True},
                    "step": {"type": "str", "default": "", "choices": ["", *STEPS]},
                    "cache_seconds": {"type": "int", "required": True},
                },
            },
            "client_secrets": {"type": "dict", "default": {}, "no_log": True},
            "timeout": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    run(module, module.fail_json)


if __name__ == "__main__":
    main()
