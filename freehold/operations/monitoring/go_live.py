"""`status --go-live`: the checks of docs/start/go-live.md that a program can do."""

import http.client
import json
import ssl
import time
import urllib.error
from collections.abc import Mapping
from dataclasses import asdict, dataclass
from ipaddress import ip_network
from typing import Any

from freehold.connect import ssh
from freehold.errors import FAILED, NO_ANSWER, UserError
from freehold.inventory import inventory_cache, resolved
from freehold.inventory.inventory_cache import Part
from freehold.operations.backup import backups
from freehold.operations.backup.backup_protection import State
from freehold.operations.monitoring import status
from freehold.running import site_proxy
from freehold.terminal.progress import console

PAGE = "docs/start/go-live.md"
DATA_HOSTS = 3
# Restores are tested every night.
TESTED_HOURS = 48
# When the host started, and when Freehold was installed there.
BOOTED = "systemctl show --property=UserspaceTimestamp --value --timestamp=unix; stat --format=%W /etc/freehold/pki"
SNAPSHOTS = "SFTP cannot show this. Check that its server makes snapshots that the user of the backups cannot delete"
VARIABLES = (
    *("fleet_provider", "topology_tier_networks", "topology_application"),
    *("zone", "group_names", "alertmanager_receivers", status.SWITCH),
)

Hosts = Mapping[str, Mapping[str, Any]]


@dataclass(frozen=True)
class Check:
    """A row of the checklist. `problem` says what to do, and is empty unless the check has failed.

    `by_hand` says what the user must check, if no program can.
    """

    name: str
    problem: str
    by_hand: str = ""

    def __str__(self) -> str:
        """Return a line for the user."""
        if self.problem:
            return f"wrong: {self.name}: {self.problem}"
        return f"check: {self.name}: {self.by_hand}" if self.by_hand else f"ok:    {self.name}"


CHECKS = Part("go-live", VARIABLES, lambda hosts: [asdict(check) for check in of_inventory(hosts)])


def show(inventory: str, *, as_json: bool) -> int:
    """Print the result of each check, and return the exit status."""
    settings, of_backups, facts = inventory_cache.read(inventory, CHECKS, backups.SETTINGS, resolved.PLATFORM)
    found, platform = status.read(inventory), resolved.Platform.of(facts)
    checks = [
        Check("health", "; ".join([*found.problems, *(f"the alert {name} fires" for name in found.alerts or [])])),
        Check("certificate", _certificate(inventory, platform.url)),
        Check("backups", of_backups["gap"]),
        *_backups(backups.Backups(inventory) if of_backups["hosts"] else None),
        Check("reboot", _reboots(platform)),
        *(Check(**check) for check in settings),
    ]
    is_ready = not any(check.problem for check in checks)
    if as_json:
        print(json.dumps({"ready": is_ready, "checks": [asdict(check) for check in checks]}, indent=2))
    else:
        for check in checks:
            console.print(str(check))
        console.print(f"\n{PAGE} explains these checks, and lists those that only you can do.")
    return NO_ANSWER if found.exit_status == NO_ANSWER else 0 if is_ready else FAILED


def of_inventory(hosts: Hosts) -> list[Check]:
    """Return the checks that need only the `VARIABLES` of the hosts. One that the inventory does not set is empty."""
    first = next(iter(hosts.values()))
    alerting = next((one for one in hosts.values() if "alertmanager" in one["group_names"]), first)
    is_heard = any("critical" in one["severities"] for one in alerting["alertmanager_receivers"] or [])
    problems = {
        "zones": _zones(hosts),
        "alert receivers": "" if is_heard else "add one for critical alerts to alertmanager_receivers",
        "dead man's switch": "" if alerting["alertmanager_dead_mans_switch_url"] else status.NO_SWITCH,
        "sample shop": "set sample_shop_enabled: false" if first["topology_application"] else "",
        "internal ports": _networks(first),
    }
    return [Check(name, problem) for name, problem in problems.items()]


def _zones(hosts: Hosts) -> str:
    zones = sorted({str(one["zone"]) for one in hosts.values() if "etcd" in one["group_names"]})
    if len(zones) >= DATA_HOSTS:
        return ""
    return f"the data hosts must be in at least {DATA_HOSTS} zones (they are in {', '.join(zones)})"


def _networks(variables: Mapping[str, Any]) -> str:
    # On AWS, the subnets have only the platform's hosts, and security groups guard them.
    if variables["fleet_provider"] == "aws":
        return ""
    listed = {str(one) for networks in variables["topology_tier_networks"].values() for one in networks}
    if wide := sorted(one for one in listed if ip_network(one, strict=False).num_addresses > 1):
        return f"every machine in {', '.join(wide)} reaches them. Remove topology_tier_networks"
    return ""


def _certificate(inventory: str, url: str) -> str:
    """Return why a browser on this machine would not trust the site, or nothing."""
    try:
        with site_proxy.proxy(inventory, url) as proxy:
            return refusal(url, proxy)
    except UserError as error:
        return str(error)


def refusal(url: str, proxy: str = "") -> str:
    """Return why the public authorities that this machine trusts do not vouch for a site, or nothing."""
    try:
        site_proxy.request(f"{url}/", ssl.create_default_context(), proxy).close()
    except urllib.error.HTTPError as error:  # any answer shows that the certificate was accepted
        error.close()
    except (OSError, http.client.HTTPException) as error:
        reason = getattr(error, "reason", error)
        if isinstance(reason, ssl.SSLCertVerificationError):
            return f"browsers do not trust {url} ({reason.verify_message}). Set haproxy_acme or haproxy_certificate"
        return f"{url} does not answer ({reason})"
    return ""


def _backups(made: backups.Backups | None) -> list[Check]:
    untested = unprotected = "backups are off"
    by_hand = ""
    if made:
        answers, errors = made.ask(made.hosts, "list")
        tested: dict[str, float] = {}
        for answer in answers.values():
            tested |= {name: max(place["tested"], tested.get(name, 0)) for name, place in answer["places"].items()}
        old = [name for name, moment in tested.items() if time.time() - moment > TESTED_HOURS * 3600]
        advice = f"none from {', '.join(old)} in the last {TESTED_HOURS} hours. Run `freehold backup --test`"
        untested = advice if old else "" if tested else "; ".join(errors)
        if made.has_sftp:
            unprotected, by_hand = "", SNAPSHOTS
        else:
            protection = made.protection()
            unprotected = "" if protection.state is State.PROTECTED else str(protection)
    return [Check("tested restore", untested), Check("protected backups", unprotected, by_hand)]


def _reboots(platform: resolved.Platform) -> str:
    """Return the hosts that have not shown that the platform starts by itself."""
    lacking = []
    for host, done in ssh.ask_all(platform.log_ins(), ssh.as_root("sh", "-c", BOOTED)).items():
        # The login's shell may print a greeting first.
        words = [] if done.returncode else [word.removeprefix("@") for word in done.stdout.split()[-2:]]
        times = [int(word) for word in words if word.isdecimal()]
        if len(times) != 2 or times[0] < times[1]:
            lacking.append(host)
    return f"none since the installation on {', '.join(lacking)}. Run `freehold update --reboot`" if lacking else ""
