---
# The roles topology and base read these of the default application.
__application_default: "{{ sample_shop_if_enabled }}"
__application_problem: >-
  {% if not sample_shop_enabled | bool
        and services | selectattr('name', 'in', sample_shop_application.services | map(attribute='name')) -%}
  sample_shop_enabled is false, but `services` has the sample shop, which cannot run without its database and queues.
  Remove its entries from `services`.{% endif %}
