---
- name: Give the command the services that are broken
  ansible.builtin.copy:
    content: >-
      {{ {'broken': __service_broken, 'unprepared': __service_unprepared, 'stopped': __service_recorded.stopped}
         | to_json }}
    dest: "{{ service_report }}"
    mode: "0600"
  vars: {ansible_become: false, ansible_python_interpreter: "{{ ansible_playbook_python }}"}
  delegate_to: localhost
  changed_when: false
  when: service_report | length > 0

- name: Name the services that are broken
  ansible.builtin.fail:
    msg: |-
      Everything else is done, but these services do not run: {{ __service_failures | join(', ') }}.
      {% for name in __service_failures %}

      {{ __service_broken[name] }}
      {% endfor %}
  when: service_report | length == 0 and __service_failures | length > 0
  vars:
    # A service that an operator has stopped is no failure.
    __service_failures: >-
      {{ __service_broken | difference(__service_recorded.stopped | difference(__service_unprepared)) | sort }}
