"""The need `valkey`."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, Any, Self

from freehold.model import forms
from freehold.model.need import USE, Accepted, Consumer, OwnNeed, Platform, Shared
from freehold.model.passwords import needs_password

MEMORY_MB = 64


class Valkey(OwnNeed, frozen=True):
    """A Valkey (Redis) with replicas and failover."""

    position = 20
    noun = "Valkey"
    endpoint = "valkey_proxy"
    right = ("valkey", USE)
    files = ("REDIS_URL",)
    url_variable = "REDIS_URL"
    usual_port = (6379, "valkey_out")
    only_with = {"cluster": ("name", "evict")}
    agreed = ("memory_mb", "evict")
    applied_by = ("valkey", "backup")
    removed_by = ("valkey", "valkey")

    memory_mb: Annotated[int, forms.number(16, 9_999_999, "a number, 16 or more")] = MEMORY_MB
    """Memory in MiB for the data, on each data host. The alert `ValkeyMemoryFull` fires at 80 %. With `trusted`, the
    default is [what the hosts can spare](../reference/inventory.md#services-without-a-limit)."""
    evict: bool = False
    """When it is full, delete the least used keys instead of refusing writes. Use it for a cache, never for jobs."""
    trusted: bool = False
    """The containers [need no password](#without-a-login) at port 6379 of their `aliases`."""
    accept: Accepted | None = None
    """With `trusted`: the `password` that [the containers must send](#without-a-login)."""
    cluster: bool = False
    """The service gets a user in the shared clusters instead."""

    @property
    def alias_port(self) -> tuple[int, str] | None:
        return None if self.cluster else self.usual_port

    @property
    def _cluster_name(self) -> str:
        return "cache" if self.evict else "sessions"

    def egress(self) -> str:
        return "valkey" if self.cluster else self.endpoint

    def rights(self) -> Iterator[tuple[str, str, str]]:
        yield from ((kind, name + ":*" * self.cluster, may) for kind, name, may in super().rights())

    def variables(self, service: Consumer, platform: Platform, *, one_off: bool) -> dict[str, str]:
        password = needs_password(platform.secret, "valkey", self.name)
        if not self.cluster:
            return {"REDIS_URL": f"redis://:{password}@{service.gateway}:{platform.ports.get('valkey_out')}/0"}
        port = platform.ports[f"valkey_{self._cluster_name}"]
        nodes = [f"{address}:{port}" for address in platform.valkey_addresses]
        return {
            "REDIS_URL": f"rediss://{self.name}:{password}@{next(iter(nodes), '')}",
            "REDIS_NODES": ",".join(nodes),
            "REDIS_PREFIX": f"{self.name}:",
        }

    def status(self, reports: Mapping[str, Any]) -> str:
        if self.cluster:
            return f"user {self.name} in the shared cluster {self._cluster_name}"
        replicas = sum(one["follows"] for one in reports.values())
        return ", ".join(
            f"{self.name} on {host}, {one['used_mb']} of {one['most_mb']} MB, {replicas} replicas"
            for host, one in reports.items()
            if one["primary"] and (replicas or not one["needs_replicas"])
        )

    @classmethod
    def taken_names(cls, name: str, resources: Mapping[str, Any]) -> list[str]:
        return [name] if name in resources["cluster_users"] else []

    @classmethod
    def problems(cls, shared: Shared[Self]) -> Iterator[str]:
        if any(shared.values("cluster")) and len({(one.cluster, one.evict) for one in shared.needs.values()}) > 1:
            yield f"`needs.valkey` of {' and '.join(shared.needs)} must have the same `cluster` and `evict`"
        yield from super().problems(shared)

    @classmethod
    def resources(cls, used: Sequence[Shared[Self]], url: str) -> dict[str, Any]:
        return {
            "valkeys": [
                {
                    "name": one.name,
                    "services": list(one.services),
                    # It determines the ports.
                    "number": one.services.get(one.name, next(iter(one.services.values()))).number,
                    "memory_mb": max(one.values("memory_mb"), default=MEMORY_MB),
                    "evict": any(one.values("evict")),
                }
                | ({"trusted": one.trusting, "may_grow": not one.values("memory_mb")} if one.trusting else {})
                for one in used
                if not any(one.values("cluster"))
            ],
            "cluster_users": [one.name for one in used if any(one.values("cluster"))],
        }


def own_valkeys(needs: Mapping[str, Any], ports: Mapping[str, int]) -> list[dict[str, Any]]:
    """Return the Valkeys of `all_needs` with their ports. `ports` is `topology_ports`."""
    return [
        {
            **one,
            "port": int(ports.get("valkey_own", 0)) + int(one["number"]),
            "sentinel_port": int(ports.get("valkey_sentinel", 0)) + int(one["number"]),
        }
        for one in needs["valkeys"]
    ]
