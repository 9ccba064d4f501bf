---
# tests/system/platform/test_buckets.py tests the rest through the edge.
- name: Verify
  hosts: data
  gather_facts: false
  roles:
    - role: topology
  tasks:
    - name: Upload an object through each host
      ansible.builtin.command: >-  # noqa: command-instead-of-module (uri cannot sign)
        curl -fsS --cacert {{ topology_ca_file }} --aws-sigv4 aws:amz:us-east-1:s3 -X PUT --data {{ address }}
        https://pictures%3Afreehold:{{ topology_bucket_keys.pictures }}@localhost:9443/pictures/{{ address }}
      changed_when: true

    - name: Read all objects through each host
      ansible.builtin.uri:
        url: "https://localhost:9443/files/pictures/{{ item }}"
        ca_path: "{{ topology_ca_file }}"
        return_content: true
      loop: "{{ groups['data'] | map('extract', topology_addresses) }}"
      register: __swift_read
      failed_when: __swift_read.content != item
