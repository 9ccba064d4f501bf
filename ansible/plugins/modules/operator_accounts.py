#!/usr/bin/python
"""Give each operator an account on this host, and remove those of people who have left."""

from __future__ import annotations

import grp
import os
import pwd
import syslog
import time
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent import files
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import run, succeeds
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import wait_while

DOCUMENTATION = r"""
module: operator_accounts
short_description: Give each operator an account, and remove those of people who have left
description:
  - It changes only accounts whose primary group is C(freehold-operators), and never locks out the user who runs it.
  - A person who is removed or gets another role loses their account and their processes. Their home folder moves to
    a folder that only root can open.
options:
  people: {description: "Each with C(name), C(role) and C(ssh_keys).", type: list, elements: dict, required: true}
  program: {description: What people without the role C(administer) get instead of a shell., type: str, required: true}
"""

RETURN = r"""
keeps_root: {description: Whether an operator runs this on a host whose first account is root., type: bool}
"""

GROUP, ADMINISTER = "freehold-operators", "administer"
SUDOERS, FORMER = Path("/etc/sudoers.d/freehold-operators"), Path("/home/.former-operators")
KEYS, SSHD = ".ssh/authorized_keys", Path("/etc/ssh/sshd_config.d/10-freehold.conf")
MARK = "# Freehold writes this file from topology_operators.\n"
END_SECONDS = 60


def accounts() -> dict[str, pwd.struct_passwd]:
    """Return the accounts of operators. The comment of each has its role."""
    groups = [one.gr_gid for one in grp.getgrall() if one.gr_name == GROUP]
    return {one.pw_name: one for one in pwd.getpwall() if one.pw_gid in groups}


class Host:
    """The accounts of this host."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._people: dict[str, dict[str, Any]] = {one["name"]: one for one in module.params["people"]}
        self.did: list[str] = []

    def apply(self) -> None:
        """Make the accounts match the people."""
        known, roles = accounts(), {name: one["role"] for name, one in self._people.items()}
        if taken := sorted({one.pw_name for one in pwd.getpwall()} & roles.keys() - known.keys()):
            raise ValueError(f"this host has another account called {', '.join(taken)}. Choose another `name`")
        if (me := os.environ.get("SUDO_USER", "")) in known and roles.get(me) != ADMINISTER:
            raise ValueError(f"you are logged in as {me}, and would lock yourself out. Let another person run this")
        if me in known:
            working = Path(known[me].pw_dir, KEYS).read_text("utf-8")
            if not any(key in working for key in self._people[me]["ssh_keys"]):
                raise ValueError(
                    f"you are logged in as {me}. Add your new key and try it before you remove the old one"
                )
        self._write_sudoers()
        for name, account in known.items():
            # With another role the account starts empty, so that no old session or start-up file outlives a shell.
            if roles.get(name) != self._role(account) and self._do(f"removed {name}"):
                self._remove(account)
        for name, person in self._people.items():
            is_new = name not in known or person["role"] != self._role(known[name])
            if is_new and self._do(f"added {name} to {person['role']}"):
                run("groupadd", "--force", GROUP)
                options = [f"--gid={GROUP}", f"--comment={name},,,,{person['role']}", "--shell=/bin/bash"]
                run("useradd", "--create-home", "--password=*", *options, name)
            if not (is_new and self._module.check_mode):
                self._write_keys(person)

    @staticmethod
    def _role(account: pwd.struct_passwd) -> str:
        return account.pw_gecos.rpartition(",")[2]

    def _do(self, what: str) -> bool:
        self.did.append(what)
        if not self._module.check_mode:
            syslog.syslog(f"freehold-audit operators: {what}")
        return not self._module.check_mode

    def _write_sudoers(self) -> None:
        text = "".join(
            f'"{name}" ALL=(ALL) NOPASSWD: ALL\n'
            if one["role"] == ADMINISTER
            else f'"{name}" ALL=(root) NOPASSWD: {self._module.params["program"]} {one["role"]} *\n'
            for name, one in sorted(self._people.items())
        )
        if MARK + text != (SUDOERS.read_text("utf-8") if SUDOERS.exists() else MARK) and self._do("changed sudo"):
            new = SUDOERS.with_suffix(".new")  # sudo skips names with a dot
            files.write(new, MARK + text, 0o440)
            run("visudo", "--check", f"--file={new}")
            new.replace(SUDOERS)

    def _write_keys(self, person: dict[str, Any]) -> None:
        command = f'sudo -n {self._module.params["program"]} {person["role"]} \\"$SSH_ORIGINAL_COMMAND\\"'
        options = f'restrict,command="{command}" ' * (person["role"] != ADMINISTER)
        text = MARK + "".join(f"{options}{key}\n" for key in person["ssh_keys"])
        account = pwd.getpwnam(person["name"])
        file = Path(account.pw_dir, KEYS)
        if (not file.exists() or file.read_bytes() != text.encode()) and self._do(f"set the keys of {account.pw_name}"):
            file.parent.mkdir(0o700, exist_ok=True)
            os.chown(file.parent, account.pw_uid, account.pw_gid, follow_symlinks=False)
            files.replace(file, text)

    def _remove(self, account: pwd.struct_passwd) -> None:
        if os.path.exists(account.pw_dir):
            FORMER.mkdir(0o700, exist_ok=True)
            run("mv", account.pw_dir, f"{FORMER}/{account.pw_name}.{time.strftime('%Y%m%dT%H%M%S')}")
        if wait_while(lambda: succeeds("pkill", "-KILL", "--uid", str(account.pw_uid)), END_SECONDS):
            raise ValueError(f"the processes of {account.pw_name} do not end. Reboot this host, and try again")
        run("userdel", account.pw_name)


def main() -> None:
    """Run the module."""
    options = {"people": {"type": "list", "elements": "dict", "required": True}, "program": {"required": True}}
    module = AnsibleModule(options, supports_check_mode=True)
    host = Host(module)
    try:
        host.apply()
    except (ValueError, OSError) as error:
        module.fail_json(msg=f"topology_operators: {error}.", did=host.did)
    is_operator = os.environ.get("SUDO_USER") in accounts()
    keeps_root = is_operator and SSHD.exists() and "PermitRootLogin prohibit-password" in SSHD.read_text("utf-8")
    module.exit_json(changed=bool(host.did), did=host.did, keeps_root=keeps_root)


if __name__ == "__main__":
    main()
