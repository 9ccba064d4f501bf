---
# Sends requests through HAProxy. tests/system/edge has many more, for a whole platform.
- name: Verify
  hosts: edge1
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  roles:
    - role: topology
  tasks:
    - name: Create a certificate for both app hosts
      freehold.platform.certificate:
        name: backends
        names: ["app1.{{ topology_domain }}", "app2.{{ topology_domain }}"]

    - name: Copy the program that plays both app hosts
      ansible.builtin.copy:
        src: ../../../haproxy/molecule/default/files/backends.py
        dest: /run/backends.py
        mode: "0755"

    - name: Test the cache
      block:
        - name: Start that program
          ansible.builtin.command: >-
            systemd-run --unit=verify-backends --collect python3 /run/backends.py app1=127.0.0.2 app2=127.0.0.3
          changed_when: true

        - name: Wait until requests pass the cache
          ansible.builtin.uri:
            url: "https://{{ address }}/catalogue/"
            ca_path: "{{ topology_ca_file }}"
          register: edge_cache_first
          until: edge_cache_first.status == 200 and edge_cache_first.cache_status is defined
          retries: 60
          delay: 1

        - name: Request a public page twice, then with a cookie, and then one of a route without the cache
          ansible.builtin.uri:
            url: "https://{{ address }}{{ item.path }}?{{ edge_cache_first.x_request_id }}"
            ca_path: "{{ topology_ca_file }}"
            headers: "{{ {'X-Test': 'app1=public app2=public', 'X-Test-Id': 'cached'} | combine(item.headers) }}"
          register: edge_cache_answers
          loop:
            - {path: /catalogue/1, headers: {}}
            - {path: /catalogue/1, headers: {}}
            - {path: /catalogue/1, headers: {Cookie: user=1}}
            - {path: /other, headers: {}}
            - {path: /other, headers: {}}

        - name: Check that only the second one came from the cache
          ansible.builtin.assert:
            that: edge_cache_answers.results | map(attribute='json.arrivals') == [1, 1, 2, 3, 4]
      always:
        - name: Stop the program
          ansible.builtin.systemd_service:
            name: verify-backends
            state: stopped
