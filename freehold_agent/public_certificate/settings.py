"""What the role haproxy configures."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Settings:
    """The wanted certificate, and how to reach HAProxy and the other edge hosts."""

    directory: str
    names: list[str]
    thumbprint: str
    dns_provider: str
    """Empty for HTTP-01."""
    dns_seconds: int
    folder: Path
    admin_socket: str
    https_port: int
    address: str
    port: int
    peers: dict[str, str]
    """The address of each other edge host, by the full name in its internal certificate."""
    internal_certificate: str
    internal_authority: str
    check_seconds: float
    retry_seconds: list[float]
    """The pause after the first failed order, after the second, and so on. The last one repeats."""
    unchecked_seconds: float
    """The pause between orders while the names do not seem to lead to the edge."""
    partial: bool = False
    """Whether a certificate may lack the names that cannot be proved."""

    @classmethod
    def read(cls, file: Path) -> Settings:
        """Return the settings in a JSON file."""
        found = json.loads(file.read_text(encoding="utf-8"))
        return cls(**found | {"folder": Path(found["folder"])})

    @property
    def request(self) -> list[str]:
        """Return what is equal on all hosts that want the same certificate."""
        return [self.directory, *sorted(self.names)]
