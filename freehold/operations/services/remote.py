"""Log in to a host or to a replica, or run a command there."""

import os
import re
import shlex
import sys
from typing import NoReturn

from freehold.connect import ssh
from freehold.errors import NoAnswerError, UserError, WrongValueError
from freehold.inventory import resolved
from freehold.model.files import VARIABLES
from freehold.terminal.progress import notes

JOBS = "/usr/local/lib/freehold/replicas/jobs.py"
ANY_SHELL = ("sh", "-c", "command -v bash >/dev/null && exec bash || exec sh")
# `podman exec` lacks the variables that a container got as files. The dot keeps a value's last line breaks.
WITH_VARIABLES = (
    *("sh", "-c"),
    f'for f in {VARIABLES}/*; do v=$(cat "$f"; echo .); set -- "${{f##*/}}=${{v%.}}" "$@"; done; exec env "$@"',
    "sh",
)


def _hosts(inventory: str, name: str) -> dict[str, list[str]]:
    """Return the log-in for the host or the group that the user named, or for the app hosts."""
    if not (log_ins := resolved.platform(inventory).own_log_ins(name or "app")):
        raise WrongValueError("host", f"must be a host of inventories/{inventory} (it is {name})")
    return log_ins


def log_in(inventory: str, host: str, command: tuple[str, ...]) -> NoReturn:
    """Replace this process by ssh. Like ssh, pass the words of a command to the host's shell as they are."""
    found = _hosts(inventory, host)
    if host not in found:
        raise WrongValueError("host", f"must be one host, not a group: {', '.join(found)} (it is {host})")
    os.execvp("ssh", [*found[host], *command])  # noqa: S606


def _command(words: tuple[str, ...]) -> list[str]:
    """Return the words of a command. make gives all of them as one."""
    try:
        return shlex.split(words[0]) if len(words) == 1 else list(words)
    except ValueError as error:
        raise WrongValueError("words", f"must close each quote (it is {words[0]})") from error


def shell(inventory: str, service: str, host: str, words: tuple[str, ...]) -> int:
    """Run a shell or a command in the first replica that runs, and return its exit status.

    Raises:
        UserError: no replica runs.
        NoAnswerError: no host answers.
    """
    command, running, answered = _command(words) or ANY_SHELL, set[str](), False
    for login in _hosts(inventory, host).values():
        listed = ssh.ask(ssh.shared(login), "sudo podman ps --format '{{.Names}}'")
        answered |= listed.returncode != ssh.NOT_REACHED
        replicas = {found[1]: found[0] for found in re.finditer(r"^(\S+)-[1-9]$", listed.stdout, re.MULTILINE)}
        if service in replicas:
            is_person = sys.stdin.isatty() and sys.stdout.isatty()
            enter = ["sudo", "podman", "exec", "--interactive", *["--tty"] * is_person, "--", replicas[service]]
            # An image can be without a shell.
            probe = shlex.join(["sudo", "podman", "exec", replicas[service], "sh", "-c", f"test -d {VARIABLES}"])
            first = () if ssh.ask(ssh.shared(login), probe).returncode else WITH_VARIABLES
            return ssh.attach(login, shlex.join([*enter, *first, *command]), terminal=is_person)
        running |= replicas.keys()
    if not answered:
        raise ssh.no_answer()
    raise UserError(f"No replica of {service} runs. These services run: {', '.join(sorted(running)) or 'none'}.")


def run(inventory: str, service: str, words: tuple[str, ...], schedule: str) -> int:
    """Run a shell, a command or a schedule in a new container, and return its exit status.

    Raises:
        UserError: no host can run it.
    """
    job = ["now", service, schedule] if schedule else ["run", service, *(_command(words) or ANY_SHELL)]
    group, answered = resolved.service(inventory, service).hosts, False
    platform = resolved.platform(inventory)
    file = shlex.quote(f"/etc/freehold/services/{service}/owner.json")
    is_ready = f"sudo test -e {file} -a ! -e /var/lib/freehold/update-unfinished"
    for login in (platform.hosts[host].log_in for host in platform.group(group) if host in platform.group("app")):
        # A command whose connection breaks may have done its work, so it is never tried on a second host.
        if not (status := ssh.ask(ssh.shared(login), is_ready).returncode):
            is_person = sys.stdin.isatty() and sys.stdout.isatty()
            return ssh.attach(login, shlex.join(["sudo", JOBS, *job]), terminal=is_person)
        answered |= status != ssh.NOT_REACHED
    if not answered:
        raise ssh.no_answer()
    raise UserError(f"The hosts do not have {service} yet, or are drained. Run `freehold converge` first.")


def in_container(inventory: str, host: str, container: str, program: str, words: tuple[str, ...]) -> int:
    """Run a program in a container on the first host that answers, and return its exit status.

    Raises NoAnswerError where no host answers.
    """
    command = shlex.join([container, program, *_command(words)])
    for name, login in _hosts(inventory, host).items():
        status = ssh.attach(login, f"sudo podman exec --interactive {command}")
        if status != ssh.NOT_REACHED:
            return status
        notes.print(f"{name} does not answer over SSH.")
    raise NoAnswerError("The command did not run.")
