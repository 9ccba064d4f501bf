---
ansible_host: "{{ address }}"
ansible_user: root
topology_state_dir: "{{ inventory_dir }}/../../.state/no-vip"
topology_controller_networks: [192.0.2.1/32]
topology_url: https://www.example.com

topology_dns_zone: www.example.com
edge_dns_addresses: {node1: 203.0.113.17}
edge_dns_weights: {node1: 3}
edge_dns_records: ["@ MX 10 mail.example.org."]
topology_bgp_address: 203.0.113.20
edge_bgp_as: 65001
edge_bgp_peers:
  - {address: 192.0.2.2, as: 65000}
  - {address: 198.51.100.2, as: 65000, password: fake-bgp-password, multihop: true}

base_automatic_updates: never
haproxy_acme: true
backup_offsite:
  url: sftp://backup@backup.example.com/srv/backups
  private_key: "{{ fake_private_key }}"
  host_key: backup.example.com ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA

sample_shop_enabled: false
services:
  - {name: hello, image: "registry.example.com/hello:1", port: 9000, routes: [{path: /}]}
