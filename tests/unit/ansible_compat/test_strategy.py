"""How many hosts a playbook has at work at once."""

import itertools
import os
import shlex
import subprocess
from pathlib import Path

import pytest
import yaml

from freehold import paths
from freehold.connect import playbooks

HOSTS = 6
# Waits until as many hosts as expected are at work, however slowly they start. Then it leaves time for one too many.
TASK = """
import pathlib, sys, time
own, at_once = pathlib.Path(sys.argv[1]), int(sys.argv[2])
began = time.time()
own.with_suffix(".began").touch()
while len(list(own.parent.glob("*.began"))) < at_once and time.time() < began + 60:
    time.sleep(0.05)
time.sleep(2)
own.write_text(f"{began} {time.time()}")
"""


@pytest.mark.parametrize(("provider", "at_once"), [("lab", 4), ("static", HOSTS)])
def test_the_lab_s_hosts_work_a_few_at_a_time(tmp_path: Path, provider: str, at_once: int) -> None:
    """They share processors with those whom they serve, as other hosts do not."""
    hosts = {f"host{number}": None for number in range(HOSTS)}
    work = shlex.join(["python3", "-c", TASK, f"{tmp_path}/"]) + f"{{{{ inventory_hostname }}}} {at_once}"
    variables = {"fleet_provider": provider, "work": work}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"all": {"hosts": hosts, "vars": variables}}), encoding="utf-8")
    # Done by the process that would have a host do its part.
    task = {"ansible.builtin.debug": {"msg": "{{ lookup('pipe', work) }}"}}
    play = {"hosts": "all", "gather_facts": False, "tasks": [task]}
    (tmp_path / "play.yml").write_text(yaml.safe_dump([play]), encoding="utf-8")
    done = subprocess.run(
        ["ansible-playbook", "-i", str(tmp_path / "hosts.yml"), str(tmp_path / "play.yml")],
        capture_output=True,
        text=True,
        check=False,
        env=playbooks.environment(),
    )
    assert done.returncode == 0, done.stdout + done.stderr
    spans = [tuple(map(float, (tmp_path / host).read_text(encoding="utf-8").split())) for host in hosts]
    together = max(sum(began <= at < ended for began, ended in spans) for at in itertools.chain(*spans))
    assert together == at_once


@pytest.mark.parametrize("strategy", ["freehold.platform.freehold", "linear", "free"])
def test_hosts_create_files_with_the_usual_modes(tmp_path: Path, strategy: str) -> None:
    """Also where a hardened host's umask would close them to the users that services run as."""
    made = tmp_path / "made"
    user = {"owner": str(os.getuid()), "group": str(os.getgid())}
    tasks = [
        {"ansible.builtin.file": {"path": f"{made}/by/module", "state": "directory"}},
        {"ansible.builtin.command": {"cmd": f"mkdir {made}/command", "creates": f"{made}/command"}},
        {"ansible.builtin.script": {"cmd": str(tmp_path / "script")}},
        {"freehold.platform.config_files": {"files": [{"dest": f"{made}/by/us/file", "content": "x", **user}]}},
        {"freehold.platform.config_files": {"directories": [{"path": f"{made}/in/folders", **user}]}},
    ]
    (tmp_path / "script").write_text(f"#!/bin/sh\nmkdir {made}/script\n", encoding="utf-8")
    play = {"hosts": "all", "gather_facts": False, "connection": "local", "tasks": tasks}
    (tmp_path / "play.yml").write_text(yaml.safe_dump([play]), encoding="utf-8")
    # With one of ours before it, as Ansible finds its shell plugin in the folder of a playbook.
    done = subprocess.run(
        ["ansible-playbook", "-i", "localhost,", "ansible/history.yml", str(tmp_path / "play.yml")],
        capture_output=True,
        text=True,
        check=False,
        env=playbooks.environment(ANSIBLE_STRATEGY=strategy),
        cwd=paths.HOME,
        umask=0o077,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    folders = [path for path in [made, *made.rglob("*")] if path.is_dir()]
    assert len(folders) == 8
    assert {str(path): path.stat().st_mode & 0o777 for path in folders} == {str(path): 0o755 for path in folders}
