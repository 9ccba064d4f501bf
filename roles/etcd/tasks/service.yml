---
# Creates the cluster if no member has data. Otherwise a member without data replaces the one that was lost.
- name: Create or join the etcd cluster, and create its users
  freehold.platform.etcd_member:
    state: present
    connection: "{{ __etcd_connection }}"
    may_found: "{{ __etcd_all_empty }}"
    token: "{{ etcd_cluster_name }}"
    join_file: "{{ __etcd_join_file }}"
    root_password: "{{ etcd_root_password }}"
    other_root_passwords: "{{ (etcd_root_password | freehold.platform.valid_passwords(topology_rotation))[1:] }}"
    users: >-
      {{ etcd_users | freehold.platform.with_spares(topology_rotation)
         if inventory_hostname == ansible_play_hosts | sort | first else [] }}
