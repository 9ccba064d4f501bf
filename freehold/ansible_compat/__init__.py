"""All use of Ansible's private API."""
