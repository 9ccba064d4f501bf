"""`drill`: planned work under load. Each drill is a test in one file, so that CI runs the same."""

import ast
import os
import subprocess
import sys

from freehold import paths
from freehold.errors import FAILED, UserError
from freehold.state.state_folders import LAB_INVENTORY

FILE = paths.HOME / "tests/system/drills/test_drills.py"
PREFIX = "test_"


def described() -> dict[str, str]:
    """Return what each drill does, by its name."""
    found = ast.parse(FILE.read_text(encoding="utf-8")).body
    return {
        test.name.removeprefix(PREFIX).replace("_", "-"): str(ast.get_docstring(test)).partition("\n")[0]
        for test in found
        if isinstance(test, ast.FunctionDef) and test.name.startswith(PREFIX)
    }


def run(inventory: str, name: str) -> int:
    """Run a drill and return the exit status."""
    if inventory != LAB_INVENTORY:
        raise UserError(f"Drills place orders and change hosts, so they run only in the lab (not in {inventory}).")
    test = f"{FILE}::{PREFIX}{name.replace('-', '_')}"
    command = [sys.executable, "-m", "pytest", "--quiet", "--capture=no", "-rs", test]
    env = {**os.environ, "FREEHOLD_FULL": "1", "FREEHOLD_INVENTORY": inventory}
    return FAILED if subprocess.run(command, check=False, cwd=paths.HOME, env=env).returncode else 0
