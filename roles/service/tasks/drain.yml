---
- name: Wait for scheduled and one-off commands, and stop those that take too long
  ansible.builtin.command:
    argv: ["{{ __service_agent_dir }}/jobs.py", wait, "{{ __service_jobs_seconds | string }}"]
    removes: /run/freehold-jobs
  register: __service_waited
  changed_when: __service_waited.stdout is match('stopped')
