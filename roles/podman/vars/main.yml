---
# The runners of tasks need the Python packages. Here they become a part of the golden image.
# tzdata-legacy has old names of time zones, such as US/Eastern, for the timers of schedules.
__podman_packages: [podman, crun, netavark, uidmap, catatonit, nftables, e2fsprogs, dnsmasq-base, tzdata-legacy,
                    python3-pika, python3-prometheus-client, python3-waitress]

__podman_registry: "registry.{{ topology_domain }}:{{ topology_ports.registry }}"
__podman_registry_hosts: >-
  {{ groups['registry'] | default([]) | sort
     | map('regex_replace', '$', '.' ~ topology_domain ~ ':' ~ topology_ports.registry) }}

# Podman looks for client certificates in a folder with the name and port of the registry. They all link to this one.
__podman_certificates: /etc/freehold/registry
__podman_certificate_links: >-
  {{ __podman_registry_hosts | map('regex_replace', '^', '/etc/containers/certs.d/')
     | map('community.general.dict_kv', 'dest') | map('combine', {'link': __podman_certificates}) }}
__podman_keep_images: /usr/local/lib/freehold/keep-images
__podman_profile: /etc/apparmor.d/freehold-container
__podman_configuration:
  - {copy: apparmor-profile, dest: "{{ __podman_profile }}"}
  - {src: apparmor.service.j2, dest: /etc/systemd/system/freehold-apparmor.service}
  - link: /etc/systemd/system/freehold-apparmor.service
    dest: /etc/systemd/system/multi-user.target.wants/freehold-apparmor.service
  - content: "[Unit]\nWants=freehold-apparmor.service\nAfter=freehold-apparmor.service\n"
    dest: /etc/systemd/system/svc-.service.d/apparmor.conf
  - {src: registries.conf.j2, dest: /etc/containers/registries.conf.d/50-freehold.conf}
  - {agent: host.image_volumes, dest: /usr/local/lib/freehold/own-image-volumes, mode: "0755"}
  - {copy: own-image-volumes.json, dest: /etc/containers/oci/hooks.d/own-image-volumes.json}
  - {agent: host.container_disk, dest: /usr/local/lib/freehold/container-disk, mode: "0755"}
  - {copy: container-disk.json, dest: /etc/containers/oci/hooks.d/container-disk.json}
  - {agent: host.container_limits, dest: /usr/local/lib/freehold/container-limits, mode: "0755"}
  - {copy: container-limits.json, dest: /etc/containers/oci/hooks.d/container-limits.json}
  - {agent: host.name_server, dest: /usr/local/lib/freehold/name-server, mode: "0755"}
  - {copy: name-server.json, dest: /etc/containers/oci/hooks.d/name-server.json}
  - {src: containers.conf.j2, dest: /etc/containers/containers.conf.d/50-freehold.conf}
  - {src: policy.json.j2, dest: /etc/containers/policy.json}
  - {src: prune.service.j2, dest: /etc/systemd/system/freehold-prune-images.service}
  - {src: prune.timer.j2, dest: /etc/systemd/system/freehold-prune-images.timer}
  - {copy: keep-images, dest: "{{ __podman_keep_images }}", mode: "0755"}
  - {src: save.path.j2, dest: /etc/systemd/system/freehold-save-images.path}
  - {src: save.service.j2, dest: /etc/systemd/system/freehold-save-images.service}
  - {src: repair.service.j2, dest: /etc/systemd/system/freehold-repair-images.service}
  # Enabled, but not started: it must not run next to containers.
  - link: /etc/systemd/system/freehold-repair-images.service
    dest: /etc/systemd/system/multi-user.target.wants/freehold-repair-images.service
  # For all units whose names start with svc-.
  - {content: "[Unit]\nAfter=freehold-repair-images.service\n", dest: /etc/systemd/system/svc-.service.d/images.conf}
  - {link: "{{ topology_ca_file }}", dest: "{{ __podman_certificates }}/ca.crt"}
  - {link: "{{ topology_pki_dir }}/podman.crt", dest: "{{ __podman_certificates }}/client.cert"}
  - {link: "{{ topology_pki_dir }}/podman.key", dest: "{{ __podman_certificates }}/client.key"}

__podman_rules:
  - that: __podman_registry_hosts | length > 0
    msg: >-
      The group registry is empty or missing, so Podman on {{ inventory_hostname }} has no registry to pull images from.
      Add at least one host to the group.
