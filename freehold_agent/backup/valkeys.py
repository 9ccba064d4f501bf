"""Backups of the Valkeys that services have for themselves: snapshots in Valkey's own format."""

from __future__ import annotations

import math
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from ..processes import ending
from ..waiting import wait_for
from . import files
from .host import OFFSITE, STATE, BackupError, locked, names, rclone, run, settings
from .instance import LEAST_BYTES

# Hosts have this package only if a service has a Valkey.
with suppress(ImportError):
    import redis

SUFFIX = ".rdb"
# /tmp is in memory.
SCRATCH = "/var/tmp"  # noqa: S108  (only the parent of private folders)
_BATCH, _SECONDS = 200, 60
# Until every host proxy has noticed that a server fails its checks.
_NOTICE_SECONDS = 3


def _connect(address: str, port: int, database: int = 0) -> redis.Redis:
    login = settings()["valkey"]
    options = {"ssl": True, "ssl_ca_certs": login["ca"], "ssl_check_hostname": True, "socket_connect_timeout": 5}
    return redis.Redis(address, port, database, login["password"], _SECONDS, username="admin", **options)


def _primary(name: str) -> tuple[str, int]:
    """Return the address and port of the server that takes writes. A former primary has no replicas."""
    addresses, port = settings()["valkey"]["addresses"], settings()["valkey"]["ports"][name]
    for address in addresses:
        with suppress(redis.RedisError), _connect(address, port) as server:
            state = server.info("replication")
            if state["role"] == "master" and state["connected_slaves"] >= len(addresses) // 2:
                return address, port
    raise BackupError(f"The Valkey {name} has no primary that answers.")


def surplus(versions: list[str], since: str) -> list[str]:
    """Return the snapshots from before a time, except the last one of each day."""
    last_of_day = {version.partition("T")[0]: version for version in sorted(versions)}
    return [version for version in versions if version < since and version not in last_of_day.values()]


def _scratch(size: int) -> TemporaryDirectory[str]:
    """Return a folder with room for a snapshot. The databases may have the same disk."""
    needed, free = size + LEAST_BYTES, shutil.disk_usage(SCRATCH).free
    if free < needed:
        raise BackupError(f"A snapshot needs {needed >> 20} MB in {SCRATCH}, but only {free >> 20} MB are free.")
    return TemporaryDirectory(dir=SCRATCH)


def _save(name: str, place: str) -> None:
    (address, port), login = _primary(name), settings()["valkey"]
    try:
        with _connect(address, port) as server:
            size = server.info("memory")["used_memory"]
    except redis.RedisError as error:
        raise BackupError(f"The primary of the Valkey {name} does not answer ({error}).") from None
    with _scratch(size) as folder:
        file = Path(folder, "dump.rdb")
        client = ["valkey-cli", "-h", address, "-p", port, "--tls", "--cacert", login["ca"], "--user", "admin"]
        run("timeout", "1h", *client, "--rdb", file, env={"REDISCLI_AUTH": login["password"]})
        run("valkey-check-rdb", file)
        files.add(file, f"{place}:valkey/{name}/snapshots", SUFFIX)


def back_up(place: str) -> None:
    """Add a snapshot of each Valkey. One failure stops no other."""
    errors = []
    for name in settings()["valkey"]["ports"]:
        folder = f"{place}:valkey/{name}/snapshots"
        try:
            _save(name, place)
            for version in surplus(names(folder), files.stamp(days_ago=1)):
                rclone("deletefile", f"{folder}/{version}")
        except BackupError as error:
            errors.append(f"{name}: {error}")
    if errors:
        raise BackupError("; ".join(errors))


@contextmanager
def _served(snapshot: str) -> Iterator[str]:
    """Start a server with a snapshot, and yield its socket."""
    with _scratch(int(rclone("lsf", "--format=s", snapshot) or 0)) as folder:
        rclone("copyto", snapshot, f"{folder}/dump.rdb")
        shutil.chown(folder, "valkey")
        socket = f"{folder}/socket"
        command = ["valkey-server", "--port", "0", "--unixsocket", socket, "--dir", folder, "--save", ""]
        user: dict[str, Any] = {"user": "valkey", "group": "valkey", "extra_groups": [], "stdout": subprocess.DEVNULL}
        # This is the server under another name. Its own package would also start one.
        with subprocess.Popen(command, executable="valkey-check-rdb", cwd=folder, **user) as process:
            try:
                wait_for(lambda: _has_loaded(socket) or process.poll() is not None, math.inf, 0.1)
                if process.returncode is not None:
                    raise BackupError(f"{snapshot} cannot be loaded: Valkey {ending(process.returncode)}.")
                yield socket
            finally:
                process.kill()


def _has_loaded(socket: str) -> bool:
    with suppress(redis.ConnectionError), redis.Redis(unix_socket_path=socket) as server:
        return not server.info("persistence")["loading"]
    return False


def _copy(source: redis.Redis, target: redis.Redis) -> None:
    cursor = None
    while cursor != 0:
        cursor, keys = source.scan(cursor or 0, count=_BATCH)
        reading, writing = source.pipeline(), target.pipeline(transaction=False)
        for key in keys:
            reading.dump(key).pexpiretime(key)
        found = reading.execute()
        for key, value, expiry in zip(keys, found[::2], found[1::2], strict=True):
            if value is not None:  # it has just expired
                writing.restore(key, max(expiry, 0), value, replace=True, absttl=True)
        writing.execute()


@contextmanager
def _alone(server: redis.Redis, limit: int) -> Iterator[None]:
    """Keep the service away, whose writes would be overwritten. The host proxies let its clients wait."""
    try:
        server.execute_command("ACL SETUSER proxy off")
        time.sleep(_NOTICE_SECONDS)
        server.client_kill_filter(user="default")
        # A Valkey that was full must fit again, next to the buffers of this connection.
        server.config_set("maxmemory", 0)
        yield
    finally:
        server.config_set("maxmemory", limit)
        server.execute_command("ACL SETUSER proxy on")


def _replace(name: str, snapshot: str, places: list[str]) -> str:
    """Replace all keys and functions of a Valkey. Save them to places first, and return a time that leads to them."""
    address, saved = _primary(name), ""
    try:
        with _served(snapshot) as socket, redis.Redis(unix_socket_path=socket) as source, _connect(*address) as target:
            limit, needed = target.info("memory")["maxmemory"], source.info("memory")["used_memory_dataset"]
            if 0 < limit * 1.25 < needed:
                raise BackupError(f"The snapshot has {needed >> 20} MB. Raise `memory_mb` of the Valkey {name} first.")
            with _alone(target, limit):
                for place in places:
                    _save(name, place)
                    saved = time.strftime("%Y-%m-%d %H:%M:%S+00:00", time.gmtime())
                target.flushall()
                target.function_restore(source.function_dump(), "FLUSH")
                for number in (int(one.removeprefix("db")) for one in source.info("keyspace")):
                    with redis.Redis(unix_socket_path=socket, db=number) as old, _connect(*address, number) as new:
                        _copy(old, new)
    except redis.RedisError as error:
        earlier = f' Its earlier keys are in the backup of "{saved}" in {places[0]}.' if saved else ""
        raise BackupError(f"The Valkey {name} is not restored ({error}). Run the command again.{earlier}") from None
    return saved


def _newest(name: str, places: list[str], to: float) -> str:
    """Return the last snapshot up to a time, from the first place that has one."""
    errors, end = [], time.strftime(files.STAMP, time.gmtime(to)) + SUFFIX
    for folder in (f"{place}:valkey/{name}/snapshots" for place in places):
        try:
            if versions := [version for version in names(folder) if version <= end]:
                return f"{folder}/{versions[-1]}"
        except BackupError as error:
            errors.append(str(error))
    raise BackupError(" ".join([f"No backup of the Valkey {name} is from that time or earlier.", *errors]))


def restore(name: str, to: float, places: list[str]) -> dict[str, str]:
    """Return the times of the `restored` snapshot, and of the one that has the `replaced` keys, and their `place`."""
    if name not in (known := settings()["valkey"].get("ports", {})):
        raise BackupError(f"The Valkey {name} is not backed up. These are: {', '.join(known) or 'none'}.")
    with locked("backup"):
        snapshot = _newest(name, places, to)
        place = snapshot.partition(":")[0]
        return {"restored": Path(snapshot).stem, "replaced": _replace(name, snapshot, [place]), "place": place}


def recover() -> None:
    """Fill each Valkey from the off-site storage, once: before a second attempt, its service may have run."""
    for name in settings()["valkey"].get("ports", {}):
        done, folder = STATE / f"recovered-valkey-{name}", f"{OFFSITE}:valkey/{name}/snapshots"
        if not done.exists() and (versions := names(folder)):
            _replace(name, f"{folder}/{versions[-1]}", [])
            done.touch()
