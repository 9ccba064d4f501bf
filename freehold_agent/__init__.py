"""The programs that run on hosts. Ansible's modules import from here, too (docs/contributing/code-map.md)."""
