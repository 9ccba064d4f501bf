---
- name: Change the files of the certificate authority on the controller
  freehold.platform.certificate_authority:
    directory: "{{ topology_state_dir }}/pki"
    common_name: "Freehold CA of {{ topology_domain }}"
    days: "{{ pki_authority_days }}"
    step: "{{ __pki_step }}"
  delegate_to: localhost
  become: false
