"""The runner of a task."""
