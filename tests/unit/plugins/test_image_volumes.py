"""An entry of `services` gets no image whose VOLUME it would lose."""

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.freehold.platform.plugins.action.image_digests import ActionModule

from freehold.errors import UserError
from tests.support import archives


def resolve(folder: Path, *architectures: str, entries: list[dict[str, Any]] | None = None, **keys: object) -> Any:  # noqa: ANN401
    file = archives.write(folder / "db.tar", *architectures, volumes=["/var/lib/mysql/", "/run/mysqld"])
    services = [{"name": "db", "image": "db", "archive": file, **keys}]
    arguments = {"services": services, "entries": entries, "machines": ["x86_64"], "registry": "a"}
    return ActionModule.__new__(ActionModule).apply(arguments, {})["images"]


@pytest.mark.parametrize("keys", [{}, {"volumes": ["db:/var/lib"]}, {"writable": ["/var/lib/mysql/sub"]}])
def test_it_is_refused_with_the_line_to_add(tmp_path: Path, keys: dict[str, Any]) -> None:
    with pytest.raises(UserError, match=r'files in /var/lib/mysql, which .* `volumes: \["db:/var/lib/mysql"\]`'):
        resolve(tmp_path, "arm64", "amd64", **keys)


@pytest.mark.parametrize(
    "keys", [{"volumes": ["db:/var/lib/mysql"]}, {"writable": ["/var/lib:512"]}, {"is_job": True}, {"kind": "task"}]
)
def test_an_entry_that_keeps_the_files_or_gives_them_up_gets_it(tmp_path: Path, keys: dict[str, Any]) -> None:
    assert resolve(tmp_path, "amd64", **keys)["db"].startswith("db@sha256:")


def test_a_deploy_checks_each_service_that_gets_the_image(tmp_path: Path) -> None:
    with pytest.raises(UserError, match="The image of second"):
        resolve(tmp_path, "amd64", entries=[{"name": "first", "writable": ["/var"]}, {"name": "second"}])
