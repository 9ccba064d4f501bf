---
- name: Load the AppArmor profile, if the host has AppArmor  # noqa: no-handler
  ansible.builtin.systemd_service:
    name: freehold-apparmor
    state: restarted
  when: __podman_profile in __podman_written.changed_files and not ansible_check_mode

- name: Start and enable the units that save new images and remove unused ones
  freehold.platform.units:
    names: [freehold-save-images.path, freehold-prune-images.timer]
  # With --check, the units of a new host do not exist yet.
  when: not (ansible_check_mode and __podman_written is changed)
