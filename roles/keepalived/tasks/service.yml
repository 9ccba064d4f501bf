---
# With --check, a new host has no service to start yet.
- name: Start and enable keepalived and the health check of HAProxy, if there is a virtual IP
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    enabled: "{{ topology_vip | length > 0 }}"
    state: "{{ 'started' if topology_vip else 'stopped' }}"
  loop: [haproxy-answers, keepalived]
  when: not (ansible_check_mode and __keepalived_written is changed)

# elastic-ip starts only if AWS allows this host to move the Elastic IP.
- name: Start and enable the service that moves the provider's address
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    enabled: true
    state: started
  loop: >-
    {{ (['claim-address'] if keepalived_claim else []) + (['elastic-ip'] if __keepalived_moves_elastic_ip else []) }}
  when: not (ansible_check_mode and __keepalived_written is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
