---
- name: Create the certificate authority on the controller
  freehold.platform.certificate_authority:
    directory: "{{ topology_state_dir }}/pki"
    common_name: "Freehold CA of {{ topology_domain }}"
    days: "{{ pki_authority_days }}"
  delegate_to: localhost
  become: false
  run_once: true

- name: Copy the CA certificate and the program that renews certificates to the host
  freehold.platform.config_files:
    directories: [{path: "{{ topology_pki_dir }}"}]
    files:
      - dest: "{{ topology_ca_file }}"
        content: >-
          {{ '' if ansible_check_mode and __pki_authority is not file
             else lookup('ansible.builtin.file', __pki_authority, rstrip=false) }}
      - {agent: pki.renew, dest: "{{ __pki_program_dir }}/renew.py"}
      - {src: renew.service.j2, dest: /etc/systemd/system/renew-certificates.service}
      - {src: renew.timer.j2, dest: /etc/systemd/system/renew-certificates.timer}
  register: __pki_written
  tags: [certificates]
