---
- name: Log in to every host again
  freehold.platform.guarded_files:
    name: ssh
    steps: [connect]
    seconds: "{{ base_rollback_seconds }}"
    advice: "{{ __base_ssh_advice }}"

# Not a handler: it must follow the logins at once, before the timer restores the previous configuration.
- name: Keep the SSH server's configuration  # noqa: no-handler
  freehold.platform.guarded_files:
    name: ssh
    steps: [keep]
    seconds: "{{ base_rollback_seconds }}"
    advice: "{{ __base_ssh_advice }}"
  when: __base_ssh is changed
