#!/usr/bin/python
"""Create buckets in Swift, and set their quotas and readers."""

from __future__ import annotations

import http.client
import time
from contextlib import closing
from typing import Any

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = r"""
module: swift_buckets
short_description: Create buckets in Swift, and set their quotas and readers
description:
  - Each bucket is in an account of the same name, which has the quota. The module never deletes a bucket.
options:
  server: {description: Address and port of Swift's proxy server on loopback., type: str, required: true}
  key: {description: Key of the administrator., type: str, required: true}
  buckets: {description: "Buckets: C(name), C(quota_mb), C(public).", type: list, elements: dict, required: true}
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
        self._until = time.monotonic() + PATIENCE_SECONDS
        login = {"X-Auth-User": "admin:freehold", "X-Auth-Key": module.params["key"]}
        self._token = {"X-Auth-Token": self._ask("GET", "/auth/v1.0", login).getheader("X-Auth-Token", "")}
        self.did: list[str] = []

    def _ask(self, method: str, path: str, headers: dict[str, str]) -> http.client.HTTPResponse:
        while True:
            with closing(http.client.HTTPConnection(self._module.params["server"], timeout=60)) as line:
                line.request(method, path, headers=headers)
                answer = line.getresponse()
            if answer.status < 300 or (method, answer.status) == ("HEAD", 404):
                return answer
            if time.monotonic() > self._until:
                raise OSError(f"{method} {path} was answered with {answer.status} {answer.reason}")
            time.sleep(1)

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


def main() -> None:
    """Run the module."""
    bucket = {
        "name": {"type": "str", "required": True},
        "quota_mb": {"type": "int", "default": 0},
        "public": {"type": "bool", "default": False},
    }
    module = AnsibleModule(
        argument_spec={
            "server": {"type": "str", "required": True},
            "key": {"type": "str", "required": True, "no_log": True},
            "buckets": {"type": "list", "elements": "dict", "required": True, "options": bucket},
        },
        supports_check_mode=True,
    )
    try:
        swift = Swift(module)
        for wanted in module.params["buckets"]:
            swift.ensure(wanted)
    except (OSError, http.client.HTTPException) as error:
        module.fail_json(msg=f"Swift: {error}. Look at `journalctl -u swift -u swift-gateway` on the data hosts.")
    module.exit_json(changed=bool(swift.did), did=swift.did)


if __name__ == "__main__":
    main()
