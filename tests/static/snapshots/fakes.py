"""Fixed values for all that differs between machines and runs: secrets, facts, paths and the answers of hosts."""

import hashlib
import json
import re
import shutil
from pathlib import Path
from typing import Any

import yaml
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from freehold import artifacts
from freehold.state import specs
from tests import ROOT
from tests.static.snapshots.cases import Case

SECRETS, ARTIFACTS = specs.secrets(), artifacts.described().values()
# The tests of refusals cover `preflight`. The others do not depend on what the inventory says.
LEFT_OUT = ("preflight", "turn")
# Tasks that use these lookups give another result each time.
RANDOM = ("freehold.platform.controller_state",)
# What a task registers.
UNCHANGED = {"changed": False, "changed_files": [], "results": [], "rc": 0}
AUTHORITY = "-----BEGIN CERTIFICATE-----\nthe platform's CA\n-----END CERTIFICATE-----\n"
KEY = Ed25519PrivateKey.generate().private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()).decode()
DASHBOARDS = {
    file.read_text("utf-8"): f"a copy of {file.relative_to(ROOT)}\n"
    for file in (ROOT / "dashboards/build").rglob("*.json")
}
# Instead of the instances that AWS would list.
AWS_HOSTS = {
    "app1": {"zone": "a", "address": "10.40.48.21", "fleet_tier": "app", "fleet_aws_instance": "i-1"},
    "app2": {"zone": "b", "address": "10.40.52.21", "fleet_tier": "app", "fleet_aws_instance": "i-2"},
}


def project(case: Case, folder: Path) -> Path:
    """Create a project with the case's inventory, its secrets and its state, and return the inventory's folder."""
    name = case.inventory.name
    inventory, state = folder / "inventories" / name, folder / ".state" / name
    shutil.copytree(case.inventory, inventory)
    for file in inventory.glob("*.aws_ec2.yml"):
        file.unlink()
        groups = {"app": {"hosts": AWS_HOSTS}, "fleet_added": {"hosts": dict.fromkeys(AWS_HOSTS)}}
        (inventory / "app.yml").write_text(yaml.safe_dump(groups), "utf-8")
    secrets = {one: f"fake-{one}".ljust(32, "-") for one in SECRETS}
    more = {"topology_service_images": {"orders": _image("orders")}, "fake_private_key": KEY}
    files = {
        inventory / "group_vars/all/vault.yml": yaml.safe_dump(secrets | more),
        state / "pki/ca.crt": AUTHORITY,
        state / "artifacts/orders.tar": "",
        **{state / "artifacts" / one.file: "" for one in ARTIFACTS if case.has_downloads or not one.optional},
    }
    for file, text in files.items():
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, "utf-8")
    return inventory


def _image(name: str) -> str:
    return f"{name}@sha256:{hashlib.sha256(name.encode()).hexdigest()}"


def facts(host: str) -> dict[str, Any]:
    """Return the facts of a host."""
    return {
        "architecture": "x86_64",
        "distribution": "Debian",
        "distribution_major_version": "13",
        "distribution_version": "13",
        "dns": {"nameservers": ["192.0.2.253"]},
        "hostname": host,
        "nodename": host,
        "ansible_local": {},
        "memtotal_mb": 65536,
        "mounts": [{"mount": "/", "size_total": 100 << 30, "size_available": 80 << 30}],
        "virtualization_type": "kvm",
        "virtualization_role": "guest",
    }


def answer(action: str, arguments: dict[str, Any]) -> dict[str, Any]:
    """Return what a module answers, if files or the arguments of other modules depend on it."""
    if action == "service_images":
        images = {one["name"]: _image(one["name"]) for one in arguments["services"]}
        return {"images": images, "unrecorded": [], "undeclared": list(images), "replicas": {}, "away": []}
    if action == "virtual_address":
        return {"interface": "eth0", "network_file": "10-eth0.network"}
    return {}


def shown(text: str) -> str:
    """Return a file's text, with names instead of the random key and of copies of dashboards."""
    return DASHBOARDS.get(text) or text.replace(KEY.strip(), "the private key")


def as_text(value: object) -> str:
    """Return data as YAML, with sorted keys."""
    dumper = yaml.CSafeDumper
    return yaml.dump(json.loads(json.dumps(value)), Dumper=dumper, default_flow_style=None, width=120)


def with_names(texts: dict[str, Any], folder: Path, addresses: dict[str, str]) -> dict[str, Any]:
    """Return texts with fixed names for folders, and `<node1>` for a host's address, so that cases differ less."""
    text = json.dumps(texts).replace(str(folder), "/project").replace(str(ROOT), "/freehold")
    named = {address: f"<{name}>" for address, name in addresses.items()}
    return dict(json.loads(re.sub(r"\d+\.\d+\.\d+\.\d+", lambda found: named.get(found[0], found[0]), text)))
