"""What a host needs to mount the volumes of its services and to back them up (docs/deploy/files.md)."""

import hmac
import json
from collections.abc import Mapping, Sequence
from typing import Any

from freehold.model import volumes
from freehold.model.needs.bucket import VOLUME_PREFIX

# It exists only while the host has the current files. Without it, no container starts.
DATA = "/var/lib/freehold-volumes/{}/open/data"
SETTINGS = "/etc/freehold/volumes"


def volume_options(service: Mapping[str, Any]) -> list[str]:
    """Return the options of `podman run`. With `idmap`, files have the same owner in the containers of all services."""
    return [
        f"--volume={DATA.format(one.name)}:{one.folder}:{one.mode},nosuid,nodev,idmap"
        for one in volumes.mounts(service["volumes"])
    ]


def volume_users(services: Sequence[Mapping[str, Any]]) -> dict[str, list[str]]:
    """Return the names of the services that use each volume."""
    return volumes.users({one["name"]: one.get("volumes", []) for one in services})


def volume_password(volume: str, passphrases: Sequence[object]) -> str:
    """Return the password of a volume's backups; empty without a passphrase. The newest passphrase comes first.

    It follows from the oldest, so that it also opens the backups of a volume that no host had during a rotation.
    """
    first = str(passphrases[-1] or "")
    return first and hmac.digest(first.encode(), f"volume:{volume}".encode(), "sha256").hex()


def volume_files(
    services: Sequence[Mapping[str, Any]],
    images: Mapping[str, str],
    keys: Mapping[str, str],
    common: Mapping[str, Any],
    passphrases: Sequence[object],
) -> list[dict[str, Any]]:
    """Return the settings of each volume for config_files. A new one gets the content of its first service's image."""
    by_name, files = {one["name"]: one for one in services}, []
    for volume, users in volume_users(services).items():
        settings = {
            **common,
            "services": users,
            "image": images[users[0]],
            "folder": next(one.folder for one in volumes.mounts(by_name[users[0]]["volumes"]) if one.name == volume),
            "bucket": VOLUME_PREFIX + volume,
            "key": keys[VOLUME_PREFIX + volume],
            "password": volume_password(volume, passphrases),
        }
        content = json.dumps(settings, indent=2) + "\n"
        files.append({"content": content, "dest": f"{SETTINGS}/{volume}.json", "mode": "0600", "secret": True})
    return files


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {one.__name__: one for one in (volume_users, volume_files)}
