---
# Pebble plays a public authority on this host, and nothing leaves the lab. PowerDNS plays a DNS provider. It points
# every name at the other edge host, as if that one had the virtual IP.
- name: Keep Debian's own PowerDNS from starting
  freehold.platform.config_files:
    files:
      - {link: /dev/null, dest: /etc/systemd/system/pdns.service}

- name: Install the authority and the name server
  freehold.platform.packages:
    names: [pebble, pdns-backend-sqlite3, sqlite3]

- name: Create the certificate of its API
  freehold.platform.certificate:
    name: pebble

- name: Configure it
  freehold.platform.config_files:
    files:
      - dest: /run/pebble.json
        content: "{{ {'pebble': haproxy_pebble} | to_json }}"
      - dest: /usr/local/share/ca-certificates/verify.crt
        content: "{{ lookup('ansible.builtin.file', topology_state_dir ~ '/pki/ca.crt') }}\n"
      - dest: /run/verify-names/pdns.conf
        content: |
          launch=gsqlite3
          gsqlite3-database=/run/verify-names/zones
          local-address=127.0.0.1:8053
          socket-dir=/run/verify-names
          security-poll-suffix=
          api=yes
          api-key={{ haproxy_api_key }}
          webserver-port=8055
  vars:
    haproxy_pebble:
      listenAddress: 127.0.0.1:14000
      managementListenAddress: 127.0.0.1:15000
      certificate: "{{ topology_pki_dir }}/pebble.crt"
      privateKey: "{{ topology_pki_dir }}/pebble.key"
      httpPort: 80
      tlsPort: 443
      ocspResponderURL: ""

- name: Test the public certificate
  block:
    - name: Start it
      ansible.builtin.shell: |
        set -o errexit
        update-ca-certificates
        echo {{ hostvars.edge2.address }} shop.example.com www.example.com >> /etc/hosts
        sqlite3 /run/verify-names/zones < /usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql
        pdnsutil --config-dir=/run/verify-names create-zone example.com ns.example.com
        pdnsutil --config-dir=/run/verify-names add-record example.com '*' A {{ hostvars.edge2.address }}
        systemd-run --unit=verify-names --collect pdns_server --config-dir=/run/verify-names
        systemd-run --unit=verify-authority --collect --setenv=PEBBLE_VA_NOSLEEP=1 pebble -config /run/pebble.json \
          -dnsserver 127.0.0.1:8053
      changed_when: true

    - name: Ask an authority that does not answer
      ansible.builtin.include_role:
        name: haproxy
      vars:
        haproxy_acme: true
        haproxy_acme_directory: https://localhost:14001/dir
        haproxy_acme_names: [shop.example.com]

    # acme.sh tries for 100 s, and the other edge host may have its turn first.
    - name: Wait until this failed and the agent pauses
      ansible.builtin.command: journalctl --unit=public-certificate --invocation=0
      changed_when: false
      register: haproxy_refused
      until: "'The order failed' in haproxy_refused.stdout"
      retries: 60
      delay: 5

    - name: Let HAProxy have a public certificate
      ansible.builtin.include_role:
        name: haproxy
      vars: &public
        haproxy_acme: true
        haproxy_acme_directory: https://localhost:14000/dir
        haproxy_acme_names: [shop.example.com, www.example.com]

    - name: Check that it arrives, and is renewed without closing a connection
      ansible.builtin.script: files/renewal.py {{ address }} shop.example.com www.example.com
      args:
        executable: python3
      changed_when: true

    - name: Get the checksum of the certificate
      ansible.builtin.command: sha256sum /var/lib/public-certificate/served/site.pem
      changed_when: false
      register: haproxy_ordered

    - name: Wait until the other edge host, which reaches no authority, has the same
      ansible.builtin.command: sha256sum /var/lib/public-certificate/served/site.pem
      delegate_to: edge2
      changed_when: false
      register: haproxy_taken
      until: haproxy_taken.stdout == haproxy_ordered.stdout
      retries: 60
      delay: 1

    - name: Check that clients without such a name get the certificate of the internal CA
      ansible.builtin.uri:
        url: "{{ haproxy_verify_site }}/v2/"
        status_code: 404

    - name: Configure the same again
      ansible.builtin.include_role:
        name: haproxy
      vars: *public

    - name: Check that this changed nothing
      ansible.builtin.assert:
        that: [__haproxy_written is not changed, __haproxy_acme_written is not changed]

    - name: Check that a DNS provider that acme.sh lacks is refused
      when: not lookup('env', 'FREEHOLD_SEQUENCE')
      block:
        - name: Name such a provider
          ansible.builtin.include_role:
            name: haproxy
          vars:
            haproxy_acme: true
            haproxy_acme_directory: https://localhost:14000/dir
            haproxy_acme_names: [example.com]
            haproxy_acme_dns: cloudflare

        - name: Fail if it was accepted
          ansible.builtin.fail:
            msg: accepted
      rescue:
        - name: Check the message
          ansible.builtin.assert:
            that: "'(it is cloudflare)' in ansible_failed_result.msg and ' cf, ' in ansible_failed_result.msg"

    # `make test` has no time for this.
    - name: Let HAProxy have a wildcard certificate
      when: not lookup('env', 'FREEHOLD_SEQUENCE')
      ansible.builtin.include_role:
        name: haproxy
      vars:
        haproxy_acme: true
        haproxy_acme_directory: https://localhost:14000/dir
        haproxy_acme_names: [example.com, "*.example.com"]
        haproxy_acme_dns: PDNS
        haproxy_acme_dns_seconds: 1
        haproxy_acme_dns_settings:
          {PDNS_Url: "http://127.0.0.1:8055", PDNS_ServerId: localhost, PDNS_Token: "{{ haproxy_api_key }}"}

    - name: Check that it arrives and is renewed too
      when: not lookup('env', 'FREEHOLD_SEQUENCE')
      ansible.builtin.script: files/renewal.py {{ address }} any.example.com example.com
      args:
        executable: python3
      changed_when: true
  always:
    - name: Let HAProxy have no public certificate
      ansible.builtin.include_role:
        name: haproxy

    - name: Check that nothing renews it any more  # noqa: command-instead-of-module
      ansible.builtin.command: systemctl is-active public-certificate
      changed_when: false
      register: haproxy_renewal
      failed_when: haproxy_renewal.stdout != 'inactive'

    - name: Stop the authority
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: stopped
      loop: [verify-authority, verify-names]

    - name: Remove its files
      ansible.builtin.shell: |
        rm --recursive --force /run/verify-names /var/lib/public-certificate
        others=$(grep --invert-match example.com /etc/hosts)
        echo "$others" > /etc/hosts
        rm --force /run/pebble.json /usr/local/share/ca-certificates/verify.crt {{ topology_pki_dir }}/pebble.*
        update-ca-certificates --fresh
      changed_when: true
