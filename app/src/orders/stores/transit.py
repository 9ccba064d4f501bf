"""The client of the platform's encryption service: OpenBao's transit engine. The key stays there."""

import base64
import ssl
from collections.abc import Sequence
from typing import NamedTuple

import httpx
import msgspec

from orders.http.errors import UnavailableError

# The host proxy tries another server after two seconds.
ANSWER_SECONDS = 5.0
_BATCH = 50


class Ciphertext(NamedTuple):
    """The version of the key, and the nonce, ciphertext and tag of AES-256-GCM."""

    version: int
    content: bytes


class _Result(msgspec.Struct):
    ciphertext: str = ""
    plaintext: bytes = b""
    error: str = ""


class _Data(msgspec.Struct):
    batch_results: list[_Result]


class _Answer(msgspec.Struct):
    data: _Data


class Transit:
    """Encrypts and decrypts with one named key. Each item comes with the data that it is bound to."""

    def __init__(self, address: str, token: str, key: str) -> None:
        self._address, self._token, self._key = address, token, key
        self._tls = ssl.create_default_context()

    async def encrypt(self, items: Sequence[tuple[bytes, bytes]]) -> list[Ciphertext]:
        """Return the items, encrypted with the newest version of the key.

        Raises:
            UnavailableError: the service does not respond, or refuses.
        """
        results = await self._ask("encrypt", [{"plaintext": text, "associated_data": bound} for text, bound in items])
        if any(result.error for result in results):
            raise UnavailableError("The encryption service refused the request.")
        parts = (result.ciphertext.removeprefix("vault:v").split(":") for result in results)
        return [Ciphertext(int(version), base64.b64decode(content)) for version, content in parts]

    async def decrypt(self, items: Sequence[tuple[Ciphertext, bytes]]) -> list[bytes | None]:
        """Return the decrypted items, with None for each that cannot be decrypted.

        Raises:
            UnavailableError: the service does not respond, or refuses.
        """
        asked = [
            {"ciphertext": f"vault:v{one.version}:{base64.b64encode(one.content).decode()}", "associated_data": bound}
            for one, bound in items
        ]
        return [None if result.error else result.plaintext for result in await self._ask("decrypt", asked)]

    async def _ask(self, operation: str, items: Sequence[object]) -> list[_Result]:
        url, results = f"{self._address}/v1/transit/{operation}/{self._key}", []
        # No connection is kept: the proxy is on this host, and callers use different event loops.
        async with httpx.AsyncClient(verify=self._tls, trust_env=False, timeout=ANSWER_SECONDS) as client:
            for start in range(0, len(items), _BATCH):
                body = msgspec.json.encode({"batch_input": items[start : start + _BATCH]})
                try:
                    answer = await client.post(url, content=body, headers={"X-Vault-Token": self._token})
                    # If single items fail, the status is 400, and the results say which.
                    results += msgspec.json.decode(answer.content, type=_Answer).data.batch_results
                except httpx.HTTPError as error:
                    raise UnavailableError("The encryption service does not respond.") from error
                except msgspec.DecodeError:
                    raise UnavailableError(f"The encryption service answers with {answer.status_code}.") from None
        return results
