"""Faults in which something stops answering, and later continues with what it knew before."""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager

from freehold.lab.podman import podman
from tests.support import faults
from tests.support.site import Site


@contextmanager
def _between(site: Site, host: str, begin: str, end: str) -> Iterator[None]:
    site.ask(host, begin)
    try:
        yield
    finally:
        faults.insist(site, [host], end)


def program(site: Site, host: str, unit: str, whom: str = "all") -> AbstractContextManager[None]:
    """Freeze all processes of a unit, or its main one. The kernel still accepts their connections."""
    signal = f"sudo systemctl kill --kill-whom={whom} '{unit}' --signal"
    return _between(site, host, f"{signal}=STOP", f"{signal}=CONT")


def disk(site: Site, host: str) -> AbstractContextManager[None]:
    """Let every write to the disk of the stores wait."""
    folder = "/var/lib/postgresql"
    device = site.ask(host, f"findmnt --noheadings --output=SOURCE --mountpoint {folder}")
    assert device.startswith("/dev/loop"), f"{folder} may be on a disk of this machine: {device}"
    return _between(site, host, f"sudo fsfreeze --freeze {folder}", f"sudo fsfreeze --unfreeze {folder}")


def link(site: Site, host: str, *others: str) -> AbstractContextManager[None]:
    """Drop all packets between a host and some others."""
    addresses = ", ".join(site.addresses[other] for other in others)
    chains = [
        f"chain {hook} {{ type filter hook {hook} priority 0; ip {side} {{ {addresses} }} drop; }};"
        for hook, side in (("prerouting", "saddr"), ("postrouting", "daddr"))
    ]
    return _between(
        site, host, f"sudo nft '{faults.TABLE} {{ {' '.join(chains)} }}'", f"sudo nft delete {faults.TABLE}"
    )


@contextmanager
def cable(site: Site, host: str) -> Iterator[None]:
    """Drop all packets of a host, as a broken switch does. Its link stays up."""
    site.lab.cut_off(host)
    try:
        yield
    finally:
        site.lab.reconnect(host)


@contextmanager
def suspended(site: Site, host: str) -> Iterator[None]:
    """Freeze a whole host, as a provider does with a virtual machine."""
    container = site.lab.host(host).container
    with cable(site, host):
        podman("pause", container)
        try:
            yield
        finally:
            podman("unpause", container)
