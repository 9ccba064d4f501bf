---
__topology_rules:
  - that: services | freehold.platform.shape_problems | length == 0
    msg: "{{ services | freehold.platform.shape_problems | join('\n') }}"
