"""The digest that the name of a container image has now, from its registry or its archive."""

import json
import tarfile
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Any

from freehold.errors import UserError
from freehold.images import image_files, image_sources
from freehold.model import volumes
from freehold.model.images import FORMS, NAME, is_pinned, is_usable

# What images call the architectures that hosts report.
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


@dataclass(frozen=True)
class Resolved:
    """An image as the platform's registries will know it, and the archive or the `docker://` address that has it."""

    image: str
    source: str


def architecture(machine: str) -> str:
    """Return what images call the architecture that a host reports."""
    return ARCHITECTURES.get(machine, machine)


def qualified(image: str) -> str:
    """Return a name with its registry. As for Docker, that is Docker Hub unless the first part looks like a host."""
    first, slash, _ = image.partition("/")
    is_host = slash and (first == "localhost" or "." in first or ":" in first)
    return image if is_host else f"docker.io/{'' if slash else 'library/'}{image}"


def is_foreign(archive: str, machine: str) -> bool:
    """Return whether an OCI archive is built only for other architectures. The push reports an unreadable one."""
    try:
        with tarfile.open(archive) as opened:
            return architecture(machine) not in _architectures(opened, "index.json")
    except OSError, EOFError, KeyError, ValueError, tarfile.TarError:
        return False


def _architectures(archive: tarfile.TarFile, name: str) -> set[str]:
    """Return the architectures of an index, a manifest or a configuration."""
    file = archive.extractfile(name if name in archive.getnames() else f"./{name}")
    content = json.load(file) if file else {}
    if "architecture" in content:
        return {content["architecture"]}
    parts = content.get("manifests") or [content["config"]]
    return {found for part in parts for found in _architectures(archive, f"blobs/{part['digest'].replace(':', '/')}")}


def resolve(image: str, archive: str, machines: Collection[str], is_held: Callable[[str], bool]) -> Resolved:
    """Return the image with its digest. If all `machines` have one architecture, only its variant is chosen.

    An empty text stands for a machine whose architecture is unknown. `is_held` returns whether the platform's
    registries have an image.

    Raises:
        UserError: the archive or the registry does not have such an image, or it cannot run on one of the machines.
    """
    parts = NAME.fullmatch(image)
    if not parts or not is_usable(image, archive):
        raise UserError(f"The image {image} must have the form {FORMS}.")
    registry, path = (parts["registry"] or "").lower(), parts["path"]
    repository = "/".join(filter(None, (registry.replace(":", "-"), path)))
    if archive:
        found = _in_archive(image, archive, machines)
        return Resolved(f"{repository}@{parts['digest'] or found}", archive)
    if is_pinned(image) and is_held(image):  # a rollback must not need the other registry
        return Resolved(image, f"docker://{image}")
    place = f"docker://{registry}/{path}"
    source = f"{place}@{parts['digest']}" if parts["digest"] else f"{place}:{parts['tag'] or 'latest'}"
    digest = _runnable(image, source, machines)
    return Resolved(f"{repository}@{digest}", f"{place}@{digest}")


def declared_volumes(found: Resolved) -> list[str]:
    """Return the folders that an image declares with VOLUME. Of several variants, one counts."""
    digest = found.image.partition("@")[2]

    def variant(manifest: bytes) -> str:
        listed = json.loads(manifest).get("manifests", [])
        return next((one["digest"] for one in listed if one.get("platform", {}).get("os", "linux") == "linux"), "")

    if found.source.startswith("docker://"):
        chosen = variant(image_sources.read(found.source)) or digest
        config = image_sources.read(f"{found.source.partition('@')[0]}@{chosen}", config=True)
    else:
        with image_files.archive(found.source) as archive:
            manifest = image_files.read(archive, archive.top())
            while chosen := variant(manifest):
                manifest = image_files.read(archive, digest if digest.encode() in manifest else chosen)
            config = image_files.read(archive, json.loads(manifest)["config"]["digest"])
    return list((json.loads(config).get("config") or {}).get("Volumes") or ())


def require_kept(declared: Collection[str], entry: Mapping[str, Any]) -> None:
    """Raise UserError if a service would lose what it writes to a VOLUME of its image."""
    if lost := volumes.unkept(declared, entry):
        name = entry["name"]
        raise UserError(
            f"The image of {name} keeps files in {', '.join(lost)}, which would be lost when a container stops. Add "
            f'`volumes: ["{name}:{lost[0]}"]` to its entry, or `writable: [{lost[0]}]` if they may be lost.'
        )


def saved_variant(image: str, archive: image_files.Archive, machines: Collection[str]) -> tuple[bytes, list[str]]:
    """Return the configuration and the files of the layers that the machines need of what an engine has saved."""
    offered = {str(json.loads(one[0]).get("architecture")): one for one in reversed(list(archive.variants()))}
    if not offered:
        raise UserError(f"Cannot read {archive.name}, which has no image. {image_files.HOW}")
    wanted = [name for name in _require(image, offered, machines) if name]
    if len(wanted) > 1:
        raise UserError(f"The hosts need {image} for {' and '.join(wanted)}. Deploy it from a registry or an archive.")
    return offered[wanted[0]] if wanted else next(archive.variants())


def _in_archive(image: str, file: str, machines: Collection[str]) -> str:
    """Return the digest of the image in an OCI archive, or of its variant for the machines."""
    with image_files.archive(file) as archive:
        manifest = image_files.read(archive, archive.top())
        if config := json.loads(manifest).get("config"):
            _require(image, {json.load(archive.open(config["digest"])).get("architecture", "")} - {""}, machines)
        return _variant(image, manifest, machines)


def _runnable(image: str, source: str, machines: Collection[str]) -> str:
    """Return the digest of the image at a source, or of its variant for the machines."""
    manifest = image_sources.read(source)
    if "config" in json.loads(manifest) and any(machines):
        config = json.loads(image_sources.read(source, config=True))
        _require(image, {config.get("architecture", "")} - {""}, machines)
    return _variant(image, manifest, machines)


def _require(image: str, offered: Collection[str], machines: Collection[str]) -> list[str]:
    """Return the architectures of the machines; raise UserError if the image has only others."""
    wanted = sorted({architecture(machine) for machine in machines})
    if offered and (missing := [name for name in wanted if name and name not in offered]):
        raise UserError(
            f"{image} is not built for {', '.join(missing)}, only for {', '.join(sorted(offered))}. "
            f"Build it with `--platform linux/{missing[0]}`."
        )
    return wanted


def _variant(image: str, manifest: bytes, machines: Collection[str]) -> str:
    listed = json.loads(manifest).get("manifests", [])
    offered = {
        one["platform"]["architecture"]: one["digest"]
        for one in reversed(listed)
        if one.get("platform", {}).get("os") == "linux"
    }
    wanted = _require(image, offered, machines)
    return str(offered[wanted[0]]) if len(wanted) == 1 and wanted[0] in offered else image_files.digest_of(manifest)
