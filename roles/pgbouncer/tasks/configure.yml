---
- name: Create the certificate for PgBouncer
  freehold.platform.certificate:
    name: pgbouncer
    group: pgbouncer
    names: ["postgres.{{ topology_domain }}"]
    reload: [systemctl, try-reload-or-restart, pgbouncer]
  notify: Reload PgBouncer
  tags: [certificates]

- name: Configure PgBouncer
  freehold.platform.config_files:
    directories:
      - {path: "{{ __pgbouncer_config_dir }}", group: pgbouncer, mode: "0750"}
    files:
      - {src: ident.conf.j2, dest: "{{ __pgbouncer_config_dir }}/ident.conf", group: pgbouncer, mode: "0640"}
      - {src: pgbouncer.ini.j2, dest: "{{ __pgbouncer_config_dir }}/pgbouncer.ini", group: pgbouncer, mode: "0640"}
      - {src: pgbouncer_hba.conf.j2, dest: "{{ __pgbouncer_config_dir }}/hba.conf", group: pgbouncer, mode: "0640"}
  notify: Reload PgBouncer

- name: Configure the exporter and the check of PgBouncer
  freehold.platform.config_files:
    files:
      - {src: exporter.j2, dest: /etc/default/prometheus-pgbouncer-exporter}
      - {src: exporter.conf.j2, dest: /etc/systemd/system/prometheus-pgbouncer-exporter.service.d/freehold.conf}
      - {copy: pgbouncer-answers, dest: "{{ __pgbouncer_check }}", mode: "0755"}
      - {src: answers.service.j2, dest: /etc/systemd/system/pgbouncer-answers.service}
  register: __pgbouncer_watcher_files
  notify: Restart the exporter and the check of PgBouncer
