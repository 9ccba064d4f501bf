"""`bucket`: the address and key of a bucket, in the variables that AWS's programs and libraries read.

It also brings deleted objects back.
"""

import json
import os
import shlex
from collections.abc import Mapping
from typing import Any

from freehold.connect import ssh
from freehold.errors import UserError, WrongValueError
from freehold.inventory import resolved, vault_secrets
from freehold.inventory.inventory_cache import Part, Variables, first_with, on_first
from freehold.model.forms import is_true
from freehold.model.needs.bucket import bucket_keys

PROGRAM = "/usr/local/lib/freehold/swift-node"
LISTS = "{'all': topology_all_buckets, 'of_volumes': topology_needs.volume_buckets, 'secrets': topology_bucket_keys}"


def _buckets(hosts: Variables) -> dict[str, Any]:
    edge = first_with(hosts, "resolved_buckets", "edge")
    lists = edge["resolved_buckets"]
    is_public = edge["haproxy_certificate"] or is_true(edge["haproxy_acme"])
    return {
        "hosts": list(edge["topology_storage_hosts"]),
        "all": [str(bucket["name"]) for bucket in lists["all"]],
        # The edge does not forward the backups of volumes.
        "names": [str(bucket["name"]) for bucket in lists["all"] if bucket["name"] not in lists["of_volumes"]],
        "url": edge["topology_url"],
        "authority": "" if is_public else os.path.normpath(f"{edge['topology_state_dir']}/pki/ca.crt"),
    }


def _evaluated_keys(hosts: Variables) -> dict[str, str]:
    return dict(first_with(hosts, "resolved_buckets", "edge")["resolved_buckets"]["secrets"])


def _keys(facts: Mapping[str, Any], vault: Mapping[str, Any]) -> dict[str, str]:
    return bucket_keys(({"name": name} for name in facts["all"]), vault.get("swift_secret", ""))


BUCKETS = Part(
    "buckets",
    (
        *("resolved_buckets", "topology_storage_hosts", "topology_url", "topology_state_dir"),
        *("haproxy_certificate", "haproxy_acme"),
    ),
    _buckets,
    given={"resolved_buckets": on_first("edge", LISTS)},
    has_services=True,
)


def _check(inventory: str, name: str, facts: Mapping[str, Any]) -> None:
    if not facts["hosts"]:
        raise UserError(f"inventories/{inventory} has no buckets. Set swift_secret (docs/deploy/files.md#buckets).")
    if name not in facts["names"]:
        raise WrongValueError("name", f"must be a bucket of the inventory: {', '.join(facts['names'])} (it is {name})")


def access(inventory: str, name: str) -> dict[str, str]:
    """Return the environment for a client of a bucket.

    Raises:
        UserError: the inventory has no such bucket.
    """
    facts, keys = vault_secrets.read(inventory, BUCKETS, _evaluated_keys, _keys)
    _check(inventory, name, facts)
    return {
        "AWS_ENDPOINT_URL": facts["url"],
        "AWS_DEFAULT_REGION": "us-east-1",
        "AWS_ACCESS_KEY_ID": f"{name}:freehold",
        "AWS_SECRET_ACCESS_KEY": keys[name],
        **({"AWS_CA_BUNDLE": facts["authority"]} if facts["authority"] else {}),
    }


def show(inventory: str, name: str) -> None:
    """Print the environment as commands for a shell."""
    for variable, value in access(inventory, name).items():
        print(f"export {variable}={shlex.quote(value)}")


def undelete(inventory: str, name: str, prefix: str, since: float) -> None:
    """Bring back the objects that were deleted since a time, and print their keys."""
    facts, _ = vault_secrets.read(inventory, BUCKETS, _evaluated_keys, _keys)
    _check(inventory, name, facts)
    log_ins, errors, count = resolved.platform(inventory).own_log_ins(), [], 0
    remote = ssh.as_root("runuser", "--user=swift", "--", PROGRAM, "undelete", name, prefix, str(since))
    # A host that was down during a deletion has not kept that object.
    for host in facts["hosts"]:
        done = ssh.ask(log_ins[host], remote)
        if done.returncode:
            errors.append(f"{host}: {ssh.last_words(done)}")
            continue
        # The login's shell may print a greeting first.
        keys = json.loads(done.stdout.splitlines()[-1])
        count += len(keys)
        print("".join(f"{key}\n" for key in keys), end="")
    print(f"Brought {count} object{'s' * (count != 1)} back.")
    if errors:
        raise UserError("\n".join([*errors, "These hosts may have more. Run the command again when they are back."]))
