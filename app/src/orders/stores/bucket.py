"""The client of the bucket that the platform gives to this service."""

import hashlib
import os
from collections.abc import Mapping
from http import HTTPStatus

import httpx
from aws_request_signer import AwsRequestSigner

from orders.http.errors import UnavailableError
from orders.settings import SettingsError

ANSWER_SECONDS = 10.0
_VARIABLES = ("AWS_ENDPOINT_URL", "AWS_BUCKET", "AWS_REGION", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")


class Bucket:
    """Reads and writes small objects with the S3 API. Both raise UnavailableError if the bucket fails."""

    def __init__(self, environment: Mapping[str, str] = os.environ) -> None:
        """Read the address and the key.

        Raises:
            SettingsError: a variable is missing.
        """
        if missing := [name for name in _VARIABLES if not environment.get(name)]:
            raise SettingsError(f"The bucket needs {', '.join(missing)}.")
        endpoint, name, *login = (environment[name] for name in _VARIABLES)
        self._url, self._signer = f"{endpoint.rstrip('/')}/{name}", AwsRequestSigner(*login, "s3")
        self._client = httpx.AsyncClient(trust_env=False, timeout=ANSWER_SECONDS)

    async def stop(self) -> None:
        """Close the connections."""
        await self._client.aclose()

    async def put(self, key: str, content: bytes, media_type: str) -> None:
        """Store an object."""
        await self._ask("PUT", key, content, {"Content-Type": media_type})

    async def get(self, key: str) -> bytes | None:
        """Return an object, or None if it does not exist."""
        answer = await self._ask("GET", key, b"", {})
        return answer.content if answer.is_success else None

    async def _ask(self, method: str, key: str, content: bytes, headers: dict[str, str]) -> httpx.Response:
        url = f"{self._url}/{key}"
        signed = self._signer.sign_with_headers(method, url, headers, hashlib.sha256(content).hexdigest())
        try:
            answer = await self._client.request(method, url, content=content, headers=headers | signed)
        except httpx.HTTPError as error:
            raise UnavailableError("The bucket does not respond.") from error
        if not (answer.is_success or (method, answer.status_code) == ("GET", HTTPStatus.NOT_FOUND)):
            raise UnavailableError(f"The bucket answers with {answer.status_code}.")
        return answer


def optional_bucket() -> Bucket | None:
    """Return the bucket, if the service has one."""
    return Bucket() if os.environ.get("AWS_BUCKET") else None
