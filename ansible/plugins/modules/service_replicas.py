#!/usr/bin/python
"""Run the replicas of this host's services: start missing ones, or replace running ones one by one."""

from __future__ import annotations

import math
import os
from collections.abc import Callable, Container, Mapping
from contextlib import AbstractContextManager, ExitStack, nullcontext, suppress
from dataclasses import replace
from itertools import product
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.etcd import UnreachableError
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import FailedError
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.releases.board import Board
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services import stopped
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services.host import (
    PROGRAMS,
    SINGLETONS,
    Service,
    alone,
    open_volumes,
)
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services.proxy import (
    HostProxy,
    stop_after_last_request,
)
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services.record import ARGUMENTS, Record
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services.scaling import (
    difference,
    settle,
)
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services.steps import Machine, Steps
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.singletons import locks
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import wait_for
from ansible_collections.freehold.platform.plugins.module_utils.service_timers import Timers

DOCUMENTATION = r"""
module: service_replicas
short_description: Run the replicas of this host's services
description:
  - C(retired) stops surplus replicas, each after its last request. If a service was removed or has a new number, it
    stops all its replicas and deletes its network, settings and secrets. Run it before the units are removed. It
    closes the volumes that leave this host, and backs up those that move to another.
  - C(first) starts services without a record like C(running). Of the other given services, it only starts missing
    replicas.
  - C(running) starts missing replicas and waits until they are ready. It does not touch running ones, but returns the
    services whose replicas run with older files than the host has. For a service without a record, it first runs the
    one-off container, and records the service when its replicas are ready. It opens the volumes before all that.
  - C(rolled) replaces those older replicas one by one, and returns when the last is ready. If a service has a single
    replica on the host, the host first tells the edges to use other hosts, then finishes its requests. Replicas that an
    interrupted roll left drained take requests again. The new replica of a web singleton starts next to the old one.
  - C(scaled) starts missing replicas of these services and stops surplus ones. It does not touch other services.
  - A service that is stopped in the record gets no replicas. With C(tolerant), it is returned in C(broken).
  - C(prepared) runs the one-off containers.
  - C(pulled) pulls the images.
  - C(ready) changes nothing, and waits until the replicas are ready.
options:
  state: {type: str, choices: [retired, first, running, rolled, scaled, prepared, pulled, ready], required: true}
  services:
    description: Services of this host, each with all its keys and with C(gateway), the gateway of its network.
    type: list
    elements: dict
    required: true
  images: {description: Image of each service by name., type: dict, required: true}
  unrecorded: {description: Services that have no record., type: list, elements: str, default: []}
  declared: {description: "For C(running), the inventory's C(image) to record, by service.", type: dict, default: {}}
  tolerant:
    description: Whether to return the services that fail in C(broken). Otherwise the module fails after all steps.
    type: bool
    default: false
  deploying:
    description: >-
      Services that will be deployed afterwards. C(running) does not return them as running with older files, and
      starts their replicas only if they have no record.
    type: list
    elements: str
    default: []
  platform:
    description: Settings that all services on this host share.
    type: dict
    required: true
    suboptions:
      registry: {description: Address and port of the registry., type: str, required: true}
      record: {description: How to reach etcd., type: dict, required: true}
      host: {description: Name of this host., type: str, required: true}
      by: {description: Name of the user who runs this., type: str, required: true}
      schedules: {description: The schedules of each service. C(running) starts their timers., type: dict}
      volumes: {description: The volumes of this host with their services., type: dict}
      all_volumes: {description: Names of the volumes of all hosts., type: list, elements: str}
      from_backup: {description: Whether a volume may start with any last backup of another host., type: bool}
      socket: {description: Runtime socket of the host proxy., type: path, required: true}
      ready_seconds: {type: int, required: true}
      lock_seconds: {description: How long to wait for another process that changes replicas., type: int, default: 120}
      announce_seconds: {type: int, required: true}
"""

RETURN = r"""
did: {description: The changes in words., returned: always, type: list}
broken: {description: The reason for each service that has failed., returned: always, type: dict}
unprepared: {description: Those whose volumes or one-off container or first check failed., returned: always, type: list}
stale: {description: Services whose replicas run with older files., returned: always, type: list}
"""


STATES = ["retired", "first", "running", "rolled", "scaled", "prepared", "pulled", "ready"]


def _service(entry: Mapping[str, Any], image: str) -> Service:
    return Service(
        name=entry["name"],
        kind=entry["kind"],
        network=entry["gateway"].rpartition(".")[0],
        replicas=int(entry["replicas"]),
        port=int(entry["port"]),
        health=entry["health"],
        drain_seconds=int(entry["drain_seconds"]),
        image=image,
        pre_deploy=bool(entry["pre_deploy"] or entry.get("is_job")),
        is_singleton=bool(entry.get("singleton")),
        is_called=bool(entry.get("is_called")),
        is_standard=entry.get("confinement") == "standard",
        is_task=bool(entry.get("task")),
        start_seconds=entry.get("start_seconds"),
    )


HOOK = "/etc/containers/oci/hooks.d/container-limits.json"


class Host:
    """The services of one host. A step that fails for a service is its last one, and the others go on."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module, self._params, self._platform = module, module.params, module.params["platform"]
        platform, images = self._platform, self._params["images"]
        seconds = platform["ready_seconds"], platform["announce_seconds"]
        self.machine = Machine(HostProxy(platform["socket"]), *seconds, platform["volumes"], module.check_mode)
        self._units, self._do = self.machine.units, self.machine.do
        self._all = [
            Steps(
                self.machine,
                _service(one, f"{platform['registry']}/{images[one['name']]}"),
                has_schedules=bool(platform["schedules"].get(one["name"])),
                is_scaled=bool(one.get("scaling")),
            )
            for one in self._params["services"]
        ]
        self._timers = Timers(one for each in platform["schedules"].values() for one in each)
        self.stale: list[str] = []
        self.broken: dict[str, str] = {}
        self.unprepared: list[str] = []

    def run(self, state: str) -> None:
        """Bring the host to a state; in check mode, only report what would be done."""
        if state == "pulled":
            # A deploy writes the units of all services next, which do not start without the hooks.
            if not os.path.exists(HOOK):
                raise FileNotFoundError(f"This host lacks {HOOK}. Run `freehold converge` first.")
            self._each(Steps.require_converged, Steps.pull, is_locked=False)
        elif state == "prepared":
            self._each(Steps.prepare, is_locked=False)
        elif state == "retired":
            self._retire()
        elif state == "rolled":
            self._each(self._stand_by_first, Steps.roll)
        elif state == "scaled":
            self._each(self._scale)
        elif state == "ready":
            self._each(self._wait, is_locked=False)
            self._name_stopped()
        else:
            self._follow_stops()
            self._run(only_starts=state == "first")
            if state == "running":
                self._keep_timers()
                self._notice_releases()
                self._name_stopped()

    def _each(
        self, *steps: Callable[[Steps], object], of: Container[str] | None = None, is_locked: bool = True
    ) -> None:
        """Take each step for all services, or for some, before the next step."""
        for step, one in product(steps, self._all):
            if (name := one.service.name) not in self.broken and (of is None or name in of):
                try:
                    with self._alone(name) if is_locked else nullcontext():
                        step(one)
                except FailedError as error:
                    self.broken[name] = str(error)

    def _alone(self, name: str) -> AbstractContextManager[None]:
        return alone(name, self._platform["lock_seconds"])

    def _follow_stops(self) -> None:
        """Apply the record of stopped services, which a new host has not seen. A release may be starting one."""
        with suppress(UnreachableError):
            view, stops = (board := Board(self._platform["record"])).view(), board.stops()
            due = [name for name in {*stops, *stopped.names()} if not view.order(name)]
            self._each(lambda one: one.set_stopped(is_stopped=one.service.name in stops), of=due)

    def _name_stopped(self) -> None:
        names = {one.service.name for one in self._all}.difference(self._params["deploying"])
        for name in names.intersection(stopped.names()) if self._params["tolerant"] else ():
            self.broken.setdefault(name, f"{name} is stopped. To start it: freehold start {name}")

    def _wait(self, one: Steps) -> None:
        started = self._units.started()
        # The number of the others follows the load, and can have changed since the record was read.
        replicas = [replica for replica in one.numbers() if replica == 1 or one.service.unit(replica) in started]
        one.wait(replicas, is_patient=not self._params["tolerant"])

    def _scale(self, one: Steps) -> None:
        what = difference(self._units, replace(one.service, replicas=len(one.numbers())))
        changes = {"started": list(map(one.service.unit, what.missing)), "stopped": what.surplus}
        done = [f"{verb} {', '.join(units)}" for verb, units in changes.items() if units]
        if done and self._do("; ".join(done)):
            settle(self._units, self.machine.proxy, one.service, what, self.machine.ready_seconds)

    def _volume(self, *words: str) -> list[str]:
        """Run the program for volumes, and return what it has changed."""
        code, out, err = self._module.run_command([f"{PROGRAMS}/volumes.py", *words])
        if code:
            raise FailedError(f"{words[0]} of the volume {words[1]} failed: {err.strip()}")
        return [line.strip() for line in out.splitlines()]

    def _open_volumes(self, one: Steps) -> None:
        for name in (name for name, users in self.machine.volumes.items() if one.service.name in users):
            if not self._module.check_mode:
                self.machine.did += self._volume("open", name, *["force"] * self._platform["from_backup"])
            elif name not in open_volumes():
                self._do(f"opened the volume {name}")

    def _close_volumes(self) -> None:
        for name in open_volumes():
            if name not in self.machine.volumes and self._do(f"closed the volume {name}"):
                for warning in self._volume("close", name, *["moves"] * (name in self._platform["all_volumes"])):
                    self._module.warn(warning)

    def _run(self, *, only_starts: bool) -> None:
        self._each(self._open_volumes)
        first, deploying, started = self._params["unrecorded"], self._params["deploying"], self._units.started()
        oldest = {one.service: min(one.start_times(started), default=math.inf) for one in self._all}
        later = [one.name for one in oldest if one.name in deploying or (only_starts and one.name not in first)]
        stale = [one for one, since in oldest.items() if one.name not in later and since < one.changed_at()]
        # A new database has no tables yet.
        renewed = [one.name for one in stale if oldest[one] < one.needs_changed_at()]
        idle = [one.name for one in oldest if stopped.since(one.name) < one.needs_changed_at()]
        idle = [name for name in idle if name not in later]
        self._each(Steps.prepare, of=first + renewed + idle, is_locked=False)
        self._each(lambda one: stopped.forbid(one.service.name), of=[] if self._module.check_mode else idle)
        self.unprepared = list(self.broken)
        self._each(self._stand_by_first, Steps.stand_by)
        # The deploy starts the others. Their recorded image may not run at all, or not with the next one's settings.
        now = {one.name for one in oldest if one.name in first or one.name not in deploying}
        started, starting = self._units.started(), {}
        self._each(lambda one: starting.update({one.service: one.start(started)}), of=now)

        def wait(one: Steps) -> None:
            # A service without a record has never been ready, even if an earlier run has started it.
            is_new = one.service.name in first and one.service not in stale and not self._module.check_mode
            # A strict service of a released inventory may exit until its stores are up.
            one.wait(one.numbers() if is_new else starting[one.service], is_patient=not one.service.is_standard)
            one.wait(one.take_requests(), is_patient=True)

        self._each(wait, Steps.stop_leftover, of=now)
        self._each(Steps.take_requests, of=set(deploying) - now)
        self.stale = [one.name for one in stale if one.name not in self.unprepared]
        # New files can be the repair. A later step reports the services that this one only starts.
        excused = {*self.stale, *(later if only_starts else ())}
        self.broken = {name: why for name, why in self.broken.items() if name not in excused}
        self.unprepared = [name for name in self.unprepared if name not in excused]
        # Those that wait for a check do not start without it.
        checked = [one["name"] for one in self._params["services"] if one.get("start_check", {}).get("required")]
        self.unprepared += [name for name in checked if name in first and name in self.broken.keys() - self.unprepared]
        self._record([one.name for one in oldest if one.name in first and one.name not in self.broken])

    def _stand_by_first(self, one: Steps) -> None:
        """Let this host run a singleton that it could not run before, and wait until some host has the lock."""
        service = one.service
        if not service.is_singleton or service.standby.exists() or self._module.check_mode:
            return
        one.stand_by()
        record, key = Record(self._platform["record"]), locks.PREFIX + service.name
        if not wait_for(lambda: service.has_lock or record.get(key)[0], 2 * locks.LEASE_SECONDS):
            raise FailedError(f"no host takes the lock of {service.name}:\n{self._units.journal(SINGLETONS)}")
        is_new = service.name in self._params["unrecorded"]
        if is_new and not wait_for(lambda: service.has_lock, 2 * locks.LEASE_SECONDS):
            raise FailedError(f"{service.name} is new, but another host has its lock: {record.get(key)[0]}")

    def _keep_timers(self) -> None:
        if (timers := self._timers.stopped()) and self._do(f"started {', '.join(timers)}"):
            self._each(Steps.pull, is_locked=False)
            self._timers.start(timers)
        self._remove_timers("*")

    def _remove_timers(self, service: str) -> None:
        if (timers := self._timers.surplus(service)) and self._do(f"removed {', '.join(timers)}"):
            self._timers.remove(timers)

    def _record(self, first: list[str]) -> None:
        record = Record(self._platform["record"])
        for name, image in self._params["declared"].items():
            if name not in self.broken and self._do(f"recorded the inventory's image of {name}"):
                record.declare(name, image)
        if first and self._do(f"recorded {', '.join(first)}"):
            for name in first:
                record.write_first(name, self._params["images"][name], self._platform["by"])

    def _notice_releases(self) -> None:
        """If a release has ended since the playbook read the record, the files may have its previous image again."""
        if self._module.check_mode:
            return
        with suppress(UnreachableError):
            recorded = (board := Board(self._platform["record"])).images()
            for name in (one.service.name for one in self._all):
                if recorded.get(name, image := self._params["images"][name]) != image:
                    board.mark_due(name, [self._platform["host"]])

    def _retire(self) -> None:
        # A network cannot change while containers use it. So a service with a new number starts like a new one.
        staying = {one.service.name: one for one in self._all if not self._units.has_moved(one.service)}
        alive, kept = self._units.alive(), set()
        for name, one in staying.items():
            service, own = one.service, {unit for unit in alive if unit.startswith(f"svc-{name}@")}
            # A service that was a singleton can run as replica 2. That one serves until replica 1 has started.
            is_last = service.replicas and own == {service.unit(2)}
            kept |= own if service.is_singleton or is_last else set(map(service.unit, one.numbers()))
        surplus, gone = [unit for unit in alive if unit not in kept], sorted(self._units.known() - staying.keys())
        with ExitStack() as held:
            for name in sorted({*gone, *(unit.removeprefix("svc-").partition("@")[0] for unit in surplus)}):
                held.enter_context(self._alone(name))
            if surplus and self._do(f"stopped {', '.join(surplus)}"):
                stop_after_last_request(self._units, self.machine.proxy, [one.service for one in self._all], surplus)
            self._close_volumes()
            for name in gone:
                self._remove_timers(name)
                if self._do(f"removed the service {name}"):
                    self._units.forget(name)


def main() -> None:
    """Run the module."""
    specification: dict[str, Any] = {
        "state": {"type": "str", "choices": STATES, "required": True},
        "services": {"type": "list", "elements": "dict", "required": True},
        "images": {"type": "dict", "required": True},
        "unrecorded": {"type": "list", "elements": "str", "default": []},
        "declared": {"type": "dict", "default": {}},
        "tolerant": {"type": "bool", "default": False},
        "deploying": {"type": "list", "elements": "str", "default": []},
        "platform": {
            "type": "dict",
            "required": True,
            "options": {
                "registry": {"type": "str", "required": True},
                "record": ARGUMENTS,
                "host": {"type": "str", "required": True},
                "by": {"type": "str", "required": True},
                "schedules": {"type": "dict", "default": {}},
                "volumes": {"type": "dict", "default": {}},
                "all_volumes": {"type": "list", "elements": "str", "default": []},
                "from_backup": {"type": "bool", "default": False},
                "socket": {"type": "path", "required": True},
                "ready_seconds": {"type": "int", "required": True},
                "lock_seconds": {"type": "int", "default": 120},
                "announce_seconds": {"type": "int", "required": True},
            },
        },
    }
    module = AnsibleModule(argument_spec=specification, supports_check_mode=True)
    host = Host(module)
    did = host.machine.did
    try:
        host.run(module.params["state"])
    except OSError as error:
        module.fail_json(msg=str(error), did=did)
    except UnreachableError as error:
        module.fail_json(msg=f"the images were not recorded because etcd does not answer: {error}", did=did)
    if host.broken and not module.params["tolerant"]:
        module.fail_json(msg="\n".join(host.broken.values()), did=did)
    found = {"stale": host.stale, "broken": host.broken, "unprepared": host.unprepared}
    module.exit_json(changed=bool(did or host.stale), did=did, **found)


if __name__ == "__main__":
    main()
