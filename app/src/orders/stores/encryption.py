"""Encrypts personal data field by field before it is stored, so that databases and backups cannot reveal it.

An encrypted field consists of: version 1 of this format (1 byte), the ID of the key (4), a nonce (12), and the
ciphertext and tag of AES-256-GCM. It is bound to its table, column and row, and cannot be decrypted elsewhere. The
first key encrypts and all keys decrypt, so keys can be changed without rewriting any row.

Version 2 is encrypted by the platform. It has the version of the platform's key instead of an ID.
"""

import os
from collections.abc import Iterable, Mapping
from typing import NamedTuple, Protocol

import msgspec
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from orders.settings import Settings, SettingsError
from orders.stores.transit import Ciphertext, Transit

_VERSION, _BY_PLATFORM = 1, b"\x02"
_KEY_BYTES, _ID_BYTES, _NONCE_BYTES, _TAG_BYTES = 32, 4, 12, 16
_HEAD_BYTES = 1 + _ID_BYTES
MOST_ADDED = _HEAD_BYTES + _NONCE_BYTES + _TAG_BYTES  # bytes that encryption adds


class SealingError(Exception):
    """A field cannot be decrypted: its key is missing, or it was changed or moved. The message contains no data."""


class Place(NamedTuple):
    """Where a field is stored."""

    table: str
    column: str
    row: str  # the row's primary key

    def __str__(self) -> str:
        return f"{self.table}.{self.column} of {self.row}"


class Sealer(Protocol):
    """Encrypts and decrypts fields. One call handles all fields of a row, because a key service may be remote."""

    async def seal(self, fields: Mapping[Place, bytes]) -> dict[Place, bytes]:
        """Return the encrypted fields. Each is valid at its place only."""

    async def open(self, fields: Mapping[Place, bytes]) -> dict[Place, bytes]:
        """Return the decrypted fields.

        Raises:
            SealingError: a field cannot be decrypted. The message names its place and its key.
        """


class LocalSealer:
    """Encrypts with keys that this process has."""

    def __init__(self, secrets: Iterable[bytes]) -> None:
        """Derive the keys from the secrets. The first one encrypts.

        Raises:
            SettingsError: two keys have the same ID.
        """
        self._keys: dict[bytes, AESGCM] = {}
        for secret in secrets:
            identifier = _derive(secret, b"orders field key identifier", _ID_BYTES)
            if identifier in self._keys:
                raise SettingsError(f"Two field keys have the same ID, {identifier.hex()}. Replace one with a new key.")
            self._keys[identifier] = AESGCM(_derive(secret, b"orders field key", _KEY_BYTES))
        self._newest = next(iter(self._keys))

    async def seal(self, fields: Mapping[Place, bytes]) -> dict[Place, bytes]:
        """Return the fields, encrypted with the first key."""
        return {place: self._seal(content, place) for place, content in fields.items()}

    async def open(self, fields: Mapping[Place, bytes]) -> dict[Place, bytes]:
        """Return the decrypted fields. Each can use any of the keys.

        Raises:
            SealingError: a field cannot be decrypted. The message names its place and its key.
        """
        return {place: self._open(sealed, place) for place, sealed in fields.items()}

    def _seal(self, content: bytes, place: Place) -> bytes:
        head = bytes([_VERSION]) + self._newest
        nonce = os.urandom(_NONCE_BYTES)
        return head + nonce + self._keys[self._newest].encrypt(nonce, content, _bound(head, place))

    def _open(self, sealed: bytes, place: Place) -> bytes:
        head, nonce, rest = (
            sealed[:_HEAD_BYTES],
            sealed[_HEAD_BYTES : MOST_ADDED - _TAG_BYTES],
            sealed[MOST_ADDED - _TAG_BYTES :],
        )
        if sealed.startswith(_BY_PLATFORM):
            raise SealingError(f"{place} has the encryption format of the platform, and VAULT_ADDR is not set.")
        if len(sealed) < MOST_ADDED or head[0] != _VERSION:
            raise SealingError(f"{place} has an unknown encryption format.")
        key = self._keys.get(head[1:])
        if key is None:
            raise SealingError(f"{place} is encrypted with the key {head[1:].hex()}, which is missing.")
        try:
            return key.decrypt(nonce, rest, _bound(head, place))
        except InvalidTag:
            # InvalidTag has no message, so it is not kept as the cause.
            raise SealingError(
                f"{place} cannot be decrypted with its key {head[1:].hex()}: it was changed or moved."
            ) from None


class PlatformSealer:
    """Decrypts fields of both formats, and encrypts with the platform's key if `encrypts` is set."""

    def __init__(self, transit: Transit, local: Sealer, *, encrypts: bool) -> None:
        self._transit, self._local, self._encrypts = transit, local, encrypts

    async def seal(self, fields: Mapping[Place, bytes]) -> dict[Place, bytes]:
        """Return the encrypted fields.

        Raises:
            UnavailableError: the encryption service does not respond.
        """
        if not self._encrypts:
            return await self._local.seal(fields)
        sealed = await self._transit.encrypt([(text, _bound(_BY_PLATFORM, place)) for place, text in fields.items()])
        return {
            place: _BY_PLATFORM + one.version.to_bytes(_ID_BYTES) + one.content
            for place, one in zip(fields, sealed, strict=True)
        }

    async def open(self, fields: Mapping[Place, bytes]) -> dict[Place, bytes]:
        """Return the decrypted fields.

        Raises:
            SealingError: a field cannot be decrypted. The message names its place and its key.
            UnavailableError: the encryption service does not respond.
        """
        remote = {
            place: Ciphertext(int.from_bytes(sealed[1:_HEAD_BYTES]), sealed[_HEAD_BYTES:])
            for place, sealed in fields.items()
            if sealed.startswith(_BY_PLATFORM)
        }
        opened = await self._local.open({place: sealed for place, sealed in fields.items() if place not in remote})
        texts = await self._transit.decrypt([(one, _bound(_BY_PLATFORM, place)) for place, one in remote.items()])
        for (place, one), text in zip(remote.items(), texts, strict=True):
            if text is None:
                raise SealingError(f"{place} cannot be decrypted with version {one.version} of the platform's key.")
            opened[place] = text
        return opened


def sealer(settings: Settings) -> Sealer:
    """Return the encryption of this service.

    Raises:
        SettingsError: a key is missing or invalid. The message names its secret.
    """
    local, access = LocalSealer(settings.field_keys()), settings.transit()
    return PlatformSealer(Transit(*access), local, encrypts=settings.encrypt_with == "platform") if access else local


def _derive(secret: bytes, purpose: bytes, length: int) -> bytes:
    return HKDF(SHA256(), length, salt=None, info=purpose).derive(secret)


def _bound(head: bytes, place: Place) -> bytes:
    return head + msgspec.json.encode(place)
