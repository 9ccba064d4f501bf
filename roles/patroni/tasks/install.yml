---
# Golden images are built with this file alone, so it must not need other hosts or secrets.
- name: Keep the packages from creating a database, and configure Patroni's unit
  freehold.platform.config_files:
    files:
      - {src: createcluster.conf.j2, dest: /etc/postgresql-common/createcluster.d/freehold.conf}
      - {copy: demotion.py, dest: "{{ __patroni_program }}.d/demotion.py"}
      - {copy: disk_watch.py, dest: "{{ __patroni_program }}.d/disk_watch.py"}
      - {copy: half_written.py, dest: "{{ __patroni_program }}.d/half_written.py"}
      - {copy: patroni.py, dest: "{{ __patroni_program }}", mode: "0755"}
      - {src: service.conf.j2, dest: /etc/systemd/system/patroni.service.d/freehold.conf}
  register: __patroni_unit

- name: Install PostgreSQL and Patroni
  freehold.platform.packages:
    names: "{{ __patroni_packages + __patroni_extension_packages }}"
  register: __patroni_installed
