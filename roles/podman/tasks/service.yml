---
- name: Start and enable the units that save new images and remove unused ones
  freehold.platform.units:
    names: [freehold-save-images.path, freehold-prune-images.timer]
  # With --check, the units of a new host do not exist yet.
  when: not (ansible_check_mode and __podman_written is changed)
