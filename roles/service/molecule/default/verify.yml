---
- name: Verify
  hosts: app1
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  vars:
    service_container: podman exec echo-1
    service_python: "{{ service_container }} python3 -c"
    service_url: "http://{{ topology_service_network_prefix }}.{{ services[0].number }}"
    service_etcd: "https://{{ topology_addresses[groups['etcd'] | first] }}:{{ topology_ports.etcd_client }}/v3"
  roles:
    - role: topology
  tasks:
    - name: Check that both replicas answer
      ansible.builtin.uri:
        url: "{{ service_url }}.1{{ item }}:{{ services[0].port }}/"
      loop: [1, 2]

    - name: Check that the host proxy sees both replicas as ready
      ansible.builtin.command: socat - UNIX-CONNECT:/run/host-proxy/admin.sock
      args:
        stdin: show stat
      changed_when: false
      register: service_known
      failed_when: >-
        service_known.stdout_lines | select('match', 'service-echo,r[12],') | select('search', ',UP,') | length != 2

    - name: Check that processes have no capabilities and cannot gain any
      ansible.builtin.command: "{{ service_container }} cat /proc/1/status"
      changed_when: false
      register: service_process
      failed_when: >-
        service_process.stdout is not search('CapEff:\\s+0{16}\\n')
        or service_process.stdout is not search('CapBnd:\\s+0{16}\\n')
        or service_process.stdout is not search('NoNewPrivs:\\s+1\\n')

    - name: Check that each replica has its own range of user IDs
      ansible.builtin.command: "podman top echo-{{ item }} huser"
      changed_when: false
      register: service_users
      failed_when: >-
        service_users.rc != 0 or service_users.stdout_lines | length < 2
        or service_users.stdout_lines[1:] | map('int') | reject('in', range(first, first + 65536)) | length > 0
      vars:
        first: "{{ 1007000000 + 100000 * item }}"
      loop: [1, 2]

    - name: Check that a replica can write only to its own /tmp
      ansible.builtin.command: "{{ service_container }} touch {{ item }}/x"
      changed_when: false
      register: service_writes
      failed_when: (service_writes.rc == 0) != (item == '/tmp')
      loop: [/tmp, /, /etc, /var, /run, /run/secrets, /dev/shm]

    - name: Check that a replica has its settings in the environment, but no secrets
      ansible.builtin.command: "{{ service_container }} env"
      changed_when: false
      register: service_environment
      failed_when: >-
        'GREETING=at ' ~ topology_service_network_prefix ~ '.7.1' not in service_environment.stdout_lines
        or orders_hmac_key in service_environment.stdout
      no_log: true

    - name: Check that a replica can read only the secrets that it names
      ansible.builtin.command: >-
        {{ service_python }}
        'import pathlib; print(sorted(f.name for f in pathlib.Path("/run/secrets").iterdir() if f.read_text()))'
      changed_when: false
      register: service_secrets
      failed_when: service_secrets.stdout != "['ca.crt', 'orders_hmac_key']"

    - name: Check that other users of the host cannot read the secrets
      ansible.builtin.command: runuser -u nobody -- cat /etc/freehold/services/echo/secrets/orders_hmac_key
      changed_when: false
      register: service_read
      failed_when: "'Permission denied' not in service_read.stderr"

    - name: Check that a replica can connect only to what its service names
      ansible.builtin.command: >-
        {{ service_python }} 'import socket; socket.create_connection(("{{ item.host }}", {{ item.port }}), 2)'
      changed_when: false
      register: service_out
      failed_when: "'TimeoutError' not in service_out.stderr"
      loop:
        - {host: "{{ topology_addresses.data1 }}", port: 2379}
        - {host: "{{ topology_addresses.ops1 }}", port: 5443}
        - {host: "{{ topology_addresses.app1 }}", port: 22}
        - {host: "{{ topology_service_network_prefix }}.7.1", port: 15432}

    - name: Check the memory limit of a replica
      ansible.builtin.systemd_service:
        name: svc-echo@1.service
      register: service_unit
      failed_when: service_unit.status.MemoryMax | int != 64 * 1024 * 1024

    - name: Kill a replica
      ansible.builtin.command: podman kill --signal KILL echo-2
      changed_when: true

    - name: Wait until the replica answers again
      ansible.builtin.uri:
        url: "{{ service_url }}.12:{{ services[0].port }}/"
      register: service_again
      until: service_again.status == 200
      retries: 60
      delay: 1

    - name: Record eight replicas on two hosts
      ansible.builtin.include_role:
        name: service
        tasks_from: replicas.yml
      vars: {service: echo, replicas: 8}

    - name: Wait until the host proxy sends requests to four replicas
      ansible.builtin.command: socat - UNIX-CONNECT:/run/host-proxy/admin.sock
      args:
        stdin: show stat
      changed_when: false
      register: service_known
      until: >-
        service_known.stdout_lines | select('match', 'service-echo,r[1-4],') | select('search', ',UP,') | length == 4
      retries: 60
      delay: 1

    - name: Check the metrics and the scrape targets of the four replicas
      ansible.builtin.uri:
        url: "http://127.0.0.1:{{ topology_ports.replicas }}/{{ item.path }}"
        return_content: true
      register: service_told
      failed_when: service_told.content is not search(item.says)
      loop:
        - {path: metrics, says: 'freehold_replicas_wanted{service="echo"} 4\n'}
        - {path: metrics, says: 'freehold_replicas_ready{service="echo"} 4\n'}
        - {path: metrics, says: 'freehold_replica_cpu_seconds_total{service="echo",replica="4"} [0-9.]+\n'}
        - {path: metrics, says: 'freehold_replica_in_flight{service="echo",replica="4"} 0\n'}
        - {path: metrics, says: 'freehold_replica_requests_total{service="echo",replica="4"} 0\n'}
        - {path: targets, says: '^\[\]$'}

    - name: Block connections to etcd
      ansible.builtin.command: nft --file -
      args:
        stdin: |
          table inet verify {
            chain output {
              type filter hook output priority -300;
              tcp dport {{ topology_ports.etcd_client }} reject with tcp reset
            }
          }
      changed_when: true

    - name: Restart freehold-replicas
      ansible.builtin.systemd_service:
        name: freehold-replicas
        state: restarted

    - name: Wait until it logs that it cannot read the record
      ansible.builtin.command: journalctl --unit=freehold-replicas --output=cat --lines=3
      changed_when: false
      register: service_says
      until: "'the record cannot be read, replicas stay as they are' in service_says.stdout"
      retries: 60
      delay: 1

    - name: Check that it keeps the four replicas
      ansible.builtin.uri:
        url: "http://127.0.0.1:{{ topology_ports.replicas }}/metrics"
        return_content: true
      register: service_told
      failed_when: >-
        'freehold_replicas_wanted{service="echo"} 4' not in service_told.content
        or 'freehold_replicas_ready{service="echo"} 4' not in service_told.content

    - name: Allow connections to etcd again
      ansible.builtin.command: nft delete table inet verify
      changed_when: true

    - name: Run the role again with four replicas
      ansible.builtin.include_role:
        name: service

    - name: Check that no replica was started or stopped
      ansible.builtin.assert:
        that: __service_replicas.did == []
        quiet: true

    - name: Record four replicas on two hosts
      ansible.builtin.include_role:
        name: service
        tasks_from: replicas.yml
      vars: {service: echo, replicas: 4}

    - name: Wait until two replicas are stopped on this host
      ansible.builtin.command: podman ps --all --format {{ '{{.Names}}' }}
      changed_when: false
      register: service_left
      until: service_left.stdout_lines | sort == ['echo-1', 'echo-2']
      retries: 60
      delay: 1

    - name: Log in to etcd as the user that writes the record
      ansible.builtin.uri:
        url: "{{ service_etcd }}/auth/authenticate"
        body: {name: deploy, password: "{{ etcd_deploy_password }}"}
        <<: &etcd
          method: POST
          body_format: json
          ca_path: "{{ topology_ca_file }}"
          client_cert: "{{ topology_pki_dir }}/service.crt"
          client_key: "{{ topology_pki_dir }}/service.key"
      register: service_login
      no_log: true

    - name: Record that the other host is dead
      ansible.builtin.uri:
        url: "{{ service_etcd }}/kv/put"
        headers: {Authorization: "{{ service_login.json.token }}"}
        body: {key: "{{ '/freehold/scaling/away' | b64encode }}", value: "{{ ['app2'] | to_json | b64encode }}"}
        <<: *etcd

    - name: Wait until all four replicas run on this host
      ansible.builtin.command: podman ps --format {{ '{{.Names}}' }}
      changed_when: false
      register: service_all
      until: service_all.stdout_lines | length == 4
      retries: 60
      delay: 1

    - name: Run the role again with a dead host
      ansible.builtin.include_role:
        name: service

    - name: Check that the role has not started or stopped replicas
      ansible.builtin.assert:
        that: __service_replicas.did == []
        quiet: true

    - name: Record that the other host is back
      ansible.builtin.uri:
        url: "{{ service_etcd }}/kv/put"
        headers: {Authorization: "{{ service_login.json.token }}"}
        body: {key: "{{ '/freehold/scaling/away' | b64encode }}", value: "{{ [] | to_json | b64encode }}"}
        <<: *etcd

    - name: Wait until two replicas are left on this host
      ansible.builtin.command: podman ps --all --format {{ '{{.Names}}' }}
      changed_when: false
      register: service_left
      until: service_left.stdout_lines | sort == ['echo-1', 'echo-2']
      retries: 60
      delay: 1

    - name: Record more replicas than the policy allows
      ansible.builtin.include_role:
        name: service
        tasks_from: replicas.yml
      vars: {service: echo, replicas: 18}

    - name: Check that this host runs half of the policy's maximum
      ansible.builtin.command: podman ps --format {{ '{{.Names}}' }}
      changed_when: false
      register: service_most
      until: service_most.stdout_lines | length == 4
      retries: 60
      delay: 1

    - name: Scale to four replicas on two hosts, as a playbook does
      ansible.builtin.include_role:
        name: service
        tasks_from: scale.yml
      vars: {service: echo, replicas: 4}

    - name: Check that two replicas are left on this host
      ansible.builtin.command: podman ps --all --format {{ '{{.Names}}' }}
      changed_when: false
      register: service_two
      failed_when: service_two.stdout_lines | sort != ['echo-1', 'echo-2']

    - name: Drain the host, as an interrupted deploy leaves it
      ansible.builtin.command: socat - UNIX-CONNECT:/run/host-proxy/admin.sock
      args:
        stdin: "{{ item }}"
      changed_when: true
      loop: [add map virt@draining echo 1, set server service-echo/r1 state drain]

    - name: Roll the service again
      ansible.builtin.include_role:
        name: service
        tasks_from: roll.yml
      vars: {__service_replicas: {stale: [echo]}}

    - name: Check that the host gets requests again
      ansible.builtin.command: socat - UNIX-CONNECT:/run/host-proxy/admin.sock
      args:
        stdin: show stat; show map virt@draining
      changed_when: false
      register: service_known
      failed_when: >-
        service_known.stdout_lines | select('match', 'service-echo,r[12],') | select('search', ',UP,') | length != 2
        or service_known.stdout is search(' echo 1')

    - name: Change a setting before a deploy
      ansible.builtin.include_role:
        name: service
      vars:
        services: "{{ [service_echo | combine({'settings': {'GREETING': 'of the next image'}})] }}"
        service_deploying: [echo]

    - name: Check that the deploy must replace the replicas
      ansible.builtin.assert:
        that: __service_replicas.stale == []
        quiet: true

    - name: Check that the new setting was written
      ansible.builtin.lineinfile:
        path: /etc/freehold/services/echo/settings.env
        line: GREETING=of the next image
      check_mode: true
      register: service_setting
      failed_when: service_setting is changed

    - name: Change the setting without a deploy
      ansible.builtin.include_role:
        name: service
      vars:
        services: "{{ [service_echo | combine({'settings': {'GREETING': 'of the next image'}})] }}"

    - name: Check that the replicas are marked for replacement
      ansible.builtin.assert:
        that: __service_replicas.stale == ['echo']
        quiet: true

    - name: Change to the standard confinement, with a file
      ansible.builtin.include_role:
        name: service
      vars:
        services: "{{ [service_echo | combine(service_standard)] }}"

    - name: Restart both replicas
      ansible.builtin.systemd_service:
        name: "svc-echo@{{ item }}.service"
        state: restarted
      loop: [1, 2]

    - name: Check that root can write anywhere up to the size of its disk, and that another user can read the secrets
      ansible.builtin.command: "{{ service_container }} sh -c {{ item.script | quote }}"
      changed_when: false
      register: service_script
      failed_when: item.prints not in service_script.stdout + service_script.stderr
      loop:
        - {script: touch /x /etc/x /run/x /dev/shm/x && chown 33 /x && echo written, prints: written}
        - {script: head -c 40M /dev/zero >/large, prints: No space left}
        - {script: rm /large; touch /run/secrets/x, prints: Read-only file system}
        - {script: setpriv --reuid=33 --regid=33 --clear-groups cat /run/secrets/ca.crt, prints: BEGIN CERTIFICATE}
        - {script: cat /etc/echo.conf, prints: delivered}
        - {script: grep CapBnd /proc/1/status, prints: 00000000800405fb}

    - name: Check that other users of the host still cannot read the secrets
      ansible.builtin.command: runuser -u nobody -- cat /etc/freehold/services/echo/secrets/orders_hmac_key
      changed_when: false
      register: service_read
      failed_when: "'Permission denied' not in service_read.stderr"

    - name: Change only the file
      ansible.builtin.include_role:
        name: service
      vars:
        services: "{{ [service_echo | combine(service_standard, {'files': service_changed})] }}"
        service_changed: [{path: /etc/echo.conf, content: changed}]

    - name: Check that the replicas are marked for replacement because of the file
      ansible.builtin.assert:
        that: __service_replicas.stale == ['echo']
        quiet: true

    - name: Restart freehold-replicas all the time, so that it looks for missing replicas
      ansible.builtin.command: >-
        systemd-run --unit=service-verify-keeper
        sh -c 'while :; do systemctl restart freehold-replicas; sleep 1.5; done'
      changed_when: true

    - name: Remove the service from the inventory
      ansible.builtin.include_role:
        name: service
      vars:
        services: []

    - name: Stop the restarts of freehold-replicas
      ansible.builtin.systemd_service:
        name: service-verify-keeper
        state: stopped

    - name: Check that nothing is left of the service
      ansible.builtin.shell: |
        set -e
        podman ps --all --format {{ '{{.Names}}' }}
        systemctl list-units --all --no-legend 'svc-echo*'
        find /etc/containers/systemd /etc/freehold/services -path '*echo*'
        podman network ls --quiet --filter name=echo
      changed_when: false
      register: service_left
      failed_when: service_left.rc != 0 or service_left.stdout | length > 0
