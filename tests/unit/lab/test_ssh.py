"""The pinned host keys of a lab."""

from pathlib import Path

import pytest

from freehold import paths
from freehold.lab import ssh
from freehold.lab.state import LabState


def test_a_login_that_is_under_way_reads_whole_keys(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Hosts start at the same time, and ssh does not take the lab's lock."""
    monkeypatch.setattr(paths, "project", lambda: tmp_path)
    lab = LabState("keys")
    lab.known_hosts.parent.mkdir(parents=True)
    lab.known_hosts.touch()
    ssh.pin(lab, "192.0.2.1", "ssh-ed25519 first")
    with lab.known_hosts.open() as opened:
        ssh.pin(lab, "192.0.2.2", "ssh-ed25519 second")
        assert opened.read() == "192.0.2.1 ssh-ed25519 first\n"
    assert ssh.is_pinned(lab, "192.0.2.1")
    assert ssh.is_pinned(lab, "192.0.2.2")
