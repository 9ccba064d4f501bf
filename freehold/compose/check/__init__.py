"""Refuse what a Compose file takes from other projects or from the platform."""
