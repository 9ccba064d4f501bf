---
- name: Configure the registry
  freehold.platform.config_files:
    directories: [{path: "{{ __registry_data }}", owner: docker-registry, group: docker-registry, mode: "0750"}]
    files:
      - {src: config.yml.j2, dest: /etc/docker/registry/config.yml, group: docker-registry, mode: "0640"}
      - {src: restart.conf.j2, dest: /etc/systemd/system/docker-registry.service.d/restart.conf}
  notify: Restart the registry
