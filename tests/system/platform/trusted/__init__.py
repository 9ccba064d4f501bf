"""Needs with `trusted`."""
