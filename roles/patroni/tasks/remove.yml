---
# Only a need has an owner of this name that no variable lists. Standbys find nothing to do. The session stays in the
# database postgres. An owner can make its database a template, which cannot be dropped. The databases that
# restores have left belong to postgres.
- name: Delete the database {{ service }}
  ansible.builtin.command:
    cmd: runuser -u postgres -- psql --no-psqlrc --set ON_ERROR_STOP=1 --port {{ topology_ports.postgres }}
    chdir: /
    stdin: |
      SELECT format('DROP DATABASE %I WITH (FORCE)', datname) FROM pg_database
      WHERE datname ~ '^{{ service }}_(until_[0-9]{8}_[0-9]{6}|restoring)$' AND datdba = 'postgres'::regrole
        AND NOT pg_is_in_recovery()
      \gexec
      SELECT format('ALTER DATABASE %I IS_TEMPLATE false', datname), format('DROP DATABASE %I WITH (FORCE)', datname)
      FROM pg_database
      WHERE datname IN ('{{ service }}', '{{ service }}_init', '{{ service }}_restoring')
        AND pg_get_userbyid(datdba) = '{{ service }}_owner' AND NOT pg_is_in_recovery()
      \gexec
      SELECT 'DROP ROLE ' || string_agg(quote_ident(rolname), ', ') FROM pg_roles
      WHERE rolname ~ '^{{ service }}((_owner)?(_rotation)?|_restoring)$' AND NOT pg_is_in_recovery()
      HAVING bool_or(rolname = '{{ service }}_owner')
      \gexec
  register: __patroni_removed
  changed_when: "'DROP' in __patroni_removed.stdout"
  when: __patroni_taken.values() | flatten | intersect([service, service ~ '_owner']) | length == 0
