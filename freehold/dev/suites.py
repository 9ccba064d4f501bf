"""The suites of `make test-full`, and the topics that each runs in order. The mark `slow` of a test names its topic."""

from typing import NamedTuple


class Suite(NamedTuple):
    """Topics of one subject. Neighbours with the same layout share a lab."""

    subject: str
    topics: tuple[str, ...]


# Between two topics, `freehold up` undoes what the inventory describes. A topic that leaves more behind comes last:
# changed packages or replica counts, a filled disk, a database that was restored or converted.
RELEASES = {f"from-{commit}": commit for commit in ("2688d7d7", "5730d212", "fe09598")}
FULL = {
    "components": Suite("The order service, each role and programs, alone", ("app", "roles", "containers", "programs")),
    "deploys": Suite("Compose projects and their releases", ("applications", "habits", "releases", "tutorial")),
    "features": Suite(
        "Each component, every need, and the edge with everything on", ("platform", "needs", "kinds", "edge")
    ),
    "maintenance": Suite(
        "Restarts, updates, new secrets and PostgreSQL", ("drills", "updates", "rotation", "postgres")
    ),
    "faults": Suite("Hanging and crashed programs, power cuts, restores", ("hangs", "crashes", "blackouts", "storage")),
    "rented": Suite(
        "Existing servers, their networks, and their loss",
        ("servers", "servers-dns", "routed-network", "laptop", "recovery"),
    ),
    "installation": Suite("The package, and a platform without the shop", ("package",)),
    "upgrade": Suite("The upgrade from each release", tuple(RELEASES)),
}
BY_NAME = {
    # `watching` compares a second run with the lab's first.
    "nine-hosts": Suite(
        "By name: a host for each job, and hosts that are added",
        ("watching", "logins", "tiers", "lab", "scaling", "stores", "hosts-replaced", "hosts"),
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
