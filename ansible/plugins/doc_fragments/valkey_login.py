"""The documentation of the options LOGIN, which all modules for Valkey have."""


class ModuleDocFragment:
    """Ansible looks for this name."""

    DOCUMENTATION = r"""
options:
  user: {description: User with all permissions., type: str, required: true}
  password: {description: Password of the user., type: str, required: true}
  ca_file: {description: Certificate of the CA that signed the instances' certificates., type: path, required: true}
"""
