"""Read an inventory as Ansible evaluates it, with a cache, and change its vault."""
