---
- name: Verify
  hosts: etcd
  become: true
  gather_facts: false
  any_errors_fatal: true
  module_defaults:
    ansible.builtin.uri:
      ca_path: "{{ topology_ca_file }}"
      client_cert: "{{ topology_pki_dir }}/etcd.crt"
      client_key: "{{ topology_pki_dir }}/etcd.key"
      body_format: json
      method: POST
  roles:
    - role: topology
  vars:
    etcd_url: "https://{{ address }}:2379"
  tasks:
    - name: Check that a client without a certificate is refused
      ansible.builtin.uri:
        url: "{{ etcd_url }}/health"
        method: GET
        client_cert: "{{ omit }}"
        client_key: "{{ omit }}"
      register: etcd_stranger
      failed_when: etcd_stranger.status != -1

    - name: Create a certificate that is not one of etcd
      freehold.platform.certificate:
        name: verify

    - name: Check that a peer with another certificate of the CA is refused
      ansible.builtin.uri:
        url: "https://{{ address }}:2380/members"
        method: GET
        client_cert: "{{ topology_pki_dir }}/verify.crt"
        client_key: "{{ topology_pki_dir }}/verify.key"
      register: etcd_false_peer
      failed_when: etcd_false_peer.status != -1 or 'No such file' in etcd_false_peer.msg

    - name: Check that every member is healthy
      ansible.builtin.uri:
        url: "{{ etcd_url }}/health"
        method: GET
        return_content: true
      register: etcd_health
      failed_when: (etcd_health.content | from_json).health != 'true'

    - name: Check that nobody can write without a password
      ansible.builtin.uri:
        url: "{{ etcd_url }}/v3/kv/put"
        body: {key: "{{ '/freehold/verify' | b64encode }}", value: ""}
        status_code: [400]

    - name: Log in as the user that writes the record of services
      ansible.builtin.uri:
        url: "{{ etcd_url }}/v3/auth/authenticate"
        body: {name: deploy, password: "{{ etcd_deploy_password }}"}
        return_content: true
      register: etcd_login
      no_log: true

    - name: Check that this user can write its own keys
      ansible.builtin.uri:
        url: "{{ etcd_url }}/v3/kv/put"
        headers: {Authorization: "{{ etcd_login.json.token }}"}
        body:
          key: "{{ ('/freehold/verify/' ~ inventory_hostname) | b64encode }}"
          value: "{{ inventory_hostname | b64encode }}"

    - name: Check that another member has the key
      ansible.builtin.uri:
        url: >-
          https://{{ topology_addresses[groups['etcd'] | difference([inventory_hostname]) | first] }}:2379/v3/kv/range
        headers: {Authorization: "{{ etcd_login.json.token }}"}
        body: {key: "{{ ('/freehold/verify/' ~ inventory_hostname) | b64encode }}"}
        return_content: true
      register: etcd_read
      failed_when: etcd_read.json.kvs[0].value | b64decode != inventory_hostname

    - name: Check that this user cannot write Patroni's keys
      ansible.builtin.uri:
        url: "{{ etcd_url }}/v3/kv/put"
        headers: {Authorization: "{{ etcd_login.json.token }}"}
        body: {key: "{{ '/service/verify' | b64encode }}", value: ""}
        status_code: [403]

    - name: Delete the key
      ansible.builtin.uri:
        url: "{{ etcd_url }}/v3/kv/deleterange"
        headers: {Authorization: "{{ etcd_login.json.token }}"}
        body: {key: "{{ ('/freehold/verify/' ~ inventory_hostname) | b64encode }}"}

- name: Verify that a member without data joins again
  hosts: etcd[-1]
  become: true
  gather_facts: false
  roles:
    - role: topology
  tasks:
    - name: Stop etcd
      ansible.builtin.systemd_service:
        name: etcd
        state: stopped

    - name: Delete the data of etcd
      ansible.builtin.file:
        path: /var/lib/etcd/default
        state: absent

    - name: Start etcd without data
      ansible.builtin.systemd_service:
        name: etcd
        state: started

    # This only reads the state of the unit; the module would start or stop it.
    - name: Check that etcd does not create a cluster of its own  # noqa: command-instead-of-module
      ansible.builtin.command: systemctl is-active etcd
      changed_when: false
      register: etcd_empty
      failed_when: etcd_empty.stdout != 'inactive'

    - name: Run the role on this host alone
      ansible.builtin.include_role:
        name: etcd

    - name: Check that this member has replaced the lost one
      ansible.builtin.uri:
        url: "https://{{ address }}:2379/health"
        ca_path: "{{ topology_ca_file }}"
        client_cert: "{{ topology_pki_dir }}/etcd.crt"
        client_key: "{{ topology_pki_dir }}/etcd.key"
        return_content: true
      register: etcd_again
      failed_when: (etcd_again.content | from_json).health != 'true'

- name: Verify that a leader gives its leadership away
  hosts: etcd
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles:
    - role: topology
  tasks:
    # The timer does so only on the host of the PostgreSQL primary, and this lab has none.
    - name: Run the program of the timer
      ansible.builtin.shell: |
        set -o errexit -o allexport
        . /etc/default/etcd
        /usr/local/lib/freehold/etcd-yield /etc/etcd-root-password
      changed_when: true

    - name: Check that another member is the leader
      ansible.builtin.uri:
        url: "https://{{ address }}:2379/v3/maintenance/status"
        method: POST
        body_format: json
        body: {}
        ca_path: "{{ topology_ca_file }}"
        client_cert: "{{ topology_pki_dir }}/etcd.crt"
        client_key: "{{ topology_pki_dir }}/etcd.key"
      register: etcd_status
      until: etcd_status.json.leader | default(0) | int != 0
      retries: 20
      delay: 1
      failed_when: etcd_status.json.leader == etcd_status.json.header.member_id

- name: Verify that members restart one at a time
  hosts: etcd
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Restart this member
      ansible.builtin.include_role:
        name: etcd
        tasks_from: roll

- name: Verify that wrong variables are refused
  hosts: etcd[0]
  become: true
  gather_facts: false
  tasks:
    - name: Check that wrong variables are refused
      block:
        - name: Run the preflight with wrong variables
          ansible.builtin.include_role:
            name: etcd
            tasks_from: preflight
          vars:
            __etcd_hosts: "{{ groups['etcd'][:2] + groups['app'][:2] }}"
            __etcd_zones: [a, a, a, a]
            etcd_root_password: ""
            etcd_users: [{name: nobody, prefix: /, password: ""}]
            etcd_election_ms: 400
            __etcd_forks: 3

        - name: Remember that the variables were accepted
          ansible.builtin.set_fact:
            etcd_accepted: true
      rescue:
        - name: Check that the message names each variable and its value
          ansible.builtin.assert:
            that: item in ansible_failed_result.msg
            quiet: true
          loop:
            - "groups['etcd'] has 4 hosts"
            - "zone: all etcd hosts"
            - etcd_root_password is empty
            - "etcd_users: no password for nobody"
            - etcd_election_ms must be at least 500
            - forks must be at least 4 (it is 3)

    - name: Check that an empty group is refused
      block:
        - name: Run the preflight without hosts in the group
          ansible.builtin.include_role:
            name: etcd
            tasks_from: preflight
          vars:
            __etcd_hosts: []

        - name: Remember that the variables were accepted
          ansible.builtin.set_fact:
            etcd_accepted: true
      rescue:
        - name: Check that the message names the group
          ansible.builtin.assert:
            that: '"groups[''etcd''] is empty or missing" in ansible_failed_result.msg'

    - name: Check that nothing wrong was accepted
      ansible.builtin.assert:
        that: etcd_accepted is not defined
