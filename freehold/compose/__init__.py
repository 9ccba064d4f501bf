"""Deploy the services of a Compose file (docs/how-to/compose.md)."""
