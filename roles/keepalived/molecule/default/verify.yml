---
- name: Verify
  hosts: edge
  become: true
  gather_facts: false
  roles:
    - role: topology
  tasks:
    # HAProxy waits five seconds for the rest of the request before it answers.
    - name: Send a slow request to the virtual IP
      ansible.builtin.shell: >-
        exec 3<> /dev/tcp/{{ topology_vip }}/80 && printf 'GET / HTTP/1.1\r\n' >&3
        && read -r -t 15 answer <&3 && echo "$answer"
      args:
        executable: /bin/bash
      async: 30
      poll: 0
      changed_when: false
      delegate_to: localhost
      become: false
      run_once: true
      register: keepalived_asked

    - name: Move the virtual IP to another host meanwhile
      ansible.builtin.shell: >-
        [ -z "$(ip -4 address show to {{ topology_vip }})" ] || (sleep 1 && systemctl restart keepalived && echo given)
      changed_when: keepalived_given.stdout | length > 0
      register: keepalived_given

    - name: Check that the client gets the response
      ansible.builtin.async_status:
        jid: "{{ keepalived_asked.ansible_job_id }}"
      delegate_to: localhost
      become: false
      run_once: true
      register: keepalived_answer
      until: keepalived_answer is finished
      retries: 60
      delay: 1
      failed_when: keepalived_answer is finished and '408' not in keepalived_answer.stdout | default('')

    - name: Read which hosts hold the virtual IP
      ansible.builtin.command: ip -json -4 address show to {{ topology_vip }}
      changed_when: false
      register: keepalived_held

    - name: Remember the host that holds the virtual IP
      ansible.builtin.set_fact:
        keepalived_holders: >-
          {{ ansible_play_hosts | map('extract', hostvars) | selectattr('keepalived_held.stdout', 'search', 'local')
             | map(attribute='inventory_hostname') }}

    - name: Check that exactly one host holds the virtual IP
      ansible.builtin.assert:
        that: keepalived_holders | length == 1
      run_once: true

    - name: Check that HAProxy answers on the virtual IP
      ansible.builtin.uri:
        url: "https://{{ topology_vip }}/no-such-address"
        ca_path: "{{ topology_ca_file }}"
        status_code: 404

    - name: Check that a restart of systemd-networkd leaves the virtual IP alone
      ansible.builtin.shell: >-
        timeout 4 ip -4 monitor address & sleep 0.5; systemctl restart systemd-networkd && wait
      changed_when: false
      register: keepalived_seen
      failed_when: keepalived_seen.rc != 0 or topology_vip ~ '/' in keepalived_seen.stdout

    - name: Stop HAProxy on the host that holds the virtual IP
      ansible.builtin.systemd_service:
        name: haproxy
        state: stopped
      when: inventory_hostname == keepalived_holders[0]

    - name: Wait until another host takes over the virtual IP
      ansible.builtin.command: >-
        timeout 60 sh -c 'until ip -4 address show to {{ topology_vip }} | grep -q inet; do sleep 0.05; done'
      changed_when: false
      when: inventory_hostname != keepalived_holders[0]

    - name: Start HAProxy again
      ansible.builtin.systemd_service:
        name: haproxy
        state: started

    - name: Check that the virtual IP does not move back
      ansible.builtin.command: >-
        sh -c 'sleep 3; ip -4 address show to {{ topology_vip }} | grep inet'
      changed_when: false
      register: keepalived_stays
      failed_when: (keepalived_stays.rc == 0) != (inventory_hostname != keepalived_holders[0])

    - name: Write a program that plays the one for a provider
      ansible.builtin.copy:
        content: |
          #!/bin/sh
          echo "$CLAIM_TOKEN: $1"
        dest: "{{ topology_state_dir }}/claim"
        mode: "0755"
      delegate_to: localhost
      become: false
      run_once: true

    - name: Let the virtual IP be a floating address of the provider
      ansible.builtin.include_role:
        name: keepalived
      vars:
        keepalived_claim: "{{ topology_state_dir }}/claim"
        keepalived_claim_token: it's "$secret"

    - name: Check that the program runs on the host with the virtual IP, and only there
      ansible.builtin.shell: >-
        sleep 2; [ -n "$(ip -4 address show to {{ topology_vip }})" ] && echo held;
        journalctl --unit=claim-address --output=cat
      changed_when: false
      register: keepalived_claimed
      failed_when: >-
        ('held' in keepalived_claimed.stdout_lines)
        != ("it's \"$secret\": " ~ topology_vip in keepalived_claimed.stdout_lines)

    # The real program needs AWS to start.
    - name: Run a program in the place of elastic-ip
      ansible.builtin.shell: |
        set -e
        echo 'exec sleep infinity' > /usr/local/lib/freehold/elastic_ip.py
        printf '%s\n' '[Service]' 'ExecStart=sh /usr/local/lib/freehold/elastic_ip.py' \
          '[Install]' 'WantedBy=multi-user.target' > /etc/systemd/system/elastic-ip.service
        systemctl enable --now elastic-ip
      changed_when: true

    - name: Let users reach the hosts by DNS
      ansible.builtin.include_role:
        name: keepalived
      vars:
        topology_vip: ""
        topology_url: https://shop.example.com

    - name: Check that no host has the virtual IP, and that no program moves a provider's address
      ansible.builtin.shell: >-
        ip -4 address show to {{ topology_vip }};
        systemctl is-active claim-address elastic-ip; systemctl is-enabled elastic-ip
      changed_when: false
      register: keepalived_given_up
      failed_when: keepalived_given_up.stdout_lines != ['inactive', 'inactive', 'disabled']

    - name: Let the hosts have a virtual IP again
      ansible.builtin.include_role:
        name: keepalived

    - name: Check that wrong variables are refused
      block:
        - name: Run the preflight with wrong variables
          ansible.builtin.include_role:
            name: keepalived
            tasks_from: preflight
          vars:
            topology_vip: "{{ topology_addresses.data1 }}"
            keepalived_router_id: 256
            keepalived_advert_seconds: 0.01

        - name: Remember that the variables were accepted
          ansible.builtin.set_fact:
            keepalived_accepted: true
      rescue:
        - name: Check that the message names each variable and its value
          ansible.builtin.assert:
            that: item in ansible_failed_result.msg
            quiet: true
          loop:
            - topology_vip must be in the edge network
            - "topology_vip must be an address that no host has ({{ topology_addresses.data1 }} is that of data1)"
            - keepalived_router_id must be between 1 and 255 (it is 256)
            - keepalived_advert_seconds must be between 0.1 and 5 (it is 0.01)

    - name: Check that a virtual IP that is in use is refused
      block:
        - name: Check the network with the controller's address as the virtual IP
          ansible.builtin.include_role:
            name: keepalived
            tasks_from: network
          vars:
            topology_vip: "{{ topology_controller_networks[0] | split('/') | first }}"

        - name: Remember that the variables were accepted
          ansible.builtin.set_fact:
            keepalived_accepted: true
      rescue:
        - name: Check that the message names the problem
          ansible.builtin.assert:
            that: "'is already in use' in ansible_failed_result.msg"

    - name: Check that nothing wrong was accepted
      ansible.builtin.assert:
        that: keepalived_accepted is not defined
