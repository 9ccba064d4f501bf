"""The volumes of services, and their backups."""
