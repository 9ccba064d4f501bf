"""Values that Ansible has, but offers no public way to read."""

from __future__ import annotations

from collections.abc import Mapping

from ansible.plugins.loader import connection_loader

from ansible import constants


def ssh_option(name: str, variables: Mapping[str, object]) -> object:
    """Return an option of the connection plugin `ssh` for a host with these variables."""
    plugin = connection_loader.get("ssh", class_only=True)._load_name
    return constants.config.get_config_value(name, plugin_type="connection", plugin_name=plugin, variables=variables)
