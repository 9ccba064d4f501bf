#!/usr/bin/python3
"""Point the environment's Elastic IP to this host while the host has the virtual IP.

keepalived decides which host has the virtual IP. When this host gets it, this program moves the Elastic IP at once. It
checks again every 30 s, because a call may have been lost, or a late call of the previous host may have undone it.
Hosts that do not hear each other both have the virtual IP. Each move breaks connections, and AWS may charge for it. So
a holder moves the address only three times an hour, unless nothing answers there.

Arguments: the tag `Name` of the Elastic IP, the virtual IP, the second private address of this host, to which the
Elastic IP should point, and a command that fails while this host is cut off from the majority.

The systemd unit counts as started once AWS confirms that this host may move the Elastic IP, no matter which host has
the virtual IP. The program asks again every five minutes and writes down the answer, so that an alert reports a host
that could not take over.
"""

from __future__ import annotations

import json
import os
import select
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Sequence
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from ..files import replace
from ..processes import notify_systemd
from .majority import is_here

LOOK_SECONDS = 30
RETRY_SECONDS = 1
CONFIRM_SECONDS = 300
DISPUTE_LOOK_SECONDS = 5
MOST_MOVES, MOVES_SECONDS = 3, 3600
HTTP_PORT = 80
ADDRESSES_CHANGE = 0x10  # RTMGRP_IPV4_IFADDR
PATIENCE = Config(connect_timeout=2, read_timeout=5, retries={"total_max_attempts": 2})


def answers(address: str) -> bool:
    """Return whether an edge answers at an address. The kernel alone would also accept for an HAProxy that hangs."""
    try:
        with socket.create_connection((address, HTTP_PORT), timeout=2) as connection:
            connection.sendall(b"HEAD / HTTP/1.0\r\n\r\n")
            return bool(connection.recv(1))
    except OSError:
        return False


def identity() -> dict[str, Any]:
    """Return the identity document of this instance, with `instanceId` and `region`."""
    base = os.environ.get("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://169.254.169.254").rstrip("/") + "/latest"
    session = {"X-aws-ec2-metadata-token-ttl-seconds": "60"}
    ask = urllib.request.Request(f"{base}/api/token", method="PUT", headers=session)  # noqa: S310
    with urllib.request.urlopen(ask, timeout=2) as answer:  # noqa: S310
        token = answer.read().decode()
    ask = urllib.request.Request(  # noqa: S310
        f"{base}/dynamic/instance-identity/document", headers={"X-aws-ec2-metadata-token": token}
    )
    with urllib.request.urlopen(ask, timeout=2) as answer:  # noqa: S310
        document: dict[str, Any] = json.load(answer)
    return document


def write_metric(*, is_movable: bool) -> None:
    """Tell the node exporter whether this host can move the Elastic IP."""
    replace(f"{os.environ['RUNTIME_DIRECTORY']}/elastic-ip.prom", f"elastic_ip_movable {is_movable:d}\n")


class ElasticIp:
    """The Elastic IP of the users, which can point to this instance."""

    def __init__(self, name: str, private: str, may_claim: Sequence[str] = ()) -> None:
        here = identity()
        self._ec2 = boto3.client("ec2", region_name=here["region"], config=PATIENCE)
        self._name, self._may_claim = name, may_claim
        self._way = {"InstanceId": here["instanceId"], "PrivateIpAddress": private, "AllowReassociation": True}
        self._moves: list[float] = []
        self._next_check = 0.0

    def check(self) -> None:
        """Ask AWS if it is time to, and raise an error if this host cannot move the Elastic IP."""
        if time.monotonic() < self._next_check:
            return
        self._next_check = time.monotonic() + CONFIRM_SECONDS
        write_metric(is_movable=False)
        try:
            self._ec2.associate_address(AllocationId=self._look()["AllocationId"], DryRun=True, **self._way)
        except ClientError as error:
            if error.response["Error"]["Code"] != "DryRunOperation":  # the call would have succeeded
                raise
        write_metric(is_movable=True)

    def follow(self, is_holder: bool) -> float:
        """Point the Elastic IP to the second address of a holder of the virtual IP. Return when to look again."""
        if not is_holder:
            self._moves.clear()
            return LOOK_SECONDS
        found = self._look()
        if all(found.get(key) == self._way[key] for key in ("InstanceId", "PrivateIpAddress")):
            return LOOK_SECONDS
        self._moves = [moved for moved in self._moves if time.monotonic() - moved < MOVES_SECONDS]
        public, other = found["PublicIp"], found.get("InstanceId") or "none"
        if len(self._moves) >= MOST_MOVES and answers(public):
            print(f"<4>{public} stays at {other}, which keeps taking it. Check that VRRP arrives there.", flush=True)
            return DISPUTE_LOOK_SECONDS
        # A holder that is cut off keeps the virtual IP for a moment after the next one has moved the Elastic IP.
        if self._may_claim and subprocess.run(self._may_claim, check=False).returncode:
            return RETRY_SECONDS
        self._ec2.associate_address(AllocationId=found["AllocationId"], **self._way)
        self._moves.append(time.monotonic())
        print(f"{public} points to this host now (before: {other})", flush=True)
        return LOOK_SECONDS

    def _look(self) -> dict[str, Any]:
        named = [{"Name": "tag:Name", "Values": [self._name]}]
        found: list[dict[str, Any]] = self._ec2.describe_addresses(Filters=named)["Addresses"]
        if len(found) != 1:
            raise LookupError(
                f"there must be one Elastic IP with the name {self._name}, not {len(found)}; ansible/aws.yml creates it"
            )
        return found[0]


def main() -> None:
    """Run until the unit is stopped."""
    name, virtual, private, *may_claim = sys.argv[1:]
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as changes:
        changes.bind((0, ADDRESSES_CHANGE))
        elastic_ip = ElasticIp(name, private, may_claim)
        elastic_ip.check()
        notify_systemd("READY=1")
        while True:
            try:
                wait = elastic_ip.follow(is_here(virtual))
                elastic_ip.check()
            except (BotoCoreError, ClientError) as error:
                print(f"<4>{name} cannot be pointed to this host: {error}", file=sys.stderr, flush=True)
                wait = RETRY_SECONDS
            if select.select([changes], [], [], wait)[0]:
                changes.recv(65536)


if __name__ == "__main__":
    main()
