"""Run the `start_check` of a service in its new containers."""
