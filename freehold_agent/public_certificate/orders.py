"""Order a certificate with a new key: acme.sh proves its names by HTTP-01 or DNS-01."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from ..processes import ending
from .certificates import Certificate
from .settings import Settings

# acme.sh proves one name after the other, and pauses for each.
SECONDS, SECONDS_FOR_A_NAME = 600, 10


def order(settings: Settings) -> Certificate:
    """Return a new certificate; raise OSError or ValueError if there is none. acme.sh logs why."""
    seconds = SECONDS + SECONDS_FOR_A_NAME * len(settings.names)
    # acme.sh starts with an empty folder, so no order is left from a power cut or another authority.
    with TemporaryDirectory() as work:
        key, chain = Path(work, "site.key"), Path(work, "site.crt")
        if settings.dns_provider:
            seconds += settings.dns_seconds
            proof = ["--home", f"{settings.folder}/dns"]
            proof += ["--dns", f"dns_{settings.dns_provider}", "--dnssleep", str(settings.dns_seconds)]
        else:
            # HAProxy answers the challenges by itself, for the account that all edge hosts share.
            account = shutil.copy(settings.folder / "account.pem", work)
            proof = ["--home", work, "--stateless", "--accountkey", str(account)]
        command = [
            # `timeout` also ends the programs that acme.sh has started.
            *("timeout", "--kill-after=10", str(seconds)),
            *("acme.sh", "--issue", "--server", settings.directory, "--keylength", "ec-256", *proof),
            # acme.sh stores the provider's settings in this file, and would prefer some of them to new ones.
            *("--accountconf", f"{work}/account.conf", "--cert-home", work),
            *(word for name in settings.names for word in ("--domain", name)),
            *("--key-file", str(key), "--fullchain-file", str(chain)),
        ]
        if status := subprocess.run(command, check=False).returncode:
            raise OSError(f"acme.sh {ending(status)}")
        return Certificate.parse("\n".join(one.read_text(encoding="ascii") for one in (key, chain)), settings.directory)
