"""Show the status and the logs of the platform."""
