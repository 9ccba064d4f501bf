---
- name: Restore the record of the services, RabbitMQ's definitions, the buckets, the Valkeys and the images
  ansible.builtin.command: "{{ __backup_program }} recover-{{ item }}"
  loop: >-
    {{ (['platform', 'objects', 'valkey'] if __backup_is_first else [])
       + (['images'] if 'registry' in group_names else []) }}
  changed_when: true
