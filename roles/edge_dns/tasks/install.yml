---
- name: Keep Debian's own PowerDNS from starting, and add the check of the zone
  freehold.platform.config_files:
    files:
      - {link: /dev/null, dest: /etc/systemd/system/pdns.service}
      - {copy: check-zone, dest: "{{ __edge_dns_check }}", mode: "0755"}

- name: Install PowerDNS
  freehold.platform.packages:
    names: "{{ __edge_dns_packages }}"
