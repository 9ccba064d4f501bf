"""The limits that a container gets from its unit. tests/integration/servers/test_emulated_server.py reads them."""

from pathlib import Path

import pytest

from freehold_agent.host import container_limits

SLICE = "/system.slice/system-svc_shared.slice"


@pytest.mark.parametrize(
    ("unit", "own", "shared", "wanted"),
    [
        ("svc-a@1", {"memory.max": "512", "cpu.max": "max 100"}, "max", {"memory": {"limit": 512}}),
        ("svc-a.run.21", {"memory.max": "max"}, "1309", {"memory": {"limit": 1309}}),
        ("svc-a-pre-deploy", {"memory.max": "max", "cpu.max": "50 100"}, "max", {"cpu": {"quota": 50, "period": 100}}),
        ("svc-a.service.21", {"memory.max": "512"}, "max", {"memory": {"limit": 512}}),
        pytest.param("svc-a@1", {}, "1309", {}, id="no controllers"),
        pytest.param("ssh", {"memory.max": "512"}, "max", {}, id="no service"),
    ],
)
@pytest.mark.parametrize("below", ["", "/runtime"])
def test_it_gets_the_lowest_limit_that_applies(
    tmp_path: Path, monkeypatch, *, unit, own, shared, wanted, below
) -> None:
    monkeypatch.setattr(container_limits, "CGROUPS", str(tmp_path))
    (folder := Path(f"{tmp_path}{SLICE}/{unit}.service")).mkdir(parents=True)
    for name, text in (own | {"../memory.max": shared}).items():
        (folder / name).write_text(f"{text}\n", "ascii")
    assert container_limits.limits(f"{SLICE}/{unit}.service{below}") == wanted
