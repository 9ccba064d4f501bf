---
# A host of the registry, which is also its own off-site storage. The suite `storage` tests the databases.
topology_backup_hosts: "{{ groups['data'][-1:] }}"
backup_test_folder: /home/keeper/place
backup_test_keys: "{{ topology_state_dir }}/molecule/backup-keys"
backup_offsite:
  url: "sftp://keeper@127.0.0.1{{ backup_test_folder }}"
  private_key: "{{ lookup('ansible.builtin.file', backup_test_keys ~ '/key') }}"
  host_key: "{{ lookup('ansible.builtin.file', backup_test_keys ~ '/host_keys') }}"
