---
# The roles leave out an optional program that the controller has not downloaded. If the hosts have it from another
# controller, that would remove its routes, logins and scrapes, so this refuses the run.
- name: Check that this controller has the programs that the hosts run
  when: __downloads_missing | length > 0
  run_once: true  # noqa: run-once[task]
  vars:
    __downloads_folder: "{{ topology_state_dir }}/artifacts"
    # `file` is the download. `trace` shows that a host has it.
    __downloads_optional:
      - {name: Grafana, group: grafana, file: grafana_*, trace: grafana.service}
      - {name: Grafana's plugin for logs, group: grafana, file: victoriametrics-logs-datasource-*,
         trace: victoriametrics-logs-datasource}
      - {name: Jaeger, group: jaeger, file: jaeger-*, trace: jaeger.service}
      - {name: VictoriaLogs, group: logs, file: victoria-logs-*, trace: victorialogs.service}
      - {name: oauth2-proxy, group: logs, file: oauth2-proxy-*, trace: oauth2-proxy.service}
    __downloads_missing: >-
      {%- set found = [] -%}
      {%- for one in __downloads_optional
            if not query('ansible.builtin.fileglob', __downloads_folder ~ '/' ~ one.file) -%}
      {%- set _ = found.extend(groups[one.group] | default([]) | product([one])) -%}
      {%- endfor -%}
      {{ found }}
    __downloads_places: [/etc/systemd/system, /opt]
  block:
    # Also on hosts that --limit leaves out: the edge hosts have the routes to them.
    - name: Look for the programs that this controller lacks
      ansible.builtin.find:
        paths: "{{ __downloads_places }}"
        patterns: "{{ __downloads_missing | selectattr(0, 'eq', item) | map(attribute='1.trace') }}"
        file_type: any
        recurse: true
        depth: 2
      delegate_to: "{{ item }}"
      loop: "{{ __downloads_missing | map('first') | unique if inventory_hostname == ansible_play_hosts[0] else [] }}"
      ignore_unreachable: true
      # With either of these, Ansible ends the run at an unreachable host, even if it is ignored.
      run_once: false  # noqa: run-once[task]
      any_errors_fatal: false
      register: __downloads_found

    - name: Refuse to remove them
      freehold.platform.preflight:
        rules:
          # The host that looked has failed and left the play, so this one has no answers.
          - that: hostvars[ansible_play_hosts[0]].__downloads_found is not skipped
            msg: The search for the programs on the hosts failed. Fix the error above, and run the command again.
          - that: __downloads_needed | length == 0
            msg: >-
              The hosts run {{ __downloads_needed | map(attribute='name') | join(', ') }}, which this controller has not
              downloaded into {{ __downloads_folder }}. Run `freehold prepare`. If it cannot download a program, set
              FREEHOLD_ARTIFACTS to a folder that has it (docs/operate/status-and-logs.md). To run without them, leave
              these groups of the inventory empty:
              {{ __downloads_needed | map(attribute='group') | unique | join(', ') }}.
      vars:
        __downloads_traces: >-
          {{ hostvars[ansible_play_hosts[0]].__downloads_found.results | selectattr('files', 'defined')
             | map(attribute='files') | flatten | map(attribute='path') | map('basename') }}
        __downloads_needed: "{{ __downloads_optional | selectattr('trace', 'in', __downloads_traces) }}"
