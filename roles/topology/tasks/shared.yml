---
# Saves time at the start of a playbook: a run uses each of these variables up to some hundred times, and computing one
# reads the variables of every host. Without this task, the defaults give the same values.
# It also records the numbers of new services, before any host uses them.
- name: Compute the variables that are the same for all hosts
  ansible.builtin.set_fact:
    topology_addresses: "{{ topology_addresses }}"
    topology_zones: "{{ topology_zones }}"
    topology_ssh_ports: "{{ topology_ssh_ports }}"
    topology_host_proxy_metrics: "{{ topology_host_proxy_metrics }}"
    topology_vip: "{{ topology_vip }}"
    topology_grafana_hosts: "{{ topology_grafana_hosts }}"
    topology_jaeger_hosts: "{{ topology_jaeger_hosts }}"
    topology_logs_hosts: "{{ topology_logs_hosts }}"
    topology_log_search_hosts: "{{ topology_log_search_hosts }}"
    topology_storage_hosts: "{{ topology_storage_hosts }}"
    topology_backup_hosts: "{{ topology_backup_hosts }}"
    topology_entries: "{{ topology_entries }}"
    topology_services: "{{ query('freehold.platform.recorded_numbers', topology_services, topology_state_dir) }}"
    topology_needs: "{{ topology_needs }}"
