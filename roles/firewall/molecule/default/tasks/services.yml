---
# One network namespace plays two machines with the same address: a container of service 1 behind its bridge, and a
# neighbour of this host.
- name: Check the rules for services and their addresses
  vars:
    firewall_bridge: "{{ topology_service_bridge_prefix }}1"
    firewall_gateway: "{{ topology_service_network_prefix }}.1.1"
    firewall_replica: "{{ topology_service_network_prefix }}.1.11"
    firewall_other_replica: "{{ topology_service_network_prefix }}.2.11"
    # The addresses of the host and its neighbour are reserved for documentation (RFC 5737), so nobody else has them.
    firewall_near: 198.51.100.1
    firewall_neighbour: 198.51.100.2
    firewall_inside: [ip, netns, exec, verify]
    firewall_store_ports: >-
      {{ topology_endpoints.values() | rejectattr('gateway', 'defined') | rejectattr('internet', 'defined')
         | map(attribute='ports') | flatten | sort }}
    firewall_closed_port: 9998
    firewall_listen: >-
      import signal, socket, sys;
      held = [socket.create_server((sys.argv[1], int(port))) for port in sys.argv[2:]];
      signal.pause()
    firewall_connect: import socket, sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), 5)
  block:
    - name: Read whether the kernel checks the interface on which packets arrive
      ansible.builtin.command: sysctl --values net.ipv4.conf.all.rp_filter
      changed_when: false
      register: firewall_rp_filter

    - name: Create the namespace and both connections to it
      ansible.builtin.command: "{{ item }}"
      changed_when: true
      loop:
        - ip netns add verify
        - "ip link add {{ firewall_bridge }} type veth peer name bridge netns verify"
        - ip link add neighbour type veth peer name neighbour netns verify
        - "ip address add {{ firewall_gateway }}/24 dev {{ firewall_bridge }}"
        - "ip address add {{ firewall_near }}/30 dev neighbour"
        - "ip link set {{ firewall_bridge }} up"
        - ip link set neighbour up
        # This replaces the default route, so that no packet leaves the host even if the rules fail.
        - "ip route add {{ topology_service_network_prefix }}.0.0/16 via {{ firewall_neighbour }}"
        - ip -netns verify link set lo up
        - ip -netns verify link set bridge up
        - ip -netns verify link set neighbour up
        - "ip -netns verify address add {{ firewall_replica }}/24 dev bridge"
        - "ip -netns verify address add {{ firewall_neighbour }}/30 dev neighbour"
        - "ip -netns verify route add default via {{ firewall_gateway }}"
        # The rules must work without the kernel's check as well.
        - sysctl --write net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.neighbour.rp_filter=0
        - ip netns exec verify sysctl --write net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.bridge.rp_filter=0

    - name: Count the packets for services that reach the neighbour
      ansible.builtin.command:
        argv: "{{ firewall_inside + ['nft', '--file', '-'] }}"
        stdin: |
          table inet verify {
            chain prerouting {
              type filter hook prerouting priority raw; policy accept;
              iifname "neighbour" ip daddr {{ topology_service_network_prefix }}.0.0/16 counter
            }
          }
      changed_when: true

    - name: Start a replica
      ansible.builtin.command:
        argv: >-
          {{ ['systemd-run', '--unit=verify-replica', '--collect'] + firewall_inside
             + ['python3', '-c', firewall_listen, '0.0.0.0', '8000'] }}
      changed_when: true

    - name: Connect to the replica through its bridge
      ansible.builtin.wait_for:
        host: "{{ firewall_replica }}"
        port: 8000
        timeout: 60

    - name: Route the responses through another interface
      ansible.builtin.command: "ip -netns verify route add {{ firewall_gateway }} via {{ firewall_near }}"
      changed_when: true

    - name: Check that such responses are dropped
      ansible.builtin.command:
        argv: [python3, -c, "{{ firewall_connect }}", "{{ firewall_replica }}", "8000"]
      changed_when: false
      register: firewall_answer
      failed_when: "'TimeoutError' not in firewall_answer.stderr"

    - name: Route the responses through the bridge again, and take the bridge down
      ansible.builtin.command: "{{ item }}"
      changed_when: true
      loop:
        - "ip -netns verify route delete {{ firewall_gateway }} via {{ firewall_near }}"
        - "ip link set {{ firewall_bridge }} down"

    - name: Connect to the neighbour by its own address
      ansible.builtin.wait_for:
        host: "{{ firewall_neighbour }}"
        port: 8000
        timeout: 60

    - name: Check that a request for the replica fails at once
      ansible.builtin.command:
        argv: [python3, -c, "{{ firewall_connect }}", "{{ firewall_replica }}", "8000"]
      changed_when: false
      register: firewall_request
      failed_when: "'Network is unreachable' not in firewall_request.stderr"

    - name: Bring the bridge up again, and forward its packets as Podman does
      ansible.builtin.command: "{{ item }}"
      changed_when: true
      loop:
        - "ip link set {{ firewall_bridge }} up"
        - "sysctl --write net.ipv4.conf.{{ firewall_bridge }}.forwarding=1"

    - name: Add this host to the groups app and data
      ansible.builtin.add_host:
        name: "{{ inventory_hostname }}"
        groups: [app, data]
      changed_when: false

    - name: Apply the rules of such a host
      ansible.builtin.include_role:
        name: firewall
        tasks_from: configure
      vars:
        # The tiers have the same networks, which by mistake include an address of a service.
        topology_tier_networks: >-
          {{ dict(topology_tiers | product([[address ~ '/32', firewall_other_replica ~ '/32']])) }}
        topology_resolvers: ["{{ address }}"]

    - name: Start stores and a name server on it
      ansible.builtin.command:
        argv: >-
          {{ ['systemd-run', '--unit=verify-stores', '--collect', 'python3', '-c', firewall_listen, address]
             + firewall_store_ports + [firewall_closed_port] }}
      changed_when: true

    - name: Connect to each of them from the container
      ansible.builtin.command:
        argv: "{{ firewall_inside + ['python3', '-c', firewall_connect, address, item] }}"
      changed_when: false
      loop: "{{ firewall_store_ports }}"

    - name: Check that the container cannot reach other ports of the host
      ansible.builtin.command:
        argv: "{{ firewall_inside + ['python3', '-c', firewall_connect, address, firewall_closed_port] }}"
      changed_when: false
      register: firewall_closed
      failed_when: "'TimeoutError' not in firewall_closed.stderr"

    - name: Start a host proxy on all addresses
      ansible.builtin.command:
        argv: [systemd-run, --unit=verify-proxy, --collect, python3, -c, "{{ firewall_listen }}", 0.0.0.0, "15432"]
      changed_when: true

    - name: Connect to it at the service's own gateway
      ansible.builtin.command:
        argv: "{{ firewall_inside + ['python3', '-c', firewall_connect, firewall_gateway, '15432'] }}"
      changed_when: false
      register: firewall_own
      until: firewall_own is success
      delay: 1

    # At the gateway of another service, the same port can lead to that service's data.
    - name: Check that the container cannot reach it at other addresses of the host
      ansible.builtin.command:
        argv: "{{ firewall_inside + ['python3', '-c', firewall_connect, address, '15432'] }}"
      changed_when: false
      register: firewall_foreign
      failed_when: "'TimeoutError' not in firewall_foreign.stderr"

    - name: Check that a container's packets for a service without a bridge stay on the host
      ansible.builtin.command:
        argv: >-
          {{ firewall_inside + ['python3', '-c', firewall_connect, firewall_other_replica, firewall_store_ports[-1]] }}
      changed_when: false
      register: firewall_forwarded
      failed_when: "'Network is unreachable' not in firewall_forwarded.stderr"

    - name: Check that no packet for services reached the neighbour
      ansible.builtin.command:
        argv: "{{ firewall_inside + ['nft', 'list', 'table', 'inet', 'verify'] }}"
      changed_when: false
      register: firewall_left
      failed_when: "'counter packets 0 ' not in firewall_left.stdout"
  always:
    - name: Restore the kernel's check
      ansible.builtin.command: "sysctl --write net.ipv4.conf.all.rp_filter={{ firewall_rp_filter.stdout }}"
      changed_when: true

    - name: Stop the replica and the stores
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: stopped
      loop: [verify-replica, verify-stores, verify-proxy]

    - name: Remove the namespace and the connections to it
      ansible.builtin.command: ip netns delete verify
      changed_when: true

    - name: Remove the host from the groups again
      ansible.builtin.meta: refresh_inventory

    - name: Apply the host's own rules again
      ansible.builtin.include_role:
        name: firewall
        tasks_from: configure
