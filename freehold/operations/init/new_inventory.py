"""`freehold init --hosts`: write an inventory for servers that exist, from what they report and what the user wants."""

import math
import re
import secrets as random
import subprocess
from dataclasses import dataclass, field
from ipaddress import IPv4Network
from pathlib import Path
from typing import Any

import yaml

from freehold import files, paths
from freehold.connect import playbooks
from freehold.connect.server_network import check_free_address, is_private
from freehold.connect.servers import network, survey
from freehold.errors import UserError, WrongValueError
from freehold.inventory.vault import password_file
from freehold.operations.init import project
from freehold.operations.init.alert_test import Mail, receiver, send
from freehold.state import secrets
from freehold.terminal.hints import hint
from freehold.terminal.progress import notes

NUMBERS = "1 server to try it, or at least 3 to survive the loss of one"
DATA_HOSTS = 3  # an odd number, and more of them make writing slower
ZONES = "abcdefghi"
DNS = "dns"
ARCHITECTURE = "topology_architecture"
# What the example says of its own servers, and from where on its settings suit everybody.
HOST, DATA, HEAD = re.compile(r"(?m)(^ +node\d: .*\n)+"), "data: {children: {node: {}}}", re.compile(r"(?m)^#.*\n")
VOLUMES = "volumes: {hosts: {node3: {}}}"
OPS = "ops: {hosts: {node1: {}, node2: {}}}"
# Only services use these.
STORES = re.compile(r"(?m)^( +)(valkey: .*\n) +(rabbitmq: .*\n)")
WITHOUT_STORES = r"\1# These two do not run. When a service needs one, remove the `#` in its line.\n\1# \2\1# \3"
HOSTS_HEAD = """\
# The servers, with what the platform may use of each. docs/start/servers.md explains how to add more. Servers
# that can fail together must be in the same zone.
"""
COMMON = "# Folder with the key of the certificate authority"


@dataclass(frozen=True)
class Wishes:
    """What the user wants."""

    inventory: str
    hosts: list[str]  # by which Ansible reaches them
    user: str
    domain: str
    vip: str  # an address, or `dns`
    claim: str
    alerts: str  # an email address, the address of a webhook, or `none`
    mail: Mail | None = None
    secrets: dict[str, object] = field(default_factory=dict)
    sample_shop: bool = False


def create(wishes: Wishes) -> None:
    """Ask the servers, send a test alert, then write the inventory and its vault.

    Raises:
        UserError: a server does not answer or fit, or the test alert could not be sent. Nothing was written.
    """
    folder = paths.inventory(wishes.inventory)
    if folder.exists():
        raise WrongValueError("inventory", f"must be the name of a new folder ({paths.short(folder)} exists)")
    reports = survey(wishes.hosts, wishes.user)
    is_free = wishes.vip != DNS and not wishes.claim
    servers, addresses = network(wishes.hosts, wishes.user, reports, wishes.vip if is_free else "")
    if is_free:
        check_free_address(wishes.vip, addresses, servers)
    receivers = [receiver(wishes.alerts)] if wishes.alerts != "none" else []
    settings, kept = variables(wishes, addresses, reports, receivers)
    if receivers:
        send(receivers[0], wishes.mail, wishes.domain or wishes.inventory)
        notes.print(f"Sent a test alert to {wishes.alerts}.")
    texts = {"hosts.yml": hosts(wishes, addresses, reports), "group_vars/all/main.yml": _with_common(settings)}
    with project.undone_on_error(folder):
        password = _vault(folder, wishes.inventory, secrets.random_values(with_sample=wishes.sample_shop) | kept)
        for name, text in texts.items():
            (folder / name).write_text(text, encoding="utf-8")
    ipv6 = [address for report in reports for address in report["survey"]["ipv6"][:1]]
    _tell(wishes, addresses, ipv6, password)


def hosts(wishes: Wishes, addresses: list[str], reports: list[dict[str, Any]]) -> str:
    """Return the content of hosts.yml: that of the example with other servers."""
    lines = []
    for number, (reached, address, report) in enumerate(zip(wishes.hosts, addresses, reports, strict=True)):
        server = {
            "zone": ZONES[number % len(ZONES)],
            "address": address,
            **({"ansible_host": reached} if reached != address else {}),
            **size(report),
        }
        if server[ARCHITECTURE] == "x86_64":
            del server[ARCHITECTURE]
        lines.append(f"        node{number + 1}: {_in_a_line(server)}\n")
    text = HOST.sub("".join(lines), _example("hosts.yml"), count=1)
    text = HEAD.sub("", text[: text.index("all:")]) + HOSTS_HEAD + text[text.index("all:") :]
    if not wishes.sample_shop:
        text = STORES.sub(WITHOUT_STORES, text)
    first: dict[str, Any] = {"hosts": {f"node{number + 1}": {} for number in range(DATA_HOSTS)}}
    if len(lines) < DATA_HOSTS:
        return text.replace(OPS, "ops: {children: {node: {}}}").replace(VOLUMES, VOLUMES.replace("node3", "node1"))
    return text if len(lines) == DATA_HOSTS else text.replace(DATA, f"data: {_in_a_line(first)}")


def size(report: dict[str, Any]) -> dict[str, Any]:
    """Return the variables that describe a server's size and CPU."""
    return {
        "memory_mb": report["ansible_facts"]["ansible_memtotal_mb"],
        "cpus": report["survey"]["cpus"],
        "disk_mb": report["survey"]["disks"]["/var/lib"]["free_mb"],
        ARCHITECTURE: report["ansible_facts"]["ansible_architecture"],
    }


def _with_common(settings: dict[str, Any]) -> str:
    """Return the content of main.yml: these settings, and those of the example that suit everybody."""
    text = yaml.safe_dump(settings, default_flow_style=False, sort_keys=False, allow_unicode=True, width=120)
    common = _example("group_vars/all/main.yml")
    return f"---\n{text}\n{common[common.index(COMMON) :]}"


def _example(name: str) -> str:
    """Return a file of the example inventory."""
    return (paths.SOURCES / "inventories" / "example" / name).read_text(encoding="utf-8")


def _in_a_line(value: object) -> str:
    return yaml.safe_dump(value, default_flow_style=True, sort_keys=False, width=math.inf).strip()


def variables(
    wishes: Wishes, addresses: list[str], reports: list[dict[str, Any]], receivers: list[dict[str, Any]]
) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return the settings for all hosts, and what belongs into the vault."""
    has_vip = wishes.vip != DNS
    found: dict[str, Any] = {"ansible_host": "{{ address }}", "ansible_user": wishes.user}
    found["topology_vip"] = wishes.vip if has_vip else ""
    if wishes.sample_shop:
        found["topology_application"] = "{{ sample_shop_if_enabled }}"
    else:
        found["sample_shop_enabled"] = False
    if wishes.claim:
        found["keepalived_claim"] = wishes.claim
    if wishes.domain:
        found["topology_url"] = f"https://{wishes.domain}"
        # An authority cannot reach a private address.
        found["haproxy_acme"] = not (has_vip and is_private(IPv4Network(wishes.vip)))
    facts = [report["ansible_facts"]["ansible_dns"].get("nameservers", []) for report in reports]
    if any(server.startswith("127.") for its in facts for server in its):
        # Containers cannot reach these, only the servers behind them.
        found["topology_resolvers"] = list(
            dict.fromkeys(s for report in reports for s in report["survey"]["resolvers"])
        )
    if refused := ["offsite"] * ("backup_offsite" not in wishes.secrets) + ["alerts"] * (not receivers):
        found["topology_runs_without"] = refused
    kept: dict[str, Any] = dict(wishes.secrets)
    if wishes.mail:
        found["alertmanager_receivers"] = receivers
        found |= wishes.mail.variables
        kept["alertmanager_smtp_password"] = wishes.mail.password
    elif receivers:
        kept["alertmanager_receivers"] = receivers  # the address of a webhook is a secret
    return found, kept


def _vault(folder: Path, inventory: str, kept: dict[str, Any]) -> Path:
    """Write the encrypted secrets, and return the file with the vault's password."""
    password = password_file(inventory)
    if not password.exists():
        files.replace(password, random.token_urlsafe() + "\n", files.PRIVATE)
    vault = folder / "group_vars" / "all" / "vault.yml"
    vault.parent.mkdir(parents=True)
    command = ["ansible-vault", "encrypt", "--output", str(vault), "-"]
    env = playbooks.environment(ANSIBLE_VAULT_PASSWORD_FILE=str(password))
    done = subprocess.run(command, input=secrets.as_yaml(kept), capture_output=True, text=True, check=False, env=env)
    if done.returncode:
        raise UserError(f"{paths.short(vault)} could not be encrypted: {done.stderr.strip()}")
    return password


def _tell(wishes: Wishes, addresses: list[str], ipv6: list[str], password: Path) -> None:
    """Print what was written and what comes next."""
    folder = paths.short(paths.inventory(wishes.inventory))
    goal = ", ".join(host for host in wishes.hosts if ":" not in host) or "the servers' IPv4 addresses"
    goal = goal if wishes.vip == DNS else wishes.vip
    lines = [
        f"{folder} describes {len(wishes.hosts)} servers.",
        f"They connect to each other through {', '.join(addresses)}.",
        f"If some of them can fail together, give them the same `zone` in {folder}/hosts.yml.",
        f"{password} has the password of {folder}/group_vars/all/vault.yml. Back up both files elsewhere.",
    ]
    if wishes.sample_shop:
        lines.append("It has the sample shop, so anybody can sign up.")
    if wishes.domain:
        lines.append(f"Point the DNS name {wishes.domain} to {goal}.")
        if len(ipv6) == len(addresses) and wishes.vip == DNS:
            lines.append(f"For IPv6, also point it to {', '.join(ipv6)}.")
    lines += ["Then install everything:", ""]
    if password != paths.vault_password(wishes.inventory):
        lines.append(f"    export ANSIBLE_VAULT_PASSWORD_FILE={password}")
    lines.append(f"    {hint('up', inventory=wishes.inventory)}")
    print("\n".join(lines))
