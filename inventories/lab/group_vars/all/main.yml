---
fleet_provider: lab

ansible_host: "{{ address }}"
ansible_user: admin

# The sample shop (app/platform.yml). `sample_shop_enabled: false` leaves it out.
topology_application: "{{ sample_shop_if_enabled }}"

topology_vip: "{{ lab_prefix }}.30"
# The first network of each tier is for hosts that scaling adds.
topology_tier_networks:
  edge: ["{{ lab_prefix }}.16/28"]
  ops: "{{ [lab_prefix ~ '.32/28'] + lab_node_networks }}"
  data: "{{ [lab_prefix ~ '.48/28'] + lab_node_networks }}"
  app: "{{ [lab_prefix ~ '.64/26'] + lab_node_networks }}"
  replica: ["{{ lab_prefix }}.128/28"]
  shard: ["{{ lab_prefix }}.144/28"]
  broker: ["{{ lab_prefix }}.160/28"]
# Hosts of all tiers are in the network of the edge.
lab_node_networks: "{{ [lab_prefix ~ '.16/28'] if groups['node'] | default([]) else [] }}"
topology_controller_networks: ["{{ lab_prefix }}.1/32"]

# Temporary host from which ansible/image.yml builds the golden image.
fleet_builders:
  app: {address: "{{ lab_prefix }}.242"}

# The disks of the lab are small.
patroni_ballast_mb: 64

# On a busy laptop, a login to one of the lab's hosts can take longer than to a server.
base_rollback_seconds: 120
firewall_rollback_seconds: 120

# Four replicas fit on an app host. The CPU load would not show whether another host helps, because all hosts share the
# CPUs of this machine. `freehold autoscale` adds and removes the hosts.
topology_host_scaling:
  min: "{{ lab_app_hosts | int }}"
  max: "{{ lab_app_hosts | int + 2 }}"
  metrics: [{name: replicas, target: 4}]
lab_app_hosts: "{{ groups['app'] | difference(groups['fleet_added'] | default([])) | length }}"
