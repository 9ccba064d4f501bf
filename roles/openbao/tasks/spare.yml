---
- name: Wait until OpenBao answers on the other hosts
  ansible.builtin.uri:
    url: "{{ __openbao_ready }}"
    headers: {X-Vault-Token: ready}
    use_proxy: false
  delegate_to: "{{ item }}"
  loop: "{{ groups['identity'] | reject('eq', inventory_hostname) }}"
  register: __openbao_other
  until: __openbao_other is succeeded
  retries: 5
  delay: 2
