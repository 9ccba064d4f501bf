---
- name: Verify
  hosts: edge1
  become: true
  gather_facts: false
  roles:
    - role: topology
  tasks:
    - name: Check that the certificate is valid for servers and clients, with each of its names
      ansible.builtin.command: >-
        openssl verify -CAfile {{ topology_ca_file }} {{ item }} {{ topology_pki_dir }}/verify.crt
      changed_when: false
      loop:
        - -purpose sslserver -verify_hostname verify.freehold.internal
        - -purpose sslserver -verify_ip {{ address }}
        - -purpose sslclient -verify_hostname {{ inventory_hostname }}

    - name: Check that only root can read the key
      ansible.builtin.command: "runuser -u nobody -- cat {{ topology_pki_dir }}/verify.key"
      changed_when: false
      register: pki_read
      failed_when: pki_read.rc == 0

    - name: Read the fingerprint
      ansible.builtin.command: "openssl x509 -noout -fingerprint -in {{ topology_pki_dir }}/verify.crt"
      changed_when: false
      register: pki_before

    - name: Replace it by certificates that are valid for a minute, with a new one every five seconds
      freehold.platform.certificate:
        name: verify
        names: [verify.freehold.internal]
        reload: [touch, /run/verify-reloaded]
      vars:
        topology_certificate_days: "{{ 60 / 86400 }}"
        topology_certificate_renew_days: "{{ 55 / 86400 }}"
      register: pki_renewed
      failed_when: pki_renewed is not changed or 'periods' not in pki_renewed.reason

    - name: Check that the host installs the next certificate by itself, and that it is valid
      ansible.builtin.shell: |
        set -eu
        cd {{ topology_pki_dir }}
        rm -f /run/verify-reloaded
        key=$(cat verify.key)
        sleep 5
        systemctl is-active renew-certificates.timer
        systemctl start renew-certificates.service
        test "$key" != "$(cat verify.key)"
        test -e /run/verify-reloaded
        test "$(openssl pkey -pubout -in verify.key)" = "$(openssl x509 -noout -pubkey -in verify.crt)"
        openssl verify -CAfile ca.crt -verify_hostname verify.freehold.internal verify.crt
      changed_when: true

    - name: Return to the usual periods
      freehold.platform.certificate:
        name: verify
        names: [verify.freehold.internal]

    - name: Read the fingerprint again
      ansible.builtin.command: "openssl x509 -noout -fingerprint -in {{ topology_pki_dir }}/verify.crt"
      changed_when: false
      register: pki_after
      failed_when: pki_after.stdout == pki_before.stdout

    - name: Check that the new certificate is not renewed
      freehold.platform.certificate:
        name: verify
        names: [verify.freehold.internal]
      register: pki_again
      failed_when: pki_again is changed

    - name: Remove the package lists of apt, as on a new server
      ansible.builtin.shell: rm -r /var/lib/apt/lists/* && touch /var/lib/apt/lists && dpkg --purge ed
      changed_when: true

    # With FREEHOLD_FULL, the locks are held longer than Ansible's apt module waits by itself.
    - name: Hold the locks of apt, as a cloud image does at its first boot
      ansible.builtin.command:
        argv: [systemd-run, --collect, --unit=hold-apt, python3, -c, "{{ pki_hold }}", "{{ pki_hold_seconds }}"]
      changed_when: true
      vars:
        pki_hold_seconds: "{{ 75 if lookup('ansible.builtin.env', 'FREEHOLD_FULL') else 5 }}"
        pki_hold: |
          import fcntl, sys, time
          files = [open(f"/var/lib/{name}", "w") for name in ("apt/lists/lock", "dpkg/lock-frontend")]
          for file in files:
              fcntl.lockf(file, fcntl.LOCK_EX)
          time.sleep(int(sys.argv[1]))

    - name: Check that a package can be installed anyway
      freehold.platform.packages:
        names: [ed]
      register: pki_package
      failed_when: pki_package is failed or pki_package is not changed

    - name: Create a folder for an incomplete CA
      ansible.builtin.tempfile:
        state: directory
      delegate_to: localhost
      become: false
      register: pki_folder

    - name: Write a CA certificate without its key
      ansible.builtin.copy:
        content: x
        dest: "{{ pki_folder.path }}/ca.crt"
        mode: "0600"
      delegate_to: localhost
      become: false

    - name: Check that the incomplete CA is refused, not replaced
      freehold.platform.certificate_authority:
        directory: "{{ pki_folder.path }}"
        common_name: other
        days: 1
      delegate_to: localhost
      become: false
      register: pki_half
      failed_when: pki_half is not failed or 'ca.key is missing' not in pki_half.msg
