---
__registry_packages: [docker-registry]

__registry_data: /var/lib/docker-registry
__registry_listen: 127.0.0.1:5000
__registry_metrics: 127.0.0.1:5001
# Where push.yml sends the images.
__registry_hosts: "{{ ansible_play_hosts }}"

# freehold/running/registries.py has the same two paths.
__registry_agent: /usr/local/lib/freehold/images.py
__registry_agent_config: /etc/freehold/images.json
# Lists of the removed files, which the role backup deletes from the off-site storage later.
__registry_removed: /var/lib/freehold-removed-images
__registry_peers: "{{ groups['registry'] | reject('eq', inventory_hostname) | sort }}"
__registry_tls:
  ca_file: "{{ topology_ca_file }}"
  certificate: "{{ topology_pki_dir }}/images.crt"
  key: "{{ topology_pki_dir }}/images.key"
__registry_password: "{{ etcd_autoscaler_password | default('') }}"
__registry_record:
  endpoints: >-
    {{ groups['etcd'] | default([]) | sort | map('extract', topology_addresses)
       | map('regex_replace', '$', ':' ~ topology_ports.etcd_client) }}
  user: "{{ 'images' | freehold.platform.login_name(__registry_password, topology_rotation) }}"
  password: "{{ __registry_password }}"
__registry_has_user: "{{ 'images' in etcd_users | default([{'name': 'images'}]) | map(attribute='name') }}"
__registry_agent_settings:
  address: "{{ __registry_listen }}"
  folder: "{{ __registry_data }}"
  removed: "{{ __registry_removed }}"
  collect: [docker-registry, garbage-collect, /etc/docker/registry/config.yml]
  peers: >-
    {{ dict(__registry_peers | zip(__registry_peers | map('extract', topology_addresses)
                                   | map('regex_replace', '$', ':' ~ topology_ports.registry))) }}
  tls: "{{ __registry_tls }}"
  record: "{{ __registry_record | combine(__registry_tls) if __registry_has_user else {} }}"
__registry_server_files:
  - {src: config.yml.j2, dest: /etc/docker/registry/config.yml, group: docker-registry, mode: "0640"}
  - {src: restart.conf.j2, dest: /etc/systemd/system/docker-registry.service.d/restart.conf}
__registry_agent_files:
  - content: "{{ __registry_agent_settings | to_nice_json(sort_keys=false) }}\n"
    dest: "{{ __registry_agent_config }}"
    group: docker-registry
    mode: "0640"
    secret: true
  - {agent: images.program, dest: "{{ __registry_agent }}", mode: "0755"}
  - {src: images.service.j2, dest: /etc/systemd/system/freehold-images.service}
  - {src: images.timer.j2, dest: /etc/systemd/system/freehold-images.timer}

# Archives of the services' first images, by the image name in the inventory. deploy.yml sets the image that it deploys
# instead, and the role service those whose digest it had to find.
__registry_given: "{{ topology_services | selectattr('archive') | selectattr('image', 'freehold.platform.pinned') }}"
__registry_images: "{{ __registry_given | items2dict('image', 'archive') }}"

__registry_rules:
  - that: __registry_images.values() | reject('file') | length == 0
    msg: >-
      services: the archive {{ __registry_images.values() | reject('file') | join(', ') }} does not exist on the
      controller. Set `archive` to the path of an OCI archive (docs/reference/services.md). `freehold up` builds
      the images that come with Freehold.
