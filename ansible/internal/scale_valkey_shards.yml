---
# For ansible/scale.yml: changes the number of shards of each Valkey cluster.
- name: Record the number and create the new hosts
  import_playbook: scale_hosts_start.yml
  vars: {scale_tier: shard, scale_number: "{{ valkey_shards }}"}

# The old host of a key redirects clients to the new one.
- name: Distribute the Valkey keys over the remaining and the new hosts
  hosts: valkey:&scale_active
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  gather_facts: true
  gather_subset: ["!all", "!min", hardware]
  any_errors_fatal: true
  tasks:
    # Valkey's exporter uses the certificate of the node exporter. Valkey logs three lines for each slot that arrives:
    # when syslog-ng sent them all at the end, the CPUs of a small machine were busy for seconds.
    - name: Install the node exporter and syslog-ng
      ansible.builtin.include_role:
        name: "{{ item }}"
      loop: [node_exporter, syslog_ng]
      when: inventory_hostname in groups['fleet_arriving']

    - name: Configure the Valkey clusters
      ansible.builtin.include_role:
        name: valkey

- name: Restart Valkey where settings have changed, one host at a time
  hosts: roll_valkey
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Restart this host's instances and wait until they are back
      ansible.builtin.include_role:
        name: valkey
        tasks_from: roll.yml

- name: Remove the departing hosts
  import_playbook: scale_hosts_end.yml
