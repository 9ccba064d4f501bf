---
# Short, because Ansible loads and copies it for each role that depends on this one. variables.yml has the variables.
argument_specs:
  shared:
    short_description: The variables of the sample shop, from app/platform.yml
    description: README.md in the folder of this role lists its variables.
