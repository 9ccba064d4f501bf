---
- name: Prepare
  hosts: ops2
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  roles:
    - role: pki
  tasks:
    - name: Create the user of the off-site storage
      ansible.builtin.user:
        name: keeper
        password: "*"
        generate_ssh_key: true
        ssh_key_type: ed25519
        ssh_key_file: .ssh/key

    - name: Allow its key, and collect those of the host
      ansible.builtin.shell:
        cmd: cp -p key.pub authorized_keys && cat /etc/ssh/ssh_host_*_key.pub > host_keys
        chdir: /home/keeper/.ssh
        creates: host_keys

    - name: Copy the keys to the controller
      ansible.builtin.fetch:
        src: "/home/keeper/.ssh/{{ item }}"
        dest: "{{ backup_test_keys }}/"
        flat: true
      loop: [key, host_keys]
