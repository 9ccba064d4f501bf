---
- name: Start the backups
  when: __backup_is_here and not ansible_check_mode
  block:
    - name: Copy the controller's state
      ansible.builtin.import_tasks: controller.yml

    # It fails if a place cannot be reached, or has the backups of another database.
    - name: Prepare each place for the backups of this database
      ansible.builtin.command: "{{ __backup_program }} create"
      register: __backup_created
      changed_when: __backup_created.stdout == 'true'

    - name: Start and enable the timers for backups and restore tests
      freehold.platform.units:
        names: [freehold-backup.timer]
