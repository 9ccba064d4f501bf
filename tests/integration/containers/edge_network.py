"""Edge hosts as network namespaces of one container without a network, with the roles' own files and programs."""

import json
import re
import shlex
import subprocess
import sys
import time
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from freehold.connect import playbooks
from freehold.lab.podman import podman
from tests import ROOT

VIP, ZONE = "192.0.2.100", "shop.example"
PACKAGES = ("keepalived", "iproute2", "nftables", "bird2", "pdns-server", "pdns-backend-bind", "bind9-dnsutils")
TEMPLATES = {
    "keepalived": ("keepalived.conf", "voters.json", "edge-majority.service", "claim-address.service"),
    "edge_dns": ("zone", "pdns.conf"),
    "edge_bgp": ("bird.conf", "announce-address.service"),
}
# Each host has a folder of its own for what it would have in /run and /etc.
HERE = "/hosts/{{ inventory_hostname }}"
VARIABLES = {
    "topology_vip": VIP,
    "topology_dns_zone": ZONE,
    "topology_bgp_address": "192.0.2.200",
    "keepalived_claim": "hetzner",
    "ansible_managed": "",
    "__keepalived_network": {"interface": "eth0"},
    "__keepalived_majority_file": "/majority.py",
    "__keepalived_claim": "/hosts/claim",  # CLAIM instead of the real program
    "__keepalived_silent": f"{HERE}/silent",
    "__keepalived_voters_file": f"{HERE}/voters.json",
    "__edge_dns_dir": HERE,
    "__edge_dns_run": HERE,
    "__edge_bgp_program": "/roles/edge_bgp/files/announce-address",
    "__edge_bgp_socket": f"{HERE}/bird",
    "__edge_bgp_metrics": f"{HERE}/bgp.prom",
    **{f"__{role}_cut_off": f"{HERE}/cut-off" for role in TEMPLATES},
}
# They record the changes of a host's addresses, with priority for true times, and its calls to the provider.
RECORD = f"""ip -oneline -4 monitor address | while read -r word rest; do
    [[ $rest != *{VIP}/* ]] || echo "$EPOCHREALTIME $HOST $word"
done"""
CLAIM = """#!/bin/bash
[[ $1 == --check ]] || echo "$EPOCHREALTIME $HOST claims" >> /hosts/events
[[ ! -e /hosts/refuses ]]
"""


class Event(NamedTuple):
    """A host `takes` the virtual IP, `drops` it, or `claims` the provider's address."""

    seconds: float
    host: str
    what: str


class EdgeNetwork:
    """The hosts, on one bridge. Only edge hosts run programs."""

    def __init__(self, container: str, folder: Path, edge: list[str], data: list[str]) -> None:
        self._container, self.folder, self.edge, self._data = container, folder, edge, data
        self.variables: dict[str, Any] = {}
        self.addresses = {host: f"192.0.2.{number}" for number, host in enumerate(dict.fromkeys(edge + data), 1)}

    def run(self, script: str, host: str = "") -> str:
        """Return what a script printed, on a host or outside of all."""
        inside = ["ip", "netns", "exec", host] if host else []
        return podman("exec", f"--env=HOST={host}", self._container, *inside, "bash", "-ec", script)

    def start(self, host: str, command: str) -> int:
        """Start a program in the background, and return its process ID."""
        return int(self.run(f"cd /hosts/{host}; {command} >> log 2>&1 < /dev/null & echo $!", host))

    def start_unit(self, host: str, unit: str) -> int:
        """Start the command of a systemd unit."""
        text = (self.folder / host / f"{unit}.service").read_text()
        (command,) = re.findall("^ExecStart=(.*)$", text, re.MULTILINE)
        command = command.replace("/usr/local/lib/freehold/claim-address", "/roles/keepalived/files/claim-address")
        variables = " ".join(["RUNTIME_DIRECTORY=.", *re.findall("^Environment=(.*)$", text, re.MULTILINE)])
        process = self.start(host, f"{variables} {'bash ' * (unit != 'edge-majority')}{command}")
        for value in re.findall("^Nice=(.*)$", text, re.MULTILINE):
            self.run(f"renice --priority {value} --pid {process}")
        return process

    def render(self) -> None:
        """Let Ansible write the edge hosts' files from the roles' templates and variables."""
        files = [f"{ROOT}/roles/{role}/{kind}/main.yml" for role in TEMPLATES for kind in ("defaults", "vars")]
        wanted = [
            {
                "src": f"{ROOT}/roles/{role}/templates/{name}.j2",
                "dest": f"{self.folder}/{{{{ inventory_hostname }}}}/{name}",
            }
            for role, names in TEMPLATES.items()
            for name in names
        ]
        play = {
            "hosts": "edge",
            "gather_facts": False,
            "roles": ["topology"],
            "vars_files": files,
            "tasks": [{"freehold.platform.config_files": {"files": wanted}}],
        }
        groups: dict[str, Any] = {
            name: {"hosts": {host: {"address": self.addresses[host]} for host in hosts}}
            for name, hosts in (("edge", self.edge), ("data", self._data))
        }
        (self.folder / "play.yml").write_text(yaml.safe_dump([play]))
        (self.folder / "hosts.yml").write_text(yaml.safe_dump(groups))
        local = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
        given = json.dumps(VARIABLES | self.variables | local)
        command = [str(Path(sys.executable).with_name("ansible-playbook")), "-i", "hosts.yml", "-e", given, "play.yml"]
        done = subprocess.run(
            command,
            cwd=self.folder,
            env=playbooks.environment(),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, done.stdout + done.stderr

    def boot(self) -> dict[str, int]:
        """Connect the hosts and start keepalived and its helpers. Return the process IDs of `edge-majority`."""
        self.render()
        (self.folder / "claim").write_text(CLAIM)
        (self.folder / "claim").chmod(0o755)
        self.run("touch /hosts/events; ip link add switch up type bridge")
        for host, address in self.addresses.items():
            self.run(
                f"ip netns add {host}; ip link add {host} up master switch type veth peer name eth0 netns {host};"
                f"ip -n {host} address add {address}/24 dev eth0; ip -n {host} link set eth0 up;"
                f"ip -n {host} link set lo up"
            )
        watchers = {}
        for host in self.edge:
            self.run(f"echo 0 > /hosts/{host}/silent; echo 1 > /hosts/{host}/cut-off")
            self.start(host, f"nice -n -39 bash -c {shlex.quote(f'{RECORD} >> /hosts/events')}")
            watchers[host] = self.start_unit(host, "edge-majority")
            self.start_unit(host, "claim-address")
            self.start(host, "keepalived -nlP -f keepalived.conf -p $PWD/keepalived.pid -r $PWD/vrrp.pid")
        time.sleep(3)
        return watchers

    def start_dns(self, host: str) -> None:
        """Check a host's zone as the role does, and start its name server."""
        self.run(
            f"""cd /hosts/{host}; echo 'zone "{ZONE}" {{ type master; file "/hosts/{host}/zone"; }};' > zones;"""
            f"sh /roles/edge_dns/files/check-zone {ZONE} $PWD/zone; pdnsutil --config-dir=. create-bind-db keys"
        )
        self.start(host, "pdns_server --config-dir=$PWD")

    def cut(self, host: str, *others: str) -> float:
        """Drop all packets between a host and others, by default all. Return when that began."""
        addresses = ", ".join(self.addresses[other] for other in others or self.addresses if other != host)
        chains = [
            f"chain {hook} {{ type filter hook {hook} priority 0; ip {side} {{ {addresses} }} drop; }};"
            for hook, side in (("input", "saddr"), ("output", "daddr"))
        ]
        return float(self.run(f"nft 'table ip cut {{ {' '.join(chains)} }}'; echo $EPOCHREALTIME", host))

    def unplug(self, host: str) -> float:
        """Let the switch drop all frames of a host, which the others cannot tell from a power cut. Return when."""
        return float(self.run(f"ip link set {host} nomaster; echo $EPOCHREALTIME"))

    def repair(self, host: str) -> None:
        """Undo `cut` and `unplug`, and wait until the host is back."""
        self.run(f"ip link set {host} master switch; ip netns exec {host} nft flush ruleset")
        time.sleep(5)

    def events(self, since: float) -> list[Event]:
        """Return what happened since a time, with the seconds after it."""
        lines = [line.split() for line in (self.folder / "events").read_text().splitlines()]
        words = {"Deleted": "drops", "claims": "claims"}
        found = [Event(float(at) - since, host, words.get(word, "takes")) for at, host, word in lines]
        return sorted(event for event in found if event.seconds > 0)

    def holders(self) -> list[str]:
        """Return the hosts that have the virtual IP."""
        return [host for host in self.edge if self.run(f"ip -4 address show to {VIP}", host).strip()]
