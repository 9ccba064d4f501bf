---
- name: Keep the old data folders of the standbys under another name
  freehold.platform.postgres_version:
    state: set_aside
    version: "{{ __patroni_version }}"
    abandon: "{{ __patroni_abandons }}"
    keep: "{{ not __patroni_is_follower }}"
    is_primary: "{{ __patroni_is_source }}"

- name: Give the primary the data of the other version
  freehold.platform.postgres_version:
    state: switched
    version: "{{ __patroni_version }}"
    abandon: "{{ __patroni_abandons }}"
  when: __patroni_is_source
