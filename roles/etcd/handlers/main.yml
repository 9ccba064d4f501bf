---
# The next play restarts running members, one at a time. This play changes the files of all members in parallel, so it
# must not restart them.
- name: Schedule a rolling restart of etcd
  ansible.builtin.group_by:
    key: roll_etcd
  when:
    - __etcd_before is defined and __etcd_before.running
    - __etcd_unit_written | default({}) is changed or __etcd_written.changed_files | default([]) != [__etcd_yield]
