"""The inventory's words about SSH hold in every command, and in the rules that let Ansible in."""

import importlib.util
import os
import subprocess
from pathlib import Path

from freehold.connect import playbooks
from tests import ROOT
from tests.static.inventory.conftest import Inventory


def named(inventory: Inventory) -> str:
    """Return an inventory as the commands take it, which is by its place below `inventories`."""
    return os.path.relpath(inventory.write(), ROOT / "inventories")


def resolved(command: list[str]) -> dict[str, str]:
    """Return what ssh itself makes of a command that logs in: its settings, and the host."""
    printed = subprocess.run([command[0], "-G", *command[1:]], capture_output=True, text=True, check=True).stdout
    return dict(line.split(" ", 1) for line in printed.splitlines() if " " in line)


def test_commands_log_in_as_ansible_does(inventory: Inventory, tmp_path: Path) -> None:
    """With its address, port, user, key and arguments, by all names that Ansible has for them."""
    key = tmp_path / "a key"
    inventory.hosts["data"]["hosts"]["data1"] |= {
        "ansible_host": "198.51.100.1",
        "ansible_port": 2222,
        "ansible_user": "root",
        "ansible_private_key_file": str(key),
        "ansible_ssh_common_args": "-F none -o ProxyJump=admin@edge1",
        "ansible_ssh_extra_args": "-o ServerAliveInterval=7",
    }
    inventory.hosts["data"]["hosts"]["data2"] |= {
        "ansible_ssh_host": "198.51.100.2",
        "ansible_ssh_port": 2223,
        "ansible_ssh_user": "operator",
        "ansible_ssh_args": "-F none -o ConnectTimeout=9",
    }
    commands = playbooks.log_ins(named(inventory), "data1,data2")
    first, second = (resolved(commands[host]) for host in ("data1", "data2"))
    assert (first["hostname"], first["port"], first["user"]) == ("198.51.100.1", "2222", "root")
    assert (first["identityfile"], first["proxyjump"], first["serveraliveinterval"]) == (str(key), "admin@edge1", "7")
    assert (second["hostname"], second["port"], second["user"]) == ("198.51.100.2", "2223", "operator")
    assert second["connecttimeout"] == "9"


def test_the_way_in_is_part_of_the_access_matrix(inventory: Inventory) -> None:
    """The port that Ansible uses, and hosts of the inventory that it jumps through, whichever way they are named."""
    edge = inventory.hosts["edge"]["hosts"]
    edge["edge1"]["ansible_host"] = "198.51.100.1"
    ways = {
        "data1": "-J admin@edge1:2222",
        "data2": "-o ProxyJump=198.51.100.1",
        "data3": f"-o 'ProxyCommand=ssh -i /keys/edge2 -W %h:%p admin@{edge['edge1']['address']}'".replace(
            "{{ lab_prefix }}", "192.0.2"
        ),
        "app1": "-o HostKeyAlias=edge1",
    }
    for group in ("data", "app"):
        for host, variables in inventory.hosts[group]["hosts"].items():
            variables["ansible_ssh_common_args"] = ways.get(host, "")
    inventory.hosts["data"]["hosts"]["data1"]["ansible_port"] = 2222
    found = playbooks.variables(named(inventory), "data,app", "topology_jump_hosts", "topology_access")
    assert {host: values["topology_jump_hosts"] for host, values in found.items()} == {
        "data1": ["edge1"],
        "data2": ["edge1"],
        "data3": ["edge1"],
        "app1": [],
        "app2": [],
    }
    ports = {host: values["topology_access"][0]["ports"] for host, values in found.items()}
    assert ports == {"data1": [22, 2222], "data2": [22], "data3": [22], "app1": [22], "app2": [22]}


def test_networks_may_overlap_and_stand_twice() -> None:
    """A set of nftables refuses that."""
    spec = importlib.util.spec_from_file_location("networks", ROOT / "ansible/plugins/filter/networks.py")
    assert spec is not None
    assert spec.loader is not None
    networks = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(networks)
    given = {"controller": ["10.0.0.1/32", "10.0.0.9/24", "203.0.113.5", "203.0.113.5/32"], "edge": ["10.0.0.1"]}
    assert networks.merged_networks(given) == {"controller": ["10.0.0.0/24", "203.0.113.5/32"], "edge": ["10.0.0.1/32"]}
