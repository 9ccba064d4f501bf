---
- name: Delete what RabbitMQ has of {{ service }}
  when:
    - inventory_hostname == groups['rabbitmq'] | sort | first
    - service not in __rabbitmq_taken.values() | flatten
  block:
    # delete_user also succeeds if there is no such user.
    - name: List the virtual hosts and the users
      ansible.builtin.command: rabbitmqctl list_{{ item }}s --formatter json
      loop: [vhost, user]
      register: __rabbitmq_listed
      changed_when: false

    - name: Delete the virtual host and the user {{ service }}
      ansible.builtin.command: rabbitmqctl delete_{{ item.item }} {{ service }}
      loop: "{{ __rabbitmq_listed.results }}"
      loop_control: {label: "{{ item.item }}"}
      changed_when: true
      when: service in item.stdout | from_json | map(attribute='name' if item.item == 'vhost' else 'user')
