"""Reach the hosts: SSH, playbooks and their events, and the cluster lock."""
