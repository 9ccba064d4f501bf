"""All servers and the controller are lost. The backups are ruined too, but the off-site storage has versions."""

import io
import json
import re
import shlex
import shutil
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from freehold.lab import Lab
from freehold.lab.hosts import HostSpec
from tests.integration import s3_storage
from tests.integration.s3_storage import BUCKET, HOSTS, Storage
from tests.integration.servers.controller import ANSWERS, MEMORY_MB, Controller
from tests.integration.servers.provider import Provider
from tests.support import buckets, openbao, watch

OBJECTS = {"plain.txt": b"plain", "a folder/Größe 1+1 %41?.txt": b"odd", "large": bytes(range(256)) * 40000}
# As docs/operate/recovery.md promises.
LOST_SECONDS = 60
NEW_KEY = f"{HOSTS}-new"
SERVICE = {
    "name": "keeper",
    "image": "{{ topology_order_services[0].image }}",
    "archive": "{{ topology_orders_archive }}",
    "command": ["sleep", "infinity"],
    "memory_mb": 96,
    "needs": {"valkey": {"memory_mb": 16}, "encryption": {}},
}
CLIENTS = """import os, httpx, valkey
store = valkey.from_url(os.environ["REDIS_URL"], decode_responses=True)
bao = httpx.Client(base_url=os.environ["VAULT_ADDR"] + "/v1/transit")
bao.headers["X-Vault-Token"] = os.environ["VAULT_TOKEN"]
"""
KEEP = 'store.set("key", bao.post("/encrypt/keeper", json={"plaintext": "kept"}).json()["data"]["ciphertext"])'
READ = 'print(bao.post("/decrypt/keeper", json={"ciphertext": store.get("key")}).json()["data"]["plaintext"])'


def describe(controller: Controller, servers: list[HostSpec], floating: str, claim: Path) -> None:
    """Write the inventory. The public network is a bridge, so the program that moves the address has nothing to do."""
    claim.write_text("#!/bin/sh\n")
    hosts, users = ",".join(server.address for server in servers), f"--domain none --vip {floating} --claim {claim}"
    controller.run(f"CLAIM_TOKEN=none .venv/bin/freehold init --hosts {hosts} {ANSWERS} {users} --sample-shop")
    file = controller.inventory / "hosts.yml"
    file.write_text(re.sub(r"memory_mb: \d+", f"memory_mb: {MEMORY_MB}", file.read_text()))


def stored(lab: Lab, server: HostSpec) -> set[str]:
    """Return a line for each order, user, queue and image."""
    script = """
        set -e
        sudo -u postgres psql -XAtc "SELECT id, state, total_cents FROM orders" orders
        sudo -u postgres psql -XAtc "SELECT id, username FROM user_entity" keycloak
        sudo rabbitmqctl --silent list_policies --vhost orders
        sudo ls /var/lib/docker-registry/docker/registry/v2/repositories
    """
    return set(lab.ssh(server.address, script).splitlines())


def in_service(lab: Lab, server: HostSpec, line: str) -> str:
    return lab.ssh(server.address, f"sudo podman exec keeper-1 python3 -c {shlex.quote(CLIENTS + line)}").strip()


def install(old: Controller, lab: Lab, servers: list[HostSpec], storage: Storage) -> str:
    """Build the first platform, and return the command for an order."""
    storage.owner.create_bucket(Bucket=BUCKET)
    storage.set_versioning("Enabled")
    describe(old, servers, f"{lab.prefix}.30", old.folder.parent / "claim")
    inventory = old.inventory
    more = {"ansible_ssh_common_args": old.ssh, "backup_offsite": storage.place()}
    own = {
        "services": "{{ topology_order_services + [keeper] }}",
        "keeper": SERVICE,
        "openbao_program": openbao.program(),
    }
    (inventory / "group_vars/all/more.yml").write_text(yaml.safe_dump({**more, **own}))
    order = next(line for line in old.run("freehold up").splitlines() if line.strip().startswith("curl "))

    # No inventory describes these: objects, a policy, and an image that only one registry has.
    with closing(buckets.client(buckets.exported(old.run("freehold bucket pictures")))) as s3:
        for key, content in OBJECTS.items():
            s3.upload_fileobj(io.BytesIO(content), buckets.PUBLIC, f"kept/{key}")
    lab.ssh(servers[0].address, """sudo rabbitmqctl set_policy --vhost orders by-hand ^none '{"max-length": 1}'""")
    lab.ssh(servers[0].address, "sudo cp -a /var/lib/docker-registry/docker/registry/v2/repositories/{orders,own}")
    in_service(lab, servers[0], KEEP)
    return order


@pytest.fixture
def stack() -> Iterator[ExitStack]:
    with ExitStack() as found:
        yield found


@pytest.mark.slow("twenty minutes", "recovery")
def test_the_sheet_and_the_second_place_are_enough(provider: Provider, stack: ExitStack, tmp_path: Path) -> None:
    lab = provider.lab
    old, servers = Controller(lab, tmp_path / "old"), provider.rent(range(17, 20), "old", image="")
    storage = stack.enter_context(s3_storage.serving(tmp_path, f"{lab.prefix}.1"))
    order = install(old, lab, servers, storage)
    assert "the recovery sheet is not confirmed" in old.run("freehold backup --test")
    sheet = Path(shutil.copy(old.clone / ".state/production/recovery-sheet.yml", tmp_path))
    old.run(f"freehold backup --confirm {sheet.read_text().split()[-1]}")
    backups = json.loads(old.run("freehold backups --json"))
    assert (backups["complete"], backups["protection"]["state"]) == (True, "protected")
    history = json.loads(old.run("freehold history --json"))
    authority = (old.clone / ".state/production/pki/ca.crt").read_text()

    # Only the WAL has this order.
    last = json.loads(old.run(f"{order} --silent --fail"))["id"]
    lost_at = time.monotonic() + LOST_SECONDS
    watch.wait_for(lambda: [] if any(last in line for line in stored(lab, servers[0])) else ["not settled"])
    before = stored(lab, servers[0])
    time.sleep(max(lost_at - time.monotonic(), 0))
    moment = datetime.now(UTC).isoformat(" ")
    time.sleep(2)
    # The backups also get this damage.
    with closing(buckets.client(buckets.exported(old.run("freehold bucket pictures")))) as s3:
        s3.put_object(Bucket=buckets.PUBLIC, Key="kept/plain.txt", Body=b"late")
    in_service(lab, servers[0], "store.set('key', 'late')")
    assert "The off-site storage keeps what a host deletes" in old.run("freehold backup")
    with ThreadPoolExecutor(len(servers)) as pool:
        list(pool.map(lab.power_cut, [server.name for server in servers]))
        list(pool.map(lab.down, [server.name for server in servers]))
    shutil.rmtree(old.folder)

    new, servers = Controller(lab, tmp_path / "new"), provider.rent(range(117, 120), "new")
    hosts, started = ",".join(server.address for server in servers), time.monotonic()
    options = f"--hosts {hosts} --user admin --vip {lab.prefix}.130 --confirm production"
    storage.ruin()
    versions, command = storage.versions(), f".venv/bin/freehold recover {sheet} {options} --as-of '{moment}'"
    sheet.write_text(sheet.read_text().replace(HOSTS, NEW_KEY))
    assert "access_key" in new.run(f"! {command} 2>&1")
    file = new.inventory / "group_vars/all/more.yml"
    file.write_text(file.read_text().replace(HOSTS, NEW_KEY))
    printed = new.run(command)
    print(f"{printed}\nrecovered in {time.monotonic() - started:.0f} s")
    assert "Backups are complete" in printed
    assert before - stored(lab, servers[1]) == set()
    assert in_service(lab, servers[1], READ) == "kept"
    in_service(lab, servers[1], "store.set('later', 1)")
    lab.ssh(servers[0].address, "sudo freehold-backup recover-valkey")
    assert in_service(lab, servers[1], "print(store.get('later'))") == "1", "a second attempt must keep new keys"
    assert json.loads(new.run("freehold history --json")) == history
    assert (new.clone / ".state/production/pki/ca.crt").read_text() == authority
    with closing(buckets.client(buckets.exported(new.run("freehold bucket pictures")))) as s3:
        assert buckets.contents(s3, "kept/") == OBJECTS
    new.run("freehold orders && freehold backup --test")
    assert storage.versions() > versions
