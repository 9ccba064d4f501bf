#!/usr/bin/python
"""Update the packages of a host while the platform's services on it are stopped, and start them again."""

from __future__ import annotations

import contextlib
import json
import math
import os
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent import files
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.host.updates import (
    REBOOT,
    RESTART,
    UNFINISHED,
    pending,
    restart_reasons,
)
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import run
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import attempts, wait_while

DOCUMENTATION = r"""
module: host_update
short_description: The steps of an update that do not depend on the parts of a host
description:
  - C(looked) downloads apt's lists, also in check mode, and returns what waits. It records a C(request) on the host,
    so that a later run continues with the hosts that have not restarted yet.
  - C(prepared) downloads the packages, and records which of C(units) run. From then on the update counts as unfinished.
  - C(installed) stops these units and installs the packages. They cannot start a stopped service meanwhile. apt runs in
    a unit of its own, so a lost connection does not interrupt it. Changed configuration files are kept.
  - C(started) completes an interrupted installation, and starts the recorded units.
  - C(finished) fails unless they all run, and removes the record.
options:
  state: {type: str, choices: [looked, prepared, installed, started, finished], required: true}
  request: {description: What to do even if no update needs it., type: str, choices: ["", restart, reboot]}
  install: {description: Whether to look for packages., type: bool, default: true}
  drain: {description: Whether the host stays out of service afterwards., type: bool, default: false}
  packages: {description: Version of each package to install., type: dict}
  units:
    description: Patterns of units, in lists. The units of a list are stopped together, one list after the other.
    type: list
    elements: list
"""

RETURN = r"""
packages: {description: "Pending packages, each with C(installed), C(version), C(security).", type: dict}
versions: {description: Installed versions of the packages that depend on those of other hosts., type: dict}
reasons: {description: Why the host must restart. After C(installed), why it must reboot., type: list}
unfinished: {description: Whether an earlier update of this host was interrupted., type: bool}
drained: {description: Whether an operator has taken this host out of service., type: bool}
"""

INSTALLATION = "freehold-update.service"
# Exists from a drain until the host is back.
DRAINED = Path(UNFINISHED).with_name("drained")
METRICS = "host-updates.service"
LOCK_SECONDS = 900
APT = ["apt-get", "--yes", "--quiet", f"--option=DPkg::Lock::Timeout={LOCK_SECONDS}"]
KEEP_FILES = ["--force-confdef", "--force-confold"]
# needrestart would restart services while the packages are installed.
QUIET = ["DEBIAN_FRONTEND=noninteractive", "APT_LISTCHANGES_FRONTEND=none", "NEEDRESTART_SUSPEND=1"]


class Host:
    """The steps of an update on this host."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._parameters: dict[str, Any] = module.params
        wanted = [f"{name}={version}" for name, version in sorted(module.params["packages"].items())]
        self._install = [*APT, "install", "--only-upgrade", "--no-remove", "--no-install-recommends", *wanted]

    def looked(self) -> dict[str, Any]:
        """Return what waits on this host."""
        if self._parameters["install"]:
            self._download_lists()
        request = self._parameters["request"]
        if request and not self._module.check_mode:
            Path(REBOOT if request == "reboot" else RESTART).touch()
        shown = self._module.run_command(["dpkg-query", "--show", "patroni"])[1]
        return {
            "packages": pending() if self._parameters["install"] else {},
            "versions": dict(line.split() for line in shown.splitlines() if len(line.split()) == 2),
            "reasons": list(dict.fromkeys(restart_reasons() + [f"a {request} was requested"] * bool(request))),
            "unfinished": os.path.exists(UNFINISHED),
            "drained": DRAINED.exists(),
        }

    def _download_lists(self) -> None:
        """Download apt's lists. Old ones would hide updates, so a source that does not answer is an error."""
        command = ["nice", "-n", "19", *APT, "--error-on=any", "update"]
        for _ in attempts(LOCK_SECONDS, 5):
            code, _, err = self._module.run_command(command, environ_update={"LC_ALL": "C"})
            if not code:
                return
            # apt waits for the lock of dpkg, but not for that of its lists.
            if "Could not get lock" not in err:
                break
        raise OSError(f"apt-get update: {err.strip()}")

    def prepared(self) -> dict[str, Any]:
        """Download the packages, and record the units that run."""
        if self._parameters["packages"]:
            run("nice", "-n", "19", *self._install, "--download-only")
        running = [self._running(patterns) for patterns in self._parameters["units"]]
        if units := [unit for stage in running for unit in stage]:
            # These stop with them, and do not always start with them.
            tied = run("systemctl", "show", "--value", "--property=ConsistsOf,BoundBy,RequiredBy", *units)
            running.append(self._running(sorted(set(tied.split()) - set(units)), "active"))
        os.makedirs(os.path.dirname(UNFINISHED), exist_ok=True)
        files.replace(UNFINISHED, json.dumps(running))
        if self._parameters["drain"]:
            DRAINED.touch()
        return {"changed": True}

    def installed(self) -> dict[str, Any]:
        """Stop the units and install the packages; return why a reboot is needed."""
        for patterns in self._parameters["units"]:
            # By pattern, because the number of replicas may have changed since the record.
            if units := self._running(patterns):
                run("systemctl", "stop", *units)
        if self._parameters["packages"]:
            self._mask("mask")
            self._detached(*self._install, *(f"--option=Dpkg::Options::={option}" for option in KEEP_FILES))
        Path(RESTART).unlink(missing_ok=True)
        return {"changed": True, "reasons": restart_reasons()}

    def started(self) -> dict[str, Any]:
        """Complete the installation, and start the units."""
        wait_while(lambda: self._running([INSTALLATION]), math.inf, 1)
        try:
            if run("dpkg", "--audit") or os.listdir("/var/lib/dpkg/updates"):
                self._mask("mask")
                self._detached("dpkg", *KEEP_FILES, "--configure", "--pending")
        finally:
            # Even with a broken package, the host is of more use with its other parts running.
            self._mask("unmask")
            if units := self._recorded():
                self._module.run_command(["systemctl", "reset-failed", *units])
                run("systemctl", "start", *units)
        return {"changed": True}

    def finished(self) -> dict[str, Any]:
        """Remove the record if all units run. Replicas are left out, since their number follows the load."""
        wanted = [unit for unit in self._recorded() if not unit.startswith("svc-")]
        if missing := sorted(set(wanted) - set(self._running(wanted, "active"))):
            raise OSError(f"{', '.join(missing)} ran before the update, and does not now. See: systemctl status UNIT")
        DRAINED.unlink(missing_ok=True)
        Path(UNFINISHED).unlink(missing_ok=True)
        self._module.run_command(["systemctl", "start", "--no-block", METRICS])
        return {"changed": True}

    def _recorded(self) -> list[str]:
        with contextlib.suppress(FileNotFoundError), open(UNFINISHED, encoding="utf-8") as file:
            return [unit for units in json.load(file) for unit in units]
        return []

    def _running(self, patterns: list[str], states: str = "active,activating,reloading") -> list[str]:
        if not patterns:
            return []
        listed = run("systemctl", "list-units", f"--state={states}", "--output=json", *patterns)
        return [line["unit"] for line in json.loads(listed)]

    def _mask(self, verb: str) -> None:
        """Keep the scripts of packages from starting the recorded units, or allow it again. A boot allows it, too."""
        if units := [unit for unit in self._recorded() if unit.endswith(".service") and "@" not in unit]:
            run("systemctl", verb, "--runtime", "--quiet", *units)

    def _detached(self, *command: str) -> None:
        """Run a command in a unit of its own, and wait for it."""
        since = f"--since=@{time.time():.0f}"
        options = [f"--unit={INSTALLATION}", "--wait", "--collect", "--quiet", "--nice=10", "--property=CPUWeight=50"]
        if self._module.run_command(["systemd-run", *options, *(f"--setenv={one}" for one in QUIET), *command])[0]:
            log = run("journalctl", f"--unit={INSTALLATION}", since, "--lines=20", "--output=cat", "--no-pager")
            raise OSError(f"{command[0]} failed:\n{log}")


STATES: dict[str, Callable[[Host], dict[str, Any]]] = {
    "looked": Host.looked,
    "prepared": Host.prepared,
    "installed": Host.installed,
    "started": Host.started,
    "finished": Host.finished,
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": list(STATES), "required": True},
            "request": {"type": "str", "choices": ["", "restart", "reboot"], "default": ""},
            "install": {"type": "bool", "default": True},
            "drain": {"type": "bool", "default": False},
            "packages": {"type": "dict", "default": {}},
            "units": {"type": "list", "elements": "list", "default": []},
        },
        supports_check_mode=True,
    )
    if module.check_mode and module.params["state"] != "looked":
        module.exit_json(changed=True)
    try:
        result = STATES[module.params["state"]](Host(module))
    except OSError as error:
        module.fail_json(msg=str(error))
    module.exit_json(**result)


if __name__ == "__main__":
    main()
