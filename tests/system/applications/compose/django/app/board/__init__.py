"""A board with notes. A Celery worker pins them, and records which of the background processes ran when."""
