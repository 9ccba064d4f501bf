"""The base of Freehold's strategy: `linear`, with Mitogen if it is installed, and with the patches that both need."""

import gc
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from typing import TYPE_CHECKING, Any

from ansible.errors import AnsibleError
from ansible.executor import task_executor
from ansible.inventory.manager import InventoryManager
from ansible.vars import manager

from freehold.ansible_compat.masking import leave_harmless_values
from freehold.ansible_compat.template_cache import CACHE

if TYPE_CHECKING:
    from ansible.executor.play_iterator import PlayIterator
    from ansible.playbook.play import Play

try:
    if os.environ.get("ANSIBLE_STRATEGY") == "linear":
        raise ImportError("Mitogen is turned off")
    from ansible_mitogen import affinity, connection, mixins, module_finder, planner, transport_config
    from ansible_mitogen.plugins.strategy.mitogen_linear import StrategyModule as Linear
except ImportError:
    from ansible.plugins.strategy.linear import StrategyModule as Linear
else:
    # Mitogen pins its processes to CPUs. With two CPUs, all of Ansible's processes would share one and leave the other
    # idle.
    affinity.policy = affinity.Policy()

    # Before a module of a collection, Mitogen reads the versions of all installed collections, again for each task and
    # host. It does not need them: Ansible's own import hook finds what the module imports.
    planner._load_collections = lambda _invocation: None

    # To find what a module imports, Mitogen compiles all of Ansible's shared code, again for each module.
    module_finder.compile = cache(compile)

    # Each task asks this. Python remembers the answer, which it finds by visiting all classes of actions.
    isinstance(None, mixins.ActionModuleMixin)

    _parse_python_path = transport_config.parse_python_path

    def _with_umask(python: str | None, *arguments: object, **named: object) -> list[str]:
        """Return the command that starts Python on a host, after the login and after each change of the user."""
        # Mitogen would split the path of the controller's own Python at spaces.
        words = [sys.executable] if python == sys.executable else _parse_python_path(python, *arguments, **named)
        return ["/bin/sh", "-c", 'umask 022; exec "$0" "$@"', *words]

    transport_config.parse_python_path = _with_umask

    _connect_stack = connection.Connection._connect_stack

    def _connect_patiently(self: object, stack: object) -> None:
        """Connect again after a timeout, as on a busy host. Mitogen ignores `retries` of ansible.cfg."""
        try:
            _connect_stack(self, stack)
        except AnsibleError as error:
            if "timed out" not in str(error):
                raise
            _connect_stack(self, stack)

    connection.Connection._connect_stack = _connect_patiently

leave_harmless_values()

# Templates create many objects that live briefly. By default, Python looks for garbage after every 2,000 of them.
gc.set_threshold(50_000, 20, 20)


@contextmanager
def facts_kept_apart() -> Iterator[None]:
    """Turn `inject_facts_as_vars` off. Two modules have read that setting when they were imported."""
    before = manager._INJECT_FACTS
    manager._INJECT_FACTS = task_executor._INJECT_FACTS = False
    try:
        yield
    finally:
        manager._INJECT_FACTS = task_executor._INJECT_FACTS = before


class Strategy(Linear):
    """Gives a subclass the parts of a strategy that Ansible keeps private."""

    @staticmethod
    def play_of(iterator: PlayIterator) -> Play:
        """Return the play that is about to run."""
        return iterator._play

    def first_host_variables(self, play: Play) -> dict[str, Any]:
        """Return the variables of the play's first host, or none if it has no host."""
        hosts = self._inventory.get_hosts(play.hosts)
        return self._variable_manager.get_vars(host=hosts[0]) if hosts else {}

    def group(self, name: str) -> list[str]:
        """Return the hosts of a group."""
        return list(self._inventory.get_groups_dict().get(name, []))

    def limit_workers(self, count: int) -> None:
        """Let at most this many hosts work at once."""
        del self._workers[count:]

    def parse_inventory_again(self) -> None:
        """Parse the inventory's sources only to raise their errors."""
        InventoryManager(self._loader, self._inventory._sources)

    def _queue_task(self, *arguments: object, **named: object) -> None:
        """Fork the process for a task."""
        CACHE.collect()
        # Otherwise the fork's garbage collector visits all inherited objects, and the kernel must copy their pages.
        gc.freeze()
        try:
            super()._queue_task(*arguments, **named)
        finally:
            gc.unfreeze()
