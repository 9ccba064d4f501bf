---
# For deploy_keys.yml. In site.yml, the first task of configure.yml writes the same files.
- name: Write the deploy keys
  freehold.platform.config_files:
    files: "{{ __base_deploy_files if topology_deploy_rights else [] }}"
    absent: "{{ [] if topology_deploy_rights else __base_deploy_paths }}"
  register: __base_written
  notify: Create the account for deploy keys
