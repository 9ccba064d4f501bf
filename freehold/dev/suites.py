"""The suites of `make test-full`, and the topics that each runs in order. The mark `slow` of a test names its topic."""

from typing import NamedTuple


class Suite(NamedTuple):
    """Topics of one subject. Neighbours with the same layout share a lab."""

    subject: str
    topics: tuple[str, ...]


# Between two topics, `freehold up` undoes what the inventory describes. A topic that leaves more behind comes last:
# changed packages or replica counts, a filled disk, a database that was restored or converted.
FULL = {
    "components": Suite("The order service, each role and containers, alone", ("app", "roles", "containers")),
    "deploys": Suite(
        "Ways to run a service",
        ("tutorial", "calls", "applications", "releases", "daily", "tasks", "access", "receipts"),
    ),
    "service-data": Suite("What services store", ("needs", "valkey", "volumes")),
    "keys": Suite("Encryption for services", ("encryption", "encryption-rotation")),
    "traffic": Suite("The edge with everything on", ("edge", "edge-network")),
    "storage": Suite("Buckets, backups and a lost platform", ("buckets", "backups", "recovery")),
    "maintenance": Suite("Restarts and updates", ("drills", "drills-hosts", "updates")),
    "renewals": Suite("New certificates, secrets and PostgreSQL", ("rotation", "secrets", "postgres")),
    "faults": Suite("Slow, hanging and crashed programs; power cuts", ("overload", "hangs", "crashes", "blackouts")),
    "rented": Suite(
        "Existing servers and their networks",
        ("servers", "servers-habits", "servers-dns", "laptop", "networks", "routed-network"),
    ),
    "installation": Suite("The package, and platforms without the shop", ("empty", "package", "idle-stores")),
    "upgrade": Suite("The upgrade from each release", ("upgrade",)),
}
BY_NAME = {
    # `watching` compares a second run with the lab's first.
    "nine-hosts": Suite(
        "By name: a host for each job, and hosts that are added",
        ("watching", "services", "tiers", "lab", "scaling", "stores", "hosts-replaced", "hosts"),
    ),
    "aws": Suite("By name: AWS in a simulator", ("aws-nine", "aws-three", "aws-host")),
    "virtual-machines": Suite("By name: hosts with a kernel of their own", ("vm", "vm-host")),
    "arm": Suite("By name: programs for ARM, under emulation", ("arm",)),
}
SUITES = FULL | BY_NAME
SUITE_OF = {topic: name for name, suite in SUITES.items() for topic in suite.topics}


def topics(name: str) -> tuple[str, ...]:
    """Return what the name of a suite or of a topic runs."""
    return SUITES[name].topics if name in SUITES else (name,)
