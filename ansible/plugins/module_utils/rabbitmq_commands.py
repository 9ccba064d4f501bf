"""Run RabbitMQ's command-line programs, also on a busy host."""

from __future__ import annotations

import os
import subprocess

from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.rabbitmq import ApiError
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import attempts

HOME = "/var/lib/rabbitmq"
# A program that lacks CPU time fails to connect. It then looks for the cause, connects, and prints both of these.
MISSED = ("unable to perform an operation on node", "'rabbit' application running")
RETRY_SECONDS = 300


def run_retrying(*command: str) -> str:
    """Return the output of a program; raises ApiError if it fails. It tries again if it missed a running broker."""
    env = {**os.environ, "HOME": HOME}  # not all programs have a wrapper that finds the Erlang cookie
    for _ in attempts(RETRY_SECONDS, 0):
        done = subprocess.run(command, input="", capture_output=True, errors="replace", check=False, env=env)
        if not done.returncode:
            return done.stdout
        if not all(words in done.stderr for words in MISSED):
            raise ApiError(f"{' '.join(command[:2])}: {(done.stderr or done.stdout).strip()}")
    raise ApiError(
        f"the broker runs, but its command-line program could not connect for {RETRY_SECONDS} s. "
        "If the host is overloaded, run the same command again when it has less to do."
    )
