"""Run a shell command on all edge hosts at once."""

import shlex

from freehold.connect import ssh
from freehold.inventory import resolved
from freehold.terminal.progress import notes


def run(inventory: str, script: str, *, everywhere: bool = False) -> dict[str, str]:
    """Return what a command printed as root, on each host where it worked.

    Raises NoAnswerError if it worked on none, or with `everywhere` if it failed on any.
    """
    remote = f"sudo sh -c {shlex.quote(script)}"
    done = ssh.ask_all(resolved.platform(inventory).log_ins("edge"), remote)
    failed = [host for host, one in done.items() if one.returncode]
    for host in failed:
        notes.print(f"{host}: {(done[host].stderr or done[host].stdout).strip()}")
    if len(failed) == len(done) or (failed and everywhere):
        raise ssh.no_answer(f"The command failed on {', '.join(failed)}.")
    return {host: one.stdout for host, one in done.items() if host not in failed}
