---
- name: Keep Debian's own Varnish from starting
  freehold.platform.config_files:
    files:
      - {link: /dev/null, dest: /etc/systemd/system/varnish.service}
      - {link: /dev/null, dest: /etc/systemd/system/varnishncsa.service}

- name: Install Varnish
  freehold.platform.packages:
    names: "{{ __edge_cache_packages }}"

- name: Create the group that may connect
  ansible.builtin.group:
    name: haproxy
    system: true
