#!/usr/bin/python
"""Apply the settings, users and certificates in the files of Valkey instances while they run."""

from __future__ import annotations

import ssl
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.valkey.spread import (
    LOGIN,
    PATIENT_SECONDS,
    Connection,
    Login,
    ValkeyError,
)
from ansible_collections.freehold.platform.plugins.module_utils.hidden import hide_only_passwords

DOCUMENTATION = r"""
module: valkey_settings
short_description: Apply changed settings, users and certificates to running Valkey instances
extends_documentation_fragment: [freehold.platform.valkey_login]
options:
  instances:
    description: Instances of this host, each with C(unit), C(address), C(port) and C(settings).
    type: list
    elements: dict
    required: true
"""

EXAMPLES = r"""
- name: Apply the settings of Valkey
  valkey_settings:
    instances: "{{ __valkey_runtime }}"
    user: admin
    password: "{{ valkey_admin_password }}"
    ca_file: "{{ topology_ca_file }}"
"""

RETURN = r"""
applied:
  description: Names of the changed settings, by instance.
  returned: always
  type: dict
restart:
  description: Units with a changed setting that only a restart applies.
  returned: always
  type: list
"""


def _apply(instance: dict[str, Any], login: Login, *, check: bool) -> tuple[list[str], bool]:
    """Return the names of the settings that were changed, or would be, and whether a restart is needed."""
    applied, restart = [], False
    settings = {name: str(value) for name, value in instance["settings"].items()}
    with Connection(instance["address"], instance["port"], login, timeout=PATIENT_SECONDS) as connection:
        if not check:
            before = connection.call("ACL", "LIST")
            connection.call("ACL", "LOAD")
            if connection.call("ACL", "LIST") != before:
                applied.append("users")
        for name, value in settings.items():
            answer = connection.call("CONFIG", "GET", name)
            present = answer[1] if isinstance(answer, list) and len(answer) > 1 else None
            if present == value:
                continue
            applied.append(name)
            if check:
                continue
            try:
                connection.call("CONFIG", "SET", name, value)
            except ValkeyError as error:
                if "immutable" not in str(error) and "protected" not in str(error):
                    raise
                restart = True
        with open(settings["tls-cert-file"], encoding="ascii") as file:
            wanted = ssl.PEM_cert_to_DER_cert(file.read())
        if connection.certificate() != wanted:
            applied.append("certificate")
            if not check:
                files = ("tls-cert-file", "tls-key-file", "tls-ca-cert-file")
                connection.call("CONFIG", "SET", *(word for name in files for word in (name, settings[name])))
    return applied, restart


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "instances": {"type": "list", "elements": "dict", "required": True, "no_log": True},
            **LOGIN,
        },
        supports_check_mode=True,
    )
    hide_only_passwords(module)
    login = Login.of(module.params)
    applied: dict[str, list[str]] = {}
    restart: list[str] = []
    for instance in module.params["instances"]:
        try:
            names, needs_restart = _apply(instance, login, check=module.check_mode)
        except (ValkeyError, OSError) as error:
            if module.check_mode:
                continue
            module.fail_json(msg=f"{instance['unit']}: {error}", applied=applied, restart=restart)
        if names:
            applied[instance["unit"]] = names
        if needs_restart:
            restart.append(instance["unit"])
    module.exit_json(changed=bool(applied), applied=applied, restart=restart)


if __name__ == "__main__":
    main()
