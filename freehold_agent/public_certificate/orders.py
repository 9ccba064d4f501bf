"""Order a certificate with a new key: with dehydrated for HTTP-01, and with acme.sh for DNS-01."""

from __future__ import annotations

import shlex
import shutil
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from ..processes import ending
from .certificates import Certificate
from .settings import Settings

SECONDS = 600


def order(settings: Settings) -> Certificate:
    """Return a new certificate; raise OSError or ValueError if there is none. The clients log why."""
    # The clients start with an empty folder, so no lock or order is left from a power cut or another authority.
    with TemporaryDirectory() as work:
        files = (_by_dns if settings.dns_provider else _by_http)(settings, Path(work))
        return Certificate.parse("\n".join(file.read_text(encoding="ascii") for file in files), settings.directory)


def _by_http(settings: Settings, work: Path) -> list[Path]:
    # HAProxy answers the challenges by itself, so nothing reads the files in WELLKNOWN.
    config = {"CA": settings.directory, "BASEDIR": str(work), "WELLKNOWN": str(work), "KEY_ALGO": "prime256v1"}
    (work / "config").write_text("".join(f"{name}={shlex.quote(value)}\n" for name, value in config.items()))
    (work / "domains.txt").write_text(f"{' '.join(settings.names)} > site\n")
    key = shutil.copy(settings.folder / "account.pem", work)
    client = ["dehydrated", "--config", f"{work}/config", "--privkey", str(key)]
    _run([*client, "--register", "--accept-terms"], SECONDS)
    _run([*client, "--cron"], SECONDS)
    return [work / "certs/site/privkey.pem", work / "certs/site/fullchain.pem"]


def _by_dns(settings: Settings, work: Path) -> list[Path]:
    key, chain = work / "site.key", work / "site.crt"
    command = [
        *("acme.sh", "--issue", "--server", settings.directory, "--keylength", "ec-256"),
        *("--home", f"{settings.folder}/dns", "--cert-home", str(work)),
        # acme.sh stores the provider's settings in this file, and would prefer some of them to new ones.
        *("--accountconf", f"{work}/account.conf"),
        *("--dns", f"dns_{settings.dns_provider}", "--dnssleep", str(settings.dns_seconds)),
        *(word for name in settings.names for word in ("--domain", name)),
        *("--key-file", str(key), "--fullchain-file", str(chain)),
    ]
    _run(command, SECONDS + settings.dns_seconds)
    return [key, chain]


def _run(command: list[str], seconds: int) -> None:
    # `timeout` also ends the programs that the client has started.
    status = subprocess.run(["timeout", "--kill-after=10", str(seconds), *command], check=False).returncode
    if status:
        raise OSError(f"{command[0]} {ending(status)}")
