---
argument_specs:
  main:
    short_description: Alertmanager, which notifies people of alerts, in one cluster over all of its hosts
    description:
      - Every Prometheus sends its alerts to every Alertmanager. The Alertmanagers form a cluster, so that people get
        each message once.
      - Listens at the address of the host, over mTLS. It accepts only the certificates of Prometheus servers and
        Alertmanagers.
    options:
      alertmanager_receivers:
        description: Receivers of alerts. If the list is empty, nobody is notified, and C(freehold status) warns.
        type: list
        elements: dict
        default: []
        options:
          name:
            description: Name of the receiver.
            type: str
            required: true
          severities:
            description: Severities of the alerts that it gets, C(critical), C(warning) or both.
            type: list
            elements: str
            required: true
          webhook_url:
            description: >-
              Address to which alerts are posted as JSON. If it contains a token, keep it in the vault. Set exactly one
              of C(webhook_url), C(chat_url) and C(email_to).
            type: str
          chat_url:
            description: >-
              Incoming webhook of a chat, in Slack's format, which Mattermost accepts too. It is a secret, so keep it in
              the vault.
            type: str
          email_to:
            description: Email address. Needs C(alertmanager_smtp_host).
            type: str
      alertmanager_dead_mans_switch_url:
        description: >-
          Address of an external heartbeat service. Alertmanager posts to it every minute while alerting works. The
          service must alert you when the posts stop.
        type: str
        default: ""
      alertmanager_smtp_host:
        description: >-
          Mail server with its port, such as C(mail.example.com:587). Port 465 starts with TLS, and all other ports need
          STARTTLS.
        type: str
        default: ""
      alertmanager_smtp_from:
        description: Sender address of the mails.
        type: str
        default: ""
      alertmanager_smtp_user:
        description: User name for the mail server. Empty if the server needs no login.
        type: str
        default: ""
      alertmanager_smtp_password:
        description: Password of C(alertmanager_smtp_user).
        type: str
        no_log: true
        default: ""
      alertmanager_group_wait:
        description: How long the first alert of a group waits for others, as a Prometheus duration.
        type: str
        default: 10s
      alertmanager_group_interval:
        description: Time until the next message about a group that changed, for example because an alert was resolved.
        type: str
        default: 1m
      alertmanager_repeat_interval:
        description: Time after which the message about an alert that still fires is repeated.
        type: str
        default: 4h
