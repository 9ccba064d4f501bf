---
__waf_packages: [libnginx-mod-http-modsecurity, modsecurity-crs, nginx]
__waf_services: "{{ topology_services | freehold.platform.wafs }}"
__waf_dir: /etc/freehold/waf
__waf_fact: /etc/ansible/facts.d/waf.fact
__waf_audit_pipe: /run/waf-audit
# Rules for PHP, Java and responses are left out: each file costs time for every inspected request.
__waf_rule_files:
  - REQUEST-905-COMMON-EXCEPTIONS
  - REQUEST-913-SCANNER-DETECTION
  - REQUEST-920-PROTOCOL-ENFORCEMENT
  - REQUEST-921-PROTOCOL-ATTACK
  - REQUEST-922-MULTIPART-ATTACK
  - REQUEST-930-APPLICATION-ATTACK-LFI
  - REQUEST-931-APPLICATION-ATTACK-RFI
  - REQUEST-932-APPLICATION-ATTACK-RCE
  - REQUEST-934-APPLICATION-ATTACK-NODEJS
  - REQUEST-941-APPLICATION-ATTACK-XSS
  - REQUEST-942-APPLICATION-ATTACK-SQLI
# The rule set's own list has .com, with which e-mail addresses and domains in a path end.
__waf_private_files: [.backup, .bak, .cfg, .conf, .config, .db, .ini, .key, .old, .pass, .pwd, .rdb, .sql, .swp]
__waf_content_types:
  - application/x-www-form-urlencoded
  - multipart/form-data
  - text/xml
  - application/xml
  - application/soap+xml
  - application/json
  - application/json-patch+json
  - application/merge-patch+json
  - application/vnd.api+json

__waf_files:
  - {src: rules.conf.j2, dest: "{{ __waf_dir }}/rules.conf", validate: "{{ __waf_check }} %s"}
  - {src: nginx.conf.j2, dest: "{{ __waf_dir }}/nginx.conf", validate: "{{ __waf_check }} %s"}
  - {agent: edge.waf_audit, dest: /usr/local/lib/freehold/waf-audit, mode: "0755"}
  - {src: waf-audit.service.j2, dest: /etc/systemd/system/waf-audit.service}
  - {src: waf-audit.socket.j2, dest: /etc/systemd/system/waf-audit.socket}
  - {src: waf.service.j2, dest: /etc/systemd/system/waf.service}
  - {content: "{}\n", dest: "{{ __waf_fact }}"}
__waf_check: /usr/local/lib/freehold/check-waf

__waf_problems: >-
  {{ __waf_services | map('freehold.platform.with_shapes', inventory_dir)
     | map(attribute='problems') | flatten }}
__waf_rules:
  - that: __waf_problems | length == 0
    msg: "services: {{ __waf_problems | join('. ') }}."
  - that: waf_rules_dir is match('(/[A-Za-z0-9._-]+)+/?$')
    msg: "waf_rules_dir must be an absolute path without spaces (it is {{ waf_rules_dir }})."
  - that: waf_workers >= 1 and waf_max_text_bytes >= 1024
    msg: >-
      waf_workers must be at least 1 (it is {{ waf_workers }}), and waf_max_text_bytes at least 1024 (it is
      {{ waf_max_text_bytes }}).
