---
ansible_host: "{{ address }}"
ansible_user: admin

# A free address of the edge network, which goes to a living edge host.
topology_vip: 198.51.100.30
# Networks of each tier: a new host inside them changes no other host's firewall.
topology_tier_networks:
  edge: [198.51.100.16/28]
  ops: [198.51.100.32/28]
  data: [198.51.100.48/28]
  app: [198.51.100.64/26]
  replica: [198.51.100.128/28]
  shard: [198.51.100.144/28]
  broker: [198.51.100.160/28]
# Where Ansible comes from. Whoever is not in here is shut out.
topology_controller_networks: [203.0.113.10/32]

# The authority's key lies here, with images and programs that hosts get: back it up (docs/security.md).
topology_state_dir: "{{ inventory_dir }}/../../.state/{{ inventory_dir | basename }}"
# The first image of each service, as `make prepare` built it.
topology_service_images: >-
  {{ lookup('ansible.builtin.file', topology_state_dir ~ '/images.json') | from_json
     if (topology_state_dir ~ '/images.json') is file else {} }}
