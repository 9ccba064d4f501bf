---
# What ansible/site.yml does with volumes before all else.
- name: Mount the volumes
  hosts: data1
  gather_facts: true
  gather_subset: ["!all", "!min", hardware]
  tasks:
    - name: Mount the host's volumes on AWS
      ansible.builtin.include_role:
        name: fleet
        tasks_from: volumes
