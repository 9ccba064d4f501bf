"""Single commands and schedules of services."""
