---
# With --check, a new host has no service yet.
- name: Stop keepalived and the health check of HAProxy, if there is no virtual IP
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    enabled: false
    state: stopped
  loop: "{{ __keepalived_units }}"
  when: not topology_vip and not (ansible_check_mode and __keepalived_written is changed)

- name: Restart the health check of HAProxy
  ansible.builtin.systemd_service:
    name: haproxy-answers
    state: restarted
  when: topology_vip | length > 0 and __keepalived_reconfigured

- name: Restart edge-majority
  ansible.builtin.systemd_service:
    name: edge-majority
    state: restarted
  when: __keepalived_reconfigured

# A reload does not move the virtual IP.
- name: Reload keepalived
  ansible.builtin.systemd_service:
    name: keepalived
    state: reloaded
  when: topology_vip | length > 0 and __keepalived_reconfigured

- name: Restart claim-address
  ansible.builtin.systemd_service:
    name: claim-address
    state: restarted
  when: keepalived_claim | length > 0 and not ansible_check_mode

- name: Stop claim-address
  ansible.builtin.systemd_service:
    name: claim-address
    state: stopped
    enabled: false
  when: >-
    keepalived_claim == '' and __keepalived_claim_settings in __keepalived_written.changed_files
    and not ansible_check_mode

- name: Restart elastic-ip
  ansible.builtin.systemd_service:
    name: elastic-ip
    state: restarted
  when:
    - __keepalived_moves_elastic_ip and not ansible_check_mode
    - __keepalived_follower_files | selectattr('dest', 'in', __keepalived_written.changed_files) | length > 0

- name: Stop elastic-ip
  ansible.builtin.systemd_service:
    name: elastic-ip
    state: stopped
    enabled: false
  when:
    - not __keepalived_moves_elastic_ip and not ansible_check_mode
    - __keepalived_follower in __keepalived_written.changed_files
