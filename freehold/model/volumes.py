"""The keys `volumes` and `writable` of a service: folders in which its containers write (docs/deploy/files.md)."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import PurePosixPath
from typing import Any, NamedTuple

from freehold.model import forms

# The default of `hosts` for a service with volumes.
GROUP = "volumes"
# Every container can write here.
TEMPORARY = "/tmp"  # noqa: S108  (in the container)
_NAME = "[a-z]([a-z0-9-]{0,38}[a-z0-9])?"
_FOLDER = r"(?!/(proc|sys|dev|run/secrets)(/|:|$))(/(?!\.+(/|:|\s*$))[A-Za-z0-9_.+@-]+( +[A-Za-z0-9_.+@-]+)*)+/?"
_MOUNT = rf"\s*(?P<name>{_NAME}):(?P<folder>{_FOLDER})(:(?P<mode>ro|rw))?\s*"
_OUTSIDE = "outside of /proc, /sys, /dev and /run/secrets"
# Images declare these folders as volumes for speed.
_DISPOSABLE = re.compile(r"(/var)?/run(/.*)?|/var/(cache|log)(/.*)?|.*/(te?mp|\.?cache|node_modules)")

WRITABLE = forms.list_of(
    forms.text(f"{_FOLDER}(:[1-9][0-9]{{0,6}})?", ""),
    f"folders such as [/var/cache], or with a size in MiB such as ['/scratch:512'], {_OUTSIDE}",
).but(verb="list")
VOLUMES = forms.list_of(
    forms.text(_MOUNT, ""),
    "a list such as ['uploads:/srv/uploads', 'fonts:/fonts:ro']. A name has at most 40 lowercase letters, digits and "
    f"hyphens. A folder is {_OUTSIDE}",
).or_empty(())


class Mount(NamedTuple):
    """A volume, the folder where a container has it, and `ro` or `rw`."""

    name: str
    folder: str
    mode: str


def mounts(volumes: Iterable[str]) -> list[Mount]:
    """Return the parts of each item of `volumes`."""
    found = (re.fullmatch(_MOUNT, one) for one in volumes)
    return [Mount(one["name"], one["folder"].rstrip("/"), one["mode"] or "rw") for one in found if one]


def writable_sizes(writable: Iterable[str]) -> dict[str, int]:
    """Return the size in MiB of each folder of `writable`; 0 for one without a size."""
    found: dict[str, int] = {}
    for path, _, size in (one.partition(":") for one in writable):
        folder = path.rstrip("/")
        found[folder] = max(found.get(folder, 0), int(size or 0))
    return found


def taken_twice(volumes: Iterable[str], writable: Iterable[str]) -> list[str]:
    """Return the folders of volumes that are also another volume, writable or /tmp."""
    own = [one.folder for one in mounts(volumes)]
    folders = [TEMPORARY, *writable_sizes(writable), *own]
    return sorted({one for one in own if folders.count(one) > 1})


def is_disposable(folder: str) -> bool:
    """Return whether a folder is known to have no files that must stay."""
    return bool(_DISPOSABLE.fullmatch(folder))


def unkept(declared: Iterable[str], entry: Mapping[str, Any]) -> list[str]:
    """Return the folders of an image's VOLUME whose files a service would lose, although its entry does not say so."""
    if entry.get("kind") in ("job", "task") or entry.get("is_job") or entry.get("task"):
        return []
    kept = {one.folder for one in mounts(entry.get("volumes") or [])}
    kept |= {one.get("folder") for one in entry.get("files") or []}
    given_up = [item.partition(":")[0] for item in entry.get("writable") or []]
    # Podman covers a VOLUME inside a volume with an empty folder, so a volume above it keeps nothing.
    folders = (one for one in map(PurePosixPath, declared) if not any(map(one.is_relative_to, given_up)))
    return sorted(one for one in map(str, folders) if one not in kept and not is_disposable(one))


def users(volumes: Mapping[str, Iterable[str]]) -> dict[str, list[str]]:
    """Return the services that use each volume, from the `volumes` of each service."""
    found: dict[str, list[str]] = {}
    for service, given in volumes.items():
        for name in dict.fromkeys(one.name for one in mounts(given)):
            found.setdefault(name, []).append(service)
    return found


def host_problems(volume: str, group_of: Mapping[str, str], groups: Mapping[str, Sequence[str]]) -> Iterator[str]:
    """Yield a message unless a volume is on exactly one app host that stays. `group_of` has `hosts` of its services."""
    staying = sorted(set(groups.get("app", [])) - set(groups.get("fleet_added", [])))
    for group in dict.fromkeys(group_of.values()):
        if len(hosts := groups.get(group, [])) != 1 or hosts[0] not in staying:
            example = f"{GROUP if group == 'app' else group}: {{hosts: {{{staying[-1] if staying else 'HOST'}: {{}}}}}}"
            yield (
                f"the volume {volume} is on one host, so `hosts` of {', '.join(group_of)} must be a group with one "
                f"app host that scaling has not added ({group} has {', '.join(hosts) or 'none'}): add `{example}` "
                "to the groups in hosts.yml"
            )
    if len({tuple(groups.get(group, [])) for group in group_of.values()}) > 1:
        yield f"{' and '.join(group_of)} share the volume {volume}, so they must have the same `hosts`"
