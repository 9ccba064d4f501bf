"""Which names of images are accepted, and which digests they get.

tests/system/services/test_tags.py has a real registry.
"""

import json
import time
from pathlib import Path

import pytest

from freehold.errors import UserError
from freehold.images import image_names
from freehold.model import images
from tests.support import archives

DIGEST = f"sha256:{'a' * 64}"


@pytest.mark.parametrize(
    ("image", "archive", "is_usable"),
    [
        (f"shop@{DIGEST}", "", True),
        ("registry.example.com/acme/shop:1.4", "", True),
        ("Registry.example.com:5000/shop", "", True),
        (f"registry.example.com/shop:V1_4@{DIGEST}", "", True),
        ("localhost/shop:latest", "shop.tar", True),
        ("shop", "", False),
        ("acme/shop:1.4", "", False),
        ("localhost/shop", "", False),
        ("shop@sha256:abc", "shop.tar", False),
        ("--help", "shop.tar", False),
        ("registry.example.com/shop:1.4\n", "", False),
        ("https://registry.example.com/shop", "", False),
    ],
)
def test_a_name_must_say_where_the_image_is(image: str, archive: str, is_usable: bool) -> None:
    assert images.is_usable(image, archive) == is_usable


def test_a_long_name_is_refused_quickly() -> None:
    began = time.process_time()
    assert not images.is_usable("a." * 50_000 + "!")
    assert time.process_time() - began < 1


def test_only_the_variant_of_the_hosts_is_chosen() -> None:
    platforms = [("windows", "amd64"), ("linux", "amd64"), ("linux", "arm64"), ("unknown", "unknown")]
    listed = [{"digest": "/".join(one), "platform": {"os": one[0], "architecture": one[1]}} for one in platforms]
    index = json.dumps({"manifests": listed}).encode()
    assert image_names._variant("shop", index, ["x86_64", "x86_64"]) == "linux/amd64"
    assert image_names._variant("shop", index, ["x86_64", "aarch64"]).startswith("sha256:")
    assert image_names._variant("shop", index, ["x86_64", ""]).startswith("sha256:")
    with pytest.raises(UserError, match="not built for riscv64, only for amd64, arm64"):
        image_names._variant("shop", index, ["riscv64"])


@pytest.mark.parametrize("prefix", ["", "./"])
@pytest.mark.parametrize(("built", "is_foreign"), [(["amd64"], True), (["arm64"], False), (["amd64", "arm64"], False)])
def test_an_archive_needs_a_variant_for_the_host(
    tmp_path: Path, built: list[str], is_foreign: bool, prefix: str
) -> None:
    archive = archives.write(tmp_path / "shop.tar", *built, prefix=prefix)
    assert image_names.is_foreign(archive, "aarch64") == is_foreign


def test_an_unreadable_archive_is_not_called_foreign(tmp_path: Path) -> None:
    assert not image_names.is_foreign(str(tmp_path / "missing.tar"), "aarch64")
    assert not image_names.is_foreign(__file__, "aarch64")


def test_a_short_name_is_one_of_docker_hub() -> None:
    names = ["nginx:1.27", "acme/shop", "localhost/shop", "example.com:5000/shop"]
    assert list(map(image_names.qualified, names)) == [
        "docker.io/library/nginx:1.27",
        "docker.io/acme/shop",
        *names[2:],
    ]
