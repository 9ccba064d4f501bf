"""Freehold's command line, and the Python that its Ansible plugins share."""

__version__ = "0.2.0"
