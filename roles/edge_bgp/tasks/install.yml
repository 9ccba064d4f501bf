---
- name: Keep Debian's own BIRD from starting
  freehold.platform.config_files:
    files:
      - {link: /dev/null, dest: /etc/systemd/system/bird.service}

- name: Install BIRD
  freehold.platform.packages:
    names: "{{ __edge_bgp_packages }}"
