"""When an edge host counts as cut off. tests/integration/containers/test_edge_network.py shows it with keepalived."""

import json
import socket
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from freehold_agent.edge import majority
from tests import ROOT
from tests.support import agent

ROLES = ROOT / "roles"


@pytest.mark.parametrize(
    ("voters", "edges", "reached", "is_enough"),
    [
        ("abc", "abc", "b", True),
        ("abc", "abc", "", False),
        ("abcd", "abcd", "b", False),
        ("abcde", "abcde", "be", True),
        ("xyz", "ab", "xz", True),
        ("xyz", "ab", "x", False),
        ("xyz", "ab", "b", True),
        ("xyz", "abc", "bx", False),
        ("xyz", "a", "", True),
    ],
)
def test_a_host_needs_most_voters_or_all_edge_hosts(voters: str, edges: str, reached: str, is_enough: bool) -> None:
    """Each letter is a host, and this one is `a`."""
    assert majority.Settings("a", list(voters), 1, list(edges), 2, "", 1).is_enough(set(reached)) == is_enough


@pytest.mark.parametrize(
    ("holds_vip", "answers", "states"),
    [
        (False, "+-+--+", "000010"),
        (True, "+--------+", "0000000000"),
        (False, "+---------+++++++++", "0011111112222222220"),
        (True, "+---------++++--++++", "00000000022222222222"),
    ],
)
def test_a_standby_is_careful_and_a_holder_is_patient(holds_vip: bool, answers: str, states: str) -> None:
    """Each sign is a round in which one of the two other hosts answers, or none."""
    settings = majority.Settings("a", list("abc"), 1, list("abc"), 2, "", 1)
    judge = majority.Judge(settings, majority.State.IN_DOUBT, lambda: holds_vip)
    assert "".join(f"{judge.count({'b'} if sign == '+' else set()):d}" for sign in answers) == states


def run(command: str, folder: Path, port: int, *voters: str) -> subprocess.CompletedProcess[str]:
    """Run the program on the first of some edge hosts that all vote."""
    settings = majority.Settings(voters[0], [*voters], port, [*voters], port, "", 0.15)
    (file := folder / "voters.json").write_text(json.dumps(settings._asdict()))
    return subprocess.run(
        [sys.executable, agent.installed("edge.majority"), command, file], capture_output=True, text=True, check=False
    )


def test_a_refusal_is_an_answer_and_silence_is_none(tmp_path: Path) -> None:
    """The kernel drops packets for a port whose queue of connections is full."""
    with socket.create_server(("127.0.0.2", 0), backlog=0) as first:
        port = first.getsockname()[1]
        with (
            socket.create_server(("127.0.0.3", port), backlog=0),
            socket.socket() as refusing,
            socket.create_connection(("127.0.0.2", port)),
            socket.create_connection(("127.0.0.3", port)),
        ):
            refusing.bind(("127.0.0.4", port))
            assert run("check", tmp_path, port, "127.0.0.1", "127.0.0.2", "127.0.0.4").returncode == 0
            assert run("now", tmp_path, port, "127.0.0.1", "127.0.0.2").returncode == 0
            alone = run("now", tmp_path, port, "127.0.0.1", "127.0.0.2", "127.0.0.3")
    assert (alone.returncode, f"127.0.0.2:{port}, 127.0.0.3:{port}" in alone.stderr) == (1, True)


def test_all_roles_mean_the_same_file() -> None:
    """The name server and BGP take a missing file for a host that is connected."""
    roles = ("keepalived", "edge_dns", "edge_bgp")
    files = {yaml.safe_load((ROLES / role / "vars/main.yml").read_text())[f"__{role}_cut_off"] for role in roles}
    assert len(files) == 1
