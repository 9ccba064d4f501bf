---
# They send requests here until they end, which is a minute after the reload at the latest.
- name: Wait for the old processes of HAProxy
  ansible.builtin.shell: |
    main=$(systemctl show --property=MainPID --value haproxy)
    for _ in $(seq 70); do
      set -- $(cat "/proc/$main/task/$main/children" 2> /dev/null)
      [ $# -gt 1 ] || break
      sleep 1
    done
  changed_when: false

- name: Stop and disable the WAF
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: stopped
    enabled: false
  loop: [waf.service, waf-audit.socket]

- name: Record that this host has no WAF
  freehold.platform.config_files:
    absent: ["{{ __waf_fact }}"]
