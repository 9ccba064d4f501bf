---
# The first start takes a minute, mostly to create the tables. realm.yml waits for it, so the plays in between need not.
- name: Start and enable Keycloak
  freehold.platform.units:
    names: [keycloak]
  register: __keycloak_started
  when: not (ansible_check_mode and __keycloak_written is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
