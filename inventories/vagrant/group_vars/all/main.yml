---
ansible_host: "{{ address }}"
ansible_user: vagrant
# Vagrant stores the SSH key of each machine in this folder, and empties it when you destroy the machine. The host key
# is stored there too.
vagrant_machines: "{{ inventory_dir }}/../../vagrant/.vagrant/machines/{{ inventory_hostname }}"
vagrant_machine: >-
  {{ vagrant_machines }}/{{ 'virtualbox' if (vagrant_machines ~ '/virtualbox/private_key') is file else 'libvirt' }}
ansible_ssh_private_key_file: "{{ vagrant_machine }}/private_key"
ansible_ssh_common_args: >-
  -F none -o UserKnownHostsFile='"{{ vagrant_machine }}/known_hosts"' -o StrictHostKeyChecking=accept-new

# The sample shop (app/platform.yml). `sample_shop_enabled: false` leaves it out.
topology_application: "{{ sample_shop_if_enabled }}"

topology_vip: 192.168.56.30
topology_tier_networks:
  edge: [192.168.56.16/28]
  ops: [192.168.56.32/28]
  data: [192.168.56.48/28]
  app: [192.168.56.64/26]
  replica: [192.168.56.128/28]
  shard: [192.168.56.144/28]
  broker: [192.168.56.160/28]
# Ansible connects through the machines' own network, Vagrant through that of the provider, libvirt or VirtualBox.
topology_controller_networks: [192.168.56.1/32, 192.168.121.1/32, 10.0.2.2/32]
# The name servers of the providers. The one in the hosts' resolv.conf is on loopback.
topology_resolvers: [192.168.121.1, 10.0.2.3]

# On a busy laptop, a login to one of these machines can take longer than to a server.
base_rollback_seconds: 120
firewall_rollback_seconds: 120

# The disks of the machines are small.
patroni_ballast_mb: 64
