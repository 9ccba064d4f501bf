#!/usr/bin/python
"""Delete the keys of one user from the shared Valkey clusters."""

from __future__ import annotations

from collections.abc import Iterator
from fnmatch import fnmatchcase

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.valkey.spread import (
    LOGIN,
    PATIENT_SECONDS,
    Connection,
    Login,
    ValkeyError,
)

DOCUMENTATION = r"""
module: valkey_keys
short_description: Delete the keys with a prefix from this host's primaries
extends_documentation_fragment: [freehold.platform.valkey_login]
options:
  prefix: {description: Start of the keys. It must have no wildcards., type: str, required: true}
  kept: {description: Patterns of keys that stay., type: list, elements: str, required: true}
  address: {description: Address of this host., type: str, required: true}
  ports: {description: Ports of its instances., type: list, elements: int, required: true}
"""


def _keys(connection: Connection, prefix: str) -> Iterator[str]:
    cursor = "0"
    while True:
        reply = connection.call("SCAN", cursor, "MATCH", f"{prefix}*", "COUNT", 1000)
        if not isinstance(reply, list) or not isinstance(reply[1], list):
            raise ValkeyError(f"SCAN was answered with {reply}")
        yield from map(str, reply[1])
        if (cursor := str(reply[0])) == "0":
            return


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "prefix": {"type": "str", "required": True},
            "kept": {"type": "list", "elements": "str", "required": True},
            "address": {"type": "str", "required": True},
            "ports": {"type": "list", "elements": "int", "required": True},
            **LOGIN,
        }
    )
    login = Login.of(module.params)
    # Valkey writes [^a] where Python writes [!a].
    kept, deleted = [pattern.replace("[^", "[!") for pattern in module.params["kept"]], 0
    try:
        for port in module.params["ports"]:
            with Connection(module.params["address"], port, login, timeout=PATIENT_SECONDS) as connection:
                if connection.info("replication")["role"] != "master":
                    continue
                for key in _keys(connection, module.params["prefix"]):
                    if not any(fnmatchcase(key, pattern) for pattern in kept):
                        connection.call("UNLINK", key)
                        deleted += 1
    except ValkeyError as error:
        module.fail_json(msg=str(error), changed=bool(deleted))
    module.exit_json(changed=bool(deleted), deleted=deleted)


if __name__ == "__main__":
    main()
