---
- name: Check the DNS provider
  when: __haproxy_dns_provider | length > 0 and not (ansible_check_mode and __haproxy_installed is changed)
  block:
    - name: List the DNS providers of acme.sh
      ansible.builtin.find:
        paths: /usr/share/acme.sh/dnsapi
        patterns: dns_*.sh
      register: __haproxy_dns_found

    - name: Check that acme.sh has the DNS provider
      freehold.platform.preflight:
        rules: "{{ __haproxy_dns_rules }}"

# The timer is from a release in which each host ordered its own certificate.
- name: Stop the units that the public certificate does not need  # noqa: command-instead-of-module
  ansible.builtin.command:
    cmd: systemctl disable --now {{ item | basename }}
    removes: "{{ item }}"
  loop: "{{ __haproxy_acme_absent | select('match', '.*[.](timer|service)$') }}"

- name: Configure the public certificate
  freehold.platform.config_files:
    files: >-
      {{ (__haproxy_acme_files if __haproxy_acme else [])
         + (__haproxy_dns_files if __haproxy_dns_provider else []) }}
    absent: "{{ __haproxy_acme_absent }}"
  register: __haproxy_acme_written

# Until the agent has a certificate, HAProxy presents its certificate of the internal CA.
- name: Start and enable the agent for the public certificate
  freehold.platform.units:
    names: [public-certificate]
    state: "{{ 'restarted' if __haproxy_acme_written is changed else 'started' }}"
  when: __haproxy_acme and not (ansible_check_mode and __haproxy_acme_written is changed)
