#!/usr/bin/python3 -Iu
"""Keep the public certificate of this edge host, or check what HAProxy presents.

public-certificate SETTINGS keep            get, share and renew the certificate, until stopped
public-certificate SETTINGS check           print as JSON why clients refuse the certificate, for each name
public-certificate SETTINGS metrics FILE    write the result of that check for the node exporter
"""

from __future__ import annotations

import json
import sys
from pathlib import Path

from ..upgrade import own_certificate
from . import presented
from .agent import Agent
from .settings import Settings


def main(arguments: list[str]) -> None:
    """Run the command."""
    match arguments:
        case [settings, "keep"]:
            read = Settings.read(Path(settings))
            own_certificate.migrate(read.folder)
            Agent(read).run()
        case [settings, "check"]:
            print(json.dumps(presented.check(Settings.read(Path(settings))).refused))
        case [settings, "metrics", file]:
            presented.write_metrics(Settings.read(Path(settings)), Path(file))
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
