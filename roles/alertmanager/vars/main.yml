---
__alertmanager_packages: [prometheus-alertmanager]
__alertmanager_web_file: /etc/prometheus/alertmanager-web.yml
__alertmanager_cluster_file: /etc/prometheus/alertmanager-cluster.yml
__alertmanager_address: "{{ topology_addresses[inventory_hostname] }}"
# All Alertmanagers have this name in their certificates.
__alertmanager_name: "alertmanager.{{ topology_domain }}"
__alertmanager_severities: [critical, warning]
__alertmanager_duration: '^([0-9]+(ms|[smhdwy]))+$'
__alertmanager_peers: >-
  {{ groups['alertmanager'] | default([]) | difference([inventory_hostname]) | sort | map('extract', topology_addresses)
     | map('regex_replace', '$', ':' ~ topology_ports.alertmanager_cluster) }}

__alertmanager_files:
  - {src: web.yml.j2, dest: "{{ __alertmanager_web_file }}", group: prometheus, mode: "0640"}
  - {src: cluster.yml.j2, dest: "{{ __alertmanager_cluster_file }}", group: prometheus, mode: "0640"}
  - {src: default.j2, dest: /etc/default/prometheus-alertmanager}
  - {src: restart.conf.j2, dest: /etc/systemd/system/prometheus-alertmanager.service.d/restart.conf}
  # Addresses of webhooks may contain tokens, and those of chats always do.
  - src: alertmanager.yml.j2
    dest: /etc/prometheus/alertmanager.yml
    group: prometheus
    mode: "0640"
    validate: amtool check-config %s
    secret: true
# Alertmanager reloads these files without a restart.
__alertmanager_reloaded: [/etc/prometheus/alertmanager.yml, "{{ __alertmanager_web_file }}"]

__alertmanager_receiver_names: "{{ alertmanager_receivers | map(attribute='name') }}"
__alertmanager_unknown_severities: >-
  {{ alertmanager_receivers | map(attribute='severities') | flatten | difference(__alertmanager_severities) | sort }}
__alertmanager_mails: "{{ alertmanager_receivers | selectattr('email_to', 'defined') | selectattr('email_to') }}"
__alertmanager_posts: "{{ alertmanager_receivers | selectattr('webhook_url', 'defined') | selectattr('webhook_url') }}"
__alertmanager_chats: "{{ alertmanager_receivers | selectattr('chat_url', 'defined') | selectattr('chat_url') }}"
__alertmanager_ways: >-
  {{ (__alertmanager_mails + __alertmanager_posts + __alertmanager_chats) | map(attribute='name') }}
__alertmanager_urls: >-
  {{ __alertmanager_posts | map(attribute='webhook_url') | list
     + __alertmanager_chats | map(attribute='chat_url') | list
     + [alertmanager_dead_mans_switch_url] | select | list }}
__alertmanager_durations: "{{ [alertmanager_group_wait, alertmanager_group_interval, alertmanager_repeat_interval] }}"
__alertmanager_rules:
  - that: __alertmanager_receiver_names | unique | length == __alertmanager_receiver_names | length
    msg: "alertmanager_receivers: names must be unique (they are {{ __alertmanager_receiver_names | join(', ') }})."
  - that: __alertmanager_receiver_names | select('in', ['nobody', 'dead-mans-switch']) | length == 0
    msg: "alertmanager_receivers: the names nobody and dead-mans-switch are reserved. Choose another name."
  - that: __alertmanager_unknown_severities | length == 0
    msg: >-
      alertmanager_receivers: severities must be {{ __alertmanager_severities | join(' or ') }}
      (not {{ __alertmanager_unknown_severities | join(', ') }}).
  - that: __alertmanager_ways | sort == __alertmanager_receiver_names | sort
    msg: >-
      alertmanager_receivers: each receiver must have exactly one of webhook_url, chat_url and email_to. Check
      {{ __alertmanager_receiver_names | join(', ') }}.
  - that: __alertmanager_urls | reject('match', '^https?://[^/]+') | length == 0
    msg: >-
      alertmanager_receivers, alertmanager_dead_mans_switch_url: each URL must begin with https:// or http:// and name a
      host.
  - that: >-
      __alertmanager_mails | length == 0
      or (alertmanager_smtp_host is match('^[^:]+:[0-9]+$') and alertmanager_smtp_from is search('@'))
    msg: >-
      alertmanager_smtp_host must be a mail server with its port (it is '{{ alertmanager_smtp_host }}') and
      alertmanager_smtp_from an email address (it is '{{ alertmanager_smtp_from }}'), because these receivers get mail:
      {{ __alertmanager_mails | map(attribute='name') | join(', ') }}.
  - that: alertmanager_smtp_user == '' or alertmanager_smtp_password | length > 0
    msg: >-
      alertmanager_smtp_password is empty, but alertmanager_smtp_user is {{ alertmanager_smtp_user }}. Set the password
      in inventories/NAME/group_vars/all/vault.yml.
  - that: __alertmanager_durations | reject('match', __alertmanager_duration) | length == 0
    msg: >-
      alertmanager_group_wait, alertmanager_group_interval and alertmanager_repeat_interval must be durations such as
      30s or 4h (not {{ __alertmanager_durations | reject('match', __alertmanager_duration) | join(', ') }}).
