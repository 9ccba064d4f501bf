---
# With `throttle`, the other hosts would also restart after a failure. A wrong password or AS number only shows in the
# sessions.
- name: Restart BIRD with the new configuration, on one host at a time
  ansible.builtin.shell: |
    has_session() { case $(birdc -s {{ __edge_bgp_socket }} show protocols 2>&1) in *Established*) ;; *) false; esac; }
    has_session && had_session=yes
    systemctl restart edge-bgp || exit
    [ "$had_session" ] || exit 0
    for _ in $(seq 30); do has_session && exit; sleep 1; done
    echo "{{ item }} has lost its BGP sessions. Correct the inventory or the routers before you run this again." >&2
    exit 1
  changed_when: true
  run_once: true  # noqa: run-once[task]
  delegate_to: "{{ item }}"
  loop: "{{ ansible_play_batch }}"
  loop_control:
    break_when: __edge_bgp_restarted is failed or __edge_bgp_restarted is unreachable
  register: __edge_bgp_restarted
  when: hostvars[item]['__edge_bgp_written'] is changed  # noqa: no-handler

- name: Start and enable BIRD
  freehold.platform.units:
    names: [edge-bgp]
