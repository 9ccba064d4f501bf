---
- name: Keep Debian's own nginx from taking port 80
  freehold.platform.config_files:
    files:
      - {link: /dev/null, dest: /etc/systemd/system/nginx.service}
      - {copy: check-waf, dest: "{{ __waf_check }}", mode: "0755"}

- name: Install nginx, ModSecurity and the rules
  freehold.platform.packages:
    names: "{{ __waf_packages }}"

- name: Create the group that may connect
  ansible.builtin.group:
    name: haproxy
    system: true
