---
# For the snapshots: what site.yml does not write. These tasks never run.
- name: Show the resolved data
  hosts: all
  gather_facts: false
  roles: [topology]
  tasks:
    - name: Show what is the same for all hosts
      freehold.platform.config_files:
        files:
          - {dest: topology_services, content: "{{ topology_services | to_nice_json(indent=1) }}\n"}
          - {dest: topology_needs, content: "{{ topology_needs | to_nice_json(indent=1) }}\n"}
          - {dest: topology_tcp, content: "{{ topology_tcp | to_nice_json(indent=1) }}\n"}
          - {dest: topology_ports, content: "{{ topology_ports | to_nice_json(indent=1) }}\n"}
          - {dest: topology_endpoints, content: "{{ topology_endpoints | dictsort | map('to_json') | join('\n') }}\n"}
          - {dest: topology_host_services, content: "{{ topology_host_services | map('to_json') | join('\n') }}\n"}
          - {dest: topology_own_valkeys, content: "{{ topology_own_valkeys | map('to_json') | join('\n') }}\n"}
          - {dest: topology_host_policies, content: "{{ topology_host_policies | map('to_json') | join('\n') }}\n"}
          - {dest: topology_unused_stores, content: "{{ topology_unused_stores | map('to_json') | join('\n') }}\n"}
      run_once: true

    - name: Show the rows of the firewall, and where certificates are presented
      freehold.platform.config_files:
        files:
          - dest: topology_all_access
            content: "{{ topology_all_access | map('to_json', sort_keys=true) | join('\n') }}\n"
          - dest: topology_certificate_ports
            content: "{{ topology_certificate_ports | dictsort | map('to_json') | join('\n') }}\n"

- name: Show the files of a controller on AWS
  hosts: "{{ groups['all'][:1] if hostvars[groups['all'][0]].fleet_aws_controller is defined else '!all' }}"
  gather_facts: false
  tasks:
    - name: Render them
      freehold.platform.config_files:
        files:
          - {src: "{{ templates }}/controller-cloud-config.yml.j2", dest: user data of the controller}
          - {src: "{{ templates }}/controller-ssh-config.j2", dest: ssh_config for the controller}
      vars:
        templates: "{{ ansible_config_file | dirname }}/roles/fleet/templates"
        __fleet_aws_controller_host: {instance_ids: [i-0]}
