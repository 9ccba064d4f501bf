---
ansible_host: "{{ address }}"
ansible_user: admin

# The sample shop (app/platform.yml). `sample_shop_enabled: false` leaves it out.
topology_application: "{{ sample_shop_if_enabled }}"

# Virtual IP (VIP), a free address of the servers' network. It moves to an edge host that works.
topology_vip: 198.51.100.30
# SSH keys can log in from every address. To admit only fixed networks, name them:
# topology_controller_networks: [203.0.113.10/32]

# Folder with the key of the certificate authority, and with images and programs for the hosts. Back it up
# (docs/deploy/domains.md).
topology_state_dir: "{{ inventory_dir }}/../../.state/{{ inventory_dir | basename }}"
# The first image of each service, as `freehold prepare` built it.
topology_service_images: >-
  {{ lookup('ansible.builtin.file', topology_state_dir ~ '/images.json') | from_json
     if (topology_state_dir ~ '/images.json') is file else {} }}
