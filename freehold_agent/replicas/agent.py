#!/usr/bin/python3
"""Keep the number of service replicas on this host as recorded, and report the replicas to Prometheus.

etcd records how many replicas a service has on all hosts together. The autoscaler or ansible/scale.yml writes that
number. Each host watches it, starts the missing replicas of its share, and stops surplus ones after their last request.
The other hosts take over the share of dead hosts.

Nothing is sent to a host, so no command can get lost. A host that was down reads the record when it is back. A host
that cannot read the record keeps its replicas.

The argument is the path of the configuration, a JSON file that the role `service` writes.
"""

from __future__ import annotations

import http.client
import json
import logging
import os
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from .. import files, metrics
from ..etcd import UnreachableError
from ..jobs.record import Runs
from ..processes import FailedError
from ..services import listening, stopped
from ..services.host import LOCK_SECONDS, REMEMBERED, Service, Units, alone, is_changing, remembered_spread
from ..services.proxy import HostProxy
from ..services.record import SCALINGS, Record
from ..services.scaling import difference, settle
from ..services.shares import wanted
from .hanging import Watch

# A watch without any message for this long is started again, in case its etcd member died without closing the
# connection.
WATCH_SECONDS = 15
RETRY_SECONDS = 2
LOGGER = logging.getLogger("replicas")


class Agent:
    """The services of this host whose replicas follow the record."""

    def __init__(self, config: dict[str, Any]) -> None:
        self.config = config
        self.host: str = config["host"]
        self.entries: dict[str, dict[str, Any]] = {entry["name"]: entry for entry in config["services"]}
        self.record = Record(config["record"])
        self.units = Units()
        self.proxy = HostProxy(config["socket"])
        self.spread = remembered_spread()
        self.runs = Runs(config["runs"])
        self.failed_runs: set[str] = set()
        self.read_at = 0.0
        self.readable = True
        self.failures = dict.fromkeys(self.entries, 0)

    def service(self, name: str) -> Service:
        """Return a service with the number of replicas that this host should run."""
        entry = self.entries[name]
        return Service(
            name=name,
            kind=entry["kind"],
            network=entry["network"],
            replicas=0 if stopped.is_stopped(name) else wanted(entry, self.host, self.spread),
            port=entry["port"],
            health=entry["health"],
            drain_seconds=entry["drain_seconds"],
            image="",
            pre_deploy=False,
            start_seconds=entry.get("start_seconds"),
            is_singleton=entry.get("is_singleton", False),
            is_called=entry.get("is_called", False),
            is_standard=entry.get("is_standard", False),
        )

    def read(self) -> None:
        """Read the record, and save it for a start at which etcd does not answer."""
        spread = self.record.spread()
        self.read_at = time.time()
        if spread != self.spread:
            self.spread = spread
            files.replace(REMEMBERED, json.dumps(spread))
        if any(self.config["schedules"].values()):
            self.failed_runs = {name for name, last in self.runs.all().items() if last.has_failed}

    def keep(self) -> None:
        """Start missing replicas and stop surplus ones. Failures are counted, and retried at the next update."""
        for name in self.entries:
            service = self.service(name)
            try:
                # The stand-ins of a release must not hold up the other services.
                what = None if service.is_singleton else difference(self.units, service)
                if what and not (what.surplus and is_changing(name)):
                    with alone(name, self.config.get("lock_seconds", LOCK_SECONDS)):
                        self._settle(self.service(name))
            except FailedError as error:
                self.failures[name] += 1
                LOGGER.error("%s: %s", name, error)

    def _settle(self, service: Service) -> None:
        """Compare again, now that this process has the lock, and start or stop replicas."""
        what = difference(self.units, service)
        if what.surplus and service.is_proxied and any(one <= service.replicas for one in self.proxy.held(service)):
            # After a failed release, its stand-ins may be the only replicas that answer.
            what = replace(what, surplus=[])
        # Without a unit, no playbook has configured the service here yet.
        if not what or not os.path.exists(f"/run/systemd/generator/svc-{service.name}@.service"):
            return
        started = time.monotonic()
        settle(self.units, self.proxy, service, what, self.config["ready_seconds"])
        done = [f"started {replica}" for replica in what.missing] + [f"stopped {unit}" for unit in what.surplus]
        LOGGER.info("%s: %s, in %.1f s", service.name, ", ".join(done), time.monotonic() - started)

    def update(self) -> None:
        """Read the record and apply it. If it cannot be read, apply the last one that was."""
        try:
            self.read()
            self.readable = True
        except UnreachableError as error:
            if self.readable:
                LOGGER.warning("the record cannot be read, replicas stay as they are: %s", error)
            self.readable = False
        self.keep()

    def metrics(self) -> Iterator[str]:
        """Yield the metrics for Prometheus, one line each."""
        yield f"freehold_replicas_read_timestamp_seconds {self.read_at:.3f}"
        for name, schedules in self.config["schedules"].items() if self.read_at else ():
            for schedule in (one["name"] for one in schedules):
                has_failed = f"{name}/{schedule}" in self.failed_runs
                yield f'freehold_schedule_failed{{service="{name}",schedule="{schedule}"}} {has_failed:d}'
        for name in stopped.names():
            yield f'freehold_service_stopped{{service="{name}"}} 1'
        for name in self.entries:
            service = self.service(name)
            yield f'freehold_replicas_wanted{{service="{name}"}} {service.replicas}'
            yield f'freehold_replicas_failures_total{{service="{name}"}} {self.failures[name]}'
            if service.is_singleton:
                yield f'freehold_singleton{{service="{name}"}} 1'
            folders = service.cgroups()
            for replica, folder in sorted(folders.items()):
                # The replica may have ended in the meantime.
                with suppress(FileNotFoundError):
                    labels = f'service="{name}",replica="{replica}"'
                    yield f"freehold_replica_cpu_seconds_total{{{labels}}} {_cpu_seconds(folder):.6f}"
            ready = len(folders)
            if service.is_web:
                servers = {replica: row for replica, row in self.proxy.servers(service).items() if replica in folders}
                ready = sum(row["status"].startswith("UP") for row in servers.values())
                for replica, row in servers.items():
                    labels = f'service="{name}",replica="{replica}"'
                    yield f"freehold_replica_in_flight{{{labels}}} {row['scur']}"
                    yield f"freehold_replica_requests_total{{{labels}}} {row['stot']}"
            yield f'freehold_replicas_ready{{service="{name}"}} {ready}'

    def targets(self) -> list[dict[str, Any]]:
        """Return the addresses of the replicas' own metrics, for Prometheus's HTTP service discovery."""
        found = []
        for name, entry in self.entries.items():
            service = self.service(name)
            replicas = sorted(service.cgroups()) if service.is_singleton else range(1, service.replicas + 1)
            for replica in replicas if entry["metrics"] else ():
                labels = {
                    "__metrics_path__": f"/services/{name}/{replica}",
                    "service": name,
                    "replica": str(replica),
                    "instance": self.host,
                    "zone": self.config["zone"],
                }
                often = {"__scrape_interval__": "2s", "__scrape_timeout__": "2s"} if entry["asked_often"] else {}
                found.append({"targets": [self.config["metrics"]], "labels": labels | often})
        return found


def _cpu_seconds(folder: str) -> float:
    with open(f"{folder}/cpu.stat", encoding="ascii") as file:
        return int(file.readline().removeprefix("usage_usec ")) / 1e6


def main() -> None:
    """Update the replicas until the process is stopped."""
    logging.basicConfig(level=logging.INFO, format="%(message)s", stream=sys.stdout)
    agent = Agent(json.loads(Path(sys.argv[1]).read_text(encoding="utf-8")))
    metrics.serve(agent.config["port"], agent.metrics, {"/targets": agent.targets})
    if port := agent.config["checks_port"]:
        listening.serve(port)
    for entry in agent.config["watched"]:
        service = Service(**entry["service"], replicas=0, drain_seconds=0, image="", pre_deploy=False)
        watch = Watch(agent.units, service, entry["hang_seconds"], float(agent.config["ready_seconds"]))
        threading.Thread(target=watch.run, daemon=True).start()
    while True:
        try:
            with agent.record.watched(SCALINGS, WATCH_SECONDS) as changes:
                agent.update()
                for _ in changes:
                    agent.update()
        except (OSError, http.client.HTTPException, ValueError):
            agent.update()
            time.sleep(RETRY_SECONDS)


if __name__ == "__main__":
    main()
