---
- name: Configure the registry, and the program that takes, copies and removes images
  freehold.platform.config_files:
    directories:
      - {path: /usr/local/lib/freehold}
      - {path: "{{ __registry_data }}", owner: docker-registry, group: docker-registry, mode: "0750"}
      - {path: "{{ __registry_removed }}", owner: docker-registry, group: docker-registry, mode: "0750"}
    files: "{{ __registry_server_files + __registry_agent_files }}"
  register: __registry_written
  notify: Apply the registry's files

- name: Create the certificate for reading the other registries and the record in etcd
  freehold.platform.certificate:
    name: images
    group: docker-registry
  tags: [certificates]
