#!/usr/bin/python3
"""Move etcd's leadership from this host to another healthy member.

The unit runs this only on the host of the PostgreSQL primary. If one host had both and failed, PostgreSQL's failover
would have to wait for etcd's election, which also renews every lease.

The settings are those of etcd, from its environment file. The argument is the file with the password of the user root.
"""

from __future__ import annotations

import os
import sys
from pathlib import Path

from ..etcd import Etcd, RefusedError


def main(password_file: str) -> int | str:
    """Hand the leadership over if this member has it. Return 0, or the error."""
    names = {"ca_file": "ETCD_TRUSTED_CA_FILE", "certificate": "ETCD_CERT_FILE", "key": "ETCD_KEY_FILE"}
    etcd = Etcd({key: os.environ[name] for key, name in names.items()})
    here = os.environ["ETCD_ADVERTISE_CLIENT_URLS"].removeprefix("https://")
    try:
        etcd.log_in(here, "root", Path(password_file).read_text(encoding="utf-8"))
    except RefusedError as error:
        return f"<3>etcd refuses the user root: {error}"
    try:
        successor, reason = etcd.hand_over(here), "no other member is healthy"
    except RefusedError as error:  # the next run tries again
        successor, reason = "", str(error)
    if successor:
        print(f"<5>etcd's leadership moved to {successor}, away from the PostgreSQL primary", file=sys.stderr)
    elif successor is not None:
        print(f"<4>etcd's leadership stays on the PostgreSQL primary's host: {reason}", file=sys.stderr)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
