"""These tests run the real Docker Compose."""

from pathlib import Path

import pytest

from freehold.compose.read import program
from tests.unit.compose.projects import Shop


@pytest.fixture(scope="session", autouse=True)
def compose_program() -> Path:
    """Return Compose. It is found or downloaded once, before a test changes the home folder with its cache."""
    return program.path()


@pytest.fixture
def shop(tmp_path: Path) -> Shop:
    """Return a new project. Other files can be next to its folder."""
    return Shop(tmp_path / "shop")
