---
# Runs before a deploy and does not touch running replicas.
- name: Check the variables before anything changes
  ansible.builtin.import_tasks: preflight.yml

- name: Read from etcd what each service runs
  freehold.platform.service_images:
    services: "{{ __service_here }}"
    record: "{{ __service_record }}"
  register: __service_recorded

- name: Pull the image
  freehold.platform.service_replicas:
    state: pulled
    services: "{{ __service_here | selectattr('name', 'in', __service_deployed) }}"
    images: "{{ __service_pre_deploy_images }}"
    platform: "{{ __service_platform }}"

- name: Write the unit of the pre-deploy container
  ansible.builtin.import_tasks: files.yml
  when: __service_led | selectattr('name', 'in', __service_prepared) | length > 0

- name: Run the pre-deploy commands and jobs, each on one host
  ansible.builtin.include_tasks: wave.yml
  loop: "{{ __service_all | freehold.platform.start_waves(__service_prepared) }}"
  loop_control: {loop_var: __service_wave}
  vars:
    __service_step: prepared
    __service_wave_images: "{{ __service_pre_deploy_images }}"
