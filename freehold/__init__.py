"""Freehold's command line, and the Python that its Ansible plugins share."""
