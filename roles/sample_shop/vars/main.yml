---
# validate.yml checks these.
__sample_shop_rules:
  - that: sample_shop_enabled | bool or not services | selectattr('name', 'in', __sample_shop_names)
    msg: >-
      sample_shop_enabled is false, but `services` has the sample shop, which cannot run without its database and
      queues. Remove topology_order_services from `services`.
__sample_shop_names: "{{ topology_order_services | map(attribute='name') }}"
