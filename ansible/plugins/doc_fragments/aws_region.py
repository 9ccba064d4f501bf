"""The documentation of the option that `aws_calls.run` gives all modules for AWS."""


class ModuleDocFragment:
    """Ansible looks for this name."""

    DOCUMENTATION = r"""
options:
  region: {description: Name of the region., type: str, required: true}
"""
