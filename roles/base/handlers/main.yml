---
# Each unit reads its own file. One task restarts all of them, because each task takes a third of a second per host.
# chrony starts only on hosts that may set the clock: its own unit has that condition.
- name: Restart services whose configuration changed
  freehold.platform.units:
    names: "{{ __base_units | selectattr('file', 'in', __base_written.changed_files) | map(attribute='unit') }}"
    state: restarted

# After a restart, a mistake in any of its files would lock everybody out.
- name: Lower the priority of the running SSH server
  ansible.builtin.shell: renice "$(systemctl show -P Nice ssh)" --pid "$(systemctl show -P MainPID ssh)"
  changed_when: true
  when: __base_ssh_priority in __base_written.changed_files

# Not in install.yml: a host that starts from a golden image must not update itself before it has its own time.
- name: Install unattended-upgrades
  freehold.platform.packages:
    names: [unattended-upgrades]
  listen: Turn on automatic updates
  when: base_automatic_updates == 'daily'

- name: Start apt's timers
  freehold.platform.units:
    names: [apt-daily.timer, apt-daily-upgrade.timer]
  listen: Turn on automatic updates
  when: base_automatic_updates == 'daily'

# Root owns its home folder, so it cannot change its keys. sshd runs their command with the account's shell.
- name: Create the account for deploy keys
  ansible.builtin.user:
    name: "{{ __base_deploy_account }}"
    system: true
    home: "{{ __base_deploy_home }}"
    create_home: false
    shell: /bin/sh
    password: "*"
  when: topology_deploy_rights | length > 0 and __base_deploy_keys in __base_written.changed_files
