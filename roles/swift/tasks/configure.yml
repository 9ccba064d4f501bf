---
- name: Create the certificate for Swift's gateway
  freehold.platform.certificate:
    name: swift
    group: swift
    names: "{{ __swift_ports | map('regex_replace', '$', '.swift.' ~ topology_domain) }}"
    reload: [systemctl, try-reload-or-restart, swift-gateway]
  notify: Reload Swift's gateway
  tags: [certificates]

- name: Configure Swift's gateway
  freehold.platform.config_files:
    files:
      - {src: gateway.service.j2, dest: /etc/systemd/system/swift-gateway.service}
      - {src: guard.nft.j2, dest: /etc/swift/guard.nft}
      - {src: gateway.cfg.j2, dest: /etc/swift/gateway.cfg, validate: haproxy -c -f %s}
  notify: Reload Swift's gateway

- name: Configure Swift
  freehold.platform.config_files:
    files:
      - {agent: swift.node, dest: "{{ __swift_program }}", mode: "0755"}
      - {copy: swift.conf, dest: /etc/swift/swift.conf}
      - {copy: internal.conf, dest: /etc/swift/internal.conf}
      - {src: swift.service.j2, dest: /etc/systemd/system/swift.service}
      - {content: "{{ __swift_node | to_nice_json }}\n", dest: /etc/swift/node.json}
      - {src: rsyncd.conf.j2, dest: /etc/swift/rsyncd.conf}
      - {src: server.conf.j2, dest: /etc/swift/account.conf, vars: {kind: account}}
      - {src: server.conf.j2, dest: /etc/swift/container.conf, vars: {kind: container}}
      - {src: server.conf.j2, dest: /etc/swift/object.conf, vars: {kind: object}}
      - {src: proxy.conf.j2, dest: /etc/swift/proxy.conf, group: swift, mode: "0640", secret: true}
      - {link: /var/cache/swift/metrics, dest: /var/lib/prometheus/node-exporter/swift.prom}
  register: __swift_written
  notify: Restart Swift
