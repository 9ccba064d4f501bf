"""Run a shell command on all edge hosts at once."""

from __future__ import annotations

import shlex
import subprocess
from concurrent.futures import ThreadPoolExecutor

from freehold.controller import playbooks
from freehold.controller.progress import notes
from freehold.errors import NoAnswerError


def run(inventory: str, script: str, *, everywhere: bool = False) -> dict[str, str]:
    """Return what a command printed as root, on each host where it worked.

    Raises NoAnswerError if it worked on none, or with `everywhere` if it failed on any.
    """

    def on(log_in: list[str]) -> subprocess.CompletedProcess[str]:
        command = [log_in[0], "-n", "-o", "ConnectTimeout=10", *log_in[1:], f"sudo sh -c {shlex.quote(script)}"]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    log_ins = playbooks.log_ins(inventory, "edge")
    with ThreadPoolExecutor(len(log_ins)) as pool:
        done = dict(zip(log_ins, pool.map(on, log_ins.values()), strict=True))
    failed = [host for host, one in done.items() if one.returncode]
    for host in failed:
        notes.print(f"{host}: {(done[host].stderr or done[host].stdout).strip()}", markup=False)
    if len(failed) == len(done) or (failed and everywhere):
        raise NoAnswerError(f"The command failed on {', '.join(failed)}. `freehold status` shows the hosts.")
    return {host: one.stdout for host, one in done.items() if host not in failed}
