---
__node_exporter_packages: [prometheus-node-exporter]

# Only collectors that an alert rule or a dashboard needs: each one makes every scrape slower.
__node_exporter_collectors: "{{ ['filesystem', 'netdev', 'textfile', 'timex'] + node_exporter_more_collectors }}"

# The package creates this folder. The exporter serves the metrics that other programs write there.
__node_exporter_figures: /var/lib/prometheus/node-exporter
__node_exporter_figures_command: /usr/local/lib/freehold/host-figures
__node_exporter_certificates_command: /usr/local/lib/freehold/served-certificates
__node_exporter_updates_command: /usr/local/lib/freehold/pending-updates

__node_exporter_programs:
  - {agent: pki.served, dest: "{{ __node_exporter_certificates_command }}", mode: "0755"}
  - {agent: host.updates, dest: "{{ __node_exporter_updates_command }}", mode: "0755"}
__node_exporter_files:
  - {src: web.yml.j2, dest: "{{ topology_exporter_web_file }}", group: prometheus, mode: "0640"}
  - {src: default.j2, dest: /etc/default/prometheus-node-exporter}
  - {copy: host-figures, dest: "{{ __node_exporter_figures_command }}", mode: "0755"}
  - {copy: host-figures.awk, dest: "{{ __node_exporter_figures_command }}.awk"}
  - {copy: host-clock.awk, dest: "{{ __node_exporter_figures_command | dirname }}/host-clock.awk"}
  - {copy: host-units, dest: "{{ __node_exporter_figures_command | dirname }}/host-units", mode: "0755"}
  - {src: host-figures.service.j2, dest: /etc/systemd/system/host-figures.service}
  - {src: host-certificates.service.j2, dest: /etc/systemd/system/host-certificates.service}
  - {src: host-certificates.timer.j2, dest: /etc/systemd/system/host-certificates.timer}
  - {src: host-updates.service.j2, dest: /etc/systemd/system/host-updates.service}
  - {src: host-updates.timer.j2, dest: /etc/systemd/system/host-updates.timer}
  - {src: unit.conf.j2, dest: /etc/systemd/system/prometheus-node-exporter.service.d/10-freehold.conf}

__node_exporter_rules:
  - that: node_exporter_more_collectors | reject('match', '^[a-z0-9_]+$') | length == 0
    msg: >-
      node_exporter_more_collectors: invalid collector name {{ node_exporter_more_collectors
      | reject('match', '^[a-z0-9_]+$') | join(', ') }}. Write names without `--collector.`, such as systemd.
