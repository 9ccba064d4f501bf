---
# tests/system/edge has a router, and hosts that fail.
- name: Verify
  hosts: edge
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  tasks:
    - name: Wait for the metric of the session
      ansible.builtin.wait_for:
        path: /var/lib/prometheus/node-exporter/bgp.prom
        search_regex: freehold_bgp_session_up{router="{{ edge_bgp_peers[0].address }}"} [01]
        timeout: 60

    - name: Check that the host announces nothing, because it reaches no service
      ansible.builtin.command: birdc -s /run/edge-bgp/control show route
      changed_when: false
      register: edge_bgp_routes
      failed_when: edge_bgp_routes.rc != 0 or topology_bgp_address in edge_bgp_routes.stdout

    - name: Switch BGP off
      ansible.builtin.include_role:
        name: edge_bgp
      vars:
        topology_bgp_address: ""

    - name: Check that the host has given the address up, and kept its loopback
      ansible.builtin.command: ip -4 -brief address show dev lo
      changed_when: false
      register: edge_bgp_loopback
      failed_when: "'192.0.2.80' in edge_bgp_loopback.stdout or '127.0.0.1' not in edge_bgp_loopback.stdout"
