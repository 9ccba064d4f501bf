"""A controller that lacks a download does not remove a program from hosts that run it.

A folder of this machine takes the place of the hosts' files.
"""

import json
from fnmatch import fnmatch
from pathlib import Path

import pytest
import yaml

from freehold import artifacts
from tests import ROOT
from tests.static.inventory.conftest import run_playbook

TASKS = ROOT / "ansible/tasks/downloads.yml"


def converge(folder: Path, downloads: list[str], on_hosts: list[str], *groups: str) -> str:
    """Return why the first tasks of site.yml refuse a run on an edge host alone; empty if they do not."""
    for file in [*(folder / "artifacts" / name for name in downloads), *(folder / "host" / name for name in on_hosts)]:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.touch()
    first = yaml.safe_load((ROOT / "ansible/site.yml").read_text(encoding="utf-8"))[1]["pre_tasks"]
    (task,) = (task for task in first if task.get("ansible.builtin.import_tasks") == "tasks/downloads.yml")
    play = {"hosts": "all", "gather_facts": False, "tasks": [task | {"ansible.builtin.import_tasks": str(TASKS)}]}
    (folder / "play.yml").write_text(json.dumps([play]))
    (folder / "hosts").write_text("edge1\n" + "".join(f"[{group}]\nops1\n" for group in groups))
    given = {"ansible_connection": "local", "topology_state_dir": str(folder), "__downloads_places": [f"{folder}/host"]}
    options = ("--limit", "edge1", "--tags", "certificates", "-e", json.dumps(given))
    status, failures = run_playbook(str(folder / "play.yml"), folder / "hosts", *options)
    assert bool(status) == bool(failures)
    return " ".join(failures.get("edge1", []))


def test_the_run_is_refused_and_names_what_is_missing(tmp_path: Path) -> None:
    plugin = "victoriametrics-logs-datasource-0.1/victoriametrics-logs-datasource/plugin.json"
    on_hosts = ["grafana.service", plugin, "jaeger.service", "victorialogs.service"]
    said = converge(tmp_path, ["grafana_1.tar.gz", "jaeger-1"], on_hosts, "grafana", "jaeger", "logs")
    assert said.startswith("The hosts run Grafana's plugin for logs, VictoriaLogs, which this controller has not")
    assert said.endswith("leave these groups of the inventory empty: grafana, logs.")


@pytest.mark.parametrize(
    ("on_hosts", "groups"), [("sshd.service", ["grafana", "jaeger", "logs"]), ("grafana.service", [])]
)
def test_a_program_that_was_never_installed_or_is_not_wanted_may_be_missing(
    tmp_path: Path, on_hosts: str, groups: list[str]
) -> None:
    assert converge(tmp_path, [], [on_hosts], *groups) == ""


@pytest.mark.parametrize("downloads", [[], ["grafana_1.tar.gz"]])
def test_hosts_are_not_scaled_without_a_program_that_runs(tmp_path: Path, downloads: list[str]) -> None:
    """Scaling writes the routes of the edge and the scrapes of Prometheus."""
    for file in [*(tmp_path / "artifacts" / name for name in downloads), tmp_path / "host/grafana.service"]:
        file.parent.mkdir(exist_ok=True)
        file.touch()
    first = yaml.safe_load((ROOT / "ansible/internal/scale_hosts_start.yml").read_text(encoding="utf-8"))[0]
    assert [task.get("ansible.builtin.import_tasks") for task in first["tasks"]] == ["../tasks/downloads.yml"]
    first["tasks"][0]["ansible.builtin.import_tasks"] = str(TASKS)
    (tmp_path / "play.yml").write_text(json.dumps([first | {"become": False, "strategy": "linear", "roles": []}]))
    (tmp_path / "hosts").write_text("[grafana]\nops1\n")
    given = {"topology_state_dir": str(tmp_path), "__downloads_places": [f"{tmp_path}/host"]}
    _, failures = run_playbook(str(tmp_path / "play.yml"), tmp_path / "hosts", "-c", "local", "-e", json.dumps(given))
    assert [text.partition(",")[0] for text in failures.get("ops1", [])] == ["The hosts run Grafana"] * (not downloads)


def test_a_host_that_does_not_answer_does_not_end_the_run(tmp_path: Path) -> None:
    """The other hosts must get their changes while an ops host is down."""
    tasks = [{"ansible.builtin.import_tasks": str(TASKS)}, {"ansible.builtin.fail": {"msg": "It goes on."}}]
    play = {"hosts": "edge*", "gather_facts": False, "any_errors_fatal": True, "tasks": tasks}
    (tmp_path / "play.yml").write_text(json.dumps([play]))
    (tmp_path / "hosts").write_text("edge1\nedge2\n[grafana]\nops1\n")
    (ssh := tmp_path / "ssh").write_text("#!/bin/sh\nexit 255\n")
    ssh.chmod(0o700)
    given = {"topology_state_dir": str(tmp_path), "ansible_ssh_executable": str(ssh)}
    _, failures = run_playbook(str(tmp_path / "play.yml"), tmp_path / "hosts", "-e", json.dumps(given))
    assert failures == {"edge1": ["It goes on."], "edge2": ["It goes on."]}


def test_every_optional_download_is_checked() -> None:
    checked = [one["file"] for one in yaml.safe_load(TASKS.read_text())[0]["vars"]["__downloads_optional"]]
    optional = [one.file for one in artifacts.described().values() if one.optional]
    assert [file for file in optional if not any(fnmatch(file, pattern) for pattern in checked)] == []
