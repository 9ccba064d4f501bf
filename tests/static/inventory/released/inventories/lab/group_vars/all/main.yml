---
fleet_provider: lab

ansible_host: "{{ address }}"
ansible_user: admin

topology_vip: "{{ lab_prefix }}.30"
topology_tier_networks:
  edge: ["{{ lab_prefix }}.16/28"]
  ops: ["{{ lab_prefix }}.32/28"]
  data: ["{{ lab_prefix }}.48/28"]
  app: ["{{ lab_prefix }}.64/26"]
  replica: ["{{ lab_prefix }}.128/28"]
  shard: ["{{ lab_prefix }}.144/28"]
  broker: ["{{ lab_prefix }}.160/28"]
topology_controller_networks: ["{{ lab_prefix }}.1/32"]

# Hosts that exist while ansible/image.yml makes the golden images.
fleet_builders:
  edge: {address: "{{ lab_prefix }}.241"}
  app: {address: "{{ lab_prefix }}.242"}
  data: {address: "{{ lab_prefix }}.243"}
  ops: {address: "{{ lab_prefix }}.244"}
  replica: {address: "{{ lab_prefix }}.245"}
  shard: {address: "{{ lab_prefix }}.246"}
  broker: {address: "{{ lab_prefix }}.247"}

# Four replicas fit on an app host. Their processors say nothing of whether another host would help: all share the machine's. `make
# autoscale` carries it out.
topology_host_scaling:
  min: 2
  max: 4
  metrics: [{name: replicas, target: 4}]
