---
ansible_host: "{{ address }}"
ansible_user: vagrant
# Vagrant keeps each machine's key in this folder, which it empties when the machine is destroyed. The host key is kept there as well.
vagrant_machines: "{{ inventory_dir }}/../../vagrant/.vagrant/machines/{{ inventory_hostname }}"
vagrant_machine: >-
  {{ vagrant_machines }}/{{ 'virtualbox' if (vagrant_machines ~ '/virtualbox/private_key') is file else 'libvirt' }}
ansible_ssh_private_key_file: "{{ vagrant_machine }}/private_key"
ansible_ssh_common_args: "-F none -o UserKnownHostsFile='{{ vagrant_machine }}/known_hosts' -o StrictHostKeyChecking=accept-new"

topology_vip: 192.168.56.30
topology_tier_networks:
  edge: [192.168.56.16/28]
  ops: [192.168.56.32/28]
  data: [192.168.56.48/28]
  app: [192.168.56.64/26]
  replica: [192.168.56.128/28]
  shard: [192.168.56.144/28]
  broker: [192.168.56.160/28]
# Ansible comes by the machines' own network; Vagrant itself by that of the provider, libvirt or VirtualBox.
topology_controller_networks: [192.168.56.1/32, 192.168.121.1/32, 10.0.2.2/32]
# The providers' name servers. What the hosts' resolv.conf names is on their loopback.
topology_resolvers: [192.168.121.1, 10.0.2.3]
