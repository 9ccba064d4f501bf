"""What an inventory says about the size and the place of its hosts."""

from typing import Any

from freehold import paths
from freehold.inventory import inventory_cache
from freehold.inventory.inventory_cache import Part, Variables

VARIABLES = (
    *("group_names", "zone", "fleet_tier", "aws_instance_type", "fleet_volumes", "memory_mb", "cpus"),
    *("fleet_aws_region", "fleet_aws_disk_gb", "fleet_aws_nat_gateways", "fleet_aws_controller", "fleet_aws_app"),
    "fleet_aws_snapshot_days",
)
# Only these keys of mappings are kept, because others may have secrets.
KEYS = ("instance_type", "disk_gb", "min", "zone", "size_mb")


def hosts(inventory: str) -> Variables:
    """Return the `VARIABLES` of the hosts that Ansible can list without credentials for AWS."""
    declared = f"{inventory}/hosts.yml" if any(paths.inventory(inventory).glob("*.aws_ec2.yml")) else inventory
    found: Variables = inventory_cache.read(declared, Part("fleet", VARIABLES, _sizes))[0]
    return found


def _sizes(found: Variables) -> Variables:
    return {host: {name: _kept(one[name]) for name in VARIABLES} for host, one in found.items()}


def _kept(value: Any) -> Any:  # noqa: ANN401
    if isinstance(value, dict):
        return {key: value[key] for key in KEYS if key in value}
    return list(map(_kept, value)) if isinstance(value, list) else value
