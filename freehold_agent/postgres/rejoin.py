#!/usr/bin/python3 -I
"""Bring back a standby whose primary no longer has the WAL that it needs. A timer runs this on every database host.

On a standby: the primary keeps WAL for an absent standby only up to a limit (max_slot_wal_keep_size). After a longer
absence, the standby would request the missing WAL forever, because Patroni only makes a new copy of the primary after
their timelines have diverged. This program tells Patroni to make one, but only if no data can be lost: see
`Cluster.obstacle`.

On the primary: a replication slot that reached that limit keeps no more WAL, even when its standby is back. This
program drops the slot, and Patroni creates a new one within seconds. Patroni 4.1.4 and later drop such slots
themselves. It also hands out the segments that a promotion has renamed: see `offer_partial_segments`.

The settings come from the environment of the systemd unit.
"""

from __future__ import annotations

import http.client
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from .. import files
from ..processes import run, succeeds
from .patroni import Patroni

REFUSAL = "requested WAL segment [0-9A-F]{24} has already been removed"
REFUSED = f"could not receive data from WAL stream: .*{REFUSAL}"
# PostgreSQL retries every half second, and Patroni needs two seconds to point it to another primary.
LOOK_SECONDS = 6
# If copying takes so long that the WAL since its start is gone at the end, copies would start again and again.
PAUSE_SECONDS = 86400
ROLE = """
  SELECT CASE WHEN NOT pg_is_in_recovery() THEN 'primary'
    WHEN EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming') THEN 'streaming' ELSE 'waiting' END
"""
SPENT = "slot_type = 'physical' AND invalidation_reason = 'wal_removed'"
# A standby that streams through such a slot connects again after half a second.
DISCONNECT = f"""
  SELECT count(pg_terminate_backend(active_pid, 1000)) FROM pg_replication_slots WHERE active AND {SPENT}
"""  # noqa: S608
DROP = f"""
  SELECT string_agg(slot_name, ', ') FROM (SELECT slot_name, pg_drop_replication_slot(slot_name)
    FROM pg_replication_slots WHERE NOT active AND {SPENT}) AS dropped
"""  # noqa: S608


def say(level: int, text: str) -> None:
    """Write a line to the journal, with its priority."""
    print(f"<{level}>{text}", file=sys.stderr)


def query(*statements: str) -> str:
    """Return the local PostgreSQL's answer to the last statement; empty if it accepts no connections."""
    command = ["psql", "--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "postgres"]
    for statement in statements:
        command += ["--command", statement]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return done.stdout.splitlines()[-1] if done.returncode == 0 else ""


def is_logged(pattern: str, seconds: int) -> bool:
    """Return whether the local PostgreSQL has logged such a line within the last seconds."""
    return succeeds("journalctl", "--quiet", "--unit=patroni", f"--since=-{seconds}s", "--lines=1", f"--grep={pattern}")


def offer_partial_segments(wal: Path) -> None:
    """Give the last segments of earlier timelines their plain names too, if a standby misses WAL.

    A standby gets the end of a timeline from the next timeline's file. If that timeline ended in the same segment, a
    server that archives has renamed the file to `.partial`, and says that it is removed.
    """
    hidden = [one for one in wal.glob("*.partial") if not one.with_suffix("").exists()]
    if hidden and is_logged(REFUSAL, 60):
        for partial in hidden:
            # The archive must not get it as a whole segment. It is a copy, because PostgreSQL reuses old files.
            files.write(wal / "archive_status" / f"{partial.stem}.done", "", 0o600)
            files.replace(partial.with_suffix(""), partial.read_bytes(), 0o600, via=wal / "offered")
        say(5, f"offered the standbys {', '.join(sorted(one.name for one in hidden))}")


def position(status: dict[str, Any], control_data: str) -> tuple[int, int]:
    """Return the timeline of this standby and the position up to which it has data; raise LookupError if it is unknown.

    Patroni's status lacks them while PostgreSQL accepts no connections, for example on a former primary that was
    rewound and has got no WAL since. Then they come from the output of pg_controldata.
    """
    if "xlog" in status:
        places = status["xlog"]["received_location"], status["xlog"]["replayed_location"]
        return status["timeline"], max(place or 0 for place in places)
    end = re.search(r"^Minimum recovery ending location: +([0-9A-F]+)/([0-9A-F]+)$", control_data, re.MULTILINE)
    timeline = re.search(r"^Min recovery ending loc's timeline: +([1-9][0-9]*)$", control_data, re.MULTILINE)
    if not end or not timeline:
        raise LookupError("pg_controldata does not show up to which position this standby has data")
    return int(timeline[1]), (int(end[1], 16) << 32) + int(end[2], 16)


def has_all(primary: dict[str, Any], history: list[list[Any]], place: tuple[int, int]) -> bool:
    """Return whether the primary has all data up to a position: it got there on that timeline, or left it later."""
    timeline, location = place
    if timeline == primary["timeline"]:
        return bool(location <= primary["xlog"]["location"])
    return any(entry[0] == timeline and location <= entry[1] for entry in history)


class Cluster:
    """The cluster as this host's Patroni sees it."""

    def __init__(self) -> None:
        names = {"ca_file": "PATRONI_CA_FILE", "certificate": "PATRONI_CERT_FILE", "key": "PATRONI_KEY_FILE"}
        self._api = Patroni({key: os.environ[name] for key, name in names.items()}, os.environ["PATRONI_CONFIG_FILE"])
        self._here = urlsplit(os.environ["PATRONI_URL"]).netloc

    def copy(self) -> tuple[int, str]:
        """Start to replace the data of this host with a copy of the primary; return status and text of the answer."""
        # PostgreSQL may hang while it starts. Patroni treats this as an action in progress, which only `force` cancels.
        return self._api.ask(self._here, "/reinitialize", "POST", {"force": True})

    def primary(self) -> dict[str, Any]:
        """Return the member that runs as the primary; empty if there is none."""
        members = self._api.get(self._here, "/cluster")["members"]
        return next((one for one in members if one["role"] == "leader" and one["state"] == "running"), {})

    def obstacle(self, primary: dict[str, Any]) -> str:
        """Return why the data of this host must not be replaced; empty if no data can be lost."""
        status, cluster = self._api.get(self._here, "/patroni"), self._api.get(self._here, "/cluster")
        if cluster.get("pause"):
            return "Patroni is paused"
        # Patroni first removes the data of this host. Until the copy is complete, another standby must have all data.
        streaming = [
            one["name"]
            for one in cluster["members"]
            if one["role"] in {"quorum_standby", "sync_standby"} and one["state"] == "streaming"
        ]
        if not set(streaming) - {status["patroni"]["name"]}:
            return f"no other standby has all data of {primary['name']}"
        told = run(os.environ["PG_CONTROLDATA"], os.environ["PGDATA"], env={"LC_ALL": "C"})
        try:
            place = position(status, told)
        except LookupError as error:
            return str(error)
        there = self._api.get(urlsplit(primary["api_url"]).netloc, "/patroni")
        history = self._api.get(self._here, "/history")
        return "" if has_all(there, history, place) else f"it has data that {primary['name']} lacks"


def rejoin() -> None:
    """Replace this host's data with a copy of the primary, if the primary lacks needed WAL and no data can be lost."""
    cluster, stamp = Cluster(), Path(os.environ["STAMP_FILE"])
    primary = cluster.primary()
    time.sleep(LOOK_SECONDS)
    if not primary or cluster.primary().get("name") != primary["name"] or not is_logged(REFUSED, LOOK_SECONDS - 2):
        return
    obstacle = cluster.obstacle(primary)
    if not obstacle and stamp.exists() and time.time() - stamp.stat().st_mtime < PAUSE_SECONDS:
        obstacle = "the last copy was started less than a day ago"
    missing = f"{primary['name']} no longer has the WAL that this standby needs"
    if obstacle:
        say(4, f"{missing}. This standby gets no new copy of the data: {obstacle}")
        return
    status, text = cluster.copy()
    say(5, f"{missing}. Copying all data from {primary['name']} ({status} {text})")
    if status == http.client.OK:
        stamp.touch()


def main() -> int:
    """Return 0; the journal shows what was done."""
    role = query(ROLE)
    if role == "primary":
        if dropped := query(DISCONNECT, DROP):
            say(5, f"dropped replication slots that no longer kept WAL: {dropped}")
        offer_partial_segments(Path(os.environ["PGDATA"], "pg_wal"))
    elif role != "streaming" and is_logged(REFUSED, 60):
        rejoin()
    return 0


if __name__ == "__main__":
    sys.exit(main())
