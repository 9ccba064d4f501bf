---
- name: Create the certificate for PostgreSQL and Patroni
  freehold.platform.certificate:
    name: patroni
    group: postgres
    names: ["postgres.{{ topology_domain }}"]
    reload: [systemctl, try-reload-or-restart, patroni]
  notify: Reload the certificate in Patroni and PostgreSQL
  tags: [certificates]

- name: Read the sizes of the file systems
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", mounts]
  when: ansible_facts['mounts'] is not defined

- name: Configure Patroni, the PostgreSQL exporter, the quotas, and the timer that repairs standbys
  freehold.platform.config_files:
    directories:
      - {path: "{{ __patroni_config_dir }}", group: postgres, mode: "0750"}
    files:
      - {agent: postgres.rewind, dest: "{{ __patroni_rewind_program }}", mode: "0755"}
      - {copy: close-clients, dest: "{{ __patroni_close_program }}", mode: "0755"}
      - src: patroni.yml.j2
        dest: "{{ __patroni_config_dir }}/patroni.yml"
        group: postgres
        mode: "0640"
        secret: true
      - {src: exporter.j2, dest: /etc/default/prometheus-postgres-exporter}
      - {src: exporter.conf.j2, dest: /etc/systemd/system/prometheus-postgres-exporter.service.d/freehold.conf}
      - {agent: postgres.rejoin, dest: "{{ __patroni_rejoin_program }}", mode: "0755"}
      - {src: rejoin.service.j2, dest: /etc/systemd/system/patroni-rejoin.service}
      - {src: rejoin.timer.j2, dest: /etc/systemd/system/patroni-rejoin.timer}
      - {agent: postgres.quota, dest: /usr/local/lib/freehold/database-quota, mode: "0755"}
      - {content: "{{ __patroni_quota | to_nice_json }}\n", dest: /etc/freehold/database-quota.json}
      - {src: quota.service.j2, dest: /etc/systemd/system/database-quota.service}
      - {link: /run/database-quota/metrics, dest: /var/lib/prometheus/node-exporter/database-quota.prom}
  register: __patroni_files
  notify:
    - Restart the PostgreSQL exporter
    - Restart the program that enforces the quotas

# All data hosts have the same data, so their disks fill at the same time. Deleting rows needs free space, too.
- name: Reserve space to free when the disk is full
  ansible.builtin.shell:
    cmd: |
      set -eu -o pipefail
      free=$(df --block-size=1M --output=avail . | tail -n 1)
      size={{ patroni_ballast_mb | int }}
      if ((size > 0 && free >= 4 * size)); then fallocate --length "${size}M" ballast; echo created; fi
    chdir: /var/lib/postgresql
    creates: /var/lib/postgresql/ballast
    executable: /bin/bash
  register: __patroni_ballast
  changed_when: __patroni_ballast.stdout | default('') == 'created'
  when: not ansible_check_mode
