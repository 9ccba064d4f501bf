---
- name: Wait until every member of etcd is healthy
  freehold.platform.etcd_member:
    state: whole
    connection: "{{ __etcd_connection }}"
