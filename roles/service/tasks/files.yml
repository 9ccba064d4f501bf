---
- name: Write the units, settings and secrets
  freehold.platform.config_files:
    files: >-
      {{ __service_slice + __service_tree.files + __service_volume_files + __service_programs
         + __service_agent_files + __service_singletons_files + __service_releases_files }}
    directories: "{{ __service_tree.directories }}"
    purge: "{{ __service_purge }}"
    absent: "{{ __service_absent }}"
  register: __service_written
  notify: [Restart the agents, Apply the shared memory limit]
