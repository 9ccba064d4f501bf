"""Download or build the programs that Debian does not package, verify them, and keep them in the cache.

A role describes an artifact in its vars/main.yml as `__ROLE_artifact`, and further ones as `__ROLE_PART_artifact`, with
its name, version, file, sha256 and sources. The first source that has the right file is used:

1. the cache
2. FREEHOLD_ARTIFACTS: a folder, or the address of a mirror
3. the vendor's release
4. a package registry, through its own client
5. a build of the published Go module

docs/decisions/0037-package-and-collection.md explains how each one is verified. `python -m freehold.artifacts FOLDER`
puts a link to each artifact into a folder, from which roles copy it. If no source has an optional artifact,
`skipped.json` in that folder gives the reason.
"""

import hashlib
import json
import lzma
import os
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import urllib.request
import zipfile
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

import yaml

from freehold import paths
from freehold.files import link as link_file
from freehold.locks import locked

CONNECT_SECONDS = 20
# In the project: the checksums of archives that no role pins, from their first download. Users commit it.
RECORD = "downloads.sha256"
_CHUNK = 1 << 20
# Copies one file out of a Maven repository, by whatever settings this machine's client has.
_MAVEN_COPY = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy"


class ArtifactError(Exception):
    """No source gives the artifact. The message names what was tried and the ways to provide it."""


class ChecksumError(ArtifactError):
    """A source has a file, but not the right one."""


class Artifact(NamedTuple):
    """One file, as a role describes it."""

    name: str
    version: str
    file: str  # its name, in a folder or mirror of the user's too, there also with .xz
    sha256: str  # if it is empty, only the vendor's archive or a build gives the file
    release: str  # the vendor's own address of it, or of an archive that it is in
    release_member: str = ""  # its path in that archive
    release_sha256: str = ""  # the checksum of that archive
    release_sums: str = ""  # if it is unknown: the address of the vendor's list of checksums, for the first download
    maven: str = ""  # its coordinates: group:artifact:version:packaging
    go: GoModule | None = None  # what it is built from
    conda: CondaPackage | None = None
    optional: bool = False  # the platform comes up without it
    on_demand: bool = False  # its role gets it when a host needs it
    arm64: Mapping[str, str] | None = None  # the checksums of the file whose names have arm64 instead of amd64

    def for_machine(self, machine: str) -> Artifact:
        """Return the variant for hosts that report this architecture."""
        if machine != "aarch64" or self.arm64 is None:
            return self
        file, release, member = (
            one.replace("amd64", "arm64") for one in (self.file, self.release, self.release_member)
        )
        return self._replace(
            file=file,
            sha256=self.arm64.get("sha256", ""),
            release=release,
            release_member=member,
            release_sha256=self.arm64.get("release_sha256", ""),
            go=self.go and self.go._replace(architecture="arm64"),
        )


class GoModule(NamedTuple):
    """A published module with a program, pinned by its sum; those of what it needs are in its own go.sum."""

    module: str
    version: str
    sum: str
    package: str
    drop_replaces: tuple[str, ...] = ()  # modules that it replaces by a folder which is not published with it
    sums: tuple[str, ...] = ()  # lines of go.sum for those
    architecture: str = "amd64"


class CondaPackage(NamedTuple):
    """A package of conda-forge with another build of the program, its path in there, and the checksum of that build."""

    spec: str
    member: str
    sha256: str


def described() -> dict[str, Artifact]:
    """Return every artifact that a role describes, by name."""
    found = {}
    for path in sorted(paths.ROLES.glob("*/vars/main.yml")):
        variables = yaml.safe_load(path.read_text(encoding="utf-8")) or {}
        for entry in (value for name, value in variables.items() if name.endswith("_artifact")):
            built = {"go": GoModule(**entry["go"])} if "go" in entry else {}
            artifact = Artifact(**{**entry, "version": str(entry["version"]), **built})
            found[artifact.name] = artifact
    return found


def obtain(name: str, machine: str = "x86_64") -> Path:
    """Return the verified file of the artifact that a role describes under this name, in the cache.

    Raises:
        ArtifactError: no source gives it.
    """
    return fetch(described()[name].for_machine(machine))


def fetch(artifact: Artifact) -> Path:
    """Return the verified file of an artifact in the cache, where it is put by the first source that gives it.

    Raises:
        ArtifactError: no source gives it.
    """
    kept = paths.cache_folder() / "artifacts" / (artifact.sha256[:16] or artifact.version) / artifact.file
    note = kept.with_name(f"{kept.name}.sha256")
    with locked(paths.cache_folder() / "locks" / f"artifact-{artifact.name}"):
        noted, _, archive = (note.read_text() if note.exists() else "").strip().partition(" ")
        is_intact = kept.exists() and _sha256(kept) in (artifact.sha256, noted)
        # Other projects share the cache, and may have taken another archive.
        if is_intact and (not archive or _archive_sums(artifact) <= {archive}):
            _record(artifact, archive)
            return kept
        kept.parent.mkdir(parents=True, exist_ok=True)
        failures, refused = [], False
        for source, get in _sources(artifact):
            with tempfile.TemporaryDirectory(dir=kept.parent) as folder:
                path = Path(folder, artifact.file)
                try:
                    archive = get(path) or ""
                except (OSError, ArtifactError, lzma.LZMAError, tarfile.TarError, zipfile.BadZipFile) as error:
                    failures.append(f"  {source}: {error}")
                    refused |= isinstance(error, ChecksumError)
                else:
                    # A build differs from the vendor's binary of the same source, so its own checksum is recorded here.
                    note.write_text(f"{_sha256(path)} {archive}".strip() + "\n")
                    _record(artifact, archive)
                    return path.replace(kept)
    accepted = "the file" if artifact.sha256 else _archive_name(artifact)
    raise (ChecksumError if refused else ArtifactError)(
        "\n".join(
            [
                f"{artifact.file} could not be downloaded:",
                *failures,
                "Provide it in one of these ways:",
                f"- Set FREEHOLD_ARTIFACTS to a folder or the address of a mirror that has {accepted}.",
                *([f"- Put the file into {kept.parent}."] if artifact.sha256 else []),
                "- Allow this machine to connect to one of the sources above.",
            ]
        )
    )


def _archive_name(artifact: Artifact) -> str:
    return artifact.release.rpartition("/")[2]


def _listed(file: Path, name: str) -> set[str]:
    """Return the checksums that a list in the format of sha256sum has for a name."""
    text = file.read_text(encoding="utf-8", errors="replace") if file.exists() else ""
    return set(re.findall(rf"^([0-9a-f]{{64}}) [ *](?:\./)?{re.escape(name)}$", text, re.MULTILINE))


def _archive_sums(artifact: Artifact) -> set[str]:
    """Return the checksum that the role pins for the vendor's archive, or else those that the project has recorded."""
    if artifact.release_sha256:
        return {artifact.release_sha256}
    return _listed(paths.project() / RECORD, _archive_name(artifact))


def _record(artifact: Artifact, archive_sum: str) -> None:
    """Add the checksum of the vendor's archive to the project, unless one is known."""
    if archive_sum and not _archive_sums(artifact):
        file = paths.project() / RECORD
        lines = file.read_text(encoding="utf-8").splitlines() if file.exists() else []
        file.write_text("\n".join([*lines, f"{archive_sum}  {_archive_name(artifact)}", ""]), encoding="utf-8")
        print(f"{RECORD}: added the checksum of {_archive_name(artifact)}. Commit this file.", flush=True)


def _sources(artifact: Artifact) -> list[tuple[str, Callable[[Path], str | None]]]:
    """Return each source's name and a function that writes the file, and returns the checksum of its archive if any."""
    sources: list[tuple[str, Callable[[Path], str | None]]] = []
    if given := os.environ.get("FREEHOLD_ARTIFACTS", ""):
        sources.append((f"FREEHOLD_ARTIFACTS={given}", partial(_from_user, given, artifact)))
    sources.append((artifact.release, partial(_from_vendor, artifact, _download)))
    if artifact.maven:
        sources.append((f"Maven, {artifact.maven}", partial(_from_maven, artifact)))
    if artifact.conda:
        sources.append((f"conda-forge, {artifact.conda.spec}", partial(_from_conda, artifact.conda)))
    if artifact.go:
        sources.append((f"Go, {artifact.go.module}@{artifact.go.version}", partial(_from_go, artifact.go)))
    return sources


def _sha256(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def _verify(path: Path, sha256: str, origin: str = "") -> None:
    if not path.exists():
        raise ArtifactError("the source has no such file")
    if (found := _sha256(path)) != sha256:
        raise ChecksumError(f"the SHA-256 checksum is {found} instead of {sha256}{origin}")


def _from_user(given: str, artifact: Artifact, path: Path) -> str | None:
    """Get the file itself, or compressed, or the vendor's archive."""

    def get(address: str, to: Path) -> None:
        name = address.rpartition("/")[2]
        if given.startswith(("http://", "https://")):
            _download(f"{given.rstrip('/')}/{name}", to)
        else:
            shutil.copyfile(Path(given, name), to)

    failures: list[str] = []
    for file in (path, path.with_name(f"{path.name}.xz")) if artifact.sha256 else ():
        try:
            get(file.name, file)
        except OSError as error:
            failures.append(str(error))
            continue
        if file != path:
            with lzma.open(file) as packed, path.open("wb") as unpacked:
                shutil.copyfileobj(packed, unpacked, _CHUNK)
        _verify(path, artifact.sha256)
        return None
    if not artifact.release_member:
        raise ArtifactError("; ".join(failures))
    try:
        return _from_vendor(artifact, get, path)
    except OSError as error:
        raise ArtifactError("; ".join([*failures, str(error)])) from error


def _from_vendor(artifact: Artifact, get: Callable[[str, Path], None], path: Path) -> str | None:
    """Get the file from the vendor's release, or out of an archive of that release.

    The vendor's own list of checksums counts only for the first download of an archive that the role does not pin.
    """
    if not artifact.release_member:
        get(artifact.release, path)
        _verify(path, artifact.sha256)
        return None
    archive = path.with_name(_archive_name(artifact))
    wanted, origin = _archive_sums(artifact), "" if artifact.release_sha256 else f", which {RECORD} has"
    if not wanted:
        get(artifact.release_sums, path.with_name("sums"))
        wanted, origin = _listed(path.with_name("sums"), archive.name), ""
        if not wanted:
            raise ArtifactError(f"{artifact.release_sums} has no checksum of {archive.name}")
    get(artifact.release, archive)
    for sha256 in wanted:
        _verify(archive, sha256, origin)
    if archive.name.endswith(".zip"):
        with zipfile.ZipFile(archive) as files, path.open("wb") as file:
            if artifact.release_member not in files.namelist():
                raise ArtifactError(f"{archive.name} has no {artifact.release_member}")
            shutil.copyfileobj(files.open(artifact.release_member), file, _CHUNK)
    else:
        with tarfile.open(archive) as files, path.open("wb") as file:
            if artifact.release_member not in files.getnames() or not (
                member := files.extractfile(artifact.release_member)
            ):
                raise ArtifactError(f"{archive.name} has no {artifact.release_member}")
            shutil.copyfileobj(member, file, _CHUNK)
    return wanted.pop()


def _from_go(go: GoModule, path: Path) -> None:
    """Build it. The Go toolchain checks all that it is made from against sums; this checks the module's own."""
    if shutil.which("go") is None:
        raise ArtifactError("go is not installed")
    flags = f"{os.environ.get('GOFLAGS', '')} -mod=readonly".strip()
    environment = {**os.environ, "CGO_ENABLED": "0", "GOOS": "linux", "GOARCH": go.architecture, "GOFLAGS": flags}

    def run(folder: Path, *command: str) -> str:
        result = subprocess.run(
            ["go", *command], capture_output=True, text=True, check=False, cwd=folder, env=environment
        )
        if result.returncode:
            raise ArtifactError(f"go {command[0]} failed: " + " ".join((result.stderr or result.stdout).split())[-300:])
        return result.stdout

    module = json.loads(run(path.parent, "mod", "download", "-json", f"{go.module}@{go.version}"))
    if module["Sum"] != go.sum:
        raise ArtifactError(f"the checksum of the module is {module['Sum']} instead of {go.sum}")
    source = path.with_name("source")
    # Without the modes: what is in Go's own cache is read-only.
    shutil.copytree(module["Dir"], source, copy_function=shutil.copyfile)
    for folder in (source, *(child for child in source.rglob("*") if child.is_dir())):
        folder.chmod(0o755)
    for replaced in go.drop_replaces:
        run(source, "mod", "edit", f"-dropreplace={replaced}")
    with (source / "go.sum").open("a") as file:
        file.writelines(f"{line}\n" for line in go.sums)
    print(f"{path.name}: building {go.module}@{go.version}, which takes a few minutes", flush=True)
    run(source, "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", str(path), go.package)


def _download(address: str, path: Path) -> None:
    with urllib.request.urlopen(address, timeout=CONNECT_SECONDS) as answer, path.open("wb") as file:  # noqa: S310
        total, done, told = int(answer.headers.get("Content-Length") or 0), 0, 0
        while chunk := answer.read(_CHUNK):
            file.write(chunk)
            done += len(chunk)
            if done - told >= 20 * _CHUNK:
                told = done
                print(f"{path.name}: {done >> 20} of {total >> 20} MiB", flush=True)


def _from_maven(artifact: Artifact, path: Path) -> None:
    if shutil.which("mvn") is None:
        raise ArtifactError("mvn is not installed")
    copied = path.parent / "copied"
    command = ["mvn", "--batch-mode", "--quiet", f"-Dmaven.repo.local={path.parent / 'repository'}", _MAVEN_COPY]
    command += [f"-Dartifact={artifact.maven}", f"-DoutputDirectory={copied}"]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode:
        raise ArtifactError("mvn failed: " + " ".join(result.stdout.split())[-300:])
    for file in copied.iterdir():
        file.replace(path)
    _verify(path, artifact.sha256)


def _from_conda(package: CondaPackage, path: Path) -> None:
    if shutil.which("micromamba") is None:
        raise ArtifactError("micromamba is not installed")
    prefix = path.with_name("prefix")
    command = ["micromamba", "create", "--yes", "--quiet", "--no-deps", "--override-channels", "--channel=conda-forge"]
    result = subprocess.run([*command, f"--prefix={prefix}", package.spec], capture_output=True, text=True, check=False)
    if result.returncode:
        raise ArtifactError("micromamba failed: " + " ".join((result.stderr or result.stdout).split())[-300:])
    shutil.copyfile(prefix / package.member, path)
    _verify(path, package.sha256)


def link(folder: Path, machines: Sequence[str] = ("x86_64",)) -> list[str]:
    """Put a link to every artifact for hosts of these architectures into a folder, and return what is there now.

    What is optional and not to be had is left out; `skipped.json` in the folder says by name why.

    Raises:
        ArtifactError: no source gives one that is not optional.
    """
    folder.mkdir(parents=True, exist_ok=True)
    names, skipped = [], {}
    for name, artifact in described().items():
        if artifact.on_demand:
            continue
        found = {}
        try:
            for variant in {one.file: one for one in map(artifact.for_machine, machines)}.values():
                print(f"{variant.file}: fetching", flush=True)
                found[variant.file] = fetch(variant)
        except ArtifactError as error:
            if not artifact.optional:
                raise
            print(error, file=sys.stderr, flush=True)
            # The roles install a program on all of its hosts or on none.
            for one in (artifact, artifact.for_machine("aarch64")):
                (folder / one.file).unlink(missing_ok=True)
            why = "was refused for a wrong checksum" if isinstance(error, ChecksumError) else "could not be downloaded"
            skipped[name] = (
                f"{variant.file} {why}: set FREEHOLD_ARTIFACTS to a folder that has "
                f"{'it' if variant.sha256 else _archive_name(variant)}, "
                "see docs/operate/status-and-logs.md#if-a-program-is-skipped"
            )
            continue
        for file, kept in found.items():
            link_file(folder / file, kept)
        names.append(f"{name} {artifact.version}")
    (folder / "skipped.json").write_text(json.dumps(skipped, indent=2) + "\n")
    return names


def main() -> int:
    """Link every artifact into the folder that is named; return the process's exit status."""
    if len(sys.argv) < 2:
        print("usage: python -m freehold.artifacts FOLDER [ARCHITECTURE ...]", file=sys.stderr)
        return 2
    # As an exception, so that a running build is ended and its temporary folder is removed.
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    try:
        print(", ".join(link(Path(sys.argv[1]), sys.argv[2:] or ["x86_64"])))
    except ArtifactError as error:
        print(error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
