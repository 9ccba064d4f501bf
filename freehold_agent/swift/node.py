#!/usr/bin/python3 -I
"""Run Swift's servers and repair jobs on this host, as forks of one process.

Started one by one, each of these ten programs would need its own copy of Swift's code in memory, or a second of CPU
time for each run. This program ends when a server ends, and systemd starts it again.

swift-node undelete BUCKET PREFIX SECONDS    bring back what was deleted since then, and print the keys as JSON
"""

from __future__ import annotations

import gc
import json
import os
import sys
import time
from array import array
from collections.abc import Callable
from functools import partial
from multiprocessing import get_context
from multiprocessing.process import BaseProcess
from pathlib import Path
from typing import Any

from eventlet import patcher
from swift.account.backend import AccountBroker
from swift.account.replicator import AccountReplicator
from swift.common import utils
from swift.common.daemon import run_daemon
from swift.common.ring import RingData
from swift.common.swob import HTTPForbidden
from swift.common.wsgi import loadapp, run_wsgi
from swift.container.replicator import ContainerReplicator
from swift.container.updater import ContainerUpdater
from swift.obj.auditor import ObjectAuditor
from swift.obj.replicator import ObjectReplicator
from swift.obj.updater import ObjectUpdater

from . import deleted, lists  # noqa: F401  (the container server's configuration names `lists`)
from .deleted import DEVICE

CONFIG, CACHE = Path("/etc/swift"), Path("/var/cache/swift")
KINDS = ("account", "container", "object")
# Its modification time shows when the other hosts last had all objects of this one.
COPIED = CACHE / "copied"
# Part of the format on disk. Every host has all partitions, so more of them would only make repairs slower.
PARTITION_BITS = 4

Job = Callable[[], object]
App = Callable[[dict[str, Any], object], object]


def _settings() -> dict[str, Any]:
    return dict(json.loads((CONFIG / "node.json").read_text(encoding="utf-8")))


def write_rings(node: dict[str, Any]) -> None:
    """Write rings in which every host has a copy of everything, this host the first one."""
    addresses = [node["address"], *node["peers"]]
    copies = [array("H", [number] * 2**PARTITION_BITS) for number in range(len(addresses))]
    for kind in KINDS:
        common = {"region": 1, "weight": 1, "meta": "", "device": DEVICE.name, "port": node["ports"][kind]}
        devices = [{"id": number, "zone": number, "ip": ip, **common} for number, ip in enumerate(addresses)]
        RingData(copies, devices, 32 - PARTITION_BITS).save(str(CACHE / f"{kind}.ring.gz"))


def other_keys(_: object, **keys: str) -> Callable[[App], App]:
    """Return the filter that accepts a second key for each bucket. Swift's tempauth knows one key per user."""

    def answer(app: App, env: dict[str, Any], start_response: object) -> object:
        login = env.get("s3api.auth_details")
        if login and (other := keys.get(f"key_{login['access_key'].partition(':')[0]}")):
            check = login["check_signature"]
            env["s3api.auth_details"] = {**login, "check_signature": lambda key: check(key) or check(other)}
        return app(env, start_response)

    return lambda app: partial(answer, app)


def own_bucket(_: object, accounts: str, **__: str) -> Callable[[App], App]:
    """Return the filter that keeps the keys of these accounts to the bucket of the same name.

    The edge forwards requests by the name of the bucket. A key could create a bucket with such a name in its own
    account, copy backups into it, and read them through the edge.
    """

    def answer(app: App, env: dict[str, Any], start_response: object) -> object:
        account = env.get("s3api.auth_details", {}).get("access_key", "").partition(":")[0]
        bucket = [*env["PATH_INFO"].split("/"), "", "", ""][3]  # /v1/ACCOUNT/BUCKET/KEY
        if account in accounts.split() and bucket not in ("", account, f"{account}+segments"):
            return HTTPForbidden()(env, start_response)
        return app(env, start_response)

    return lambda app: partial(answer, app)


def once(daemon: type, kind: str) -> Any:  # noqa: ANN401  (Swift has no types)
    """Run one pass of a repair job, and return the job."""
    os.nice(10)
    return run_daemon(daemon, str(CONFIG / f"{kind}.conf"), once=True)


def copy_objects() -> None:
    """Send other hosts the objects that they lack."""
    if not once(ObjectReplicator, "object").total_stats.failure:
        COPIED.touch()


def write_metrics() -> None:
    """Write the size and quota of each bucket for the node exporter."""
    lines = [f"freehold_storage_copied_timestamp_seconds {COPIED.stat().st_mtime:.0f}"]
    for file in DEVICE.glob("accounts/*/*/*/*.db"):
        account = AccountBroker(str(file), stale_reads_ok=True)
        info = account.get_info()
        label = f'{{bucket="{info["account"].removeprefix("AUTH_")}"}}'
        lines.append(f"freehold_bucket_bytes{label} {info['bytes_used']}")
        if quota := account.metadata.get("X-Account-Sysmeta-Quota-Bytes", [""])[0]:
            lines.append(f"freehold_bucket_quota_bytes{label} {quota}")
        if most := account.metadata.get("X-Account-Sysmeta-Quota-Count", [""])[0]:
            lines.append(f"freehold_bucket_objects{label} {info['object_count']}")
            lines.append(f"freehold_bucket_quota_objects{label} {most}")
    new = CACHE / "metrics.new"
    new.write_text("\n".join([*sorted(lines), ""]), encoding="utf-8")
    new.replace(CACHE / "metrics")


def expire_deleted() -> None:
    """Remove the deleted objects that are no longer kept."""
    deleted.expire(**_settings()["deleted"])


# Seconds between the starts of two passes.
JOBS: dict[Job, int] = {
    partial(once, ContainerReplicator, "container"): 30,
    partial(once, ContainerUpdater, "container"): 31,
    write_metrics: 59,
    expire_deleted: 53,
    copy_objects: 61,
    partial(once, ObjectUpdater, "object"): 127,
    partial(once, AccountReplicator, "account"): 131,
    # It removes objects whose checksum is wrong. The other hosts then send theirs.
    partial(once, ObjectAuditor, "object"): 86400,
}


def prepare_forks() -> None:
    """Keep forks from visiting the objects that they inherit, which takes time and makes the kernel copy their pages.

    Eventlet visits them whenever a server or job patches Python for it, and so does the garbage collector.
    """
    utils.monkey_patch()
    patcher.monkey_patch = lambda **_: None
    gc.freeze()


def fork(job: Callable[..., object], *arguments: object) -> BaseProcess:
    """Start a process."""
    process = get_context("fork").Process(target=job, args=arguments, daemon=True)
    process.start()
    return process


def main() -> str:
    """Return the reason why this host's Swift has stopped."""
    node = _settings()
    (DEVICE / "tmp").mkdir(parents=True, exist_ok=True)
    if not COPIED.exists():
        COPIED.touch()
    write_rings(node)
    prepare_forks()
    programs = [
        ["memcached", f"--listen={node['address']}", f"--port={node['cache_port']}", "--memory-limit=8", "--threads=1"],
        ["rsync", "--daemon", "--no-detach", f"--config={CONFIG}/rsyncd.conf"],
    ]
    servers = {words[0]: fork(os.execvp, words[0], words) for words in programs}
    servers |= {kind: fork(run_wsgi, str(CONFIG / f"{kind}.conf"), f"{kind}-server") for kind in (*KINDS, "proxy")}
    due = {job: time.monotonic() + seconds for job, seconds in JOBS.items()}
    running: dict[Job, BaseProcess] = {write_metrics: fork(write_metrics)}
    while all(server.is_alive() for server in servers.values()):
        running = {job: process for job, process in running.items() if process.is_alive()}
        for job, seconds in JOBS.items():
            if job not in running and due[job] < time.monotonic():
                running[job], due[job] = fork(job), time.monotonic() + seconds
        time.sleep(1)
    return f"<3>A server has ended: {', '.join(name for name, server in servers.items() if not server.is_alive())}"


def undelete(bucket: str, prefix: str, since: str) -> str | None:
    """Bring back what this host has kept, or return an error. A proxy without filters takes objects as they were."""
    proxy = loadapp(str(CONFIG / "internal.conf"), allow_modify_pipeline=False)
    try:
        print(json.dumps(list(deleted.undelete(proxy, bucket, prefix, float(since)))))
    except OSError as error:
        return str(error)
    return None


if __name__ == "__main__":
    sys.exit(undelete(*sys.argv[2:]) if sys.argv[1:2] == ["undelete"] else main())
