---
- name: Verify
  hosts: edge1
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  roles:
    - role: topology
  tasks:
    - name: Read the active configuration of the SSH server
      ansible.builtin.command: sshd -T
      changed_when: false
      register: base_sshd

    - name: Check that only keys open a session, and not for root
      ansible.builtin.assert:
        that:
          - "'permitrootlogin no' in base_sshd.stdout_lines"
          - "'passwordauthentication no' in base_sshd.stdout_lines"
          - "'authenticationmethods publickey' in base_sshd.stdout_lines"
          - "'allowagentforwarding no' in base_sshd.stdout_lines"

    - name: Check that only other SSH servers can be reached through the host
      ansible.builtin.command: >-
        ssh {{ base_ssh_arguments }} -i {{ ansible_ssh_private_key_file }} -W {{ address }}:80 admin@{{ address }}
      delegate_to: localhost
      become: false
      changed_when: false
      register: base_forwarded
      failed_when: base_forwarded.rc == 0 or 'administratively prohibited' not in base_forwarded.stderr

    - name: Check that a login without a key is refused
      ansible.builtin.command: >-
        ssh -o PubkeyAuthentication=no -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null
        admin@{{ address }} true
      delegate_to: localhost
      become: false
      changed_when: false
      register: base_login
      failed_when: base_login.rc == 0 or 'Permission denied (publickey)' not in base_login.stderr

    - name: Check that the journal is stored on disk
      ansible.builtin.shell: |
        logger -t freehold-verify "kept-$$" && journalctl --sync &&
        journalctl -D /var/log/journal -t freehold-verify -g "kept-$$" -q
      changed_when: false

    - name: Check that every name of the inventory resolves to its address
      ansible.builtin.command: "getent hosts {{ item }}.{{ topology_domain }}"
      changed_when: false
      register: base_name
      failed_when: base_name.rc != 0 or topology_addresses[item] not in base_name.stdout
      loop: "{{ groups['edge'] }}"

- name: Verify that a user who has only the root account can still log in
  hosts: edge2
  gather_facts: false
  vars_files: [vars.yml]
  vars:
    ansible_user: "{{ base_way_in.ansible_user }}"
    ansible_port: "{{ base_way_in.ansible_port }}"
    ansible_ssh_common_args: "{{ base_way_in.ansible_ssh_common_args }}"
  tasks:
    - name: Check the user and the port of the login
      ansible.builtin.shell: echo "$(id -un) ${SSH_CONNECTION##* }"
      changed_when: false
      register: base_seen
      failed_when: base_seen.stdout != 'root 2222'

    # edge1 alone would keep this change, because Ansible can still reach edge1 itself.
    - name: Close the path through edge1
      ansible.builtin.command:
        argv:
          - ansible-playbook
          - --inventory={{ inventory_dir }}
          - >-
            --extra-vars={{ {'base_ssh_settings': {'AllowTcpForwarding': false},
            'base_rollback_seconds': 10} | to_json }}
          - "{{ playbook_dir }}/converge.yml"
        stdin: none  # Ansible refuses the one that it would inherit here
      delegate_to: localhost
      changed_when: true
      register: base_closed
      # On a slow machine the hosts may have restored it before Ansible tries.
      failed_when: base_closed.rc == 0 or 'restore' not in base_closed.stdout

    - name: Wait until the hosts open the path again by themselves
      ansible.builtin.wait_for_connection:
        timeout: 120

- name: Verify that no host kept the change
  hosts: [edge1, edge2]
  become: true
  gather_facts: false
  tasks:
    - name: Check the active configuration, and that no other one is being tried
      ansible.builtin.shell: sshd -T && ls /etc/freehold/guarded
      changed_when: false
      register: base_restored
      failed_when: "'allowtcpforwarding local' not in base_restored.stdout_lines or 'ssh' in base_restored.stdout_lines"

- name: Verify that Debian's own upgrades leave the platform alone
  hosts: edge1
  become: true
  gather_facts: false
  tasks:
    - name: Publish three packages
      ansible.builtin.script: publish.sh 1
      changed_when: true

    - name: Install one of them as the platform's roles do
      freehold.platform.packages:
        names: [verify-part]

    - name: Check that another package does not push it out
      freehold.platform.packages:
        names: [verify-rival]
      register: base_rival
      failed_when: "'apt would remove verify-part.' not in base_rival.msg | default('')"

    - name: Install the library, with Debian's programs for automatic upgrades and restarts
      ansible.builtin.apt:
        name: [verify-library, unattended-upgrades, needrestart]
        install_recommends: false

    - name: Publish a newer version of each
      ansible.builtin.script: publish.sh 2
      changed_when: true

    - name: Upgrade as Debian does every day
      ansible.builtin.command: unattended-upgrade --debug
      changed_when: true

    - name: Check that only Debian's package was upgraded
      ansible.builtin.command: dpkg-query --show --showformat ${Package}=${Version} verify-library verify-part
      changed_when: false
      register: base_versions
      failed_when: base_versions.stdout != 'verify-library=2verify-part=1'

    - name: Check that `freehold status` lists the waiting update
      ansible.builtin.script:
        cmd: >-
          {{ playbook_dir }}/../../../../freehold/operations/monitoring/probe.py status etcd.service:etcd-server 2379
        executable: python3
      changed_when: false
      register: base_status
      failed_when: (base_status.stdout | from_json).updates != '1'

    # The platform's hosts have no rsyslog, so its name can be used for a service of Debian.
    - name: Write a service of the platform, and one of Debian
      freehold.platform.config_files:
        files:
          - dest: /run/systemd/system/verify-part.service
            content: "[Service]\nType=exec\nExecStart=/usr/local/bin/verify-part infinity\n"
          - dest: /run/systemd/system/rsyslog.service
            content: "[Service]\nType=exec\nExecStart=/usr/local/bin/rsyslog infinity\n"

    - name: Replace the program of both while they run
      ansible.builtin.shell: |
        for unit in verify-part rsyslog; do
          cp /usr/bin/sleep /usr/local/bin/$unit
          systemctl start $unit
          cp /usr/bin/sleep /usr/local/bin/$unit.new
          mv /usr/local/bin/$unit.new /usr/local/bin/$unit
          systemctl show --property=MainPID --value $unit
        done
      changed_when: true
      register: base_before

    - name: Restart outdated services as Debian does
      ansible.builtin.command: needrestart -r a -l
      changed_when: true
      register: base_restarted

    - name: Read the process IDs again
      ansible.builtin.shell: |
        for unit in verify-part rsyslog; do
          systemctl show --property=MainPID --value $unit
        done
      changed_when: false
      register: base_after

    - name: Check that only Debian's service was restarted
      ansible.builtin.assert:
        that:
          - base_after.stdout_lines[0] == base_before.stdout_lines[0]
          - base_after.stdout_lines[1] != base_before.stdout_lines[1]

    - name: Stop both services
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: stopped
      loop: [verify-part, rsyslog]

    - name: Remove the packages
      ansible.builtin.apt:
        name: [verify-part, verify-library, needrestart]
        state: absent
        purge: true

    - name: Remove the package source and the test's files
      freehold.platform.config_files:
        absent:
          - /srv/verify
          - /etc/apt/sources.list.d/verify.list
          - /etc/apt/apt.conf.d/99verify
          - /usr/local/bin/verify-part
          - /usr/local/bin/rsyslog
          - /run/systemd/system/verify-part.service
          - /run/systemd/system/rsyslog.service

    - name: Remove the test's packages from the list of excluded packages
      ansible.builtin.lineinfile:
        path: /etc/apt/apt.conf.d/52freehold-packages
        regexp: verify-
        state: absent
