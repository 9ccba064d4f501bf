#!/usr/bin/python
"""Change files that Ansible's login depends on, with a timer that restores them. The action plugin calls this."""

from __future__ import annotations

import base64
import math
import os
import shlex
import shutil
import stat
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent import files
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import succeeds
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import wait_while
from ansible_collections.freehold.platform.plugins.module_utils.login import login

DOCUMENTATION = r"""
module: guarded_files
short_description: Change files that Ansible's login depends on; the host restores them unless Ansible logs in again
description:
  - A change to the firewall or the SSH server can lock Ansible out. So the host applies it with a systemd timer that
    restores the previous files after C(seconds). Then Ansible opens a new connection, and only that stops the timer.
  - If some hosts are reached through others, run the C(steps) as separate tasks. Then Ansible reconnects to every host
    before any host keeps its change. Set C(any_errors_fatal) in the play.
options:
  name:
    description: Name of the change. Its timer is the unit C(freehold-restore-NAME).
    type: str
    required: true
  steps:
    description: >-
      C(apply) changes the files and starts the timer. C(connect) logs in again and restarts the timer with its full
      time. C(keep) stops the timer.
    type: list
    elements: str
    choices: [apply, connect, keep]
    default: [apply, connect, keep]
  files:
    description: >-
      Files to change, each with C(dest) and C(src), a template of the role. Optional are C(mode) (default 0644) and
      C(validate), a command in which %s is the new file.
    type: list
    elements: dict
  apply:
    description: Shell command that activates the files, also after they were restored.
    type: str
  withdraw:
    description: Shell command that runs instead of C(apply) if there were no previous files to restore.
    type: str
  in_force:
    description: >-
      Shell command that fails if the files exist but are not active. Then the module applies them again, and does not
      restore them after a failure.
    type: str
  kept:
    description: Shell command that runs after the change is kept.
    type: str
  seconds:
    description: How long the host waits for the next connection before it restores the previous files.
    type: int
    default: 30
  advice:
    description: Advice for the case that Ansible is locked out. It is the end of the error message.
    type: str
"""

RETURN = r"""
login:
  description: How Ansible reached the host before the change, as C(user), C(address) and C(port). Empty without SSH.
  returned: when the files changed
  type: dict
"""

HOME = "/etc/freehold/guarded"
POLL_SECONDS = 0.1


class Change:
    """A change to files of a host, which is kept only after a new connection."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._parameters: dict[str, Any] = module.params
        self._files: list[dict[str, Any]] = [
            {**file, "content": base64.b64decode(file["content"]), "mode": int(file["mode"], 8)}
            for file in module.params["files"]
        ]
        # This folder has the previous files and the script that restores them. It exists until the change is kept or
        # restored.
        self._previous = f"{HOME}/{module.params['name']}"
        self._unit = f"freehold-restore-{module.params['name']}"

    def apply(self) -> dict[str, Any]:
        """Activate the files and start the timer; return the changes."""
        in_force = self._succeeds(self._parameters["in_force"])
        changed = [file for file in self._files if self._differs(file)]
        if not changed and in_force and not os.path.exists(self._previous):
            return {"changed": False}
        diffs = [files.diff(file["dest"], self._read(file["dest"]), file["content"]) for file in changed]
        result = {"changed": True, "diff": diffs}
        if self._module.check_mode:
            return result
        new = {file["dest"]: self._written(file) for file in self._files}
        self._stop_timer()
        if not os.path.exists(self._previous):
            self._save(in_force=in_force)
        self._start_timer()
        for dest, temporary in new.items():
            os.replace(temporary, dest)
        code, out, error = self._shell(self._parameters["apply"])
        if code:
            self._stop_timer()
            self._shell(f"{self._previous}/restore")
            command, reason = self._parameters["apply"], (error or out).strip()
            self._module.fail_json(msg=f"`{command}` failed, and the host restored the previous files: {reason}")
        return {**result, "login": login()}

    def prolong(self) -> None:
        """Restart the timer with its full time, if it still runs."""
        if os.path.exists(self._previous):
            self._stop_timer()
        if os.path.exists(self._previous):
            self._start_timer()

    def keep(self) -> None:
        """Stop the timer for good."""
        self._stop_timer()
        if not os.path.exists(self._previous):
            self._module.fail_json(
                msg=f"No new connection reached the host within {self._parameters['seconds']} s, so it restored the "
                f"previous files. {self._parameters['advice']}"
            )
        shutil.rmtree(self._previous)
        if self._parameters["kept"]:
            code, out, error = self._shell(self._parameters["kept"])
            if code:
                self._module.fail_json(msg=f"`{self._parameters['kept']}` failed: {(error or out).strip()}")

    def _shell(self, command: str) -> tuple[int, str, str]:
        code, out, error = self._module.run_command(["/bin/sh", "-c", command])
        return int(code), str(out), str(error)

    def _succeeds(self, command: str) -> bool:
        return not command or self._shell(command)[0] == 0

    @staticmethod
    def _read(path: str) -> bytes | None:
        try:
            with open(path, "rb") as file:
                return file.read()
        except FileNotFoundError:
            return None

    def _differs(self, file: dict[str, Any]) -> bool:
        return bool(
            self._read(file["dest"]) != file["content"] or stat.S_IMODE(os.stat(file["dest"]).st_mode) != file["mode"]
        )

    def _written(self, file: dict[str, Any]) -> str:
        """Write the new file next to the old one and return its path; fail if it is not valid."""
        temporary = files.staged(file["dest"], file["content"], file["mode"])
        code, out, error = self._shell((file["validate"] or "true").replace("%s", temporary))
        if code:
            os.unlink(temporary)
            reason = f"`{file['validate']}` refuses it: {(error or out).strip()}"
            self._module.fail_json(msg=f"{file['dest']} was not changed, {reason}")
        return temporary

    def _save(self, *, in_force: bool) -> None:
        """Save the previous files, with the script that restores them."""
        files.make_folder(HOME)
        folder = f"{self._previous}.new"
        shutil.rmtree(folder, ignore_errors=True)
        os.mkdir(folder, 0o700)
        restored = f"{self._previous}.restored"
        # The first process that moves this folder decides: the timer restores the files, or the change is kept.
        script = ["#!/bin/sh", f"rm -rf {restored}", f"mv {self._previous} {restored} || exit 0"]
        command = self._parameters["withdraw"] or self._parameters["apply"]
        for number, file in enumerate(self._files):
            dest = shlex.quote(file["dest"])
            if in_force and os.path.exists(file["dest"]):
                shutil.copy2(file["dest"], f"{folder}/{number}")
                script.append(f"cp --preserve {restored}/{number} {dest}.restored && mv {dest}.restored {dest}")
                command = self._parameters["apply"]
            else:
                script.append(f"rm -f {dest}")
        files.write(f"{folder}/restore", "\n".join([*script, command, f"rm -rf {restored}", ""]), 0o700)
        os.rename(folder, self._previous)

    def _start_timer(self) -> None:
        options = [f"--unit={self._unit}", f"--on-active={self._parameters['seconds']}", "--collect"]
        command = ["systemd-run", *options, "--timer-property=AccuracySec=100ms", f"{self._previous}/restore"]
        self._module.run_command(command, check_rc=True)

    def _stop_timer(self) -> None:
        """Stop the timer. If it has just elapsed, wait until the previous files are restored."""
        self._module.run_command(["systemctl", "stop", f"{self._unit}.timer"])  # fails if the timer has elapsed
        wait_while(lambda: succeeds("systemctl", "is-active", f"{self._unit}.service"), math.inf, POLL_SECONDS)


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "step": {"type": "str", "choices": ["apply", "connect", "keep"], "required": True},
            "files": {"type": "list", "elements": "dict", "default": []},
            "apply": {"type": "str", "default": ""},
            "withdraw": {"type": "str", "default": ""},
            "in_force": {"type": "str", "default": ""},
            "kept": {"type": "str", "default": ""},
            "seconds": {"type": "int", "default": 30},
            "advice": {"type": "str", "default": ""},
        },
        supports_check_mode=True,
    )
    change = Change(module)
    if module.params["step"] == "apply":
        module.exit_json(**change.apply())
    if module.params["step"] == "keep":
        change.keep()
        module.exit_json(changed=True)
    change.prolong()
    module.exit_json(changed=False)


if __name__ == "__main__":
    main()
