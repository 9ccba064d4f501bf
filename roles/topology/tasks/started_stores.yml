---
- name: Look whether the unused stores have run before
  ansible.builtin.stat:
    path: "{{ item.0.file }}"
    get_checksum: false
  become: true
  delegate_to: "{{ item.1 }}"
  loop: "{{ topology_unused_stores | subelements('hosts') }}"
  loop_control: {label: "{{ item.0.name }}"}
  ignore_unreachable: true
  register: __topology_store_files
  run_once: true

- name: Leave out those that have not
  ansible.builtin.set_fact:
    topology_idle_stores: >-
      {{ __topology_answers | map(attribute='item.0.name')
         | difference(__topology_answers | selectattr('stat.exists') | map(attribute='item.0.name')) | sort }}
  vars:
    __topology_answers: "{{ __topology_store_files.results | selectattr('stat', 'defined') }}"
