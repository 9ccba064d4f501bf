"""Let copies of a YAML file share its texts, which cannot change.

Ansible copies the files of a role for each use of that role, and every role uses `topology`. It attaches its origin to
each text, so Python does not know that it can share them, and rebuilds each one.
"""

from __future__ import annotations

import os

from ansible.release import __version__

# This uses internals of Ansible. Other versions work without it.
KNOWN_VERSION = "2.19."


def share_texts() -> None:
    """Change how this process copies texts. Inventory plugins call this, because they run before a playbook is read."""
    if __version__.startswith(KNOWN_VERSION) and os.environ.get("FREEHOLD_SHARED_WORK") != "0":
        from ansible.module_utils._internal._datatag import _AnsibleTaggedStr  # noqa: PLC0415  (only in this version)

        _AnsibleTaggedStr.__deepcopy__ = lambda text, _copied: text
