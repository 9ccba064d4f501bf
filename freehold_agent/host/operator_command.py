#!/usr/bin/python3 -I
"""Run the command of an operator who has no shell (docs/operate/people.md).

The arguments are the role, which sudo has checked, and what the person typed.
"""

import os
import re
import sys

NAME, UNIT = "([a-z][a-z0-9-]{0,39})", r"(\w[\w.@*-]{0,99})"
JOURNAL = "journalctl --no-pager --unit={0}* --unit=svc-{0}* --lines="
# By usage: the pattern of what a person types, and the command.
READ = {
    "status": ("status", "systemctl --no-pager list-units --type=service"),
    "status UNIT": (f"status {UNIT}", "systemctl --no-pager status {0}* svc-{0}*"),
    "logs UNIT": (f"logs {UNIT}", JOURNAL + "200"),
    "logs UNIT LINES": (f"logs {UNIT} ([0-9]{{1,5}})", JOURNAL + "{1}"),
    "disks": ("disks", "df --human-readable"),
}
OPERATE = {
    "restart SERVICE": (f"restart {NAME}", "systemctl --show-transaction restart svc-{0}@*.service"),
    "run SERVICE SCHEDULE": (f"run {NAME} {NAME}", "/usr/local/lib/freehold/replicas/jobs.py now {0} {1}"),
}


def main(role: str, typed: str) -> str:
    """Replace this process by the command, or return why not."""
    allowed = READ | OPERATE if role == "operate" else READ
    for usage, (pattern, command) in allowed.items():
        if found := re.fullmatch(pattern, " ".join(typed.split()), re.ASCII):
            if usage in OPERATE and not os.path.isdir(f"/etc/freehold/services/{found[1]}"):
                return f"This host has no service {found[1]}."
            words = [word.format(*found.groups()) for word in command.split()]
            os.execvp(words[0], words)  # noqa: S606  (no shell may see what was typed)
    return f"The role {role} allows these commands: {', '.join(allowed)}."


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
