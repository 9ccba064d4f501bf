---
# Prints the encrypted state of a lost controller. `freehold recover` runs this on a new server, with backup_offsite
# from the recovery sheet.
- name: Read the controller's state from the off-site storage
  hosts: all
  become: true
  gather_facts: false
  tasks:
    - name: Download it
      ansible.builtin.include_role:
        name: backup
        tasks_from: fetch.yml
      vars:
        __backup_dir: /run/freehold-recovery

    - name: Print it
      ansible.builtin.debug:
        msg: "{{ __backup_fetched.stdout }}"
