"""The need `bucket`."""

import hashlib
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from typing import Annotated, Any, Self
from urllib.parse import urlsplit

import msgspec

from freehold.model import forms
from freehold.model.external import HOST_PATTERN, Line, Server
from freehold.model.need import USE, Consumer, Entry, OwnNeed, Platform, Shared

# The start of the name of the bucket with a volume's backups.
VOLUME_PREFIX = "volume-"
REGION = "us-east-1"


def _read_url(value: object) -> str:
    url = str(forms.text(rf"(?i:https?)://{HOST_PATTERN}(:[1-9][0-9]*)?/?", "").read(value))
    _ = urlsplit(url).port  # raises ValueError above 65535
    return url


def _variables(url: str, region: str, bucket: str, access_key: str, secret_key: str) -> dict[str, str]:
    return {
        "AWS_ENDPOINT_URL": url,
        "AWS_REGION": region,
        "AWS_DEFAULT_REGION": region,
        "AWS_BUCKET": bucket,
        "AWS_ACCESS_KEY_ID": access_key,
        "AWS_SECRET_ACCESS_KEY": secret_key,
    }


class Storage(Server, frozen=True):
    """A bucket outside the platform."""

    url: Annotated[str, forms.Form(_read_url, "an address such as https://s3.example.com, without a path")]
    """Such as `https://s3.eu-central-1.amazonaws.com`."""
    bucket: Line
    access_key: Line
    secret_key: Line
    region: Line = REGION

    def address(self) -> tuple[list[str], int]:
        url = urlsplit(self.url)
        return [str(url.hostname)], url.port or (443 if url.scheme == "https" else 80)

    def variables(self, need: Bucket, *, one_off: bool) -> dict[str, str]:
        return _variables(self.url.rstrip("/"), self.region, self.bucket, self.access_key, self.secret_key)


class Bucket(OwnNeed, frozen=True):
    """A bucket and its key."""

    position = 40
    noun = "bucket"
    endpoint = "storage"
    right = ("bucket", USE)
    server = Storage
    files = ("AWS_SECRET_ACCESS_KEY",)
    has_password = False
    agreed = ("public", "quota_mb")
    applied_by = ("buckets", "backup")
    removed_by = ("swift", "postgres")

    public: bool = False
    """Everybody can read its objects, at `/files/NAME/KEY`."""
    quota_mb: Annotated[int, forms.number(0)] | None = None
    """Maximum size in MiB, by default `swift_default_quota_mb`. With 0, only the disk limits it."""
    source: Entry | None = msgspec.field(name="from", default=None)
    """Name of an entry of `external`. The service then uses that bucket."""

    def variables(self, service: Consumer, platform: Platform, *, one_off: bool) -> dict[str, str]:
        url = f"http://{service.gateway}:{platform.ports.get('storage_out')}"
        return _variables(url, REGION, self.name, f"{self.name}:freehold", platform.bucket_keys[self.name])

    @classmethod
    def implied(cls, service: Consumer) -> list[Self]:
        return [cls(name=VOLUME_PREFIX + volume) for volume in service.volumes]

    @classmethod
    def problems(cls, shared: Shared[Self]) -> Iterator[str]:
        # All such names are refused, because the backups of a removed volume stay.
        if shared.name.startswith(VOLUME_PREFIX):
            yield (
                f"`needs.bucket` of {', '.join(shared.needs)} uses the name {shared.name}, but names that start with "
                f"{VOLUME_PREFIX} are for the backups of volumes: set another `needs.bucket.name`, or keep its objects "
                "by moving it to topology_buckets (docs/deploy/files.md#buckets)"
            )
        yield from super().problems(shared)

    @classmethod
    def resources(cls, used: Sequence[Shared[Self]], url: str) -> dict[str, Any]:
        return {
            "buckets": [
                {"name": one.name, "public": any(one.values("public"))}
                | ({"quota_mb": max(quotas)} if (quotas := one.values("quota_mb")) else {})
                for one in used
            ]
        }


def bucket_keys(buckets: Iterable[Mapping[str, object]], secret: object) -> dict[str, str]:
    """Return the key of each of these buckets, and of the one for backups. No key reveals the secret or another key."""
    names = [*(str(bucket["name"]) for bucket in buckets), "backups"]
    return {name: hashlib.sha256(f"{name}:{secret}".encode()).hexdigest()[:40] for name in names}


def bucket_quotas(
    buckets: Iterable[Mapping[str, Any]], of_volumes: Container[str], default_mb: int, volume_mb: int, per_mb: int
) -> list[dict[str, Any]]:
    """Return the buckets with `quota_mb` and `max_objects`. Small objects use up the inodes before the bytes."""
    return [
        {**one, "quota_mb": mb, "max_objects": mb * int(per_mb)}
        for one in buckets
        for mb in [int(one.get("quota_mb", volume_mb if one["name"] in of_volumes else default_mb))]
    ]
