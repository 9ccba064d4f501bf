"""Containers of services on one host with systemd and Podman. This needs no lab."""
