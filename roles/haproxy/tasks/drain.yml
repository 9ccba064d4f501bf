---
- name: Move users to another edge host
  freehold.platform.edge_traffic:
    state: drained
    socket: "{{ __haproxy_socket }}"
    announce_seconds: "{{ topology_dns_seconds if __haproxy_is_checked else 0 }}"
    ports: "{{ [topology_ports.https, topology_ports.http, topology_operators_port] | select }}"
    vip: "{{ topology_vip }}"
    bgp: "{{ topology_bgp_address | length > 0 }}"

# The hosts are asked, because on AWS no connection can reach the virtual IP itself.
- name: Check that another edge host took the virtual IP
  when: topology_vip | length > 0 and groups['edge'] | length > 1
  block:
    - name: Look for the virtual IP on the other edge hosts
      ansible.builtin.shell: |
        for _ in $(seq 20); do
          if [ -n "$(ip -4 address show to {{ topology_vip }})" ]; then echo held; break; fi
          sleep 0.1
        done
      changed_when: false
      delegate_to: "{{ item }}"
      loop: "{{ groups['edge'] | difference([inventory_hostname]) | sort }}"
      register: __haproxy_holders

    - name: Stop if none has it
      ansible.builtin.fail:
        msg: No other edge host took the virtual IP {{ topology_vip }}. Check keepalived on them.
      when: __haproxy_holders.results | selectattr('stdout') | length == 0
