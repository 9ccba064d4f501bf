---
# Golden images are built with this file alone, so it must not need other hosts or secrets.
- name: Keep PgBouncer from starting until it is configured
  freehold.platform.config_files:
    files:
      - {src: service.conf.j2, dest: /etc/systemd/system/pgbouncer.service.d/freehold.conf}
  notify: Restart PgBouncer

- name: Install PgBouncer
  freehold.platform.packages:
    names: "{{ __pgbouncer_packages }}"

# Debian runs PgBouncer as postgres, which has full access to the database without a password.
- name: Create the user pgbouncer
  ansible.builtin.user:
    name: pgbouncer
    system: true
    home: /nonexistent
    create_home: false
    shell: /usr/sbin/nologin
