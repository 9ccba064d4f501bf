"""Install Debian packages on a host. apt only runs if one is missing."""

import re
import shlex
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible.plugins.action import ActionBase

DOCUMENTATION = r"""
module: packages
short_description: Install Debian packages, without those that they recommend
description:
  - Reading apt's lists takes half a second of CPU time on a host, for each role and on every run. So the module first
    checks with C(dpkg-query) whether all packages are installed. C(ansible.builtin.apt) installs missing ones, from
    lists that are at most a day old.
  - If that fails, apt downloads its lists and tries once more. This is needed on a new server whose empty folder of
    lists looks up to date, and after a mirror has replaced a version that is in yesterday's lists.
  - It waits for apt's lock. Upgrades at the first boot of a cloud image hold that lock for minutes.
  - Installed packages stay at their version.
  - It fails if apt would remove a package to solve a conflict, which would stop that component on all hosts at once.
    Only chrony and syslog-ng replace what the server came with.
  - Debian's own upgrades (unattended-upgrades) would restart a component on several hosts at once. So every
    package is excluded from them, except those that only Debian itself runs.
options:
  names:
    description: Names of packages.
    type: list
    elements: str
    required: true
"""

DAY_SECONDS = 86400
LOCK_SECONDS = 900
UNKNOWN = "No package matching"
LOCKED = re.compile("Could not get lock|Unable to acquire|Failed to lock")
REPLACING = {"chrony", "syslog-ng-core"}
REMOVED = re.compile(r"will be REMOVED:((?:\n .*)+)")
STATUS = "${db:Status-Status} ${Package}\n"
# No part of the platform restarts with these.
DEBIAN = re.compile(
    "ca-certificates|catatonit|chrony|curl|e2fsprogs|iproute2|iputils-ping|less|nftables|openssh-server|openssl|"
    "procps|python3-cryptography|socat|sudo|uidmap|unattended-upgrades"
)
EXCLUDED = "/etc/apt/apt.conf.d/52freehold-packages"
HEADER = "// Packages that unattended-upgrades leaves alone. Update them one host at a time."
EXCLUDE = 'Unattended-Upgrade::Package-Blacklist:: "^{}$";'


class ActionModule(ActionBase):
    """Check first, then install with apt."""

    _supports_check_mode = True
    _VALID_ARGS = frozenset({"names"})

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the result of apt, or that nothing changed."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        names = list(self._task.args["names"])
        # It fails if it does not know a package, but still prints the others.
        question = shlex.join(["dpkg-query", "--show", f"--showformat={STATUS}", *names])
        lines = self._low_level_execute_command(f"{question}; cat {EXCLUDED}")["stdout"].splitlines()
        result["changed"] = self._exclude(names, lines)
        if {line.removeprefix("installed ") for line in lines} >= set(names):
            return result
        arguments = {
            "name": names,
            "install_recommends": False,
            "fail_on_autoremove": REPLACING.isdisjoint(names),
            "update_cache": True,
            "cache_valid_time": DAY_SECONDS,
            "lock_timeout": LOCK_SECONDS,
        }
        answer = self._execute_module("ansible.builtin.apt", arguments, task_vars=task_vars)
        said = str(answer.get("msg", ""))
        if answer.get("failed") and not LOCKED.search(said):
            if self._task.check_mode and UNKNOWN in said:
                # In check mode, apt downloads no lists.
                return {**result, "changed": True}
            arguments["cache_valid_time"] = 0
            answer = self._execute_module("ansible.builtin.apt", arguments, task_vars=task_vars)
        result.update(answer)
        if arguments["fail_on_autoremove"] and (removed := REMOVED.search(answer.get("stdout", ""))):
            result["msg"] = (
                f"To install {', '.join(names)}, apt would remove {', '.join(removed[1].split())}. Remove those if "
                "nothing needs them. If base_apt_sources has a newer library, add what must match it to `packages`."
            )
        return result

    def _exclude(self, names: list[str], present: list[str]) -> bool:
        """Exclude packages from Debian's own upgrades, even if the host lacks them; return whether the list changed."""
        wanted = [EXCLUDE.format(re.sub(r"[.+]", r"[\g<0>]", name)) for name in names if not DEBIAN.fullmatch(name)]
        new = [line for line in [HEADER, *wanted] if line not in present] if wanted else []
        if new and not self._task.check_mode:
            written = self._low_level_execute_command(
                f"printf '%s\\n' {shlex.join(new)} >> {EXCLUDED} && chmod 0644 {EXCLUDED}"
            )
            if written["rc"]:
                raise AnsibleActionFail(f"{EXCLUDED}: {written['stderr'].strip()}")
        return bool(new)
