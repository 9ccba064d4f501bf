---
# PgBouncer shares prepared statements between clients. After a migration they fail with "cached plan must not change
# result type" until their connection closes. Transactions that are under way finish first.
- name: Replace the connections to PostgreSQL
  ansible.builtin.command:
    cmd: >-
      runuser -u pgbouncer -- psql --no-psqlrc --host /run/pgbouncer --port {{ topology_ports.pgbouncer }}
      --command RECONNECT pgbouncer
    chdir: /
    removes: /run/pgbouncer/.s.PGSQL.{{ topology_ports.pgbouncer }}
