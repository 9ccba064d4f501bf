"""Decide which services get routes, and whether the edge replaces a project's proxy."""
