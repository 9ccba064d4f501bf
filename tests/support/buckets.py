"""Clients of the buckets, through the edge."""

import shlex
import ssl
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from functools import cache
from typing import Any

import boto3
import httpx
from botocore.config import Config
from botocore.exceptions import ClientError

from freehold.inventory.vault import Vault
from freehold.model.needs.bucket import bucket_keys
from freehold.operations.security import rotation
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


def client(variables: dict[str, str], attempts: int = 0, **settings: object) -> Any:  # noqa: ANN401  (no types)
    """Return a client of boto3 that repeats failed requests only if `attempts` says so."""
    return boto3.client(
        "s3",
        endpoint_url=variables["AWS_ENDPOINT_URL"],
        region_name=variables["AWS_DEFAULT_REGION"],
        aws_access_key_id=variables["AWS_ACCESS_KEY_ID"],
        aws_secret_access_key=variables["AWS_SECRET_ACCESS_KEY"],
        verify=variables["AWS_CA_BUNDLE"],
        config=Config(proxies={}, retries={"max_attempts": attempts}, **settings),
    )


def visitor(site: Site) -> httpx.Client:
    """Return a client without a key."""
    trusted = ssl.create_default_context(cafile=site.authority)
    return httpx.Client(base_url=site.url, verify=trusted, trust_env=False, timeout=60)


def contents(s3: Any, prefix: str, bucket: str = PUBLIC) -> dict[str, bytes]:  # noqa: ANN401  (boto3 has no types)
    """Return the objects whose keys begin with a prefix."""
    keys = [one["Key"] for one in s3.list_objects_v2(Bucket=bucket, Prefix=prefix).get("Contents", [])]
    return {key.removeprefix(prefix): s3.get_object(Bucket=bucket, Key=key)["Body"].read() for key in keys}


def _accepts(secret: str) -> bool:
    """Return whether the key that comes from a secret can write. Clients repeat requests that a restart interrupts."""
    key = bucket_keys([{"name": PUBLIC}], secret)[PUBLIC]
    with closing(client(access(PUBLIC) | {"AWS_SECRET_ACCESS_KEY": key}, attempts=4)) as s3:
        try:
            s3.put_object(Bucket=PUBLIC, Key="key-test", Body=b"text")
        except ClientError as error:
            if error.response["Error"]["Code"] != "SignatureDoesNotMatch":
                raise
            return False
    return True


@contextmanager
def trying_keys(site: Site) -> Iterator[list[set[str]]]:
    """Use the old and the new key while a block rotates the secrets. The list gets each new set of working keys."""
    seen: list[set[str]] = []
    secrets, stop = {"old": Vault(site.inventory).values["swift_secret"]}, threading.Event()

    def keep_trying() -> None:
        while not stop.wait(3):
            plan = Vault(site.inventory).values.get(rotation.VARIABLE, {}).get("secrets", {})
            secrets.update({"new": plan["swift_secret"]["new"]} if plan else {})
            if (working := {name for name, secret in secrets.items() if _accepts(secret)}) not in seen:
                seen.append(working)

    access(PUBLIC)
    with ThreadPoolExecutor(1) as pool:
        trying = pool.submit(keep_trying)
        try:
            yield seen
        finally:
            stop.set()
    trying.result()
