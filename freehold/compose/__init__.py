"""Turn a Compose file into a plan: the entries of its services (docs/how-to/compose.md)."""
