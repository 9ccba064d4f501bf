---
# For a new server that no inventory describes. Only backup_offsite and recover_as_of are set.
- name: Install the packages
  ansible.builtin.import_tasks: install.yml

- name: Read the controller's state from the off-site storage
  block:
    - name: Configure rclone
      freehold.platform.config_files:
        directories:
          - {path: "{{ __backup_dir }}", group: postgres, mode: "0750"}
        files: >-
          {{ [{'src': 'rclone.conf.j2', 'dest': __backup_dir ~ '/rclone.conf', 'mode': '0600', 'secret': true}]
             + __backup_places.files }}

    - name: Download the newest version of the controller's state
      ansible.builtin.shell:
        cmd: |
          set -e -o pipefail
          newest=$(rclone lsf --files-only offsite-plain:controller | sort | tail -n 1)
          # With a time, rclone 1.60 finds a file only by listing its folder.
          rclone cat --files-from-raw=- offsite-plain:controller <<<"${newest:?the off-site storage has no backup}"
        executable: /bin/bash
      environment:
        RCLONE_CONFIG: "{{ __backup_dir }}/rclone.conf"
        RCLONE_CONTIMEOUT: 15s
        RCLONE_LOW_LEVEL_RETRIES: "2"
        RCLONE_S3_VERSION_AT: >-
          {{ '%Y-%m-%dT%H:%M:%SZ' | strftime(__backup_as_of, utc=true) if __backup_as_of else 'off' }}
        SSL_CERT_FILE: "{{ __backup_dir }}/ca.crt"
      register: __backup_fetched
      changed_when: false
  always:
    - name: Remove the keys of the off-site storage
      ansible.builtin.file:
        path: "{{ __backup_dir }}"
        state: absent
