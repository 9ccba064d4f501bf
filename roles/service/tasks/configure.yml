---
- name: Create the certificate for reading the record in etcd
  freehold.platform.certificate:
    name: service
  tags: [certificates]

- name: Read from etcd what each service runs
  freehold.platform.service_images:
    services: "{{ __service_here }}"
    record: "{{ __service_record }}"
  register: __service_recorded

- name: Find the images of new services
  ansible.builtin.include_tasks: first_images.yml
  when: __service_unresolved | length > 0

# Before their units are removed: without a unit, systemd would kill a replica and leave its container behind.
- name: Stop replicas that are no longer needed
  freehold.platform.service_replicas:
    state: retired
    services: "{{ __service_here }}"
    images: "{{ __service_images }}"
    platform: "{{ __service_platform }}"

- name: Write the units, settings and secrets
  ansible.builtin.import_tasks: files.yml
  vars:
    __service_purge: "{{ __service_tree.purge }}"
    __service_absent: "{{ __service_tree.absent }}"
