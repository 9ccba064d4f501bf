"""A program of the agent is one file with the modules that it imports, and Ansible's modules get the same code."""

import ast
import re
import subprocess
import sys
from importlib.util import resolve_name
from pathlib import Path

import pytest
from ansible_collections.freehold.platform.plugins.plugin_utils.agent_programs import program

from tests import ROOT
from tests.support import agent
from tests.unit.plugins.test_unapplied import LOCAL, USER, play

PACKAGE = ROOT / "freehold_agent"
ROLES = "".join(file.read_text(encoding="utf-8") for file in ROOT.glob("roles/*/[tv]a*s/*.yml"))
PROGRAMS = sorted(set(re.findall(r"\{'?agent'?: '?([\w.]+)", ROLES)))
MODULES = {
    ".".join(file.relative_to(ROOT).with_suffix("").parts): file.read_text(encoding="utf-8")
    for file in PACKAGE.rglob("*.py")
}


def carried(module: str) -> dict[str, str]:
    """Return the sources in the file of a program, as Python reads them."""
    calls = (node.value for node in ast.parse(program(module)).body if isinstance(node, ast.Expr))
    added = [call.args for call in calls if isinstance(call, ast.Call) and ast.unparse(call.func) == "SOURCES.add"]
    found = {ast.literal_eval(name): ast.literal_eval(source) for name, _, source in added}
    return found or {f"freehold_agent.{module}": program(module)}


@pytest.mark.parametrize("module", PROGRAMS)
def test_a_program_has_exactly_the_modules_that_it_imports(module: str) -> None:
    sources, imported = carried(module), {f"freehold_agent.{module}"}
    for name, source in sources.items():
        assert source == MODULES[name]
        for node in (one for one in ast.walk(ast.parse(source)) if isinstance(one, ast.ImportFrom)):
            origin = resolve_name("." * node.level + (node.module or ""), name.rpartition(".")[0])
            imported |= {origin, *(f"{origin}.{one.name}" for one in node.names)} & MODULES.keys()
    assert sources.keys() == imported
    assert program(module).startswith("#!/usr/bin/python3")


def test_every_module_is_installed_and_no_package_has_code() -> None:
    packages = {name for name in MODULES if name.endswith(".__init__")}
    assert MODULES.keys() - packages == {"freehold_agent.loader", *(name for one in PROGRAMS for name in carried(one))}
    assert [name for name in packages if len(ast.parse(MODULES[name]).body) > 1] == []
    assert [name for name, source in MODULES.items() if re.search("(from|import) freehold_agent", source)] == []


def test_a_program_has_its_own_help_and_a_traceback_shows_its_lines(tmp_path: Path) -> None:
    def errors(*words: str) -> str:
        command = [sys.executable, "-I", "-S", str(agent.installed(words[0])), *words[1:]]
        return subprocess.run(command, capture_output=True, text=True, check=False).stderr

    assert errors("hetzner.floating_ip").startswith("Let a floating IP")
    assert "json.loads(arguments.config.read_text(" in errors("rabbitmq", f"--config={tmp_path}/missing")


@pytest.mark.parametrize("strategy", ["freehold.platform.freehold", "linear"])
def test_a_program_is_installed(tmp_path: Path, strategy: str) -> None:
    """The module itself imports from the agent."""
    files = [{"agent": "tasks.runner", "dest": str(tmp_path / "runner"), **USER}]
    play(tmp_path, [{**LOCAL, "strategy": strategy, "tasks": [{"freehold.platform.config_files": {"files": files}}]}])
    assert (tmp_path / "runner").read_text(encoding="utf-8") == program("tasks.runner")
