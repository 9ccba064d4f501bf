---
- name: Configure the journal, the kernel, host names and the clock
  freehold.platform.config_files:
    files: >-
      {{ __base_files + (__base_update_files if base_automatic_updates == 'daily' else [])
         + (__base_deploy_files if topology_deploy_rights else []) }}
    absent: >-
      {{ (__base_update_files | map(attribute='dest') if base_automatic_updates != 'daily' else [])
         + ([] if topology_deploy_rights else __base_deploy_paths) }}
  register: __base_written
  notify:
    - Restart services whose configuration changed
    - Lower the priority of the running SSH server
    - Turn on automatic updates
    - Create the account for deploy keys

- name: Create and remove the accounts of operators
  freehold.platform.operator_accounts:
    people: "{{ topology_people | selectattr('ssh_keys') }}"
    program: "{{ __base_operator_command }}"
  register: __base_accounts

# A change to the SSH server of one host can also lock Ansible out of hosts that it reaches through this one. So Ansible
# logs in to every host again before any host keeps its change.
- name: Configure the SSH server, with a timer that restores the previous configuration
  freehold.platform.guarded_files:
    name: ssh
    steps: [apply]
    files:
      - src: sshd.conf.j2
        dest: /etc/ssh/sshd_config.d/10-freehold.conf
        mode: "0600"
        validate: /usr/sbin/sshd -t -f %s
    apply: systemctl try-reload-or-restart ssh
    seconds: "{{ base_rollback_seconds }}"
  register: __base_ssh

- name: Keep a changed configuration if all hosts still accept logins
  ansible.builtin.include_tasks: keep_ssh.yml
  when:
    - not ansible_check_mode
    - ansible_play_batch | map('extract', hostvars, '__base_ssh') | select('changed') | length > 0
