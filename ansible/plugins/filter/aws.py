"""Describe tiers as AWS subnets, the access matrix as security groups, and which hosts are added or removed."""

import hashlib
import ipaddress
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any

from freehold.lab.images import golden_image_name
from freehold.state.fleet import ARRIVING, GOING, FleetHost, Place, resize

TIERS = ("edge", "app", "data", "ops", "replica", "shard", "broker")
STORES = {"etcd", "postgres", "valkey", "rabbitmq"}
# By name or, where Amazon has none, by IANA's number.
PROTOCOLS = {"tcp": "tcp", "udp": "udp", "vrrp": "112"}
# What udev calls a volume, whatever its device's number is at this boot; its identifier without the dash follows.
BY_ID = "/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_"


def _joined(ports: Iterable[str]) -> list[str]:
    """Return ports and ranges of ports as the fewest ranges. Each counts as a rule, and AWS allows 60 by default."""
    ranges: list[list[int]] = []
    for low, high in sorted((int(port.split("-")[0]), int(port.split("-")[-1])) for port in ports):
        if ranges and low <= ranges[-1][1] + 1:
            ranges[-1][1] = max(high, ranges[-1][1])
        else:
            ranges.append([low, high])
    return [str(low) if low == high else f"{low}-{high}" for low, high in ranges]


def _tiers_of(host: str, groups: Mapping[str, list[str]]) -> list[str]:
    """Return the tiers of a host. It is in the subnet of the first."""
    return [tier for tier in TIERS if host in groups.get(tier, [])]


def _tiers_with(to: str, groups: Mapping[str, list[str]]) -> set[str]:
    """Return the tiers whose security groups get a row of `topology_access`.

    A host has the groups of all its tiers, so one of them is enough. Otherwise three hosts that run everything would
    open their ports on every other app host, too.
    """
    if to in TIERS:
        return {to}
    home = "data" if to in STORES else "ops"
    hosts = (_tiers_of(host, groups) for host in groups.get(to, []))
    return {home if home in tiers else tiers[0] for tiers in hosts if tiers}


def security_rules(
    access: Iterable[Mapping[str, Any]],
    tier: str,
    groups: Mapping[str, list[str]],
    controller: list[str],
    name: str,
    *,
    logins: Sequence[str] = (),
) -> list[dict[str, Any]]:
    """Return the rules of a tier's security group, in the form that amazon.aws.ec2_security_group takes.

    Each source has one rule for each protocol, with the ports that it may reach. Rules name other tiers by their
    security groups (`NAME-TIER`), not by networks. `logins` are further networks that reach SSH.
    """
    ports: dict[tuple[str, str], set[str]] = {}
    for row in access:
        if not (row["to"] in {"all", tier} or tier in _tiers_with(row["to"], groups)):
            continue
        protocol = PROTOCOLS[row.get("protocol", "tcp")]
        for source in row["from"]:
            ports.setdefault((source, protocol), set()).update(str(port) for port in row["ports"])
    rules: list[dict[str, Any]] = []
    for (source, protocol), reached in sorted(ports.items()):
        rule: dict[str, Any] = {"proto": protocol, **({"ports": _joined(reached)} if reached else {})}
        if source == "any":
            rule["cidr_ip"] = "0.0.0.0/0"
        elif source == "controller":
            rule["cidr_ip"] = controller
        else:
            rule["group_name"] = f"{name}-{source}"
        rules.append(rule)
    if others := sorted({*logins} - {*controller}):
        rules.append({"proto": "tcp", "ports": ["22"], "cidr_ip": others})
    return [rule for rule in rules if rule.get("cidr_ip") != []]


def rule_count(rules: Iterable[Mapping[str, Any]]) -> int:
    """Return how many rules AWS counts: one for each range of ports and each source."""
    sources = ((rule, rule.get("cidr_ip", "")) for rule in rules)
    return sum(len(rule.get("ports", [""])) * (1 if isinstance(each, str) else len(each)) for rule, each in sources)


def subnets(
    networks: Mapping[str, list[str]], places: Mapping[str, str], controller: Mapping[str, Any] | None = None
) -> list[dict[str, str]]:
    """Return a subnet for each tier in each zone: `tier`, `zone`, `place`, the zone's name at Amazon, and `network`.

    A tier's network is cut into quarters, in the order of the zones' names; the fourth is kept. The controller has a
    subnet of its own, so that no firewall takes it for a host of a tier.
    """
    found = [
        {"tier": tier, "zone": zone, "place": places[zone], "network": str(network)}
        for tier, (first, *_) in networks.items()
        for zone, network in zip(sorted(places), ipaddress.ip_network(first).subnets(2), strict=False)
    ]
    with suppress(KeyError, ValueError):  # there is none, or `controller_problem` reports it
        zone, own = (controller or {})["zone"], _controller_subnet((controller or {})["address"])
        found.append({"tier": "controller", "zone": zone, "place": places[zone], "network": str(own)})
    return found


def _controller_subnet(address: object) -> ipaddress.IPv4Network:
    return ipaddress.IPv4Network(f"{address}/28", strict=False)


def controller_problem(
    controller: Mapping[str, Any],
    places: Mapping[str, str],
    vpc: str,
    networks: Mapping[str, list[str]],
    allowed: Sequence[str],
) -> str:
    """Return what is wrong with the zone and the address of the controller, or an empty text."""
    if not controller:
        return ""
    try:
        own, whole = _controller_subnet(controller.get("address")), ipaddress.IPv4Network(vpc)
    except ValueError:
        return f"address must be an IPv4 address in fleet_aws_network (it is '{controller.get('address', '')}')"
    address, zone = ipaddress.IPv4Address(controller["address"]), controller.get("zone", "")
    taken = [each for tier in networks.values() for each in tier if own.overlaps(ipaddress.IPv4Network(each))]
    rules = {
        f"zone must be one of {', '.join(places)} (it is '{zone}')": zone in places,
        f"address must be in {vpc}, outside the networks of the tiers (it is {address})": own.subnet_of(whole)
        and not taken,
        f"address must be from {own[4]} to {own[-2]}, because AWS reserves the others (it is {address})": (
            own[4] <= address <= own[-2]
        ),
        f"topology_controller_networks must have {address}/32, or the hosts refuse its logins": any(
            address in ipaddress.ip_network(each, strict=False) for each in allowed
        ),
    }
    return "; ".join(message for message, holds in rules.items() if not holds)


def misplaced(
    lots: Iterable[Mapping[str, str]],
    addresses: Mapping[str, str],
    zones: Mapping[str, str],
    groups: Mapping[str, list[str]],
) -> list[str]:
    """Return a message for each host whose address is outside the subnet of its tier and zone, or reserved by AWS."""
    found = []
    networks = {(lot["tier"], lot["zone"]): ipaddress.ip_network(lot["network"]) for lot in lots}
    for (tier, zone), network in networks.items():
        for host in groups.get(tier, []):
            if zones[host] != zone or _tiers_of(host, groups)[:1] != [tier]:
                continue
            address = ipaddress.ip_address(addresses[host])
            if address not in network or int(address) - int(network.network_address) < 4 or address == network[-1]:
                found.append(f"{host} must have an address from {network[4]} to {network[-2]} (it has {address})")
    return found


def wrongly_shared(
    networks: Mapping[str, list[str]], addresses: Mapping[str, str], groups: Mapping[str, list[str]]
) -> list[str]:
    """Return a message for each host of several tiers that nothing would create, or that firewalls would block."""
    found = []
    for host, address in addresses.items():
        first, *others = _tiers_of(host, groups) or [""]
        if others and first == "app":
            found.append(f"{host} must be in the group edge too, or in app alone (it is in app, {', '.join(others)})")
        found += [
            f"topology_tier_networks.{tier} must have a network with {address}, the address of {host}"
            for tier in others
            if not any(ipaddress.ip_address(address) in ipaddress.ip_network(each) for each in networks.get(tier, []))
        ]
    return found


def other_letters(places: Mapping[str, str]) -> list[str]:
    """Return the AWS zones that do not end in our letter for them, which the inventory takes from the AWS name."""
    return [place for zone, place in places.items() if not place.endswith(zone)]


def disks(volumes: Iterable[Mapping[str, Any]], found: Iterable[Mapping[str, Any]], owner: str) -> list[dict[str, Any]]:
    """Return the EBS volumes for a host's `fleet_volumes`: `name`, `gb`, `device`, `place`, `source` and `least_mb`.

    `name` begins with the owner's name, and `device` is where the volume is or will be attached. For an existing
    volume, `place` is its AWS zone, `source` is its path on the host that it is attached to, and `least_mb` is its size
    if that is larger than the requested size, because volumes cannot shrink.
    """
    there = {volume["tags"]["Name"]: volume for volume in found}
    attached = {
        name: link["device"]
        for name, volume in there.items()
        for link in volume["attachment_set"]
        if link["status"] in {"attaching", "attached"}
    }
    free = (device for device in map("/dev/sd{}".format, "fghijklmnop") if device not in attached.values())
    described = []
    for volume in volumes:
        name, gb = f"{owner}/{volume['name']}", -(-int(volume["size_mb"]) // 1024)
        had = there.get(name, {"id": "", "size": 0, "zone": ""})
        described.append(
            {
                "name": name,
                "gb": gb,
                "device": attached.get(name) or next(free),
                "least_mb": had["size"] * 1024 if had["size"] > gb else 0,
                "place": had["zone"],
                "source": f"{BY_ID}{had['id'].replace('-', '')}" if name in attached else "",
            }
        )
    return described


def resized(instances: Iterable[Mapping[str, Any]], wanted: int) -> dict[str, Any]:
    """Return which instances of an Auto Scaling group arrive or leave, so that `wanted` of them stay.

    `arriving` and `leaving` are names in the inventory. `states` has the new value of the tag `state` for each instance
    whose state changes. New instances do not have this tag. If there are fewer instances than wanted, all stay.
    """
    before = [
        FleetHost(each["instance_id"], each["placement"]["availability_zone"], "", each["tags"].get("state", ARRIVING))
        for each in instances
    ]
    after = resize(before, min(wanted, len(before)), Place("app", {}))
    old = {host.name: host.state for host in before}
    return {
        "arriving": sorted(f"app-{host.name}" for host in after if host.state == ARRIVING),
        "leaving": sorted(f"app-{host.name}" for host in after if host.state in GOING),
        "states": {host.name: host.state for host in after if host.state != old[host.name]},
    }


def image(roles: Sequence[str], base: str, name: str) -> dict[str, Any]:
    """Return the image for app hosts: `tier`, `roles`, and `image`, a name with a hash of what it is built from."""
    content = hashlib.sha256(f"{golden_image_name(roles)} {base}".encode()).hexdigest()[:12]
    return {"tier": "app", "image": f"{name}-app-{content}", "roles": roles}


class FilterModule:
    """Names of the filters."""

    def filters(self) -> dict[str, Any]:
        """Return the filters by name."""
        return {
            "aws_controller_problem": controller_problem,
            "aws_disks": disks,
            "aws_image": image,
            "aws_misplaced": misplaced,
            "aws_other_letters": other_letters,
            "aws_resized": resized,
            "aws_rule_count": rule_count,
            "aws_security_rules": security_rules,
            "aws_subnets": subnets,
            "aws_wrongly_shared": wrongly_shared,
        }
