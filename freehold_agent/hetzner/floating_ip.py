#!/usr/bin/python3
"""Let a floating IP of Hetzner Cloud lead to this server.

    hetzner ADDRESS           moves it here, and waits until Hetzner has done that
    hetzner --check ADDRESS   changes nothing, but fails if this server could not move it

CLAIM_TOKEN must contain an API token of the project with permission to write.
"""

from __future__ import annotations

import http.client
import json
import os
import sys
import urllib.request
from typing import Any

from .api import URL, Api, RefusedError

HERE = os.environ.get("HCLOUD_METADATA", "http://169.254.169.254/hetzner/v1/metadata")
SECONDS = 5
API = Api(os.environ.get("HCLOUD_ENDPOINT", URL), os.environ.get("CLAIM_TOKEN", ""), SECONDS)
MOST = 50  # floating IPs on a page of the API's answer
# claim-address ends this program after 20 s.
ACTION_SECONDS = 12
# Another request is changing the floating IP. Only a token that may write gets this far.
BUSY = ("conflict", "locked")


def this_server() -> int:
    """Return the ID of this server."""
    with urllib.request.urlopen(f"{HERE}/instance-id", timeout=SECONDS) as answer:  # noqa: S310
        return int(answer.read())


def floating_ip(address: str) -> dict[str, Any]:
    """Return the floating IP with this address."""
    page: int | None = 1
    while page:
        answer = API.ask("GET", f"floating_ips?per_page={MOST}&page={page}")
        for found in answer["floating_ips"]:
            if found["ip"] == address:
                return dict(found)
        page = answer["meta"]["pagination"]["next_page"]
    sys.exit(f"the project of this API token has no floating IP {address}")


def check(address: str) -> None:
    """Raise RefusedError unless this server is in the token's project, and the token may write."""
    found = floating_ip(address)
    API.ask("GET", f"servers/{this_server()}")
    try:
        API.ask("PUT", f"floating_ips/{found['id']}")  # an update without any field
    except RefusedError as error:
        if error.code not in BUSY:
            raise


def claim(address: str) -> None:
    """Assign the floating IP to this server, unless it is already."""
    server, found = this_server(), floating_ip(address)
    if found["server"] == server:
        return
    API.act(f"move {address}", ACTION_SECONDS, f"floating_ips/{found['id']}/actions/assign", server=server)
    print(f"{address} leads to this server now (before: {found['server'] or 'none'})", flush=True)


def main() -> None:
    """Run the command in the arguments."""
    try:
        match sys.argv[1:]:
            case ["--check", address]:
                check(address)
            case [address]:
                claim(address)
            case _:
                sys.exit(__doc__)
    except RefusedError as error:
        sys.exit(str(error))
    except (OSError, http.client.HTTPException, json.JSONDecodeError) as error:
        sys.exit(f"no usable answer from Hetzner's API or metadata service: {error}")


if __name__ == "__main__":
    main()
