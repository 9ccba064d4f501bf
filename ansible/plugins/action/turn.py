"""Wait until no other controller changes the hosts, and take over what it left in the shared state."""

import getpass
import json
import multiprocessing
import os
import socket
import subprocess
import sys
import tempfile
from dataclasses import asdict
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible_collections.freehold.platform.plugins.plugin_utils.controller_action import ControllerAction
from ansible_collections.freehold.platform.plugins.plugin_utils.events import announce
from ansible_collections.freehold.platform.plugins.plugin_utils.ssh_log_in import log_in

from ansible import context
from freehold import paths
from freehold.connect import ssh
from freehold.connect.cluster_lock import LockRequest
from freehold.running.revisions import BehindError, Revisions

DOCUMENTATION = r"""
module: turn
short_description: Wait until no other controller changes the hosts
description:
  - Takes a lock on C(hosts) over SSH, which a process on the controller keeps until the playbook ends. Hosts that do
    not answer are left out.
  - Updates the certificate authority and the records of added hosts and of services' numbers in C(folder) from the
    hosts' encrypted copy, and gives the hosts each later change. Read the inventory again afterwards.
  - Fails if the hosts trust only authorities that C(folder) lacks, or if none of the passphrases opens their copy.
  - Fails if the inventory in C(applies) lacks what another controller has applied. Otherwise the hosts record it.
options:
  hosts: {description: Hosts that keep the lock and the copy., type: list, elements: str, required: true}
  folder: {description: The state folder., type: path, required: true}
  passphrase: {description: "Passphrase of the copy. If empty, there is no copy.", type: str, default: "", no_log: true}
  earlier_passphrases: {description: Those before a rotation., type: list, elements: str, default: [], no_log: true}
  ca_file: {description: File with the authorities that a host trusts., type: str, required: true}
  new_authority: {description: Whether to continue without the hosts' authority., type: bool, default: false}
  applies: {description: Folder of the inventory if the playbook applies it., type: str, default: ""}
  overwrite: {description: Whether to apply an inventory that is behind the hosts., type: bool, default: false}
"""


class ActionModule(ControllerAction):
    """Starts freehold/connect/cluster_lock.py, and returns when it has the lock."""

    documentation = DOCUMENTATION

    def apply(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """Return `taken`, the files that came from the hosts."""
        playbook = multiprocessing.parent_process()
        process = playbook.pid if playbook and playbook.pid else os.getpid()
        name = Path(context.CLIARGS["args"][0]).name
        request = LockRequest(
            log_ins={host: log_in(host, task_vars["hostvars"][host]) for host in arguments["hosts"]},
            holder=f"{name} of {getpass.getuser()} on {socket.gethostname()} (process {process})",
            playbook=process,
            folder=os.path.normpath(arguments["folder"]),
            passphrase=arguments["passphrase"],
            earlier_passphrases=arguments["earlier_passphrases"],
            ca_file=arguments["ca_file"],
            new_authority=arguments["new_authority"],
        )
        taken = _start(request)
        if taken:
            announce(f"Updated from the hosts: {', '.join(taken)}")
        if arguments["applies"]:
            log_ins = {host: ssh.shared(one) for host, one in request.log_ins.items()}
            revisions = Revisions(Path(arguments["applies"]), Path(request.folder), log_ins)
            try:
                if not arguments["overwrite"]:
                    revisions.require_current()
            except BehindError as error:
                raise AnsibleActionFail(str(error)) from None
            # Before the work, because a run that fails has applied a part.
            revisions.note()
        return {"changed": False, "taken": taken}


def _start(request: LockRequest) -> list[str]:
    """Start the program, show what it says, and return the files that it took."""
    # Not a pipe: the program outlives this process.
    with tempfile.TemporaryFile("w+") as errors:
        program = subprocess.Popen(
            [sys.executable, "-m", "freehold.connect.cluster_lock"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=errors,
            text=True,
            env={**os.environ, "PYTHONPATH": str(paths.HOME), "PYTHONSAFEPATH": "1"},
            start_new_session=True,
        )
        assert program.stdin is not None
        assert program.stdout is not None
        with program.stdin:
            json.dump(asdict(request), program.stdin)
        for answer in map(json.loads, program.stdout):
            if "error" in answer:
                raise AnsibleActionFail(answer["error"])
            if "taken" in answer:
                return list(answer["taken"])
            announce(answer["say"])
        errors.seek(0)
        raise AnsibleActionFail(f"Could not lock the hosts: {errors.read().strip()}")
