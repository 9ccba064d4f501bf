#!/usr/bin/python
"""Create buckets in Swift, and set their quotas and readers."""

from __future__ import annotations

import http.client
import json
from collections.abc import Iterator
from contextlib import closing
from typing import Any
from urllib.parse import quote

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import attempts

DOCUMENTATION = r"""
module: swift_buckets
short_description: Create buckets in Swift, and set their quotas and readers
description:
  - Each bucket is in an account of the same name, which has the quota. The module deletes only those in C(absent).
options:
  server: {description: Address and port of Swift's proxy server on loopback., type: str, required: true}
  key: {description: Key of the administrator., type: str, required: true}
  buckets:
    description: "Buckets: C(name), C(quota_mb), C(max_objects), C(public)."
    type: list
    elements: dict
    required: true
  absent: {description: Names of buckets to delete with all their objects., type: list, elements: str, default: []}
"""

RETURN = r"""
did: {description: The changes in words., type: list, returned: always}
"""

# Hosts that have just started need a moment to find each other.
PATIENCE_SECONDS = 60


class Swift:
    """Swift's own API, as the administrator."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._body = b""
        login = {"X-Auth-User": "admin:freehold", "X-Auth-Key": module.params["key"]}
        self._token = {"X-Auth-Token": self._ask("GET", "/auth/v1.0", login).getheader("X-Auth-Token", "")}
        self.did: list[str] = []

    def _ask(self, method: str, path: str, headers: dict[str, str]) -> http.client.HTTPResponse:
        for _ in attempts(PATIENCE_SECONDS, 1):
            with closing(http.client.HTTPConnection(self._module.params["server"], timeout=60)) as line:
                line.request(method, path, headers=headers)
                answer = line.getresponse()
                self._body = answer.read()
            if answer.status < 300 or (method in ("HEAD", "DELETE") and answer.status == 404):
                return answer
        raise OSError(f"{method} {path} was answered with {answer.status} {answer.reason}")

    def _set(self, method: str, path: str, header: str, value: str) -> None:
        found = self._ask("HEAD", path, self._token)
        if found.status == 404 or found.getheader(header, "") != value:
            self.did.append(f"{path}: {header} is {value or 'empty'}")
            if not self._module.check_mode:
                self._ask(method, path, self._token | {header: value})

    def ensure(self, bucket: dict[str, Any]) -> None:
        """Create or update a bucket."""
        account = f"/v1/AUTH_{bucket['name']}"
        # The second container has the parts of multipart uploads.
        for name in (bucket["name"], f"{bucket['name']}+segments"):
            self._set("PUT", f"{account}/{name}", "X-Container-Read", ".r:*" if bucket["public"] else "")
        self._set("POST", account, "X-Account-Quota-Bytes", str(bucket["quota_mb"] << 20 or ""))
        self._set("POST", account, "X-Account-Quota-Count", str(bucket["max_objects"] or ""))

    def _below(self, path: str) -> Iterator[str]:
        """Yield the paths of the containers of an account, or of the objects of a container."""
        last = ""
        while self._ask("HEAD", path, self._token).status != 404:
            self._ask("GET", f"{path}?format=json&marker={last}", self._token)
            names = [quote(one["name"], safe="") for one in json.loads(self._body or "[]")]
            if not names:
                return
            yield from (f"{path}/{name}" for name in names)
            last = names[-1]

    def delete(self, name: str) -> None:
        """Delete all objects of a bucket. Its empty account stays: Swift would block the name of a deleted one."""
        for container in self._below(f"/v1/AUTH_{name}"):
            self.did.append(f"{container}: deleted")
            if not self._module.check_mode:
                for path in self._below(container):
                    self._ask("DELETE", path, self._token)
                self._ask("DELETE", container, self._token)


def main() -> None:
    """Run the module."""
    bucket = {
        "name": {"type": "str", "required": True},
        "quota_mb": {"type": "int", "default": 0},
        "max_objects": {"type": "int", "default": 0},
        "public": {"type": "bool", "default": False},
    }
    module = AnsibleModule(
        argument_spec={
            "server": {"type": "str", "required": True},
            "key": {"type": "str", "required": True, "no_log": True},
            "buckets": {"type": "list", "elements": "dict", "required": True, "options": bucket},
            "absent": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    try:
        swift = Swift(module)
        for wanted in module.params["buckets"]:
            swift.ensure(wanted)
        for name in module.params["absent"]:
            swift.delete(name)
    except (OSError, http.client.HTTPException) as error:
        module.fail_json(msg=f"Swift: {error}. Look at `sudo journalctl -u swift -u swift-gateway` on the data hosts.")
    module.exit_json(changed=bool(swift.did), did=swift.did)


if __name__ == "__main__":
    main()
