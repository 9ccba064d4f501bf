---
- name: Wait until the other hosts have copied the primary, at 10 MB/s or more
  freehold.platform.patroni_member:
    state: whole
    connection: "{{ __patroni_connection | combine({'timeout': patroni_join_seconds | int + megabytes | int // 10}) }}"
  vars:
    megabytes: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__patroni_tuned') | map(attribute='megabytes', default=0)
         | max }}

- name: Record that the change is complete
  freehold.platform.postgres_version:
    state: finished
    version: "{{ __patroni_version }}"
