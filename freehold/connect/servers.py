"""Inspect existing servers for `freehold init --hosts` and `freehold recover`."""

import json
import os
import shlex
import subprocess
from typing import Any

from freehold.connect import playbooks, ssh
from freehold.connect.server_network import Server, choose
from freehold.errors import NoAnswerError, WrongValueError
from freehold.model.components import PORTS
from freehold.terminal.progress import notes

SSH_PORT = 22


def survey(hosts: list[str], user: str) -> list[dict[str, Any]]:
    """Return what each server reports.

    Raises:
        NoAnswerError: at least one does not answer, or its user cannot become root.
    """
    asked = {
        "access": [],
        "addresses": {},
        "tiers": [],
        "loopback_ports": [],
        "paths": ["/var/lib"],
        "ntp_servers": [],
        "suite": "trixie",
        "mark": "/etc/freehold/pki/ca.crt",
        "ssh_ports": [],
    }
    for host in hosts:
        _remember_key(host, user)
    answers = playbooks.ask_servers(hosts, user, "freehold.platform.host_survey", json.dumps(asked))
    silent = {
        host: answer.get("survey", {}).get("why") or answer.get("msg", "")
        for host, answer in answers.items()
        if not answer.get("survey", {}).get("reached")
    }
    if silent:
        reasons = "".join(f"{host}: {' '.join(str(why).split())}\n" for host, why in silent.items())
        raise NoAnswerError(
            f"{reasons}`ssh {user}@{next(iter(silent))}` must work from here without a password. The user must be "
            "root or use sudo without a password."
        )
    return [answers[host] for host in hosts]


def _remember_key(host: str, user: str) -> None:
    """Save the host key of a server that SSH does not know yet, unless the user's settings forbid that."""
    log_in = ["ssh", *shlex.split(os.environ.get("ANSIBLE_SSH_COMMON_ARGS", "")), "-l", user, host]
    settings = subprocess.run([log_in[0], "-G", *log_in[1:]], capture_output=True, text=True, check=False).stdout
    if "stricthostkeychecking ask" in settings.splitlines():
        options = ("StrictHostKeyChecking=accept-new", "BatchMode=yes", "LogLevel=INFO")
        if "Permanently added" in ssh.ask(ssh.with_options(log_in, forced=options), "true").stderr:
            notes.print(f"Saved the SSH host key of {host}. From now on, another key is refused.")


def network(hosts: list[str], user: str, reports: list[dict[str, Any]], vip: str) -> tuple[list[Server], list[str]]:
    """Let the servers try each other's addresses. Return them, and the address of each in the best common network.

    That is the one with `vip`, if it is not empty and there is such a network.
    """
    servers = [
        Server.of(host, report["survey"], vip=vip, is_alone=len(hosts) == 1)
        for host, report in zip(hosts, reports, strict=True)
    ]
    if len(servers) == 1:
        return servers, choose(servers, [{}])
    ports = {
        address: int(report["survey"]["login"].get("port", SSH_PORT))
        for server, report in zip(servers, reports, strict=True)
        for address in server.addresses
    }
    asked = {"ports": ports, "platform_port": PORTS["etcd_client"]}
    answers = playbooks.ask_servers(hosts, user, "freehold.platform.host_routes", json.dumps(asked))
    if silent := [f"{host}: {answers[host].get('msg', '')}" for host in hosts if "reached" not in answers[host]]:
        raise NoAnswerError("\n".join(silent))
    return servers, choose(servers, [answers[host]["reached"] for host in hosts])


def controller_networks(logins: list[dict[str, str]]) -> list[str]:
    """Return the networks from which this machine logs in, as the servers see them."""
    addresses = sorted({login["address"] for login in logins if login})
    if others := [address for address in addresses if ":" in address]:
        raise WrongValueError(
            "hosts",
            f"must be reached over IPv4, because the inventory restricts SSH (this machine logged in from "
            f"{others[0]}). Give the servers' IPv4 addresses, or set topology_ssh_from_anywhere to true",
        )
    return [f"{address}/32" for address in addresses]
