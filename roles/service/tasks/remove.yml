---
- name: Delete the files of the volume {{ service }}
  ansible.builtin.file:
    path: "/var/lib/freehold-volumes/{{ service }}"
    state: absent
