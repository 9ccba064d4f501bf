#!/usr/bin/python3
"""Install each certificate of this host that is due, and make its service load it.

A timer runs this. If a service does not load its certificate, the program fails, and its next run tries again. The
argument is the folder of the certificates.
"""

from __future__ import annotations

import glob
import os
import sys
import time

from ..processes import run
from ..waiting import wait_while
from .series import SERIES, Files, Use, alone, write_private
from .served import outdated

RELOAD_SECONDS = 60
# Patroni loads a certificate in its next loop. Other services take less time.
LOAD_SECONDS = 20


def renew(files: Files) -> None:
    """Install the certificate that is due, and have it loaded. Raises OSError, ValueError or KeyError if that fails."""
    with alone(files.folder):
        series = files.read()
        wanted = series.at(time.time())
        # Without its file, an operator has taken the certificate out of use.
        if not os.path.exists(files.crt):
            return
        if not files.have(wanted):
            write_private(files.unloaded, "")
            files.install(wanted, series.use)
            print(f"<5>{files.name}: renewed until {time.strftime('%Y-%m-%d %H:%M', time.gmtime(wanted.end))} UTC")
    if os.path.exists(files.unloaded):
        load(files, series.use)
        os.unlink(files.unloaded)


def load(files: Files, use: Use) -> None:
    """Make the service load its files, and wait until none of its ports presents another certificate."""
    if use.reload:
        run(*use.reload, timeout=RELOAD_SECONDS)
    if old := wait_while(lambda: outdated(files.folder, files.name, use.address, use.ports), LOAD_SECONDS, 1):
        raise TimeoutError(f"port {old} still presents the previous certificate")


def main(folder: str) -> int:
    """Renew all certificates, also after one has failed; return 1 if one has."""
    status = 0
    for name in sorted(glob.glob("*.json", root_dir=os.path.join(folder, SERIES))):
        files = Files(folder, name.removesuffix(".json"))
        try:
            renew(files)
        except (OSError, ValueError, KeyError) as error:
            print(f"<3>{files.name}: {error}", file=sys.stderr)
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
