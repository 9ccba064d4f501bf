"""What many commands need of a running platform: its record, registries, audit log, revision and site."""
