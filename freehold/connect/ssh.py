"""The SSH client of all commands. It logs in to a host as Ansible does.

A log-in is the ssh command for one host, as a list of words. The last word is the address.
"""

import hashlib
import os
import shlex
import subprocess
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from queue import Empty, SimpleQueue
from threading import Thread
from typing import Any

from freehold.errors import NoAnswerError

# What Ansible's variables for SSH become, in the order of its own command: ssh takes the first value of an option. Of
# two names the first counts.
OPTIONS = {
    "Port={}": ("ansible_ssh_port", "ansible_port"),
    'IdentityFile="{}"': ("ansible_ssh_private_key_file", "ansible_private_key_file"),
    "User={}": ("ansible_ssh_user", "ansible_user"),
}
ADDRESS = ("ansible_ssh_host", "ansible_host")
ARGUMENTS = ("ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args")
VARIABLES = tuple(name for names in (*OPTIONS.values(), ADDRESS, ARGUMENTS) for name in names)
NOT_REACHED = 255  # the exit status of ssh if it cannot log in
CONNECT_TIMEOUT = "ConnectTimeout=10"
# What ssh prints if a host is up, but too busy to greet it in time. No command has started then.
BUSY = "timed out during banner exchange"
# A shared connection ends 5 minutes after its last use, and 15 s after its host has died.
SHARING = ("ControlMaster=auto", "ControlPersist=300", "ServerAliveInterval=5", "ServerAliveCountMax=2")
# macOS allows 104 bytes for the path of a socket, and ssh adds 17 while it creates one.
MAX_SOCKET_BYTES = 86


def log_in(host: str, found: Mapping[str, str]) -> list[str]:
    """Return the log-in for a host with these `VARIABLES`, which may be empty."""
    first, common, extra = (shlex.split(found[name]) for name in ARGUMENTS)
    options = [
        word
        for text, (older, name) in OPTIONS.items()
        if (value := found[older] or found[name])
        for word in ("-o", text.format(value))
    ]
    return ["ssh", *first, *options, *common, *extra, found[ADDRESS[0]] or found[ADDRESS[1]] or host]


def log_ins(variables: Mapping[str, Mapping[str, str]]) -> dict[str, list[str]]:
    """Return the log-in for each host, in the order of their names."""
    return {host: log_in(host, variables[host]) for host in sorted(variables)}


def with_options(log_in: Sequence[str], *, forced: Sequence[str] = (), defaults: Sequence[str] = ()) -> list[str]:
    """Return the log-in with more options. `forced` ones override those of the inventory, and `defaults` do not."""
    program, *own, address = log_in
    before, after = ([word for option in options for word in ("-o", option)] for options in (forced, defaults))
    return [program, *before, *own, *after, address]


def shared(log_in: Sequence[str]) -> list[str]:
    """Return a log-in whose connection stays open for later commands, unless the inventory sets that otherwise."""
    # Named after all words, because hosts behind different jump hosts can have the same address.
    name = hashlib.sha256(ascii(list(log_in)).encode()).hexdigest()[:16]
    socket = Path.home() / ".ansible" / "cp" / f"freehold-{name}"
    try:
        socket.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        can_share = os.access(socket.parent, os.W_OK) and len(bytes(socket)) <= MAX_SOCKET_BYTES
    except OSError:
        can_share = False
    options = (*SHARING, 'ControlPath="{}"'.format(str(socket).replace("%", "%%"))) if can_share else ()
    return with_options(log_in, defaults=[*options, CONNECT_TIMEOUT, "PreferredAuthentications=publickey"])


def as_root(*words: str) -> str:
    """Return the line of shell that runs a command as root. A new server may have the user root and no sudo."""
    return f'$([ "$(id -u)" = 0 ] || echo sudo -n) {shlex.join(words)}'


def command(log_in: Sequence[str], remote: str, *flags: str) -> list[str]:
    """Return the command that runs a line of shell on the host. `flags` are for ssh, such as `-t`."""
    return [log_in[0], *flags, *log_in[1:], remote]


def ask(
    log_in: Sequence[str], remote: str, stdin: str = "", *, seconds: float | None = None
) -> subprocess.CompletedProcess[str]:
    """Run a line of shell on the host, and return its exit status and output.

    After `seconds`, the host counts as not reached. Without them, only the connection has a time limit.
    """
    words = command(log_in if seconds else with_options(log_in, forced=[CONNECT_TIMEOUT]), remote)

    def attempt() -> subprocess.CompletedProcess[str]:
        try:
            return subprocess.run(
                words, input=stdin, capture_output=True, text=True, errors="replace", check=False, timeout=seconds
            )
        except subprocess.TimeoutExpired:
            return subprocess.CompletedProcess(words, NOT_REACHED, "", f"no answer within {seconds:g} s")

    return attempt() if _is_busy(done := attempt()) else done


def _is_busy(done: subprocess.CompletedProcess[str]) -> bool:
    return done.returncode == NOT_REACHED and BUSY in done.stderr


def ask_all(
    log_ins: Mapping[str, Sequence[str]], remote: str, stdin: str = "", *, seconds: float | None = None
) -> dict[str, subprocess.CompletedProcess[str]]:
    """Run a line of shell on all these hosts at once, and return what `ask` returns for each."""
    with ThreadPoolExecutor(len(log_ins) or 1) as pool:
        done = pool.map(lambda log_in: ask(log_in, remote, stdin, seconds=seconds), log_ins.values())
        return dict(zip(log_ins, done, strict=True))


def ask_any(
    log_ins: Mapping[str, Sequence[str]], remote: str, stdin: str = "", *, grace: float = 0
) -> dict[str, subprocess.CompletedProcess[str]]:
    """Run a line of shell that may be interrupted on all these hosts, and return the results that arrive in time.

    After the first success, the other hosts have `grace` seconds. So a dead host does not delay the command.
    """
    results = _ask_any(log_ins, remote, stdin, grace)
    if all(one.returncode for one in results.values()):
        results |= _ask_any({host: log_ins[host] for host in results if _is_busy(results[host])}, remote, stdin, grace)
    return results


def _ask_any(
    log_ins: Mapping[str, Sequence[str]], remote: str, stdin: str, grace: float
) -> dict[str, subprocess.CompletedProcess[str]]:
    pipes: dict[str, Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    running = {
        host: subprocess.Popen(command(log_in, remote), text=True, errors="replace", **pipes)
        for host, log_in in log_ins.items()
    }
    results: dict[str, subprocess.CompletedProcess[str]] = {}
    ended: SimpleQueue[tuple[str, tuple[str, str]]] = SimpleQueue()
    for host in running:
        # Nothing waits for these threads: a shared connection to a dead host keeps the pipes open.
        Thread(target=lambda one: ended.put((one, running[one].communicate(stdin))), args=(host,), daemon=True).start()
    until = None
    try:
        with suppress(Empty):
            while len(results) < len(running):
                host, output = ended.get(timeout=until and max(until - time.monotonic(), 0))
                results[host] = subprocess.CompletedProcess(running[host].args, running[host].returncode, *output)
                if until is None and not results[host].returncode:
                    until = time.monotonic() + grace
    finally:
        for process in running.values():
            process.terminate()
    return {host: results[host] for host in running if host in results}


def last_words(done: subprocess.CompletedProcess[str]) -> str:
    """Return why a line of shell has failed."""
    if done.returncode == NOT_REACHED:
        return "does not answer over SSH"
    return done.stderr.strip().rpartition("\n")[2] or f"exit status {done.returncode}"


def attach(log_in: Sequence[str], remote: str, *, terminal: bool = False) -> int:
    """Run a line of shell on the host with the input and output of this process, and return its exit status."""
    return subprocess.run(command(log_in, remote, *["-t"] * terminal), check=False).returncode


def no_answer(problem: str = "No host answers over SSH.") -> NoAnswerError:
    """Return the error for hosts that cannot be reached, with the next step."""
    return NoAnswerError(f"{problem} `freehold status` shows the hosts.")
