"""`cost`: compare what an inventory's hosts would cost per month on AWS with the managed services they replace.

Prices are those of the inventory's region. The bill names each item that has the price of another region. An item
without any price is listed as not counted, never estimated.
"""

import itertools
import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

from freehold import paths
from freehold.connect.playbooks import InventoryError
from freehold.cost import fleet
from freehold.cost.prices import DEFAULT_REGION, FILE, MILLION, Item, Prices, region_of
from freehold.state import specs
from freehold.terminal.hints import hint
from freehold.terminal.progress import console

TIERS = ("edge", "ops", "data", "app", "replica", "shard", "broker")
CONTROLLER = "controller"
# Requests per second of a small and of a busy shop.
RATES = (50, 500)
HOURS = 730  # a month, as AWS counts it
SECONDS = HOURS * 3600


@dataclass(frozen=True)
class Size:
    """The EC2 instances of a tier, unless a host has its own `aws_instance_type`."""

    instance_type: str
    disk_gb: int


SIZES = {
    "edge": Size("t3.small", 16),
    "ops": Size("c7i.large", 60),
    "data": Size("c7i.xlarge", 16),
    "app": Size("c7i.large", 30),
    "replica": Size("c7i.large", 16),
    "shard": Size("c7i.large", 16),
    "broker": Size("c7i.large", 16),
}
# Tiers that divide the memory and the CPUs of a host that they share.
SHARING = {"app", "data", "ops"}
AURORA_NODES = 2  # a writer and a reader
VALKEY_NODES = 6  # three primaries and a replica each, for what are two clusters of ours
WAF_RULES = 6
METRICS = 100  # of the service's own
# Kinds of requests that a queue is asked for each order: put, get, and delete.
SQS_REQUESTS = 3
# Bytes of a request's line in the log of the edge: three of the lab's had 427, 463 and 473.
LOG_LINE_BYTES = 450
# A capacity unit of the balancer (LCU) is so many GB an hour.
LCU_GB = 1.0
UNPRICED = (
    "traces (X-Ray): the price in this region is not known",
    "identity (Cognito): the number of users is not known, nor Keycloak's share of the cost of its host",
    "on EC2: replication and monitoring between zones, which were not measured, and CPU credits of t3 instances",
    "managed: Aurora I/O beyond one write per order, backups, and traffic between zones",
    "on both sides: traffic through NAT gateways, keys (KMS), support, and your time",
)


@dataclass(frozen=True)
class Load:
    """The load on the system, on average over a month."""

    requests: float = 500  # a second
    orders: float = 0.1  # of them
    answer_kb: float = 1

    @property
    def millions(self) -> float:
        """Requests a month, in millions."""
        return self.requests * SECONDS / MILLION

    @property
    def gb(self) -> float:
        """The size of a month's responses, in GB."""
        return self.requests * SECONDS * self.answer_kb / MILLION


@dataclass(frozen=True)
class Host:
    """A host of the inventory, as it would be created on AWS."""

    name: str
    tier: str
    """Its tiers, separated by spaces."""
    instance_type: str
    vcpu: int
    memory_gb: int
    disk_gb: float
    zone: str
    is_behind_gateway: bool = False
    """Whether it reaches the Internet through a NAT gateway. Otherwise it has a public address."""
    snapshot_gb: float = 0

    @property
    def tiers(self) -> list[str]:
        """Return its tiers."""
        return self.tier.split()

    @property
    def app_share(self) -> float:
        """Return the share of the host that containers have."""
        return 1 / len(SHARING.intersection(self.tiers)) if "app" in self.tiers else 0


def hosts(inventory: str, prices: Prices) -> list[Host]:
    """Return the hosts that the inventory declares, with the minimum of its Auto Scaling group as app hosts.

    Raises InventoryError where one cannot be priced.
    """
    asked = fleet.hosts(inventory)
    common = next(iter(asked.values()))
    found = []
    for name, said in sorted(asked.items()):
        tiers = [tier for tier in TIERS if tier in said["group_names"]] or [said["fleet_tier"]]
        if tiers[0] not in TIERS:
            raise InventoryError(f"{name} must be in one of the groups {', '.join(TIERS)}, which determine its size.")
        volumes = sum(volume["size_mb"] for volume in said["fleet_volumes"] or []) / 1024
        disk_gb = float(said.get("fleet_aws_disk_gb") or max(SIZES[tier].disk_gb for tier in tiers)) + volumes
        instance_type = said["aws_instance_type"]
        if not instance_type and len(tiers) > 1:
            instance_type = _smallest(prices, int(said["memory_mb"]), float(said["cpus"] or 1))
        host = _host(name, " ".join(tiers), said["zone"], instance_type, disk_gb, prices=prices)
        found.append(replace(host, snapshot_gb=volumes if said.get("fleet_aws_snapshot_days") else 0))
    if group := common["fleet_aws_app"]:
        zones = itertools.cycle(sorted({host.zone for host in found}))
        found += [
            _host(f"app{number + 1}", "app", next(zones), group["instance_type"], group["disk_gb"], prices=prices)
            for number in range(group["min"])
        ]
    if given := common.get("fleet_aws_controller"):
        size = given.get("instance_type", "t3.medium"), given.get("disk_gb", 30)
        found.append(_host(CONTROLLER, CONTROLLER, given["zone"], *size, prices=prices))
    has_gateways = common.get("fleet_aws_nat_gateways") is not False
    return [replace(host, is_behind_gateway=has_gateways and "edge" not in host.tiers) for host in found]


def _smallest(prices: Prices, memory_mb: int, cpus: float) -> str:
    """Return the cheapest instance type for a host that several tiers share; the largest one if none is enough.

    Types with CPU credits are too slow for such a host.
    """
    steady = {SIZES[tier].instance_type for tier in SHARING}
    types = {name: entry for name, entry in prices.entries.items() if name in steady}
    enough = {
        name: entry for name, entry in types.items() if entry["memory_gb"] * 1024 >= memory_mb and entry["vcpu"] >= cpus
    }
    if enough:
        return min(enough, key=lambda name: float(enough[name]["usd"]))
    return max(types, key=lambda name: float(types[name]["memory_gb"]))


def _host(name: str, tier: str, zone: str, instance_type: str, disk_gb: float, *, prices: Prices) -> Host:
    """Return a host with the resources of its instance type. Raises InventoryError if the type has no price."""
    types = {name: entry for name, entry in prices.entries.items() if "vcpu" in entry}
    instance_type = instance_type or SIZES[tier].instance_type
    if instance_type not in types:
        raise InventoryError(
            f"aws_instance_type of {name}: {instance_type} has no price in {paths.short(FILE)}; "
            f"add it there to `items` and `regions`, or use one of {', '.join(types)}."
        )
    shape = types[instance_type]
    return Host(name, tier, instance_type, shape["vcpu"], shape["memory_gb"], disk_gb, zone)


def own(machines: list[Host], load: Load) -> Iterator[Item]:
    """Yield the costs of the inventory's hosts."""
    tiers = dict.fromkeys(host.tier for host in machines)
    for tier in sorted(tiers, key=lambda tier: (*TIERS, CONTROLLER).index(tier.split()[0])):
        inside = [host for host in machines if host.tier == tier]
        for kind in sorted({host.instance_type for host in inside}):
            names = [host.name for host in inside if host.instance_type == kind]
            yield Item(f"{', '.join(names)}: {kind}", kind, len(names) * HOURS)
    yield Item("disks", "disk", sum(host.disk_gb for host in machines))
    if gateways := len({host.zone for host in machines if host.is_behind_gateway}):
        yield Item(f"NAT gateways for private hosts, {gateways} zones", "nat_gateway", gateways * HOURS)
    # That by which users come, and that by which each public host and each gateway goes out.
    addresses = 1 + sum(not host.is_behind_gateway for host in machines) + gateways
    yield Item("public IP addresses", "public_address", addresses * HOURS)
    yield Item("responses to users", "to_internet", load.gb)
    if (zones := len({host.zone for host in machines})) > 1:
        # Each goes to a host in any zone. The sender and the receiver both pay.
        crossing = (load.gb + load.millions * LOG_LINE_BYTES / 1000) * (zones - 1) / zones
        yield Item("traffic between zones: responses and log lines", "between_zones", 2 * crossing)
    if data := [host.disk_gb for host in machines if "data" in host.tiers]:
        yield Item("backups (S3), as large as the disks of one data host", "s3", max(data))
    if snapshots := sum(host.snapshot_gb for host in machines):
        yield Item("snapshots, as large as the volumes", "snapshot", snapshots)


def managed(machines: list[Host], load: Load) -> Iterator[Item]:
    """Yield the costs of the managed services that would replace the hosts, under the same load."""
    yield Item("load balancer (ALB)", "alb", HOURS)
    yield Item("load balancer, capacity", "alb_lcu", max(HOURS, load.gb / LCU_GB))
    yield Item("web application firewall (WAF)", "waf_acl", 1)
    yield Item("WAF, rules", "waf_rule", WAF_RULES)
    yield Item("WAF, requests", "waf_requests", load.millions)
    cpus = sum(host.vcpu * host.app_share for host in machines)
    memory_gb = sum(host.memory_gb * host.app_share for host in machines)
    yield Item("containers (Fargate), CPUs of the app hosts", "fargate_cpu", cpus * HOURS)
    yield Item("containers (Fargate), memory of the app hosts", "fargate_memory", memory_gb * HOURS)
    yield Item("PostgreSQL (Aurora), writer and reader, db.r6g.large", "aurora_r6g_large", AURORA_NODES * HOURS)
    data = [host.disk_gb for host in machines if "data" in host.tiers]
    yield Item("PostgreSQL (Aurora), storage of one data host", "aurora_storage", max(data, default=0))
    yield Item("PostgreSQL (Aurora), one write per order", "aurora_io", load.millions * load.orders)
    yield Item("Valkey (ElastiCache), cache.t4g.small", "valkey_t4g_small", VALKEY_NODES * HOURS)
    yield Item("queue (SQS), three requests per order", "sqs_requests", load.millions * load.orders * SQS_REQUESTS)
    rules = "".join(path.read_text() for path in specs.rule_files())
    alerts = len(re.findall(r"^ *- alert:", rules, re.MULTILINE))
    yield Item("metrics (CloudWatch)", "cloudwatch_metric", METRICS)
    yield Item("alarms (CloudWatch), one per alert of Freehold", "cloudwatch_alarm", alerts)
    logged = load.requests * SECONDS * LOG_LINE_BYTES / 1e9
    yield Item("logs (CloudWatch), one line per request", "cloudwatch_logs", logged)
    yield Item("logs, stored for a month", "cloudwatch_logs_kept", logged)
    zones = len({host.zone for host in machines})
    # Containers can have public addresses instead, as hosts can.
    if any(host.is_behind_gateway for host in machines):
        yield Item(f"NAT gateways for containers, {zones} zones", "nat_gateway", zones * HOURS)
    yield Item("public IP addresses", "public_address", 2 * zones * HOURS)
    yield Item("responses to users", "to_internet", load.gb)


def totals(machines: list[Host], load: Load, prices: Prices) -> tuple[float, float, float]:
    """Return the USD of the hosts, of the managed services without a WAF, and of the same with one."""
    items = list(managed(machines, load))
    without = [item for item in items if not item.price.startswith("waf_")]
    return sum(map(prices.cost, own(machines, load))), sum(map(prices.cost, without)), sum(map(prices.cost, items))


def _compare(machines: list[Host], load: Load, prices: Prices) -> None:
    """Print the totals at several loads. They differ so much that a single ratio would mislead."""
    console.print(f"\n{'requests/s':>12} {'EC2':>10} {'managed':>10} {'with WAF':>10}")
    ratios = []
    for rate in sorted({*RATES, load.requests}):
        ours, *theirs = totals(machines, replace(load, requests=rate), prices)
        console.print(f"{rate:>12g}" + "".join(f" {usd:>10,.0f}" for usd in (ours, *theirs)))
        ratios += [usd / ours for usd in theirs]
    console.print(f"The managed services cost {min(ratios):.1f} to {max(ratios):.1f} times as much. Not included:")
    for what in UNPRICED:
        console.print(f"  {what}")


def _show_rented(rented: dict[str, Any]) -> None:
    console.print("\nThree servers in EUR per month, without extra disks, addresses and traffic")
    console.print(f"  {'':<22}" + "".join(f"{size:>22}" for size in rented["sizes"]))
    for provider, types in rented["providers"].items():
        console.print(f"  {provider:<22}" + "".join(f"{name} {3 * eur:4.0f}".rjust(22) for name, eur in types.items()))
    console.print(f"  Prices of {rented['date']}, collected by {rented['credit']}.")


def show(inventory: str, load: Load) -> None:
    """Print both bills, their totals at other loads, and the prices of rented servers."""
    region = region_of(inventory)
    update = hint("prices", inventory=inventory)
    prices = Prices(region)
    if not prices.regional:
        console.print(
            f"Freehold has no prices for {region}, so this bill is for {DEFAULT_REGION}. `{update}` downloads them."
        )
        prices = Prices()
    machines = hosts(inventory, prices)
    bills = {
        f"inventories/{inventory} on EC2": list(own(machines, load)),
        "managed services": list(managed(machines, load)),
    }
    billed = [item for items in bills.values() for item in items]
    if foreign := [item.what for item in billed if item.price not in prices.regional]:
        console.print(
            f"These items have the price of {DEFAULT_REGION}. `{update}` downloads their prices for {region}:"
        )
        for what in dict.fromkeys(foreign):
            console.print(f"  {what}")
    console.print(
        f"USD per month in {prices.region}, on demand, without taxes. Load: {load.requests:g} requests/s on average, "
        f"{load.orders:.0%} of them orders, with responses of {load.answer_kb:g} KB"
    )
    for name, items in bills.items():
        console.print(f"\n{name}")
        for item in items:
            entry = prices.entries[item.price]
            quantity = f"{item.quantity:,.0f} {entry['unit']}"
            mark = "" if item.price in prices.regional else f" (price of {entry['region']})"
            console.print(f"  {item.what:<56} {quantity:>20} x {entry['usd']:<8g} {prices.cost(item):>10,.2f}{mark}")
        console.print(f"  {'total':<88} {sum(map(prices.cost, items)):>10,.2f}")
    _compare(machines, load, prices)
    console.print(
        "The sizes on both sides are assumptions: the platform was not measured on AWS. "
        "To change the size of a host, set its `aws_instance_type`. For another region, set `fleet_aws_region`."
    )
    used = [prices.entries[item.price] for item in billed]
    dates = sorted(entry["date"] for entry in used)
    files = " and ".join(sorted({str(paths.short(entry["file"])) for entry in used}))
    console.print(
        f"The prices are from {dates[0]} to {dates[-1]}. Their sources are in {files}. `{update}` updates them."
    )
    _show_rented(prices.rented)
