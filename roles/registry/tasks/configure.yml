---
- name: Configure the registry
  freehold.platform.config_files:
    directories: [{path: "{{ __registry_data }}", owner: docker-registry, group: docker-registry, mode: "0750"}]
    files:
      - {src: config.yml.j2, dest: /etc/docker/registry/config.yml, group: docker-registry, mode: "0640"}
      - {src: restart.conf.j2, dest: /etc/systemd/system/docker-registry.service.d/restart.conf}
  notify: Restart the registry

- name: Create the certificate for reading the other registries and the record in etcd
  freehold.platform.certificate:
    name: images
    group: docker-registry
  tags: [certificates]

- name: Install the program that takes, copies and removes images
  freehold.platform.config_files:
    directories:
      - {path: /usr/local/lib/freehold}
      - {path: "{{ __registry_removed }}", owner: docker-registry, group: docker-registry, mode: "0750"}
    files: "{{ __registry_agent_files }}"
  register: __registry_agent_written
