---
# The end of a playbook that has gone on despite a service that does not run: it names the service, and fails.
- name: Report broken services
  hosts: "{{ groups['broken_services'] | default([]) | first | default('!all') }}"
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  tags: [always]
  tasks:
    - name: Report them
      ansible.builtin.include_role:
        name: service
        tasks_from: report.yml
        apply: {tags: [always]}
