---
__registry_packages: [docker-registry]

__registry_data: /var/lib/docker-registry
__registry_listen: 127.0.0.1:5000
__registry_metrics: 127.0.0.1:5001
# Where push.yml sends the images.
__registry_hosts: ["{{ inventory_hostname }}"]

# Archives of the services' first images, by the image name in the inventory. deploy.yml sets the image that it deploys
# instead, and the role service those whose digest it had to find.
__registry_given: "{{ topology_services | selectattr('archive') | selectattr('image', 'freehold.platform.pinned') }}"
__registry_images: "{{ __registry_given | items2dict('image', 'archive') }}"

__registry_rules:
  - that: __registry_images.values() | reject('file') | length == 0
    msg: >-
      services: the archive {{ __registry_images.values() | reject('file') | join(', ') }} does not exist on the
      controller. Set `archive` to the path of an OCI archive (docs/how-to/service-entry.md). `freehold up` builds
      the images that come with Freehold.
