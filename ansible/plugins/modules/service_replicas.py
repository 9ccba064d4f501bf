#!/usr/bin/python
"""Run the replicas of this host's services: start missing ones, or replace running ones one by one."""

from __future__ import annotations

from collections.abc import Collection, Container
from contextlib import ExitStack
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.etcd import UnreachableError
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import FailedError
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services.host import (
    PROGRAMS,
    SINGLETONS,
    HostProxy,
    Service,
    Units,
    alone,
    difference,
    open_volumes,
    settle,
    stop_after_last_request,
    wait_ready,
)
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services.record import ARGUMENTS, Record
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.singletons import locks
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import wait_for
from ansible_collections.freehold.platform.plugins.module_utils.service_rolling import Roll
from ansible_collections.freehold.platform.plugins.module_utils.service_timers import Timers

DOCUMENTATION = r"""
module: service_replicas
short_description: Run the replicas of this host's services
description:
  - C(retired) stops surplus replicas, each after its last request. If a service was removed or has a new number, it
    stops all its replicas and deletes its network, settings and secrets. Run it before the units are removed. It
    closes the volumes that leave this host, and backs up those that move to another.
  - C(first) starts services without a record like C(running), and does not touch other services.
  - C(running) starts missing replicas and waits until they are ready. It does not touch running ones, but returns the
    services whose replicas run with older files than the host has. For a service without a record, it first runs the
    one-off container, and records the service when its replicas are ready. It opens the volumes before all that.
  - C(rolled) replaces those older replicas one by one, and returns when the last is ready. If a service has a single
    replica on the host, the host first tells the edges to use other hosts, then finishes its requests. Replicas that an
    interrupted roll left drained take requests again. The new replica of a web singleton starts next to the old one.
  - C(scaled) starts missing replicas of these services and stops surplus ones. It does not touch other services.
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
locked: {description: Singletons that run on this host., returned: always, type: list}
stale: {description: Services whose replicas run with older files., returned: always, type: list}
"""


STATES = ["retired", "first", "running", "rolled", "scaled", "prepared", "pulled", "ready"]


class Host:
    """The services of one host."""

    def __init__(self, module: AnsibleModule) -> None:
        params, platform = module.params, module.params["platform"]
        self._module = module
        self._lock = ExitStack()
        self._units = Units()
        self._proxy = HostProxy(platform["socket"])
        self._ready_seconds: int = platform["ready_seconds"]
        self._announce_seconds: int = platform["announce_seconds"]
        self._unrecorded: list[str] = params["unrecorded"]
        self._deploying: list[str] = params["deploying"]
        self._services = [
            Service(
                name=service["name"],
                kind=service["kind"],
                network=service["gateway"].rpartition(".")[0],
                replicas=int(service["replicas"]),
                port=int(service["port"]),
                health=service["health"],
                drain_seconds=int(service["drain_seconds"]),
                image=f"{platform['registry']}/{params['images'][service['name']]}",
                pre_deploy=bool(service["pre_deploy"] or service.get("is_job")),
                is_singleton=bool(service.get("singleton")),
                is_called=bool(service.get("is_called")),
                is_standard=service.get("confinement") == "standard",
                is_task=bool(service.get("task")),
                start_seconds=service.get("start_seconds"),
            )
            for service in params["services"]
        ]
        self._scaled = [service["name"] for service in params["services"] if service.get("scaling")]
        self._schedules: dict[str, list[dict[str, str]]] = platform["schedules"]
        self._timers = Timers(one for each in self._schedules.values() for one in each)
        self._volumes: dict[str, list[str]] = platform["volumes"]
        self.did: list[str] = []
        self.stale: list[str] = []

    @property
    def locked(self) -> list[str]:
        """The singletons that run on this host."""
        return [service.name for service in self._services if service.has_lock]

    def run(self, state: str) -> None:
        """Bring the host to a state; in check mode, only report what would be done."""
        with self._lock:
            self._take_lock()
            self._reach(state)

    def _take_lock(self) -> None:
        self._lock.enter_context(alone(self._module.params["platform"]["lock_seconds"]))

    def _reach(self, state: str) -> None:
        if state == "pulled":
            self._require_converged()
            self._pull()
        elif state == "prepared":
            self._pull()
            self._prepare([service for service in self._services if service.pre_deploy])
        elif state == "retired":
            self._retire()
        elif state == "rolled":
            self._pull()
            for service in self._services:
                self._roll(service)
            self._stand_by()
            self._stop_surplus()
            # When a replica fails during a roll, systemd starts it again, perhaps already with the new files. Then it
            # is not older than they are, so the next roll does not replace it. But the failed roll has left it drained.
            self._take_requests()
        elif state == "scaled":
            for service in self._services:
                self._scale(service)
        elif state == "ready":
            self._wait()
        else:
            self._run()
            if state == "running":
                self._keep_timers()

    def _require_converged(self) -> None:
        """Raise FailedError if an entry has changed in a way that a deploy cannot apply."""
        if moved := [one.name for one in self._services if self._units.has_moved(one)]:
            raise FailedError(f"`kind` or `number` of {', '.join(moved)} has changed. Run `freehold converge` first.")
        # Nothing would replace the replicas that run without a lock.
        if new := [one.name for one in self._services if one.is_singleton and not one.needs_lock]:
            raise FailedError(f"This host does not have the singleton {new[0]} yet. Run `freehold converge` first.")
        names, opened = {one.name for one in self._services}, open_volumes()
        if new := [name for name, users in self._volumes.items() if name not in opened and names & set(users)]:
            raise FailedError(f"This host does not have the volume {new[0]} yet. Run `freehold converge` first.")

    def _do(self, what: str) -> bool:
        """Add a change to the result; return whether to make it, which is false in check mode."""
        self.did.append(what)
        return not self._module.check_mode

    def _pull(self) -> None:
        used = (
            one.image for one in self._services if one.replicas or one.is_singleton or self._schedules.get(one.name)
        )
        for image in dict.fromkeys(used):
            if not self._units.has_image(image) and self._do(f"pulled {image}"):
                self._units.pull(image)

    def _wait(self) -> None:
        started = self._units.started()
        for unit, (service, replica) in self._wanted().items():
            # The number of the others follows the load, and can have changed since the record was read.
            if replica == 1 or unit in started:
                wait_ready(self._units, self._proxy, service, replica, self._ready_seconds)

    def _scale(self, service: Service) -> None:
        what = difference(self._units, service)
        names = [service.unit(replica) for replica in what.missing]
        done = [f"started {', '.join(names)}"] * bool(names) + [f"stopped {', '.join(what.surplus)}"] * bool(
            what.surplus
        )
        if done and self._do("; ".join(done)):
            settle(self._units, self._proxy, service, what, self._ready_seconds)

    def _prepare(self, services: list[Service]) -> None:
        for service in services:
            if self._do(f"ran {service.one_off}"):
                # A job can take an hour. Meanwhile the host must go on to follow the load.
                self._lock.close()
                self._units.start(service.one_off)
                self._take_lock()

    def _volume(self, *words: str) -> list[str]:
        """Run the program for volumes, and return what it has changed."""
        code, out, err = self._module.run_command([f"{PROGRAMS}/volumes.py", *words])
        if code:
            raise FailedError(f"{words[0]} of the volume {words[1]} failed: {err.strip()}")
        return [line.strip() for line in out.splitlines()]

    def _open_volumes(self) -> None:
        names = {service.name for service in self._services}
        for name in (name for name, users in self._volumes.items() if names.intersection(users)):
            if not self._module.check_mode:
                self.did += self._volume("open", name, *["force"] * self._module.params["platform"]["from_backup"])
            elif name not in open_volumes():
                self.did.append(f"opened the volume {name}")

    def _close_volumes(self) -> None:
        for name in open_volumes():
            if name not in self._volumes and self._do(f"closed the volume {name}"):
                moves = name in self._module.params["platform"]["all_volumes"]
                for warning in self._volume("close", name, *["moves"] * moves):
                    self._module.warn(warning)

    def _run(self) -> None:
        self._open_volumes()
        started = self._units.started()
        # The deploy starts these. Their recorded image may not run at all, or not with the next one's settings.
        later = set(self._deploying) - set(self._unrecorded)
        self.stale = [
            service.name
            for service in self._services
            if service.name not in self._deploying
            and any(started[unit] < service.changed_at() for unit in self._active(service, started))
        ]
        first = [service for service in self._services if service.name in self._unrecorded]
        if (first or self._missing(started, later)) and not self._module.check_mode:
            self._pull()
        # A new database has no tables yet.
        renewed = [
            service
            for service in self._services
            if service.name in self.stale
            and any(started[unit] < service.needs_changed_at() for unit in self._active(service, started))
        ]
        self._prepare([service for service in dict.fromkeys(first + renewed) if service.pre_deploy])
        self._stand_by()
        if (missing := self._missing(self._units.started(), later)) and self._do(f"started {', '.join(missing)}"):
            self._units.start(*missing)
            for service, replica in missing.values():
                wait_ready(self._units, self._proxy, service, replica, self._ready_seconds)
        self._take_requests(later)
        self._stop_surplus(later)
        self._record(first)

    def _missing(self, started: Container[str], later: Container[str]) -> dict[str, tuple[Service, int]]:
        return {unit: one for unit, one in self._wanted().items() if unit not in started and one[0].name not in later}

    def _stand_by(self) -> None:
        """Let this host run its singletons. If it could not before, wait until some host has the lock."""
        for service in self._services:
            if not service.is_singleton:
                if service.standby.exists() and self._do(f"let {service.name} run without a lock"):
                    self._units.stand_down(service.name)
                continue
            before = service.standby.read_text(encoding="utf-8") if service.standby.exists() else ""
            if before != service.image and self._do(f"kept {service.image} for {service.name}"):
                self._pull()
                self._units.stand_by(service)
                if not before:
                    self._await_lock(service)

    def _await_lock(self, service: Service) -> None:
        record, key = Record(self._module.params["platform"]["record"]), locks.PREFIX + service.name
        if not wait_for(lambda: service.has_lock or record.get(key)[0], 2 * locks.LEASE_SECONDS):
            raise FailedError(f"no host takes the lock of {service.name}:\n{self._units.journal(SINGLETONS)}")
        if service.name in self._unrecorded and not wait_for(lambda: service.has_lock, 2 * locks.LEASE_SECONDS):
            raise FailedError(f"{service.name} is new, but another host has its lock: {record.get(key)[0]}")

    def _keep_timers(self) -> None:
        if (timers := self._timers.stopped()) and self._do(f"started {', '.join(timers)}"):
            self._pull()
            self._timers.start(timers)
        self._remove_timers("*")

    def _remove_timers(self, service: str) -> None:
        if (timers := self._timers.surplus(service)) and self._do(f"removed {', '.join(timers)}"):
            self._timers.remove(timers)

    def _record(self, first: list[Service]) -> None:
        platform = self._module.params["platform"]
        record = Record(platform["record"])
        for name, image in self._module.params["declared"].items():
            if self._do(f"recorded the inventory's image of {name}"):
                record.declare(name, image)
        if first and self._do(f"recorded {', '.join(service.name for service in first)}"):
            for service in first:
                record.write_first(service.name, self._module.params["images"][service.name], platform["by"])

    def _wanted(self) -> dict[str, tuple[Service, int]]:
        return {service.unit(r): (service, r) for service in self._services for r in self._numbers(service)}

    def _numbers(self, service: Service) -> list[int]:
        """Return the replicas that this host should run."""
        if service.is_singleton:
            return (self._units.alive_of(service) or [1]) if service.has_lock else []
        return list(range(1, service.replicas + 1))

    def _active(self, service: Service, started: dict[str, float]) -> list[str]:
        replicas = self._units.alive_of(service) if service.is_singleton else self._numbers(service)
        return [unit for unit in map(service.unit, replicas) if unit in started]

    def _retire(self) -> None:
        # A network cannot change while containers use it. So a service with a new number starts like a new one.
        staying = {service.name for service in self._services if not self._units.has_moved(service)}
        alive, kept = self._units.alive(), set()
        for service in (one for one in self._services if one.name in staying):
            own = {unit for unit in alive if unit.startswith(f"svc-{service.name}@")}
            # A service that was a singleton can run as replica 2. That one serves until replica 1 has started.
            is_last = service.replicas and own == {service.unit(2)}
            kept |= own if service.is_singleton or is_last else set(map(service.unit, self._numbers(service)))
        self._stop([unit for unit in alive if unit not in kept])
        self._close_volumes()
        for name in sorted(self._units.known() - staying):
            self._remove_timers(name)
            if self._do(f"removed the service {name}"):
                self._units.forget(name)

    def _stop(self, surplus: list[str]) -> None:
        if surplus and self._do(f"stopped {', '.join(surplus)}"):
            stop_after_last_request(self._units, self._proxy, self._services, surplus)

    def _stop_surplus(self, later: Collection[str] = ()) -> None:
        """Stop the replicas that `retired` has left running."""
        alive = self._units.alive()
        fixed = (one for one in self._services if one.replicas == 1 and one.name not in (*self._scaled, *later))
        self._stop([one.unit(2) for one in fixed if one.unit(2) in alive and not self._module.check_mode])

    def _take_requests(self, later: Container[str] = ()) -> None:
        """Let replicas that were left drained take requests again. Wait for them, unless they are deployed `later`."""
        for service in self._services:
            if not service.is_proxied or (self._module.check_mode and self.did):
                continue
            for replica in self._proxy.held(service):
                if replica in self._numbers(service) and self._do(f"undrained {service.name} {replica}"):
                    self._proxy.undrain(service, replica)
                    if service.name not in later:
                        wait_ready(self._units, self._proxy, service, replica, self._ready_seconds)
            if self._proxy.is_announced(service) and self._do(f"undrained {service.name}"):
                self._proxy.withdraw(service)

    def _roll(self, service: Service) -> None:
        started = self._units.started()
        old = [r for r in self._numbers(service) if started.get(service.unit(r), 0) < service.changed_at()]
        if not old or not self._do(f"replaced {', '.join(service.unit(r) for r in old)}"):
            return
        roll = Roll(self._units, self._proxy, service, self._ready_seconds, self._announce_seconds)
        if service.is_singleton and service.is_web:
            roll.next_to(old)
            return
        if service.is_singleton:  # it can have had more replicas until now
            self._stop(list(map(service.unit, old[1:])))
            old = old[:1]
        roll.in_place(old, is_last=len(self._active(service, started)) <= 1)


def main() -> None:
    """Run the module."""
    specification: dict[str, Any] = {
        "state": {"type": "str", "choices": STATES, "required": True},
        "services": {"type": "list", "elements": "dict", "required": True},
        "images": {"type": "dict", "required": True},
        "unrecorded": {"type": "list", "elements": "str", "default": []},
        "declared": {"type": "dict", "default": {}},
        "deploying": {"type": "list", "elements": "str", "default": []},
        "platform": {
            "type": "dict",
            "required": True,
            "options": {
                "registry": {"type": "str", "required": True},
                "record": ARGUMENTS,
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
    try:
        host.run(module.params["state"])
    except OSError as error:
        module.fail_json(msg=str(error), did=host.did)
    except UnreachableError as error:
        module.fail_json(msg=f"the images were not recorded because etcd does not answer: {error}", did=host.did)
    module.exit_json(changed=bool(host.did or host.stale), did=host.did, stale=host.stale, locked=host.locked)


if __name__ == "__main__":
    main()
