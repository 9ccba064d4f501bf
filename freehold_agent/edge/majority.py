#!/usr/bin/python3
"""Find out whether this edge host is cut off from the majority of the hosts that vote.

A host counts as reachable if its kernel accepts or refuses a TCP connection. So no program there has to run or to get
CPU time. docs/decisions/0056-a-majority-for-the-virtual-ip.md explains the rules.

    majority.py watch SETTINGS FILE   keeps the `State` in FILE, for keepalived, the name server and BGP
    majority.py now SETTINGS          fails if this host is cut off at this moment
    majority.py check SETTINGS        fails if no majority of the voters answers

Without the file SETTINGS, or with fewer than three voters, a host is never cut off.
"""

from __future__ import annotations

import enum
import errno
import json
import select
import signal
import socket
import struct
import sys
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from ..processes import notify_systemd

MIN_VOTERS = 3
# A round is half the time between two advertisements. keepalived takes over six rounds after the last one, so four
# rounds after a cut at the earliest. Two rounds without an answer are over three rounds after the cut at the latest.
DOUBT_ROUNDS = 2
# Longer than keepalived's own patience, but before the next holder repeats its announcement by ARP.
CUT_OFF_ROUNDS = 9
NOW_SECONDS, CHECK_SECONDS, ASK_SECONDS = 1, 5, 0.25
RESET_ON_CLOSE = struct.pack("ii", 1, 0)


class State(enum.IntEnum):
    """What the file says. keepalived leaves the virtual IP alone unless it is 0; DNS and BGP act only on 2."""

    CONNECTED = 0
    IN_DOUBT = 1
    CUT_OFF = 2


class Settings(NamedTuple):
    """The addresses of this host, the voters and the edge hosts, and where and how often to ask."""

    own: str
    voters: list[str]
    voter_port: int
    edges: list[str]
    edge_port: int
    vip: str
    round_seconds: float

    def ports(self) -> dict[str, int]:
        """Return the port for each other host."""
        found = dict.fromkeys(self.edges, self.edge_port) | dict.fromkeys(self.voters, self.voter_port)
        return {address: port for address, port in found.items() if address != self.own}

    def is_majority(self, reached: set[str]) -> bool:
        """Return whether this host and the reached ones include more than half of the voters."""
        return 2 * len({self.own, *reached} & set(self.voters)) > len(self.voters)

    def is_enough(self, reached: set[str]) -> bool:
        """Return whether this host may get users. If it reaches all edge hosts, no other part has one to offer."""
        return self.is_majority(reached) or {self.own, *reached} >= set(self.edges)


class Judge:
    """Turns the answers of each round into a state. It counts rounds, so a pause of this host is no silence."""

    def __init__(self, settings: Settings, state: State, holds_vip: Callable[[], bool]) -> None:
        self._settings, self._holds_vip = settings, holds_vip
        self._silent = dict.fromkeys(settings.ports(), DOUBT_ROUNDS)
        self._good_rounds = 0
        self.state = state

    def reached(self, rounds: int) -> set[str]:
        """Return the hosts that answered in one of the last rounds."""
        return {address for address, silent in self._silent.items() if silent < rounds}

    def count(self, answered: set[str]) -> State:
        """Return the state after one more round."""
        self._silent = {address: 0 if address in answered else silent + 1 for address, silent in self._silent.items()}
        is_good = self._settings.is_enough(self.reached(DOUBT_ROUNDS))
        self._good_rounds = self._good_rounds + 1 if is_good else 0
        if self.state == State.CUT_OFF and self._good_rounds < CUT_OFF_ROUNDS:
            # Links return one by one, and the one to the present holder may be the last.
            return self.state
        if not self._settings.is_enough(self.reached(CUT_OFF_ROUNDS)):
            self.state = State.CUT_OFF
        else:
            self.state = State.CONNECTED if is_good or self._holds_vip() else State.IN_DOUBT
        return self.state


def knock(address: str, port: int) -> socket.socket | None:
    """Start a connection; return None if this host cannot even send the packet."""
    probe = socket.socket(socket.AF_INET, socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
    # The reset then comes before the end of the handshake, so the program behind the port sees nothing.
    probe.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 0)
    probe.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET_ON_CLOSE)
    if probe.connect_ex((address, port)) == errno.EINPROGRESS:
        return probe
    probe.close()
    return None


def rounds(ports: dict[str, int], seconds: float) -> Iterator[tuple[set[str], bool]]:
    """Ask all hosts in each round. Yield those that have answered in it so far, and whether the round is over.

    An answer counts in the round in which it arrives, so a slow network is not a broken one.
    """
    waiting: dict[int, tuple[socket.socket, str, int]] = {}
    number = 0
    with select.epoll() as events:
        while True:
            number += 1
            for address, port in ports.items():
                if probe := knock(address, port):
                    waiting[probe.fileno()] = probe, address, number
                    events.register(probe, select.EPOLLOUT)
            answered: set[str] = set()
            end, left = time.monotonic() + seconds, seconds
            while left > 0:
                events.poll(left)
                # After a pause of this process, the wait can end without a look at the answers that came meanwhile.
                left = end - time.monotonic()
                for descriptor, _ in events.poll(0):
                    probe, address, _ = waiting.pop(descriptor)
                    if probe.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) in (0, errno.ECONNREFUSED):
                        answered.add(address)
                    probe.close()
                yield answered, left <= 0
            for descriptor in [one for one, (_, _, sent) in waiting.items() if number - sent >= CUT_OFF_ROUNDS]:
                waiting.pop(descriptor)[0].close()


def is_here(address: str) -> bool:
    """Return whether this host has an address."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.bind((address, 0))
        except OSError:
            return False
    return True


def publish(file: str, state: State) -> None:
    """Write the state, and tell systemd that there is one. Readers never find the file empty."""
    with open(file, "r+", encoding="ascii") as opened:
        opened.write(f"{state:d}\n")
    notify_systemd("READY=1")


def watch(settings: Settings | None, file: str) -> None:
    """Keep the state in a file until the unit is stopped. A restart continues with the state that is there."""
    if settings is None:
        publish(file, State.CONNECTED)
        signal.pause()
        return
    with open(file, encoding="ascii") as opened:
        before = State.CUT_OFF if opened.read(1) == f"{State.CUT_OFF:d}" else State.IN_DOUBT
    judge = Judge(settings, before, lambda: bool(settings.vip) and is_here(settings.vip))
    said = None
    for answered, is_over in rounds(settings.ports(), settings.round_seconds):
        if is_over and judge.count(answered) != said:
            said = judge.state
            publish(file, said)
            silent = ", ".join(sorted(set(settings.ports()) - judge.reached(DOUBT_ROUNDS))) or "none"
            level = "<4>" if said == State.CUT_OFF else ""
            print(f"{level}This host is {said.name.lower().replace('_', ' ')}. Silent hosts: {silent}", flush=True)


def missing(settings: Settings, is_enough: Callable[[set[str]], bool], seconds: float) -> str:
    """Return the hosts that do not answer in time, with their ports; empty as soon as enough have answered."""
    reached: set[str] = set()
    answers, left = rounds(settings.ports(), ASK_SECONDS), seconds / ASK_SECONDS
    while left > 0 and not is_enough(reached):
        answered, is_over = next(answers)
        reached |= answered
        left -= is_over
    silent = [f"{address}:{port}" for address, port in sorted(settings.ports().items()) if address not in reached]
    return "" if is_enough(reached) else ", ".join(silent)


def read(file: str) -> Settings | None:
    """Return the settings; None if there is no vote."""
    try:
        with open(file, encoding="utf-8") as opened:
            settings = Settings(**json.load(opened))
    except FileNotFoundError:
        return None
    return settings if len(settings.voters) >= MIN_VOTERS else None


def main() -> None:
    """Run the command in the arguments."""
    match sys.argv[1:]:
        case ["watch", file, state_file]:
            watch(read(file), state_file)
        case ["now", file]:
            if (settings := read(file)) and (silent := missing(settings, settings.is_enough, NOW_SECONDS)):
                sys.exit(f"<4>This host is cut off, so it claims no address. No answer from {silent}.")
        case ["check", file]:
            if (settings := read(file)) and (silent := missing(settings, settings.is_majority, CHECK_SECONDS)):
                sys.exit(
                    f"This edge host must reach most of keepalived_voters, but gets no answer from {silent}. Start "
                    "these hosts, and open the port in your provider's firewall (on AWS, run ansible/aws.yml)."
                )
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
