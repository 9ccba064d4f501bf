"""The programs that run on hosts. Ansible's modules import from here, too (docs/contributing.md#map-of-the-code)."""
