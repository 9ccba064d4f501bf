---
- name: Verify
  hosts: edge1
  become: true
  gather_facts: false
  module_defaults:
    ansible.builtin.uri:
      url: "https://{{ address }}:{{ topology_ports.node_exporter }}/metrics"
      ca_path: "{{ topology_ca_file }}"
      client_cert: "{{ topology_pki_dir }}/prometheus.crt"
      client_key: "{{ topology_pki_dir }}/prometheus.key"
      return_content: true
  roles:
    - role: topology
  tasks:
    - name: Create the certificate of a Prometheus server
      freehold.platform.certificate:
        name: prometheus
        names: ["{{ topology_prometheus_name }}"]

    - name: Create the certificate of another client
      freehold.platform.certificate:
        name: verify

    - name: Check the metrics of disks and addresses
      ansible.builtin.uri:
      register: node_exporter_figures
      failed_when: >-
        'node_filesystem_avail_bytes{' not in node_exporter_figures.content
        or ('address="' ~ address ~ '"') not in node_exporter_figures.content

    - name: Check the metrics of the host's own CPUs, memory and units
      ansible.builtin.uri:
      register: node_exporter_own
      retries: 30
      delay: 2
      vars:
        limit: >-
          {{ (node_exporter_own.content | default('')).splitlines() | select('match', 'host_memory_limit_bytes ')
             | map('split') | map('last') | first | default('0') }}
      until: >-
        'host_cpu_seconds_total{mode="user"}' in node_exporter_own.content
        and 'unit_cpu_seconds_total{mode="user",unit="ssh.service"}' in node_exporter_own.content
        and 'unit_memory_bytes{unit="prometheus-node-exporter.service"}' in node_exporter_own.content
        and 'unit_io_bytes_total{direction="written",unit="systemd-journald.service"}' in node_exporter_own.content
        and limit | float | int == memory_mb * 1048576

    - name: Check that the expiry of all certificates is reported
      ansible.builtin.uri:
      register: node_exporter_certificates
      retries: 30
      delay: 2
      vars:
        ends: >-
          {{ (node_exporter_certificates.content | default('')).splitlines()
             | select('match', 'host_certificate_not_after_timestamp_seconds.+"(ca|node_exporter|verify)"')
             | map('split') | map('last') | map('float') | select('gt', now().timestamp()) }}
      until: ends | length == 3

    - name: Check the certificates that the host's ports present
      ansible.builtin.systemd_service:
        name: host-certificates
        state: started

    - name: Check that the expiry of the exporter's certificate on its port is reported
      ansible.builtin.uri:
      register: node_exporter_served
      vars:
        ends: >-
          {{ node_exporter_served.content.splitlines()
             | select('match', 'host_certificate_(served_)?not_after_timestamp_seconds.+"node_exporter"')
             | map('split') | map('last') | unique }}
        served: host_certificate_served_not_after_timestamp_seconds{certificate="node_exporter",port="9100"}
      failed_when: ends | length != 1 or served not in node_exporter_served.content

    - name: Check that there are no metrics of a clock that the host may not set
      ansible.builtin.assert:
        that: "'host_clock_' not in node_exporter_certificates.content"

    - name: Start two chrony servers that do not change the clock
      ansible.builtin.shell: |
        set -e
        install -d -o _chrony -g _chrony -m 0700 /run/chrony
        printf '%s\n' 'local stratum 3' 'port 11123' 'allow 127.0.0.1' 'cmdport 0' 'bindcmdaddress /' \
          'pidfile /run/server.pid' > /run/server
        printf '%s\n' 'server 127.0.0.1 port 11123 iburst minpoll -4 maxpoll -4' 'port 0' 'cmdport 0' > /run/client
        systemd-run --quiet --unit=verify-server --property=Type=forking chronyd -x -f /run/server
        systemd-run --quiet --unit=verify-client --property=Type=forking chronyd -x -f /run/client
        chronyc -h /run/chrony/chronyd.sock waitsync 20 0 0 1
        systemctl restart host-figures
      changed_when: true

    - name: Check the metrics of the clock
      ansible.builtin.uri:
      register: node_exporter_clock
      retries: 30
      delay: 2
      vars:
        offsets: >-
          {{ (node_exporter_clock.content | default('')).splitlines() | select('match', 'host_clock_offset_seconds ')
             | map('split') | map('last') | map('float') | map('abs') }}
      until: >-
        'host_clock_synchronised 1' in node_exporter_clock.content and offsets | select('lt', 0.05) | length == 1

    - name: Stop both chrony servers
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: stopped
      loop: [verify-client, verify-server]

    - name: Restart the program that writes the metrics
      ansible.builtin.systemd_service:
        name: host-figures
        state: restarted

    - name: Check that the metrics of the clock are gone
      ansible.builtin.uri:
      register: node_exporter_no_clock
      retries: 30
      delay: 2
      until: "'host_clock_' not in node_exporter_no_clock.content"

    - name: Check that another certificate of the CA is refused
      ansible.builtin.uri:
        client_cert: "{{ topology_pki_dir }}/verify.crt"
        client_key: "{{ topology_pki_dir }}/verify.key"
      register: node_exporter_other
      failed_when: node_exporter_other.status != -1 or 'No such file' in node_exporter_other.msg

    - name: Check that clients without a certificate are refused
      ansible.builtin.uri:
        client_cert: "{{ omit }}"
        client_key: "{{ omit }}"
      register: node_exporter_stranger
      failed_when: node_exporter_stranger.status != -1
