---
# Golden images are built with this file alone, so it must not need other hosts or secrets.
- name: Install Podman
  freehold.platform.packages:
    names: "{{ __podman_packages + (['restic'] if topology_needs.used_by.volume else []) }}"
