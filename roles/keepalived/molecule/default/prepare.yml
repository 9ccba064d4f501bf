---
- name: Prepare
  hosts: edge
  become: true
  gather_facts: false
  pre_tasks:
    - name: Make folders unreadable for other users, as a strict umask does
      ansible.builtin.file:
        path: "{{ item }}"
        state: directory
        mode: "0700"
      loop: [/etc/freehold, /usr/local/lib/freehold, /etc/haproxy/problems]

    - name: Let systemd-networkd configure the interface, as on the servers of a cloud
      ansible.builtin.shell: |
        set -e -o pipefail
        ip -4 -oneline address show to {{ address }} | (read -r _ name _ own _ && printf \
          '[Match]\nName=%s\n[Network]\nAddress=%s\nGateway=%s\nIPv6AcceptRA=no\n' "$name" "$own" \
          "$(ip route show default | cut -d ' ' -f 3)") > /etc/systemd/network/10-cloud.network
        systemctl unmask systemd-networkd systemd-networkd.socket
        systemctl start systemd-networkd
      args:
        executable: /bin/bash
      changed_when: true
  roles:
    - role: pki
    - role: haproxy
