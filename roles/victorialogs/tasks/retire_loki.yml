---
# New lines go to VictoriaLogs only. The lines in Loki stay readable until the last one is older than the retention
# period.
- name: Record the day from which Loki gets no new lines
  ansible.builtin.copy:
    content: "{{ now(utc=true).strftime('%Y-%m-%d') }}\n"
    dest: /etc/loki/replaced-on
    force: false
    owner: root
    group: root
    mode: "0644"

- name: Configure the removal of Loki
  freehold.platform.config_files:
    files: "{{ __victorialogs_retirement_files }}"
  register: __victorialogs_retirement_written

# With --check, a new host has no unit to start yet.
- name: Start the timer that removes Loki
  freehold.platform.units:
    names: [loki-removal.timer]
  when: not (ansible_check_mode and __victorialogs_retirement_written is changed)
