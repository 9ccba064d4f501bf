"""Neither the spelling of YAML nor the user's environment changes what the commands read from an inventory."""

from pathlib import Path

import pytest

from freehold import paths
from freehold.connect import playbooks

WRITTEN = [
    "true",
    "False",
    "yes",
    "off",
    "0644",
    "0x1F",
    "1.10",
    "1_000",
    "12:30",
    "2026-01-02",
    "null",
    "",
    "4",
    "a b",
]


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the folder of the inventory `shop`, which has one host."""
    folder = tmp_path / "my café" / "inventories" / "shop"
    (folder / "group_vars").mkdir(parents=True)
    (folder / "hosts.yml").write_text("all: {hosts: {node1: {zone: Zürich}}}", encoding="utf-8")
    (folder.parents[1] / "ansible.cfg").touch()
    monkeypatch.setenv(paths.VARIABLE, str(folder.parents[1]))
    return folder


@pytest.mark.parametrize("end", ["\n", "\r\n"], ids=["Unix", "Windows"])
def test_settings_of_a_service_arrive_as_written(folder: Path, end: str) -> None:
    """Also if a template builds the list of services."""
    settings = {f"SETTING_{number}": text for number, text in enumerate(WRITTEN)}
    lines = [
        "services: \"{{ [block, flow | combine({'settings': {'B': 7}}, recursive=true)] }}\"",
        "mode: 0755",
        "flow: {name: café, settings: {A: on, B: 010, C: '{{ mode }}'}}",
        "block:",
        "  settings:",
        *(f"    {name}: {text}  # a comment" for name, text in settings.items()),
    ]
    (folder / "group_vars/all.yml").write_text(end.join(lines), encoding="utf-8")
    services = playbooks.variables("shop", "all", "topology_services")["node1"]["topology_services"]
    assert [service["settings"] for service in services] == [settings, {"A": "on", "B": "7", "C": "0755"}]


def test_kind_memory_and_path_of_a_service_have_defaults(folder: Path) -> None:
    """A service is a worker unless it has routes."""
    entries = "services: [{name: shop, routes: [{host: shop.example.org}]}, {name: jobs}, {name: idle, kind: web}]"
    (folder / "group_vars/all.yml").write_text(entries, encoding="utf-8")
    services = playbooks.variables("shop", "all", "topology_services")["node1"]["topology_services"]
    assert [(service["kind"], service["memory_mb"]) for service in services] == [
        ("web", 256),
        ("worker", 256),
        ("web", 256),
    ]
    assert services[0]["routes"] == [{"host": "shop.example.org", "path": "/"}]


@pytest.mark.usefixtures("folder")
@pytest.mark.parametrize(
    "variables",
    [
        {"LC_ALL": "C"},
        {"LC_ALL": "", "LC_TIME": "xx_XX.UTF-8"},
        {"ANSIBLE_CALLBACKS_ENABLED": "ansible.posix.profile_tasks", "ANSIBLE_VERBOSITY": "2"},
    ],
    ids=" ".join,
)
def test_the_environment_changes_no_answer(variables: dict[str, str], monkeypatch: pytest.MonkeyPatch) -> None:
    """People have these in their profile, and SSH brings along locales that a server does not have."""
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    assert playbooks.variables("shop", "all", "zone") == {"node1": {"zone": "Zürich"}}
