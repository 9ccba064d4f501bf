"""Run RabbitMQ's command-line programs, also on a busy host."""

from __future__ import annotations

import time

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.rabbitmq_spread import ApiError

HOME = "/var/lib/rabbitmq"
# A program that lacks CPU time fails to connect. It then looks for the cause, connects, and prints both of these.
MISSED = ("unable to perform an operation on node", "'rabbit' application running")
RETRY_SECONDS = 300


def run(module: AnsibleModule, *command: str) -> str:
    """Return the output of a program; raises ApiError if it fails. It tries again if it missed a running broker."""
    end = time.monotonic() + RETRY_SECONDS
    while True:
        # Not all programs have a wrapper that finds the Erlang cookie.
        code, out, err = module.run_command(list(command), environ_update={"HOME": HOME})
        if not code:
            return str(out)
        if not all(words in err for words in MISSED):
            raise ApiError(f"{' '.join(command[:2])}: {(err or out).strip()}")
        if time.monotonic() > end:
            raise ApiError(
                f"the broker runs, but its command-line program could not connect for {RETRY_SECONDS} s. "
                "If the host is overloaded, run the same command again when it has less to do."
            )
