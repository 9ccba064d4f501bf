---
# Only a need has an owner of this name that no variable lists. Standbys find nothing to do. The session stays in the
# database postgres. An owner can make its database a template, which cannot be dropped. The databases that
# restores have left belong to postgres.
- name: Delete the database {{ service }}
  ansible.builtin.command:
    cmd: runuser -u postgres -- psql --no-psqlrc --set ON_ERROR_STOP=1 --port {{ topology_ports.postgres }}
    chdir: /
    stdin: |
      WITH own AS (
        SELECT datname FROM pg_database WHERE pg_get_userbyid(datdba) = '{{ service }}_owner'
          AND datname <> ALL(string_to_array('{{ __patroni_taken.patroni_databases | join(" ") }}', ' '))
      )
      SELECT format('ALTER DATABASE %I IS_TEMPLATE false', datname), format('DROP DATABASE %I WITH (FORCE)', datname)
      FROM pg_database
      WHERE NOT pg_is_in_recovery() AND (datname IN (TABLE own) OR datdba = 'postgres'::regrole
        AND substring(datname, '^(.*)_(?:until_[0-9]{8}_[0-9]{6}|restoring)$') IN (TABLE own))
      ORDER BY datdba <> 'postgres'::regrole
      \gexec
      SELECT 'DROP ROLE ' || string_agg(quote_ident(rolname), ', ') FROM pg_roles
      WHERE NOT pg_is_in_recovery() AND (rolname ~ '^{{ service }}(_owner)?(_rotation)?$' OR rolname ~ '_restoring$'
        AND oid IN (SELECT member FROM pg_auth_members WHERE pg_get_userbyid(roleid) = '{{ service }}_owner'))
      HAVING bool_or(rolname = '{{ service }}_owner')
      \gexec
  register: __patroni_removed
  changed_when: "'DROP' in __patroni_removed.stdout"
  when: __patroni_taken.values() | flatten | intersect([service, service ~ '_owner']) | length == 0
