---
- name: Create the certificate for etcd
  freehold.platform.certificate:
    name: etcd
    group: etcd
    names: ["{{ __etcd_peer_name }}"]
  tags: [certificates]

# The members create a new cluster only if none of them has data.
- name: Check whether this member has data
  freehold.platform.etcd_member:
    state: look
    connection: "{{ __etcd_connection }}"
  register: __etcd_before

- name: Group the members by whether they have data
  ansible.builtin.group_by:
    key: "etcd_{{ 'kept' if __etcd_before.data else 'empty' }}"
  changed_when: false

- name: Configure etcd
  freehold.platform.config_files:
    files:
      - {src: etcd.env.j2, dest: /etc/default/etcd}
      - {agent: postgres.etcd_yield, dest: "{{ __etcd_yield }}", mode: "0755"}
      - {src: etcd-yield.service.j2, dest: /etc/systemd/system/etcd-yield.service}
      - {src: etcd-yield.timer.j2, dest: /etc/systemd/system/etcd-yield.timer}
      - content: "{{ etcd_root_password }}"
        dest: "{{ __etcd_password_file }}"
        group: etcd
        mode: "0640"
        secret: true
  register: __etcd_written
  notify: Schedule a rolling restart of etcd
