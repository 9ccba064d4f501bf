"""`autoscale`: keep as many app hosts and read replicas as the autoscaler records, for as long as this command runs.

The autoscaler makes its decisions on the ops hosts, which have no SSH keys for other hosts. This command runs where the
keys are, and adds and removes hosts with ansible/scale.yml. It compares the recorded number with the existing hosts, so
it cannot miss a decision.
"""

import fcntl
import json
import math
import time
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import boto3
from botocore.exceptions import BotoCoreError, ClientError

from freehold.connect import playbooks, ssh
from freehold.lab.ssh import control_path
from freehold.state.fleet import ARRIVING, LEAVING, LOST, PRESENT, Fleet, FleetHost
from freehold.terminal.hints import hint
from freehold.terminal.progress import CommandError, console, phase

POLL_SECONDS = 3
# How long the list of an Auto Scaling group is cached.
GROUP_SECONDS = 30
GROUP_HOSTS = "app:fleet_leaving"
NOBODY = "no active autoscaler responds; keeping the current number of hosts"
ANSWER_SECONDS = 8
# A host that is not ready after this many runs is removed. After a pause, which doubles each time, another is tried.
RUNS = 2
PAUSE_SECONDS, LONGEST_PAUSE_SECONDS = 60, 1800
# A declared host that recovers keeps its replacement for this long, because it may fail again.
RETURN_SECONDS = 300
SSH_OPTIONS = ("BatchMode=yes", "ConnectTimeout=3", "ServerAliveInterval=2", "ControlMaster=auto", "ControlPersist=60")
REASON_LENGTH = 200


@dataclass(frozen=True)
class Tier:
    """A kind of host that is added and removed with the load."""

    name: str
    """The group whose hosts the record counts."""
    added: str
    """The tier of the hosts that scaling adds."""
    variable: str
    """The variable of ansible/scale.yml that takes their number."""
    policy: str
    """The variable with the scaling policy."""
    replaced: bool
    """Whether there is one more host while a declared one is dead.

    Not for data hosts: the others have all data, and copying it to a new host would add to their load.
    """


TIERS = (
    Tier("app", "app", "app_hosts", "topology_host_scaling", replaced=True),
    Tier("postgres", "replica", "postgres_replicas", "topology_replica_scaling", replaced=False),
)


@dataclass(frozen=True)
class Wanted:
    """The active autoscaler's decision for a tier."""

    hosts: int
    most: int
    reason: str
    dead: frozenset[str] | None
    """Hosts that have not responded for minutes, or None if that is unknown."""

    @classmethod
    def read(cls, told: dict[str, Any], name: str) -> Wanted | None:
        """Return what an autoscaler's answer wants of a tier, or None if this autoscaler is not the active one.

        Raises ValueError if the answer has another form.
        """
        tier = told["tiers"].get(name) if told["active"] is True else None
        if tier is None:
            return None
        dead = tier["dead"]
        right = [isinstance(tier[key], int) for key in ("hosts", "most")] + [isinstance(tier["reason"], str)]
        if not all(right) or not (dead is None or all(isinstance(name, str) for name in dead)):
            raise ValueError(f"{tier}")
        reason = "".join(sign for sign in tier["reason"] if sign.isprintable())[:REASON_LENGTH]
        return cls(tier["hosts"], tier["most"], reason, None if dead is None else frozenset(dead))


@dataclass(frozen=True)
class Step:
    """The next change: a number of hosts and the lost ones to replace, or the reason for no change."""

    number: int
    lost: tuple[str, ...] = ()
    needed: bool = True
    remark: str = ""


def step(wanted: Wanted, declared: Sequence[str], added: Sequence[FleetHost], standby: Sequence[str] = ()) -> Step:
    """Return the next change, given the declared hosts and those that scaling added.

    Dead added hosts are replaced one at a time. A declared host is never removed; while it is dead, there is one host
    more. If several hosts are dead at once, and at least half of all, the network is the more likely cause, so no host
    is removed. The same applies if it is not known which hosts are dead.
    """
    staying = [host for host in added if host.state in {ARRIVING, PRESENT}]
    there = len(declared) + len(staying)
    known = {*declared, *(host.name for host in staying if host.state == PRESENT)}
    dead = (wanted.dead or frozenset()) & known
    number, remark = max(wanted.hosts, len(declared)), ""
    lost: tuple[str, ...] = ()
    if wanted.dead is None:
        number = max(number, there)
    elif len(dead) > 1 and 2 * len(dead) >= there:
        remark = (
            f"{', '.join(sorted(dead))} do not respond. That is half of all hosts or more, so the network is probably "
            "the cause, and no host is removed"
        )
        number = max(number, there)
    else:
        lost = tuple(sorted(host.name for host in staying if host.name in dead)[:1])
        number += len(dead & set(declared))
    if number > wanted.most:
        remark = remark or (
            f"{number} hosts are needed, including replacements for dead ones, but at most {wanted.most} are allowed"
        )
        number = max(wanted.most, len(declared))
    unsettled = [
        host for host in added if host.state in {ARRIVING, LEAVING} or (host.state == LOST and host.name not in standby)
    ]
    return Step(number, lost, bool(lost or unsettled) or number != there, remark)


class Group(Fleet):
    """App hosts of an Auto Scaling group. AWS keeps their list, and the inventory reads it."""

    def __init__(self, inventory: str, state: Path) -> None:
        """Start without hosts. `hosts` reads them."""
        super().__init__(state)
        self._inventory = inventory
        self._found: list[FleetHost] = []
        self._variables: dict[str, dict[str, Any]] = {}
        self._read_at = -math.inf

    def hosts(self) -> dict[str, list[FleetHost]]:
        """Return the group's hosts as AWS listed them at most half a minute ago.

        Raises InventoryError if AWS does not answer.
        """
        if time.monotonic() - self._read_at >= GROUP_SECONDS:
            names = ("group_names", "zone", "address", "fleet_aws_instance", "fleet_aws_region")
            told = playbooks.variables(self._inventory, GROUP_HOSTS, *names)
            # App hosts in hosts.yml do not belong to the group.
            self._variables = {host: found for host, found in told.items() if found["fleet_aws_instance"]}
            self._found = [
                FleetHost(host, found["zone"], found["address"], _state(found["group_names"]))
                for host, found in sorted(self._variables.items())
            ]
            self._read_at = time.monotonic()
        return {"app": self._found}

    def lose(self, tier: str, names: Iterable[str]) -> bool:
        """Terminate dead hosts, so that the group replaces them; return whether there was one.

        AWS checks only the machine, so it keeps a host whose programs hang. Raises InventoryError if AWS refuses.
        """
        self._read_at = -math.inf
        lost = {name: self._variables[name] for name in names}
        for name, found in lost.items():
            try:
                autoscaling = boto3.Session().client("autoscaling", region_name=found["fleet_aws_region"])
                autoscaling.terminate_instance_in_auto_scaling_group(
                    InstanceId=found["fleet_aws_instance"], ShouldDecrementDesiredCapacity=False
                )
            except (BotoCoreError, ClientError) as error:
                raise playbooks.InventoryError(f"AWS did not terminate the dead host {name}: {error}") from None
        return bool(lost)


def _state(groups: Sequence[str]) -> str:
    """Return the state of a host: arriving, present or leaving."""
    return LEAVING if "fleet_leaving" in groups else ARRIVING if "fleet_arriving" in groups else PRESENT


class TierScaler:
    """Applies the autoscaler's decisions for one tier of an inventory."""

    def __init__(self, inventory: str, state: Path, tier: Tier = TIERS[0]) -> None:
        """Read the inventory; raises InventoryError where it cannot be read or has no autoscaler."""
        self.inventory = inventory
        self.tier = tier
        self.state = state
        self.fleet = Fleet(state)
        self.declared: list[str] = []
        self.standby: list[str] = []
        # Hosts that count for the autoscaler, but not for scale.yml: the data hosts next to read replicas.
        self.others = 0
        self.seen_dead: dict[str, float] = {}
        self._log_ins: dict[str, list[str]] = {}
        self._port = 0
        self._reported: dict[str, str] = {}
        self._reach: dict[str, list[str]] = {}
        self._runs = 0
        self._pause = PAUSE_SECONDS
        self._not_before = 0.0
        self._read()

    def _read(self) -> None:
        hosts = playbooks.variables(self.inventory, "all", "group_names", "topology_ports", "fleet_provider")
        first = next(iter(hosts.values()))
        self._port = int(first["topology_ports"]["autoscaler"])
        if first["fleet_provider"] == "aws":
            self.fleet = Group(self.inventory, self.state)
        groups = {host: set(found["group_names"]) for host, found in hosts.items()}
        self.declared = [
            host for host, found in groups.items() if self.tier.name in found and "fleet_added" not in found
        ]
        self.others = sum(self.tier.name in found and self.tier.added not in found for found in groups.values())
        self.standby = [host for host, found in groups.items() if self.tier.name == "app" and "standby" in found]
        self._log_ins = self._commands("autoscaler")
        self._reach = {}

    def _commands(self, hosts: str) -> dict[str, list[str]]:
        """Return for each host an SSH command that keeps its connection open; the last word is the address."""
        path = Path(control_path(f"{self.state.name}-follow"))
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        options = (*SSH_OPTIONS, f"ControlPath={path}")
        found = playbooks.log_ins(self.inventory, hosts)
        return {host: ssh.with_options(log_in, defaults=options) for host, log_in in found.items()}

    def begin(self) -> None:
        """Report the autoscaler's hosts and the tier at the start."""
        self._report(
            f"following the autoscaler on {', '.join(self._log_ins)} for {self.tier.name} hosts; "
            f"the inventory declares {len(self.declared)}"
        )

    def round(self) -> None:
        """Compare the wanted hosts with the existing ones once, and add or remove hosts."""
        wanted = self._ask()
        if wanted is None:
            self._report_change("autoscaler", NOBODY)
            return
        if self._reported.get("autoscaler"):
            self._report("an autoscaler is active again")
        self._report_change("autoscaler", "")
        try:
            self._compare(self._checked(wanted))
        except playbooks.InventoryError as error:
            self._report_change("hosts", str(error))
        else:
            self._report_change("hosts", "")

    def _compare(self, wanted: Wanted) -> None:
        next_step = self._step(wanted)
        self._report_change("number", next_step.remark)
        busy = next_step.needed and self._busy()
        self._report_change("others", "waiting for another playbook that is changing these hosts" if busy else "")
        if not next_step.needed:
            self._runs, self._pause, self._not_before = 0, PAUSE_SECONDS, 0.0
        elif not busy and time.monotonic() >= self._not_before:
            self._do(next_step, wanted)

    def _step(self, wanted: Wanted) -> Step:
        return step(wanted, self.declared, self.fleet.hosts().get(self.tier.added, []), self.standby)

    def _checked(self, wanted: Wanted) -> Wanted:
        """Return what is wanted, with only those hosts as dead that this machine cannot reach either.

        A declared host that recovered less than RETURN_SECONDS ago still counts as dead. In a tier that does not
        replace declared hosts, they never count as dead.
        """
        if wanted.dead is None:
            return wanted
        names = {*self.declared, *(host.name for host in self.fleet.hosts().get(self.tier.added, []))}
        dead = {name for name in wanted.dead & names if not self._reached(name)}
        now = time.monotonic()
        if not self.tier.replaced:
            return replace(wanted, dead=frozenset(dead - set(self.declared)))
        self.seen_dead |= dict.fromkeys(dead & set(self.declared), now)
        returned = {name for name, at in self.seen_dead.items() if now - at < RETURN_SECONDS}
        return replace(wanted, dead=frozenset(dead | returned))

    def _reached(self, host: str) -> bool:
        """Return whether a host that the autoscaler reports as dead accepts an SSH login."""
        try:
            if host not in self._reach:
                self._reach |= self._commands(host)
        except playbooks.InventoryError:
            return False
        reached = ssh.ask(self._reach[host], "true", seconds=ANSWER_SECONDS).returncode != ssh.NOT_REACHED
        self._report_change(
            host, f"{host} has no metrics but accepts SSH logins, so it does not count as dead" if reached else ""
        )
        return reached

    def _busy(self) -> bool:
        """Return whether a playbook holds the lock of ansible/plugins/callback/one_at_a_time.py.

        When it ends, other changes may be needed, so what must be done is computed again.
        """
        path = self.state / "locks" / "playbook"
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("a", encoding="utf-8") as file:
            try:
                fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except OSError:
                return True
        return False

    def _do(self, next_step: Step, wanted: Wanted) -> None:
        changes = [f"replacing the dead host {name}" for name in next_step.lost]
        changes += [
            f"with a substitute for {name}" for name in sorted((wanted.dead or frozenset()) & set(self.declared))
        ]
        number = f"scaling to {next_step.number} {self.tier.name} hosts ({wanted.reason})"
        self._report(", ".join([number, *changes]))
        try:
            self.fleet.lose(self.tier.added, next_step.lost)
        except playbooks.InventoryError:
            self._not_before = time.monotonic() + PAUSE_SECONDS
            raise
        self._reach = {}
        started = time.monotonic()
        problem = self._scale(next_step.number, "autoscale")
        hosts = self.fleet.hosts().get(self.tier.added, [])
        took = f"after {time.monotonic() - started:.0f} s"
        there = ", ".join([*self.declared, *(host.name for host in hosts if host.state == PRESENT)])
        if not self._step(replace(wanted, dead=(wanted.dead or frozenset()) - set(next_step.lost))).needed:
            self._report(f"done {took}. The {self.tier.name} hosts are {there}{'. ' + problem if problem else ''}")
            return
        self._runs += 1
        self._report(f"not complete {took}. The {self.tier.name} hosts are {there}. {problem}")
        # A data tier's may have been copying all the time: it is there when a later run finds it ready.
        arriving = [host.name for host in hosts if host.state == ARRIVING and self.tier.replaced]
        if self._runs < RUNS:
            self._not_before = time.monotonic() + POLL_SECONDS
        else:
            if arriving:
                self._report(f"removing {', '.join(arriving)}, which did not become ready")
                self._scale(next_step.number - len(arriving), "autoscale-removal")
            self._report(f"trying again in {self._pause} s")
            self._runs, self._not_before = 0, time.monotonic() + self._pause
            self._pause = min(2 * self._pause, LONGEST_PAUSE_SECONDS)
        self._read()  # hosts may have been declared since

    def _scale(self, number: int, log: str) -> str:
        """Run scale.yml and return its error. An unreachable host does not fail the run for the others."""
        try:
            with phase("scale") as current:
                more = playbooks.extra_variables({self.tier.variable: number - self.others, "hosts_recorded": True})
                playbooks.run("scale", self.inventory, current, self.state / "log" / f"{log}.log", *more)
        except CommandError as error:
            return str(error)
        return ""

    def _ask(self) -> Wanted | None:
        """Return the decision of the active autoscaler, or None if none is active."""
        for host, command in list(self._log_ins.items()):
            asked = ssh.ask(
                command, f"curl -sS --max-time 2 http://127.0.0.1:{self._port}/hosts", seconds=ANSWER_SECONDS
            )
            if asked.returncode:
                continue
            try:
                wanted = Wanted.read(json.loads(asked.stdout), self.tier.name)
            except (AttributeError, KeyError, TypeError, ValueError) as error:
                self._report_change(host, f"the autoscaler on {host} sent an invalid response: {error!r}")
                continue
            if wanted is not None:
                # The next question goes there first.
                self._log_ins = {host: command} | self._log_ins
                return wanted
        return None

    def _report_change(self, what: str, remark: str) -> None:
        """Report a remark if it differs from the last one on the same subject."""
        if remark and remark != self._reported.get(what):
            self._report(remark)
        self._reported[what] = remark

    def _report(self, text: str) -> None:
        """Print a line, and write it to the journal of an ops host, next to the autoscaler's decisions."""
        console.print(f"{time.strftime('%H:%M:%S')} {text}")
        for command in list(self._log_ins.values())[:1]:
            ssh.ask(command, "logger", f"freehold autoscale: {' '.join(text.split())}", seconds=ANSWER_SECONDS)


def run(inventory: str, state: Path) -> None:
    """Apply the decisions of the autoscaler until this process ends.

    Raises InventoryError if another process on this machine already does this for the inventory.
    """
    lock = state / "locks" / "autoscale"
    lock.parent.mkdir(parents=True, exist_ok=True)
    with lock.open("a+", encoding="utf-8") as file:
        try:
            # Of this process alone: what it starts does not keep it.
            fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            raise playbooks.InventoryError(
                f"Another `{hint('autoscale', inventory=inventory)}` runs on this machine. "
                "To stop it, first find its process: pgrep -af 'freehold autoscale'"
            ) from None
        found = playbooks.first(inventory, "all", *(tier.policy for tier in TIERS))
        scalers = [TierScaler(inventory, state, tier) for tier in TIERS if found[tier.policy]]
        if not scalers:
            raise playbooks.InventoryError(
                f"inventories/{inventory}: {' and '.join(tier.policy for tier in TIERS)} are empty, so the number of "
                "hosts does not follow the load. Set one in group_vars/all and run "
                f"`{hint('converge', inventory=inventory)}`. "
                "docs/deploy/scaling.md has examples."
            )
        for scaler in scalers:
            scaler.begin()
        while True:
            for scaler in scalers:
                scaler.round()
            time.sleep(POLL_SECONDS)
