#!/usr/bin/python
"""Start systemd units, and enable them for the next boot."""

from __future__ import annotations

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.systemd_units import enable

DOCUMENTATION = r"""
module: units
short_description: Start and enable systemd units in one task
description:
  - Unlike M(ansible.builtin.systemd_service), it takes a list, and does not make systemd read all units again.
    C(config_files) has done that if a unit's file has changed.
options:
  names:
    description: Units that a boot starts, in the order in which they start here. The suffix C(.service) is optional.
    type: list
    elements: str
    required: true
  state:
    description: Whether a running unit is left alone, or restarted.
    type: str
    choices: [started, restarted]
    default: started
"""

RETURN = r"""
enabled:
  description: The units that were not enabled before.
  returned: always
  type: list
started:
  description: The units that were started or restarted.
  returned: always
  type: list
before:
  description: The C(ActiveState) that each unit had, by its name.
  returned: always
  type: dict
"""

# `static` units have no links.
ENABLED = ("enabled", "static")
RUNNING = ("active", "activating", "reloading")


def _states(module: AnsibleModule, question: str, names: list[str]) -> dict[str, str]:
    """Return systemctl's answer for each unit."""
    if not names:
        return {}
    _, out, error = module.run_command(["systemctl", question, "--", *names])
    if len(out.split()) != len(names):
        module.fail_json(msg=f"`systemctl {question}` failed for {', '.join(names)}: {error.strip()}")
    return dict(zip(names, out.split(), strict=True))


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "names": {"type": "list", "elements": "str", "required": True},
            "state": {"type": "str", "choices": ["started", "restarted"], "default": "started"},
        },
        supports_check_mode=True,
    )
    names, restart = list(dict.fromkeys(module.params["names"])), module.params["state"] == "restarted"
    files = _states(module, "is-enabled", names)
    if unusable := [f"{name} is {state}" for name, state in files.items() if state.startswith(("not-found", "masked"))]:
        module.fail_json(msg=f"systemd cannot start these units: {', '.join(unusable)}")
    before = _states(module, "is-active", names)
    enabled = [name for name in names if files[name] not in ENABLED]
    started = [name for name in names if restart or before[name] not in RUNNING]
    try:
        if enabled and not module.check_mode:
            enable(*enabled)
    except OSError as error:
        module.fail_json(msg=str(error))
    for name in [] if module.check_mode else started:
        code, _, reason = module.run_command(["systemctl", "restart" if restart else "start", "--", name])
        if code:
            module.fail_json(msg=f"{name} did not start: {reason.strip()}")
    module.exit_json(changed=bool(enabled or started), enabled=enabled, started=started, before=before)


if __name__ == "__main__":
    main()
