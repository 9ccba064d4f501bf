---
# An interrupted run may have written files that nginx has not loaded.
- name: Look for files that are newer than the last reload
  ansible.builtin.shell: test ! -e /run/waf/loaded || find {{ __waf_dir }} -type f -newer /run/waf/loaded
  changed_when: false
  register: __waf_newer

- name: Start the WAF with the current rules
  ansible.builtin.systemd_service:
    name: waf
    enabled: true
    state: "{{ 'reloaded' if __waf_newer.stdout else 'started' }}"
