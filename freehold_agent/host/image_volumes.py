#!/usr/bin/python3 -IS
"""Give the folders of an image's VOLUME to the container's user. Podman passes the OCI configuration through this hook.

In memory, these folders keep the image's files and mode, but Podman gives them to root.
"""

import json
import sys

container = json.load(sys.stdin)
user = container["process"]["user"]
for mount in container["mounts"]:
    options = mount.get("options", [])
    # /tmp, /dev and the folders of `writable` have a size.
    if "tmpcopyup" in options and not any(option.startswith("size=") for option in options):
        options += [f"uid={user['uid']}", f"gid={user['gid']}"]
json.dump(container, sys.stdout)
