"""What `freehold init --hosts` chooses for a new inventory, as Ansible reads it."""

from ipaddress import IPv4Network
from pathlib import Path
from typing import Any

import pytest
import yaml

from freehold import paths
from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.operations.backup import recovery_sheet, safeguards
from freehold.operations.init import new_inventory
from freehold.operations.init.new_inventory import Wishes
from tests.static.inventory.conftest import run_playbook, variables
from tests.static.inventory.test_defaults import SAFE

NAME, VIP = "production", "10.1.0.30"
SERVERS = ["10.1.0.2", "10.1.0.3", "10.1.0.4"]
OWN = [f"{address}/32" for address in SERVERS]


def report(address: str) -> dict[str, Any]:
    """Return what a server in a private network answers."""
    return {
        "ansible_facts": {
            "ansible_memtotal_mb": 4096,
            "ansible_architecture": "aarch64" if address == SERVERS[1] else "x86_64",
            "ansible_dns": {"nameservers": ["10.1.0.1"]},
        },
        "survey": {
            "interfaces": [{"address": f"{address}/24", "name": "eth0", "is_tunnel": False}],
            "ipv6": [f"2001:db8::{address[-1]}"],
            "host_keys": [],
            "cpus": 2,
            "disks": {"/var/lib": {"free_mb": 40960}},
            "login": {"address": "203.0.113.10"},
        },
    }


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return where the inventory will be, in a project of its own."""
    (tmp_path / "inventories").mkdir()
    (tmp_path / "ansible.cfg").write_text("[defaults]\n", encoding="utf-8")
    monkeypatch.setenv(paths.VARIABLE, str(tmp_path))
    monkeypatch.setenv("ANSIBLE_VAULT_PASSWORD_FILE", str(tmp_path / "password"))
    monkeypatch.setattr(new_inventory, "survey", lambda hosts, _: list(map(report, hosts)))
    routes = {own: {"reached": {other: {"source": own, "keys": []} for other in SERVERS}} for own in SERVERS}
    monkeypatch.setattr(playbooks, "ask_servers", lambda *_: routes)
    return tmp_path / "inventories" / NAME


def create(vip: str = VIP, claim: str = "", *, sample_shop: bool = True) -> None:
    new_inventory.create(Wishes(NAME, SERVERS, "root", "example.com", vip, claim, "none", sample_shop=sample_shop))


def read(*names: str) -> dict[str, Any]:
    return dict(next(iter(playbooks.variables(NAME, "all[0]", *names).values())))


@pytest.mark.parametrize("sample_shop", [True, False])
def test_it_has_no_line_that_a_default_covers(folder: Path, sample_shop: bool) -> None:
    create(sample_shop=sample_shop)
    written = yaml.safe_load((folder / "group_vars/all/main.yml").read_text(encoding="utf-8"))
    assert written.keys() & {*SAFE, "topology_tier_networks"} == set()
    assert read("topology_application")["topology_application"].get("keycloak_sign_up", False) == sample_shop


def test_up_demands_what_is_neither_set_nor_refused(folder: Path) -> None:
    create()
    with safeguards.demanded(NAME):
        main = folder / "group_vars/all/main.yml"
    main.write_text(main.read_text().replace("- offsite\n", ""))
    with pytest.raises(UserError, match=r"topology_runs_without: \[offsite, alerts\]") as error:
        safeguards.demanded(NAME).__enter__()
    assert ("backup_offsite" in str(error.value), "alertmanager_receivers" in str(error.value)) == (True, False)


def test_up_ends_with_the_recovery_sheet(folder: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    place = {"url": "https://s3.example.com/backups/shop", "access_key": "a", "secret_key": "{{ not a template"}
    new_inventory.create(Wishes(NAME, SERVERS, "root", "example.com", VIP, "", "none", None, {"backup_offsite": place}))
    assert yaml.safe_load((folder / "group_vars/all/main.yml").read_bytes())["topology_runs_without"] == ["alerts"]
    with safeguards.demanded(NAME):
        sheet = tmp_path / ".state" / NAME / recovery_sheet.FILE
        sheet.parent.mkdir(parents=True, exist_ok=True)
    assert recovery_sheet.Sheet.read(sheet).place == place
    assert "the code in its last line" in capsys.readouterr().out


@pytest.mark.usefixtures("folder")
@pytest.mark.parametrize("vip", ["dns", VIP])
def test_only_a_public_site_is_served_over_ipv6(vip: str, capsys: pytest.CaptureFixture[str]) -> None:
    create(vip)
    assert read("topology_ipv6")["topology_ipv6"] == ("2001:db8::4" in capsys.readouterr().out) == (vip == "dns")


@pytest.mark.usefixtures("folder")
def test_each_server_gets_the_downloads_for_its_cpu() -> None:
    create()
    found = playbooks.variables(NAME, "all", "topology_download_architecture")
    assert [found[f"node{number}"]["topology_download_architecture"] for number in "123"] == ["amd64", "arm64", "amd64"]


@pytest.mark.usefixtures("folder")
def test_the_present_address_of_the_controller_gets_no_right() -> None:
    """Tomorrow it may belong to a stranger."""
    create()
    found = read("topology_ssh_from_anywhere", "topology_controller_networks")
    assert (found["topology_ssh_from_anywhere"], bool(found["topology_controller_networks"])) == (True, False)


@pytest.mark.usefixtures("folder")
@pytest.mark.parametrize(("vip", "claim"), [(VIP, ""), ("203.0.113.20", "hetzner"), ("dns", "")])
def test_only_the_servers_reach_internal_ports(vip: str, claim: str) -> None:
    """Other machines in their private network do not. An edge host may send from the virtual IP that it holds."""
    create(vip, claim)
    assert read("topology_tier_networks")["topology_tier_networks"] == {
        "edge": OWN if vip == "dns" else [*OWN, f"{vip}/32"],
        "app": OWN,
        "data": OWN,
        "ops": OWN[:2],
        "replica": [],
        "shard": [],
        "broker": [],
    }


def test_a_further_server_needs_only_its_line_in_the_list_of_hosts(folder: Path, tmp_path: Path) -> None:
    create()
    file = folder / "hosts.yml"
    hosts = yaml.safe_load(file.read_text(encoding="utf-8"))
    added = {"app": "10.1.0.5", "replica": "10.1.0.6", "standby": "10.2.0.7"}
    for group, address in added.items():
        server = {"zone": "a", "address": address, "memory_mb": 4096, "cpus": 2}
        hosts["all"]["children"].setdefault(group, {})["hosts"] = {f"{group}1": server}
    file.write_text(yaml.safe_dump(hosts), encoding="utf-8")
    networks = read("topology_tier_networks")["topology_tier_networks"]
    assert set(networks["app"]) == {*OWN, "10.1.0.5/32", "10.2.0.7/32"}
    assert networks["replica"] == ["10.1.0.6/32"]
    assert all(IPv4Network(one).num_addresses == 1 for tier in networks.values() for one in tier)
    given = tmp_path / "given.yml"
    given.write_text(yaml.safe_dump(variables(tmp_path / "state")), encoding="utf-8")
    validate = playbooks.playbook("validate")
    assert run_playbook(validate, folder, "-e", f"@{given}", "--limit", "node1,replica1") == (0, {})
