"""Certificates of the internal CA."""
