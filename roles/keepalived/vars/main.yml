---
__keepalived_units: [haproxy-answers, keepalived]
__keepalived_moves_elastic_ip: "{{ keepalived_second_address | length > 0 and topology_vip | length > 0 }}"
__keepalived_packages: "{{ ['keepalived'] + (['python3-boto3'] if __keepalived_moves_elastic_ip else []) }}"
__keepalived_check: /usr/local/lib/freehold/haproxy-answers
__keepalived_silent: /run/haproxy-silent
__keepalived_majority_file: /usr/local/lib/freehold/majority.py
__keepalived_majority: /usr/bin/python3 -I -S {{ __keepalived_majority_file }}
__keepalived_voters_file: /etc/freehold/voters.json
# The roles edge_dns and edge_bgp read this file too.
__keepalived_cut_off: /run/edge-cut-off
__keepalived_may_claim: "{{ __keepalived_majority }} now {{ __keepalived_voters_file }}"
__keepalived_claim: /usr/local/lib/freehold/claim
__keepalived_claim_settings: /etc/freehold/claim-address
__keepalived_claim_metric: /var/lib/prometheus/node-exporter/floating-ip.prom
# A user's own program would take the option for an address.
__keepalived_claim_check: "{{ '--check' if keepalived_claim == 'hetzner' else '' }}"
__keepalived_token_check: >-
  sh -c 'set -a; . "$0"; exec {{ __keepalived_claim }} {{ __keepalived_claim_check }} {{ topology_vip }}' %s
__keepalived_follower: /usr/local/lib/freehold/elastic_ip.py
__keepalived_follower_metric: /var/lib/prometheus/node-exporter/elastic-ip.prom
__keepalived_peers: >-
  {{ groups['edge'] | difference([inventory_hostname]) | sort | map('extract', topology_addresses) }}
# If no host has the virtual IP, the first host of the group takes it.
__keepalived_priority: "{{ 200 - 10 * groups['edge'].index(inventory_hostname) }}"

# A load balancer and plain DNS records do not ask an edge host whether it is cut off.
__keepalived_votes: "{{ (topology_vip ~ topology_dns_zone ~ topology_bgp_address) | length > 0 }}"
# The firewalls open both ports to edge hosts anyway. Users cannot flood the one of the voters.
__keepalived_vote:
  own: "{{ topology_addresses[inventory_hostname] }}"
  voters: "{{ (keepalived_voters if __keepalived_votes else []) | unique | sort | map('extract', topology_addresses) }}"
  voter_port: "{{ topology_ports.storage | default(9443) | int }}"
  edges: "{{ groups['edge'] | sort | map('extract', topology_addresses) }}"
  edge_port: "{{ topology_ports.http | int }}"
  vip: "{{ topology_vip }}"
  round_seconds: "{{ keepalived_advert_seconds | float / 2 }}"

# The voters come first: if a firewall hides them, keepalived's configuration must stay as it is.
__keepalived_majority_files:
  - {agent: edge.majority, dest: "{{ __keepalived_majority_file }}"}
  - {src: voters.json.j2, dest: "{{ __keepalived_voters_file }}", validate: "{{ __keepalived_majority }} check %s"}
  - {src: edge-majority.service.j2, dest: /etc/systemd/system/edge-majority.service}
__keepalived_files:
  - {copy: haproxy-answers, dest: "{{ __keepalived_check }}", mode: "0755"}
  - {src: haproxy-answers.service.j2, dest: /etc/systemd/system/haproxy-answers.service}
  - {src: priority.conf.j2, dest: /etc/systemd/system/keepalived.service.d/priority.conf}
  - {src: restart.conf.j2, dest: /etc/systemd/system/keepalived.service.d/restart.conf}
__keepalived_vip_files:
  - src: keepalived.conf.j2
    dest: /etc/keepalived/keepalived.conf
    mode: "0640"
    validate: keepalived --config-test -f %s
# Otherwise systemd-networkd removes the virtual IP whenever it starts, such as in an update. It reads this file then.
__keepalived_networkd_files:
  - dest: /etc/systemd/network/{{ __keepalived_network.network_file }}.d/freehold.conf
    content: "[Network]\nKeepConfiguration=static\n"
__keepalived_follower_files:
  - {agent: edge.elastic_ip, dest: "{{ __keepalived_follower }}"}
  - {src: elastic-ip.service.j2, dest: /etc/systemd/system/elastic-ip.service}
__keepalived_claim_files:
  - {copy: claim-address, dest: /usr/local/lib/freehold/claim-address, mode: "0755"}
  - >-
    {{ ({'agent': 'hetzner.floating_ip'} if keepalived_claim == 'hetzner' else {'copy': keepalived_claim})
       | combine({'dest': __keepalived_claim, 'mode': '0755'}) }}
  - dest: "{{ __keepalived_claim_settings }}"
    content: "CLAIM_TOKEN={{ keepalived_claim_token | quote }}\n"
    mode: "0600"
    secret: true
    validate: "{{ __keepalived_token_check if __keepalived_claim_check else '' }}"
  - {src: claim-address.service.j2, dest: /etc/systemd/system/claim-address.service}
# keepalived and its checks do not use these two programs.
__keepalived_reconfigured: >-
  {{ not ansible_check_mode
     and __keepalived_written.changed_files | difference([__keepalived_claim, __keepalived_follower]) | length > 0 }}

__keepalived_rules:
  - that: groups['edge'] | default([]) | length > 0
    msg: "groups: edge has no host. The virtual IP needs one, and two to survive the loss of a host."
  - that: >-
      topology_vip is match('\d+\.\d+\.\d+\.\d+$') or topology_vip == '' and topology_url is match('https://[^/:]')
    msg: >-
      topology_vip must be a free IPv4 address of the edge network, {{ topology_tier_networks.edge | join(', ') }} (it
      is '{{ topology_vip }}'). If users reach the edge hosts by DNS instead, leave it empty and set topology_url.
  - that: >-
      keepalived_claim | length > 0 or topology_vip is not match('\d+\.\d+\.\d+\.\d+$') or topology_vip is
      freehold.platform.in_any_network(topology_tier_networks.edge)
    msg: >-
      topology_vip must be in the edge network, {{ topology_tier_networks.edge | join(', ') }} (it is
      {{ topology_vip }}). Choose a free address there, or correct topology_tier_networks.edge. If it is a floating
      address of your provider, set keepalived_claim.
  - that: keepalived_claim in ['', 'hetzner'] or keepalived_claim is file
    msg: >-
      keepalived_claim must be hetzner, or a program on the controller ({{ keepalived_claim }} is not a file).
  - that: keepalived_claim == '' or topology_vip | length > 0
    msg: keepalived_claim needs the provider's floating address in topology_vip, which is empty.
  - that: topology_vip not in topology_addresses.values()
    msg: >-
      topology_vip must be an address that no host has ({{ topology_vip }} is that of {{ topology_addresses | dict2items
      | selectattr('value', 'eq', topology_vip) | map(attribute='key') | join(', ') }}).
  - that: keepalived_voters | difference(groups['data'] | default([])) | length == 0
    msg: >-
      keepalived_voters must name data hosts (it has
      {{ keepalived_voters | difference(groups['data'] | default([])) | sort | join(', ') }}).
  - that: keepalived_router_id >= 1 and keepalived_router_id <= 255
    msg: "keepalived_router_id must be between 1 and 255 (it is {{ keepalived_router_id }})."
  - that: keepalived_advert_seconds >= 0.1 and keepalived_advert_seconds <= 5
    msg: >-
      keepalived_advert_seconds must be between 0.1 and 5 (it is {{ keepalived_advert_seconds }}). With less, a busy
      host loses the virtual IP without a reason. With more, users wait for over 15 seconds after a failure. 0.3 is
      usual.
