"""Ordinary applications, deployed from Compose files in the style of their makers."""
