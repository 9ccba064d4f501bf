"""Runs `python -m freehold.lab`."""

import sys

from freehold import cli
from freehold.commands import lab as lab_commands

sys.exit(cli.run(lab_commands.lab))
