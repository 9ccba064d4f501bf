"""`bucket`: the address and key of a bucket, in the variables that AWS's programs and libraries read."""

from __future__ import annotations

import os
import shlex

from freehold.controller import playbooks
from freehold.errors import UserError, WrongValueError


def access(inventory: str, name: str) -> dict[str, str]:
    """Return the environment for a client of a bucket.

    Raises:
        UserError: the inventory has no such bucket.
    """
    names = ("all_buckets", "bucket_keys", "needs", "storage_hosts", "url", "state_dir")
    asked = (*(f"topology_{one}" for one in names), "haproxy_certificate", "haproxy_acme")
    found = playbooks.first(inventory, "edge[0]", *asked)
    if not found["topology_storage_hosts"]:
        raise UserError(f"inventories/{inventory} has no buckets. Set swift_secret (docs/how-to/buckets.md).")
    backups = found["topology_needs"]["volume_buckets"]  # the edge does not forward them
    known = [str(bucket["name"]) for bucket in found["topology_all_buckets"] if bucket["name"] not in backups]
    if name not in known:
        raise WrongValueError("name", f"must be a bucket of the inventory: {', '.join(known)} (it is {name})")
    is_public = found["haproxy_certificate"] or str(found["haproxy_acme"]).lower() in ("true", "yes", "1")
    return {
        "AWS_ENDPOINT_URL": found["topology_url"],
        "AWS_DEFAULT_REGION": "us-east-1",
        "AWS_ACCESS_KEY_ID": f"{name}:freehold",
        "AWS_SECRET_ACCESS_KEY": found["topology_bucket_keys"][name],
        **({} if is_public else {"AWS_CA_BUNDLE": os.path.normpath(f"{found['topology_state_dir']}/pki/ca.crt")}),
    }


def show(inventory: str, name: str) -> None:
    """Print the environment as commands for a shell."""
    for variable, value in access(inventory, name).items():
        print(f"export {variable}={shlex.quote(value)}")
