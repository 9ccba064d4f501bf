---
# Checks whether hosts are ready for site.yml: the system, the size that the inventory says, the clock, the package
# sources, other programs on the platform's ports, and the connections between the hosts and to the receivers of alerts.
# It reports all problems of all hosts at once, with their solutions. Run it before you install the platform on existing
# servers, and again when something about them has changed. It changes nothing and does not disturb a running platform.
# validate.yml checks the inventory itself.
- name: Check the hosts
  hosts: all
  become: true
  gather_facts: false
  vars_files: [../roles/base/vars/main.yml]
  vars:
    # These may use the platform's ports on a host where the platform is installed. On other hosts nothing may.
    # The port of edge-canary.socket belongs to systemd, and during a canary also to the service.
    __preflight_own_units: >-
      ^({{ (topology_components.stop_order | flatten + ['systemd', 'edge-canary.service']) | join('|')
           | replace('.', '[.]') | replace('*', '.*') }})$
    # Volumes on AWS always have the size that was requested, and site.yml mounts them.
    __preflight_volumes: >-
      {{ ([{'size_mb': disk_mb, 'paths': ['/var/lib']}] if disk_mb is defined else [])
         + (fleet_volumes | default([]) if fleet_provider | default('') != 'aws' else []) }}
    __preflight_loopback_ports: >-
      {%- set stores = topology_stores | selectattr('hosts', 'contains', inventory_hostname) -%}
      {%- set services = topology_host_services | selectattr('hosts', 'in', group_names) -%}
      {{ (stores + services) | map('dict2items') | flatten
          | selectattr('key', 'in', ['port', 'health_port', 'metrics_port'])
          | map(attribute='value') | map('int') | unique }}
    __preflight_small_disks: >-
      {%- set found = [] -%}
      {%- for volume, path in __preflight_volumes | subelements('paths') -%}
      {%- set has = __preflight.survey.disks[path]['total_mb' if __preflight.survey.managed else 'free_mb'] -%}
      {%- if has < volume.size_mb | int * 9 // 10 -%}
      {%- set _ = found.append(path ~ ' has ' ~ has ~ ' of ' ~ volume.size_mb ~ ' MB') -%}
      {%- endif -%}
      {%- endfor -%}
      {{ found }}
    __preflight_strangers: >-
      {{ __preflight.survey.listeners if not __preflight.survey.managed
         else __preflight.survey.listeners | rejectattr('by', 'match', __preflight_own_units) }}
    __preflight_ways_in: >-
      {{ [topology_controller_networks, topology_jump_hosts | map('extract', topology_addresses)] | flatten }}
    # The firewalls of a running platform admit a new server only when site.yml has run.
    __preflight_blocked: >-
      {%- set found = [] -%}
      {%- for one in __preflight.survey.blocked if __preflight.survey.managed
         or not ((hostvars[one.host].__preflight | default({})).survey | default({})).managed | default(false) -%}
      {%- set _ = found.append(one) -%}
      {%- endfor -%}
      {{ found }}
    # Where the platform runs already, keepalived takes these packets without an answer. On AWS, aws.yml allows them,
    # but a security group may drop the answer, which is ICMP.
    __preflight_vrrp_lost: >-
      {%- set found = [] -%}
      {%- for host, why in __preflight.survey.vrrp.items()
         if why and topology_vip and fleet_provider | default('') != 'aws' -%}
      {%- if not ((hostvars[host].__preflight | default({})).survey | default({})).managed | default(true) -%}
      {%- set _ = found.append(host ~ ' (' ~ topology_addresses[host] ~ ', ' ~ why ~ ')') -%}
      {%- endif -%}
      {%- endfor -%}
      {{ found }}
    __preflight_foreign_archives: >-
      {{ topology_services | selectattr('hosts', 'in', group_names) | map(attribute='archive') | select | unique
         | select('freehold.platform.foreign_to', __base_architecture) }}
    __preflight_alert_servers: >-
      {{ alertmanager_receivers | default([]) | freehold.platform.alert_servers(
           alertmanager_smtp_host | default(''), alertmanager_dead_mans_switch_url | default(''))
         if 'alertmanager' in group_names else [] }}
    __preflight_no_alerts: >-
      Alerts from {{ inventory_hostname }} would not arrive: it cannot connect to
      {{ __preflight.survey.unreached | join(', ') }}. Many providers block outgoing mail on the ports 25 and 465: use
      port 587 in alertmanager_smtp_host, or ask the provider to open the port. Otherwise, correct or remove the address
      in alertmanager_receivers or alertmanager_dead_mans_switch_url.
    __preflight_slow: "{{ __preflight.survey | freehold.platform.slow_parts(inventory_hostname) }}"
    __preflight_large_packets: >-
      {%- set surveys = {} -%}
      {%- for host in __preflight.survey.links -%}
      {%- set _ = surveys.update({host: (hostvars[host].__preflight | default({})).survey | default({})}) -%}
      {%- endfor -%}
      {{ __preflight.survey | freehold.platform.large_packet_problem(inventory_hostname, surveys) }}
    __preflight_login: "{{ __preflight.survey.login }}"
    __preflight_resolvers: "{{ topology_resolvers | select('match', '^[0-9.]+$') | reject('match', '^127[.]') }}"
    __preflight_reached:
      - that: __preflight.survey.reached
        msg: >-
          {{ inventory_hostname }} could not be checked: {{ __preflight.survey.why }} Ansible connects to
          {{ ansible_host | default(inventory_hostname) }} as {{ ansible_user | default('the user that runs it') }} and
          becomes root with sudo. Correct ansible_host, ansible_port, ansible_user or its key in the inventory, or the
          user's sudo rights on the host. If its host key is unknown, log in once with ssh. If you have replaced the
          server, first run `ssh-keygen -R {{ ansible_host | default(inventory_hostname) }}`.
    __preflight_fits:
      - that: __preflight.survey.init == 'systemd'
        msg: >-
          {{ inventory_hostname }}: the first process must be systemd (it is {{ __preflight.survey.init }}), which
          starts all services. Boot the host with systemd.
      - that: __preflight.survey.nftables == ''
        msg: >-
          {{ inventory_hostname }}: the kernel does not accept nftables rules ({{ __preflight.survey.nftables }}). The
          firewall needs them. Boot Debian's own kernel; if the host is a container, give it CAP_NET_ADMIN.
      - that: __preflight.survey.cgroup2 or 'app' not in group_names
        msg: >-
          {{ inventory_hostname }}: containers need cgroup version 2 alone in /sys/fs/cgroup. Remove
          systemd.unified_cgroup_hierarchy=0 from the kernel's command line.
      - that: __preflight_foreign_archives | length == 0
        msg: >-
          {{ inventory_hostname }} is {{ __base_architecture }}, but these images are built for another architecture:
          {{ __preflight_foreign_archives | join(', ') }}. Build them for {{ __base_architecture }}.
          {{ topology_application.architecture_advice | default('') }}
      - that: address in __preflight.survey.addresses
        msg: >-
          address of {{ inventory_hostname }} is {{ address }}, but the host has
          {{ __preflight.survey.addresses | join(', ') }}. Correct the inventory, or give the host the address.
      - that: cpus is not defined or cpus | float <= __preflight.survey.cpus
        msg: >-
          cpus of {{ inventory_hostname }} is {{ cpus }}, but the host has {{ __preflight.survey.cpus }}. Lower cpus, or
          give the host more.
      - that: __preflight.survey.managed or __preflight.survey.memory_available_mb >= memory_mb | int * 7 // 10
        msg: >-
          memory_mb of {{ inventory_hostname }} is {{ memory_mb }}, but only
          {{ __preflight.survey.memory_available_mb }} MB are free. Stop the programs that use the rest, or lower
          memory_mb to what the platform may use.
      - that: __preflight_small_disks | length == 0
        msg: >-
          {{ inventory_hostname }}: {{ __preflight_small_disks | join(', ') }}. Give the host a larger disk, or lower
          disk_mb.
      - that: __preflight.survey.clock == ''
        msg: >-
          {{ inventory_hostname }}: the clock is not reliable, {{ __preflight.survey.clock }}. Allow outgoing UDP port
          123, or set base_ntp_servers to servers that the host can reach.
      - that: __preflight_strangers | length == 0
        msg: >-
          {{ inventory_hostname }}: the platform needs ports that other programs use (topology_access): port
          {{ __preflight_strangers | map('dict2items') | map('map', attribute='value') | map('join', ' by ')
          | join(', port ') }}. Stop these programs, or remove their packages.
      - that: __preflight_blocked | length == 0
        msg: >-
          {%- for peer in __preflight_blocked | groupby('host') %}
          {{ inventory_hostname }} cannot reach {{ peer[0] }} ({{ peer[1][0].address }}) on port
          {{ peer[1] | map(attribute='port') | join(', ') }}:
          {{ peer[1] | map(attribute='why') | unique | join(', ') }}.
          {%- endfor %}
          Open these ports in the firewall between the hosts, or correct `address` in the inventory.
      - that: __preflight_vrrp_lost | length == 0
        msg: >-
          {{ inventory_hostname }}: packets of keepalived (VRRP, IP protocol 112) do not reach
          {{ __preflight_vrrp_lost | join(', ') }}. Allow the protocol between the edge hosts in your provider's
          firewall, and ICMP, by which they answer this check. If that is not possible, let users reach the edge by DNS
          (docs/reference/edge.md).
      - that: __preflight.survey.packages == ''
        msg: >-
          {{ inventory_hostname }}: the package sources do not work: {{ __preflight.survey.packages }}. Correct
          /etc/apt, or let the host reach them.
      - that: >-
          __preflight_login == {} or topology_ssh_from_anywhere | bool
          or __preflight_login.address is freehold.platform.in_any_network(__preflight_ways_in)
        msg: >-
          {{ inventory_hostname }}: Ansible connects from {{ __preflight_login.address }}, but the firewall will allow
          SSH only from {{ __preflight_ways_in | join(', ') }}. Add the address to topology_controller_networks, or set
          topology_ssh_from_anywhere to true. If you jump through a host of this inventory, name it in
          topology_jump_hosts instead.
      # An outage of a mail server must not stop a recovery, or the work on a running platform. These get a warning.
      - that: __preflight.survey.unreached | length == 0 or __preflight.survey.managed
          or recover | default(false) | bool
        msg: "{{ __preflight_no_alerts }}"
      - that: "'app' not in group_names or __preflight_resolvers | length > 0"
        msg: >-
          {{ inventory_hostname }}: containers cannot reach its name servers ({{ topology_resolvers | join(', ') }}).
          Set topology_resolvers to the servers behind these: {{ __preflight.survey.resolvers | to_json }}.
  tasks:
    - name: Load the defaults that all roles share
      ansible.builtin.import_role:
        name: topology
        rolespec_validate: false

    - name: Inspect the host and its connections
      freehold.platform.host_survey:
        access: "{{ topology_all_access }}"
        addresses: "{{ topology_addresses }}"
        tiers: "{{ topology_tiers }}"
        loopback_ports: "{{ __preflight_loopback_ports }}"
        paths: "{{ __preflight_volumes | map(attribute='paths') | flatten }}"
        ntp_servers: "{{ base_ntp_servers | default([]) + ['2.debian.pool.ntp.org'] }}"
        servers: "{{ __preflight_alert_servers }}"
        suite: trixie
        mark: "{{ topology_ca_file }}"
        ssh_ports: ["{{ topology_ssh_ports[inventory_hostname] }}"]
      register: __preflight

    - name: Report all problems
      freehold.platform.preflight:
        rules: "{{ __preflight_reached if not __preflight.survey.reached else __base_rules + __preflight_fits }}"
        warnings:
          - that: __preflight.survey.unreached | length == 0
            msg: "{{ __preflight_no_alerts }}"
          - that: not __preflight_large_packets
            msg: "{{ __preflight_large_packets }}"
          - that: __preflight_slow | length == 0
            msg: "{{ __preflight_slow | join(' ') }}"

    - name: Check that no other machine has the virtual IP
      ansible.builtin.include_role:
        name: keepalived
        tasks_from: network.yml
      when: "'edge' in group_names"
