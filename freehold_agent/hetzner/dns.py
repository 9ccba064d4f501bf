#!/usr/bin/python3 -I
"""Add or remove a TXT record with the API of Hetzner Cloud. Arguments: `add` or `remove`, the name, and the text.

HETZNER_TOKEN must contain an API token of the zone's project with permission to write.
"""

from __future__ import annotations

import os
import sys

from .api import URL, Api, RefusedError

# The second spelling is that of acme.sh's provider for Hetzner's previous API.
TOKEN = os.environ.get("HETZNER_TOKEN") or os.environ.get("HETZNER_Token", "")  # noqa: SIM112
API = Api(os.environ.get("HETZNER_API", URL), TOKEN, seconds=20)
ACTION_SECONDS = 120


def locate(name: str) -> tuple[int, str]:
    """Return the ID of the nearest zone above a name, and the name relative to that zone."""
    labels = name.split(".")
    for cut in range(1, len(labels) - 1):
        if zones := API.ask("GET", f"zones?name={'.'.join(labels[cut:])}")["zones"]:
            return zones[0]["id"], ".".join(labels[:cut])
    sys.exit(f"The project of HETZNER_TOKEN has no zone for {name}.")


def main(verb: str, name: str, text: str) -> None:
    """Change the record and wait until Hetzner has done so. Other records of the name stay."""
    if not TOKEN:
        sys.exit("haproxy_acme_dns_settings must have HETZNER_TOKEN.")
    try:
        zone, relative = locate(name)
        path = f"zones/{zone}/rrsets/{relative}/TXT/actions/{verb}_records"
        API.act(f"{verb} the record {name}", ACTION_SECONDS, path, records=[{"value": f'"{text}"'}])
    except RefusedError as error:
        hint = ". HETZNER_TOKEN must be a token of the Cloud Console that can write." * (error.status in (401, 403))
        sys.exit(f"{error}{hint}")
    except OSError as error:
        sys.exit(f"Hetzner's API does not answer: {error}")


if __name__ == "__main__":
    main(*sys.argv[1:])
