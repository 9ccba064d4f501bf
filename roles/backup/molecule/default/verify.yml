---
- name: Verify
  hosts: ops2
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  vars:
    layer: /var/lib/docker-registry/test-layer
  tasks:
    - name: Put a file into the registry's folder
      ansible.builtin.copy:
        content: content of a layer
        dest: "{{ layer }}"
        mode: "0644"

    - name: Back it up
      ansible.builtin.command: freehold-backup back-up
      register: made
      changed_when: true
      failed_when: "made.stdout | from_json != {'images offsite': ''}"

    - name: Check that the off-site storage has it, encrypted
      ansible.builtin.command: "grep -rc --include=test-layer* 'of a layer' {{ backup_test_folder }}"
      register: stored
      changed_when: false
      failed_when: not stored.stdout.endswith(':0')

    - name: Lose the file
      ansible.builtin.file: &lose
        path: "{{ layer }}"
        state: absent

    - name: Recover the images
      ansible.builtin.command: freehold-backup recover-images
      changed_when: true

    - name: Check that the file is back
      ansible.builtin.slurp:
        src: "{{ layer }}"
      register: back
      failed_when: back.content | b64decode != 'content of a layer'

    - name: Leave the registry as it was
      ansible.builtin.file: *lose
