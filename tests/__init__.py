"""Freehold's tests. docs/contributing.md#tests describes the folders."""

from pathlib import Path

# The repository, or what the installed package has of it.
ROOT = Path(__file__).resolve().parents[1]
