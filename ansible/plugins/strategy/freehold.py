"""Ansible's strategy `linear`, with Mitogen if it is installed. In the lab, only a few hosts work at the same time.

Without Mitogen, each task starts a new Python process on the host. With it, one process per host runs all tasks.
docs/decisions/0024-mitogen.md has measurements. `ANSIBLE_STRATEGY=linear` turns Mitogen off.

Hosts use a umask of 022, whatever the umask of their users is. Without Mitogen, the shell plugin `sh` sets it.

The plays that change hosts name this strategy. So they are also safe where no ansible.cfg of Freehold counts: only one
playbook at a time changes an environment, an inventory that cannot be read completely ends the run, and a host's facts
replace no variable.
"""

from pathlib import Path
from typing import TYPE_CHECKING, Any

from ansible.plugins.loader import callback_loader, shell_loader

from ansible import constants
from freehold.ansible_compat.masking import leave_operators
from freehold.ansible_compat.strategy import Strategy, facts_kept_apart

if TYPE_CHECKING:
    from ansible.executor.play_iterator import PlayIterator
    from ansible.playbook.play import Play
    from ansible.playbook.play_context import PlayContext

# All hosts of a lab share the CPUs with their clients. More hosts at once would slow requests, and save no time.
LAB_HOSTS_AT_ONCE = 4
LOCK = "one_at_a_time"

shell_loader.add_directory(str(Path(__file__).resolve().parents[1] / "shell"))


class StrategyModule(Strategy):
    """Runs plays on a few or all hosts at once."""

    # Kept until the process ends, and with it the lock.
    _lock: Any = None

    def run(self, iterator: PlayIterator, play_context: PlayContext) -> int:
        """Run a play. In the lab, four hosts work at once, or as many as form etcd's cluster together."""
        play = self.play_of(iterator)
        self._secure(play)
        leave_operators(variables := self.first_host_variables(play))
        if variables.get("fleet_provider") == "lab":
            self.limit_workers(max(LAB_HOSTS_AT_ONCE, len(self.group("etcd"))))
        # Any answer of a host can contain facts. As variables, they would replace `address` or the names to be signed.
        with facts_kept_apart():
            result: int = super().run(iterator, play_context)
        return result

    def _secure(self, play: Play) -> None:
        """Do what Freehold's ansible.cfg does, if another one or none was read."""
        if not constants.INVENTORY_ANY_UNPARSED_IS_FAILED:
            # Ansible only warned about a file that it could not read. The firewalls would lock out the hosts in there.
            constants.INVENTORY_ANY_UNPARSED_IS_FAILED = True
            self.parse_inventory_again()
        if not any(name.rpartition(".")[2] == LOCK for name in constants.CALLBACKS_ENABLED):
            StrategyModule._lock = StrategyModule._lock or callback_loader.get(f"freehold.platform.{LOCK}")
            StrategyModule._lock.take(play, wait=False)
