"""Tasks reuse what earlier ones compiled and loaded, and give the same results as without that."""

import importlib
import json
import os
import subprocess
from pathlib import Path

import pytest

from freehold import paths
from freehold.connect import playbooks

# Counts how often Jinja compiles a text with the word `counted`, in any process.
COUNTER = """
import os
from ansible.plugins.vars import BaseVarsPlugin
from jinja2 import Environment

generate = Environment._generate

def counting(self, source, *more, **named):
    if "counted" in repr(source):
        with open(os.environ["COMPILED"], "a") as file:
            file.write("+")
    return generate(self, source, *more, **named)

Environment._generate = counting

class VarsModule(BaseVarsPlugin):
    def get_vars(self, loader, path, entities):
        return {}
"""
PLAY = r"""
- hosts: all
  gather_facts: false
  connection: local
  strategy: freehold.platform.freehold
  vars: {counted: "{{ inventory_hostname | upper }}"}
  tasks:
    - &task
      debug: {msg: "{{ counted | ansible.builtin.lower }}"}
      when: counted | length > 0
    - *task
    - *task
    # The same text, with and without Ansible's rule for backslashes, and with other settings.
    - debug: {msg: '{{ "a\nb" }}'}
    - debug: {msg: "{{ lookup('template', 'backslash.j2') }}"}
    - debug: {msg: "{{ lookup('template', 'block.j2') }}"}
    - debug: {msg: "{{ lookup('template', 'block.j2', trim_blocks=false) }}"}
    # The same text as an expression and as a template.
    - debug: {var: "1 + 1"}
    - debug: {msg: "{{ lookup('template', 'sum.j2') }}"}
    # A role that is included later takes over a filter.
    - debug: {msg: "{{ 'a' | upper }}"}
    - include_role: {name: own}
    - debug: {msg: "{{ 'a' | upper }}"}
    - block:
        - debug: {msg: "{{ 1 | freehold.platform.missing }}"}
      rescue:
        - debug: {msg: "{{ 'missing' in ansible_failed_result.msg }}"}
"""
OWN_FILTER = "class FilterModule:\n    def filters(self):\n        return {'upper': lambda text: 'own'}\n"
COPIES = """
from ansible.parsing.dataloader import DataLoader

def copies(path):
    loader = DataLoader()
    one, other = (loader.load_from_file(path)["list"] for _ in range(2))
    return {"same list": one is other, "same text": one[0] is other[0]}

class FilterModule:
    def filters(self):
        return {"copies": copies}
"""
TEMPLATES = {"backslash": r'{{ "a\nb" }}', "block": "{% if true %}\nx{% endif %}", "sum": "1 + 1"}


def run(folder: Path, shared: str) -> tuple[dict[str, list[object]], int]:
    """Return what the tasks printed for each host, and the number of compilations."""
    compiled = folder / f"compiled-{shared}"
    env = playbooks.environment(
        ANSIBLE_STDOUT_CALLBACK="ansible.posix.json", FREEHOLD_SHARED_WORK=shared, COMPILED=str(compiled)
    )
    command = ["ansible-playbook", "--forks=1", "-i", "one,two", str(folder / "play.yml")]
    done = subprocess.run(command, capture_output=True, text=True, check=False, env=env, cwd=paths.HOME)
    assert done.returncode == 0, done.stdout + done.stderr
    tasks = json.loads(done.stdout)["plays"][0]["tasks"]
    printed: dict[str, list[object]] = {}
    for task in tasks:
        for host, result in task["hosts"].items():
            printed.setdefault(host, []).append(result.get("msg", result.get("1 + 1")))
    return printed, len(compiled.read_text())


def test_tasks_compile_a_text_once_and_render_it_for_each_host(tmp_path: Path) -> None:
    (tmp_path / "vars_plugins").mkdir()
    (tmp_path / "vars_plugins/counter.py").write_text(COUNTER)
    (tmp_path / "roles/own/filter_plugins").mkdir(parents=True)
    (tmp_path / "roles/own/filter_plugins/own.py").write_text(OWN_FILTER)
    (tmp_path / "play.yml").write_text(PLAY)
    for name, text in TEMPLATES.items():
        (tmp_path / f"{name}.j2").write_text(text)
    (alone, each), (shared, once) = run(tmp_path, "0"), run(tmp_path, "1")
    assert shared == alone
    for host in ("one", "two"):
        assert shared[host][:9] == [host, host, host, "a\\nb", "a\nb", "x", "\nx", 2, "1 + 1"]
        assert [said for said in shared[host][9:] if said in {"A", "own"}] == ["A", "own"]
        assert shared[host][-1] is True
    assert (each, once) == (12, 2)


@pytest.mark.parametrize("inventory", ["lab", "example"])
@pytest.mark.parametrize(("shared", "is_same"), [("0", False), ("1", True)])
def test_copies_of_a_file_share_only_its_texts(tmp_path: Path, inventory: str, shared: str, is_same: bool) -> None:
    """From before the playbook is read: Ansible loads the strategy only later."""
    (tmp_path / "filter_plugins").mkdir()
    (tmp_path / "filter_plugins/copies.py").write_text(COPIES)
    (tmp_path / "file.yml").write_text("list: [text]")
    task = {"debug": {"msg": "{{ (playbook_dir ~ '/file.yml') | copies }}"}}
    play = {"hosts": "all[0]", "gather_facts": False, "strategy": "linear", "tasks": [task]}
    (tmp_path / "play.yml").write_text(json.dumps([play]))
    env = playbooks.environment(ANSIBLE_STDOUT_CALLBACK="ansible.posix.json", FREEHOLD_SHARED_WORK=shared)
    command = ["ansible-playbook", "-i", f"inventories/{inventory}", str(tmp_path / "play.yml")]
    done = subprocess.run(command, capture_output=True, text=True, check=True, env=env, cwd=paths.HOME)
    (said,) = json.loads(done.stdout)["plays"][0]["tasks"][0]["hosts"].values()
    assert said["msg"] == {"same list": False, "same text": is_same}


def test_a_report_that_was_cut_off_is_never_read(monkeypatch: pytest.MonkeyPatch) -> None:
    """As on a full disk. The reports after it must not complete it."""
    monkeypatch.setenv("FREEHOLD_SHARED_WORK", "0")
    module = importlib.import_module("freehold.ansible_compat.template_cache")  # it patches Ansible unless it is off
    reports, write = module.Reports(), os.write
    reports.write(("first", 1))
    with monkeypatch.context() as full:
        full.setattr(os, "write", lambda file, data: write(file, data[:-3]))
        reports.write(("second", 2))
    reports.write(("third", 3))
    assert list(reports.unread()) == [("first", 1)]
    assert list(reports.unread()) == []
    for opened in (reports, module.CACHE._reports):
        opened._file.close()
