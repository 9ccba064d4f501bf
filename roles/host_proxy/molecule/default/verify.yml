---
- name: Verify
  hosts: app2
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  vars:
    host_proxy_url: "https://{{ address }}:{{ topology_ports.host_proxy }}"
    host_proxy_replica: "{{ topology_service_network_prefix }}.{{ services[0].number }}.11"
    host_proxy_folder: /run/verify-replica
  module_defaults:
    ansible.builtin.uri:
      ca_path: "{{ topology_ca_file }}"
      client_cert: "{{ topology_pki_dir }}/haproxy.crt"
      client_key: "{{ topology_pki_dir }}/haproxy.key"
      headers: {X-Freehold-Service: echo}
      return_content: true
  roles:
    - role: topology
  tasks:
    - name: Create the certificates of an edge host and of another client
      freehold.platform.certificate:
        name: "{{ item }}"
      loop: [haproxy, verify]

    - name: Create a folder for the replica's responses
      ansible.builtin.file:
        path: "{{ host_proxy_folder }}"
        state: directory
        mode: "0755"

    - name: Write the replica's responses
      ansible.builtin.copy:
        dest: "{{ host_proxy_folder }}/{{ item }}"
        content: "{{ item }} of the replica"
        mode: "0644"
      loop: [health, page]

    - name: Test the host proxy
      block:
        - name: Count the packets for services that stay on this host and those that leave it
          ansible.builtin.command: nft --file -
          args:
            stdin: |
              table inet verify {
                counter stay { }
                counter leave { }
                chain postrouting {
                  type filter hook postrouting priority 200; policy accept;
                  ip daddr {{ topology_service_network_prefix }}.0.0/16 oifname "lo" counter name "stay"
                  ip daddr {{ topology_service_network_prefix }}.0.0/16 oifname != "lo" counter name "leave"
                }
              }
          changed_when: true

        - name: Stop the host proxy
          ansible.builtin.systemd_service:
            name: host-proxy
            state: stopped

        - name: Remove the routes that do not exist after a boot
          ansible.builtin.command: ip route flush type unreachable
          changed_when: true

        - name: Start the host proxy as at boot
          ansible.builtin.systemd_service:
            name: host-proxy
            state: started

        - name: Check that the host is not ready without a replica
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/health"
            status_code: 503
          register: host_proxy_none
          until: "'no replica is ready' in host_proxy_none.content | default('')"
          retries: 60
          delay: 1

        - name: Give the host the address of a replica
          ansible.builtin.command: "ip address add {{ host_proxy_replica }}/32 dev lo"
          changed_when: true

        - name: Start the replica
          ansible.builtin.command: >-
            systemd-run --unit=verify-replica --collect python3 -m http.server {{ services[0].port }}
            --bind {{ host_proxy_replica }} --directory {{ host_proxy_folder }}
          changed_when: true

        - name: Check that the replica gets requests
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/page"
          register: host_proxy_page
          until: host_proxy_page.status == 200
          retries: 60
          delay: 1
          failed_when: host_proxy_page.content != 'page of the replica'

        - name: Check that the host proxy answers health checks itself
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/health"
          register: host_proxy_ready
          # The host proxy has just started. Until its checks have ended, it says so.
          until: host_proxy_ready.status == 200
          retries: 60
          delay: 1
          failed_when: host_proxy_ready.status != 200 or 'ready' not in host_proxy_ready.content

        - name: Check that a replica stays in use while it is slow, but not if it hangs
          ansible.builtin.shell: |
            set -o errexit -o pipefail
            status() {
              echo 'show stat' | socat - UNIX-CONNECT:/run/host-proxy/admin.sock \
                | awk -F, '$1 == "service-echo" && $2 == "r1" {print $18}'
            }
            trap 'systemctl kill --signal=CONT verify-replica' EXIT
            systemctl kill --signal=STOP verify-replica
            sleep 4
            status
            for _ in $(seq 60); do [ "$(status)" = DOWN ] && break; sleep 0.5; done
            status
          args:
            executable: /bin/bash
          changed_when: false
          register: host_proxy_slow
          failed_when: host_proxy_slow.stdout_lines | map('split') | map('first') != ['UP', 'DOWN']

        - name: Wait until the replica gets requests again
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/page"
          register: host_proxy_back
          until: host_proxy_back.status == 200
          retries: 60
          delay: 1

        - name: Drain the host
          ansible.builtin.command: socat - UNIX-CONNECT:/run/host-proxy/admin.sock
          args:
            stdin: add map virt@draining echo 1
          changed_when: true

        - name: Check that the health check fails
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/health"
            status_code: 404
          register: host_proxy_drained
          failed_when: host_proxy_drained.status != 404 or 'draining' not in host_proxy_drained.content

        - name: Check that the host still answers requests
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/page"

        - name: Check that the edge is told to ask another host for a service that does not run here
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/page"
            headers: {X-Freehold-Service: other}
            status_code: 503

        - name: Check that only edge hosts have access
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/page"
            client_cert: "{{ topology_pki_dir }}/verify.crt"
            client_key: "{{ topology_pki_dir }}/verify.key"
            status_code: 403

        - name: Check that clients without a certificate are refused
          ansible.builtin.command: >-
            openssl s_client -connect {{ address }}:{{ topology_ports.host_proxy }} -CAfile {{ topology_ca_file }}
            -quiet -ign_eof
          args:
            stdin: "GET /page HTTP/1.0\r\n\r\n"
          changed_when: false
          register: host_proxy_stranger
          failed_when: "'certificate required' not in host_proxy_stranger.stderr"

        - name: Restart the host proxy
          ansible.builtin.systemd_service:
            name: host-proxy
            state: restarted

        - name: Check that the health check fails until the replicas have been checked
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/health"
            status_code: 503
          register: host_proxy_started
          failed_when: host_proxy_started.status != 503 or 'just started' not in host_proxy_started.content

        - name: Check that the host is ready after some seconds, and not drained any more
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/health"
          register: host_proxy_again
          until: host_proxy_again.status == 200
          retries: 60
          delay: 1

        - name: Reload the host proxy
          ansible.builtin.systemd_service:
            name: host-proxy
            state: reloaded

        - name: Check that the host is ready at once
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/health"

        - name: Remove the replica's address, as at shutdown
          ansible.builtin.command: "ip address delete {{ host_proxy_replica }}/32 dev lo"
          changed_when: true

        - name: Check that a request fails on this host, in the same format as at the edge
          ansible.builtin.uri:
            url: "{{ host_proxy_url }}/page"
            headers: {X-Freehold-Service: echo, X-Request-ID: 'a"b', traceparent: 00-c-d-01}
            status_code: 503
          register: host_proxy_failed
          failed_when: >-
            host_proxy_failed.content_type != 'application/problem+json' or host_proxy_failed.retry_after != '1'
            or ['status', 'request_id', 'trace_id'] | map('extract', host_proxy_failed.content | from_json) | list
               != [503, 'a"b', 'c']

        - name: Read the counters
          ansible.builtin.command: nft --json list counters table inet verify
          changed_when: false
          register: host_proxy_counters

        - name: Check that no health check and no request left the host
          ansible.builtin.assert:
            that:
              - host_proxy_packets.leave == 0
              - host_proxy_packets.stay > 0
            fail_msg: "packets that left and that stayed: {{ host_proxy_packets.leave }}, {{ host_proxy_packets.stay }}"
          vars:
            host_proxy_packets: >-
              {{ (host_proxy_counters.stdout | from_json).nftables | selectattr('counter', 'defined')
                 | map(attribute='counter') | items2dict(key_name='name', value_name='packets') }}
      always:
        - name: Stop counting
          ansible.builtin.command: nft --file -
          args:
            stdin: |
              table inet verify
              delete table inet verify
          changed_when: true

        - name: Stop the replica
          ansible.builtin.systemd_service:
            name: verify-replica
            state: stopped

        - name: Remove the replica's address
          ansible.builtin.command: "ip address delete {{ host_proxy_replica }}/32 dev lo"
          changed_when: true
          register: host_proxy_taken
          failed_when: host_proxy_taken.rc not in [0, 2]

        - name: Remove the files of this test
          ansible.builtin.file:
            path: "{{ item }}"
            state: absent
          loop: "{{ [host_proxy_folder] + ['haproxy', 'verify'] | product(['crt', 'key', 'pem']) | map('join', '.')
                    | map('regex_replace', '^', topology_pki_dir ~ '/') }}"
