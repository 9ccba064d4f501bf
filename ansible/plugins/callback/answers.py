"""The results of tasks as JSON, for a command that works with them."""

from contextlib import nullcontext
from typing import Any

from ansible.executor.stats import AggregateStats
from ansible.executor.task_result import CallbackTaskResult
from ansible_collections.ansible.posix.plugins.callback.json import CallbackModule as Json

from freehold.ansible_compat.masking import leave_harmless_values, unmasked

DOCUMENTATION = r"""
name: answers
type: stdout
short_description: Results as JSON, with their secrets
description:
  - The command C(freehold) selects this callback to read variables and the answers of hosts. It is like
    C(ansible.posix.json), but masks secrets only in failures, so its output must not go to a log.
requirements: []
"""


class CallbackModule(Json):
    """Prints all results at the end."""

    CALLBACK_NAME = "freehold.platform.answers"

    def __init__(self) -> None:
        """Keep the reasons of failures readable."""
        super().__init__()
        leave_harmless_values()

    def _record_task_result(self, on_info: dict[str, bool], result: CallbackTaskResult, **more: Any) -> None:  # noqa: ANN401
        # Commands show the reason of a failure to the user.
        with nullcontext() if result.is_failed() or result.is_unreachable() else unmasked():
            super()._record_task_result(on_info, result, **more)

    def v2_playbook_on_stats(self, stats: AggregateStats) -> None:
        """Print the results as they were recorded."""
        with unmasked():
            super().v2_playbook_on_stats(stats)

    def get_option(self, _name: str) -> int:
        """Return 0: the output has neither custom statistics nor indentation."""
        return 0
