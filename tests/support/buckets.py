"""Clients of the buckets, through the edge."""

from __future__ import annotations

import shlex
import ssl
from functools import cache
from typing import Any

import boto3
import httpx
from botocore.config import Config

from tests.support.commands import freehold
from tests.support.site import Site

PUBLIC = "pictures"


@cache
def access(bucket: str) -> dict[str, str]:
    """Return the variables that `freehold bucket` prints."""
    return exported(freehold("bucket", bucket))


def exported(printed: str) -> dict[str, str]:
    """Return the variables that commands for a shell set."""
    return dict(word.split("=", 1) for word in shlex.split(printed) if word != "export")


def client(variables: dict[str, str], **settings: object) -> Any:  # noqa: ANN401  (boto3 has no types)
    """Return a client of boto3 that does not repeat failed requests."""
    return boto3.client(
        "s3",
        endpoint_url=variables["AWS_ENDPOINT_URL"],
        region_name=variables["AWS_DEFAULT_REGION"],
        aws_access_key_id=variables["AWS_ACCESS_KEY_ID"],
        aws_secret_access_key=variables["AWS_SECRET_ACCESS_KEY"],
        verify=variables["AWS_CA_BUNDLE"],
        config=Config(proxies={}, retries={"max_attempts": 0}, **settings),
    )


def visitor(site: Site) -> httpx.Client:
    """Return a client without a key."""
    trusted = ssl.create_default_context(cafile=site.authority)
    return httpx.Client(base_url=site.url, verify=trusted, trust_env=False, timeout=60)


def contents(s3: Any, prefix: str, bucket: str = PUBLIC) -> dict[str, bytes]:  # noqa: ANN401  (boto3 has no types)
    """Return the objects whose keys begin with a prefix."""
    keys = [one["Key"] for one in s3.list_objects_v2(Bucket=bucket, Prefix=prefix).get("Contents", [])]
    return {key.removeprefix(prefix): s3.get_object(Bucket=bucket, Key=key)["Body"].read() for key in keys}
