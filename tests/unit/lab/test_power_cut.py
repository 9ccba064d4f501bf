"""A power cut of several hosts, which are only network namespaces here."""

import subprocess
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace

import pytest

from freehold.commands.lab import lab as commands
from freehold.lab import hosts, lab, ssh
from tests.support.namespaces import machines


def test_all_links_are_down_before_the_first_host_dies(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    names, found, links_at_kills = ("one", "two"), [], []
    with machines() as made, ExitStack() as stack:
        for number, name in enumerate(names, 1):
            made.plug(name, "eth0", f"192.0.2.{number}/24")
            pipe = subprocess.PIPE
            first = stack.enter_context(
                subprocess.Popen(made.inside(name, "sh", "-c", "echo; cat"), stdin=pipe, stdout=pipe)
            )
            assert first.stdout
            first.stdout.readline()
            found.append(SimpleNamespace(name=name, container=name, running=True, pid=first.pid, address=name))

        def kill(*_: object, **__: object) -> None:
            links_at_kills.append([made.run(name, "ip link show up dev eth0") for name in names])

        monkeypatch.setattr(hosts, "named", lambda *_: found)
        monkeypatch.setattr(lab, "podman", kill)
        monkeypatch.setattr(ssh, "hang_up", lambda *_: None)
        monkeypatch.chdir(tmp_path)
        began = datetime.now(UTC).replace(microsecond=0)
        commands.main(["power-cut", *names], standalone_mode=False)
    assert links_at_kills == [["", ""]] * 2
    said, _, at = capsys.readouterr().out.removesuffix(".\n").partition(" at ")
    assert said == "Cut the power of one, two"
    assert began <= datetime.fromisoformat(at) <= datetime.now(UTC)
