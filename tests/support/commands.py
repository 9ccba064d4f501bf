"""Runs the commands of `freehold` as people do."""

import os
import subprocess
import sys

from tests import ROOT
from tests.support.site import PATIENCE_SECONDS


def line(*words: str) -> list[str]:
    """Return the command line of a command, for the inventory under test."""
    inventory = os.environ.get("FREEHOLD_INVENTORY", "lab")
    return [sys.executable, "-m", "freehold", words[0], "--inventory", inventory, *words[1:]]


def freehold(*words: str, stdin: str = "", seconds: float = PATIENCE_SECONDS) -> str:
    """Return what a command printed; it must succeed."""
    command = line(*words)
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False, cwd=ROOT, timeout=seconds)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout
