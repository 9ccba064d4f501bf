"""Bring images and Compose projects to the hosts: from this machine, or with a deploy key from CI."""
