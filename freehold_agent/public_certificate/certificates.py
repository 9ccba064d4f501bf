"""A certificate with its key: when it is due, and which of two is better."""

from __future__ import annotations

import time
from dataclasses import dataclass

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, load_pem_private_key

from .settings import Settings

RENEW_SECONDS = 30 * 86400


@dataclass(frozen=True)
class Certificate:
    """A private key with its chain, and the ACME directory that issued it."""

    pem: str
    leaf: x509.Certificate
    directory: str
    inherited: bool
    """Whether a host had it before the edge hosts shared one."""

    @classmethod
    def parse(cls, pem: str, directory: str, inherited: bool = False) -> Certificate:
        """Return the certificate; raise ValueError if the text lacks a part, or has the key of another one."""
        try:
            key = load_pem_private_key(pem.encode(), password=None)
            chain = x509.load_pem_x509_certificates(pem.encode())
            chain[0].extensions.get_extension_for_class(x509.SubjectAlternativeName)
        except (TypeError, UnsupportedAlgorithm, x509.ExtensionNotFound) as error:
            raise ValueError(str(error)) from error
        if key.public_key() != chain[0].public_key():
            raise ValueError("the key does not belong to the certificate")
        # Written anew, because HAProxy's socket takes an empty line for the end of the certificate.
        parts = [key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())]
        parts += [one.public_bytes(Encoding.PEM) for one in chain]
        return cls(b"".join(parts).decode(), chain[0], directory, inherited)

    def __str__(self) -> str:
        """Return it in words, for the log."""
        return f"the certificate for {', '.join(sorted(self.names))} until {self.leaf.not_valid_after_utc:%F %R} UTC"

    def fields(self) -> dict[str, str | bool]:
        """Return the arguments of `parse`."""
        return {"pem": self.pem, "directory": self.directory, "inherited": self.inherited}

    @property
    def names(self) -> set[str]:
        """Return its DNS names."""
        found = self.leaf.extensions.get_extension_for_class(x509.SubjectAlternativeName)
        return set(found.value.get_values_for_type(x509.DNSName))

    @property
    def fingerprint(self) -> str:
        """Return what HAProxy shows to identify it."""
        return self.leaf.fingerprint(hashes.SHA1()).hex().upper()  # noqa: S303

    def rank(self, settings: Settings) -> tuple[bool, bool, bool, bool, float]:
        """Return a value that is greater for a better certificate.

        An inherited certificate is never the newer one, so each host keeps its own until that is due.
        """
        start, end = self.leaf.not_valid_before_utc.timestamp(), self.leaf.not_valid_after_utc.timestamp()
        left = end - time.time()
        return (
            left > 0,
            self.directory == settings.directory,
            settings.partial or self.names == set(settings.names),
            left > min(RENEW_SECONDS, (end - start) / 2),
            0 if self.inherited else start,
        )

    def is_due(self, settings: Settings) -> bool:
        """Return whether it expires soon, is from another authority, or has other names and must not be partial."""
        return not all(self.rank(settings)[:-1])
