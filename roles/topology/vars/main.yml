---
# How the messages of all roles about a missing secret end.
__topology_secret_advice: >-
  In the lab `freehold up` generates it; elsewhere set it in inventories/NAME/group_vars/all/vault.yml.

__topology_rules:
  - that: services | freehold.platform.shape_problems | length == 0
    msg: "{{ services | freehold.platform.shape_problems | join('\n') }}"
