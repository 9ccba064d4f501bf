"""crane reads a private registry on loopback with the logins of Docker and Podman."""

import base64
import json
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from freehold import files, prerequisites
from freehold.errors import UserError
from freehold.images import image_files, image_sources
from freehold.terminal.progress import Phase
from tests.support import archives, ports, watch

# The password of `ci` is `made-up`.
USERS = "ci:$2b$04$6pEbBGTMlsIPohOmSP97au4MdaBy/GGp7mnTZLPKOZFk3VLCIR8Ya"
RIGHT, WRONG = ({"auth": base64.b64encode(one).decode()} for one in (b"ci:made-up", b"ci:another"))
DOCKER = "docker/config.json"
PODMAN = ("run/containers/auth.json", "config/containers/auth.json")


def log_in(file: Path, logins: dict[str, dict[str, str]]) -> None:
    files.replace(file, json.dumps({"auths": logins}))


@pytest.fixture(autouse=True)
def _without_the_users_logins(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, folder in {"DOCKER_CONFIG": "docker", "XDG_RUNTIME_DIR": "run", "XDG_CONFIG_HOME": "config"}.items():
        monkeypatch.setenv(name, str(tmp_path / folder))
    monkeypatch.delenv("REGISTRY_AUTH_FILE", raising=False)


@pytest.fixture
def address(tmp_path: Path) -> Iterator[str]:
    """Yield the address of a registry for which Docker has a login."""
    program = prerequisites.unpack("docker-registry", Phase("registry"), tmp_path / "unpack.log")
    (port,) = ports.free(1)
    address, users, config = f"127.0.0.1:{port}", tmp_path / "users", tmp_path / "registry.yml"
    users.write_text(USERS, "utf-8")
    settings = {"version": "0.1", "storage": {"inmemory": {}}, "http": {"addr": address}}
    config.write_text(json.dumps(settings | {"auth": {"htpasswd": {"realm": "tests", "path": str(users)}}}), "utf-8")
    log_in(tmp_path / DOCKER, {address: RIGHT})

    def silence() -> list[str]:
        with socket.socket() as line:
            return [f"{address} does not answer"] if line.connect_ex(("127.0.0.1", port)) else []

    with subprocess.Popen([program, "serve", config]) as registry:
        try:
            watch.wait_for(silence, pause=0.2)
            yield address
        finally:
            registry.kill()


@pytest.mark.parametrize("file", [DOCKER, *PODMAN, "named.json"])
def test_each_login_counts_although_docker_has_others(
    address: str, file: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    archive = archives.write(tmp_path / "shop.tar", "amd64", layer=bytes(1024))
    digest = archives.push(archive, f"{address}/acme/shop:1", in_dockers_format=True)
    log_in(tmp_path / DOCKER, {"registry.example.com": WRONG})
    with pytest.raises(image_sources.UnreadableError, match=r"(?s)podman login.*UNAUTHORIZED"):
        image_sources.read(f"docker://{address}/acme/shop:1")
    log_in(tmp_path / file, {address: RIGHT})
    if file == "named.json":
        monkeypatch.setenv("REGISTRY_AUTH_FILE", str(tmp_path / file))
    manifest = image_sources.read(f"docker://{address}/acme/shop:1")
    assert b"vnd.docker.distribution.manifest" in manifest
    (folder := tmp_path / "download").mkdir()
    image_sources.download(f"docker://{address}/acme/shop@{digest}", str(folder), 60)
    assert image_files.read(image_files.Folder(folder), digest) == manifest


@pytest.mark.parametrize(
    ("image", "found"),
    [
        ("docker.io/library/postgres:17", {"https://index.docker.io/v1/": RIGHT}),
        ("example.com:5000/acme/shop:1@sha256:0", {"example.com:5000": RIGHT}),
        ("example.com:5000/acme/shopping", {"example.com:5000": WRONG}),
        ("example.com/acme/shop", {}),
    ],
)
def test_an_image_gets_only_the_closest_login_of_its_registry(image: str, found: object, tmp_path: Path) -> None:
    log_in(tmp_path / PODMAN[0], {"docker.io": RIGHT, "example.com:5000": WRONG, "example.com:5000/acme/shop": RIGHT})
    assert image_sources.podman_login(image) == found


def test_a_damaged_file_of_logins_is_named(tmp_path: Path) -> None:
    files.replace(tmp_path / PODMAN[1], "{")
    with pytest.raises(UserError, match=f"Cannot read the registry logins in .*{PODMAN[1]}"):
        image_sources.podman_login("docker.io/library/postgres")
