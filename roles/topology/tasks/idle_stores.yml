---
# A store starts when something first uses it. From then on it may have data, so it keeps running. So may a store that
# is recovered from a backup.
- name: Find the stores that nothing has used yet
  ansible.builtin.include_tasks:
    file: started_stores.yml
    apply: {tags: [always]}
  when: topology_unused_stores | length > 0 and not recover | default(false) | bool
