---
# Golden images are built with this file alone, so it must not need other hosts or secrets.
- name: Keep the package from starting a memcached that Swift does not use
  freehold.platform.config_files:
    files:
      - {link: /dev/null, dest: /etc/systemd/system/memcached.service}

- name: Install Swift
  freehold.platform.packages:
    names: "{{ __swift_packages }}"

- name: Create the user swift
  ansible.builtin.user:
    name: swift
    system: true
    home: "{{ __swift_data }}"
    create_home: false
    shell: /usr/sbin/nologin
