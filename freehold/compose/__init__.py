"""Turn a Compose file into a plan: the entries of its services (docs/deploy/compose.md)."""
