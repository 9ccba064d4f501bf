"""These tests run the real Docker Compose."""

from __future__ import annotations

from pathlib import Path

import pytest

from freehold.compose import program


@pytest.fixture(scope="session", autouse=True)
def compose_program() -> Path:
    """Return Compose. It is found or downloaded once, before a test changes the home folder with its cache."""
    return program.path()
