"""Enable systemd units for the next boot, without the reloads of `systemctl enable`.

That command makes systemd read all units again, and three times for a package that also has an init script. A boot
reads the links anyway.
"""

from __future__ import annotations

from ansible.module_utils.basic import AnsibleModule


def enable(module: AnsibleModule, *units: str) -> None:
    """Create the links of the units. A running unit that wants one of them does not learn of it."""
    # With --root, systemctl creates the links itself. systemd ignores an init script that has a unit of the same name.
    command = ["systemctl", "--root=/", "enable", "--", *units]
    module.run_command(command, check_rc=True, environ_update={"SYSTEMCTL_SKIP_SYSV": "1"})
