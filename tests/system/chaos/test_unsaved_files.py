"""One host loses its power or network at a bad moment, and must come back without help."""

import json
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from freehold.operations.backup.service_volumes import PROGRAM
from tests.support import faults, hangs, health, watch
from tests.support.site import PATIENCE_SECONDS, Site

REPLICAS = "freehold-replicas svc-orders-api@1 svc-orders-worker@1"
LAYERS = "/var/lib/containers/storage/overlay-layers/layers.json"
PATRONICTL = "sudo patronictl -c /etc/freehold/patroni"
FREEZE = """
until pid=$(pgrep --oldest --full "^/usr/lib/postgresql/[0-9]+/bin/$1 (-D|--pgdata)"); do sleep 0.01; done
while { read -r _; read -r _ written; } < /proc/$pid/io && ((written < 1000000)); do :; done
kill -STOP $pid
"""
# Leaves more WAL since the last checkpoint than wal_keep_size.
NEW_SEGMENTS = r"SELECT pg_logical_emit_message(true, 'test', ''), pg_switch_wal() \watch interval=0.1 count=5"
# Ends with the connection, when the server is demoted.
LOCAL_WRITES = r"SELECT FROM pg_logical_emit_message(false, 'test', '', true) \watch 0.5"

pytestmark = pytest.mark.slow("three minutes", "blackouts")


@contextmanager
def new_image(site: Site, host: str, *, is_saved: bool) -> Iterator[None]:
    """Check that an image that has just been pulled is either on the disk, or removed and pulled again."""
    image = site.ask(host, "sudo podman inspect --format '{{.ImageName}}' orders-api-1").strip()
    compare = f"sudo cmp {LAYERS} /var/lib/containers/saved-layers.json 2>&1 || true"
    with faults.stopped(site, [host], REPLICAS if is_saved else f"{REPLICAS} freehold-save-images.path"):
        site.ask(host, "sudo systemctl stop 'svc-*@*.service' && sudo podman rmi --all", seconds=PATIENCE_SECONDS)
        site.ask(host, f"sudo podman pull --quiet {image}", seconds=PATIENCE_SECONDS)
        if is_saved:
            watch.wait_for(lambda: site.ask(host, compare).splitlines(), pause=0.2)
        # Another program's fsync saves the names of all new files, but not their contents.
        site.ask(host, "sudo sync /var/lib/containers")
        yield
    health.wait_until_whole(site)
    repair = site.ask(host, "sudo journalctl --unit=freehold-repair-images --invocation=0 --output=cat")
    assert ("Deleted damaged image" in repair) != is_saved
    site.ask(host, "sudo podman system check --quick", seconds=PATIENCE_SECONDS)


@contextmanager
def closed_volume(site: Site, host: str) -> Iterator[None]:
    """Check that it stays closed. Otherwise its services would start on two hosts."""
    home, file = "/var/lib/freehold-volumes/cut", "/etc/freehold/volumes/cut.json"
    settings = json.dumps({"services": ["cut"], "storage": "", "bucket": "", "key": ""})
    site.ask(host, f"sudo mkdir -p {home}/open $(dirname {file}) && sudo tee {file}", settings)
    try:
        site.ask(host, f"sudo sync --file-system {home} && sudo {PROGRAM} close cut")
        yield
        assert site.ask(host, f"sudo ls {home} --ignore=lock") == "closed\n"
    finally:
        site.ask(host, f"sudo rm -r {home} {file}")


@contextmanager
def unpacked_again(site: Site, host: str, folder: Path) -> Iterator[None]:
    """Check that a run does not take the first files of Grafana for all, and saves what it unpacks.

    The archives have the layout of the vendor's, which the tests cannot download.
    """
    home, plugin = "/var/lib/unpacking", "victoriametrics-logs-datasource"
    files = (
        "grafana/bin/grafana",
        "grafana/conf/defaults.ini",
        f"plugins/{plugin}/plugin.json",
        f"plugins/{plugin}/a.js",
    )
    for name in files:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text("whole\n", "ascii")
    variables = {
        "__grafana_source": shutil.make_archive(str(folder / "program"), "gztar", folder, "grafana"),
        "__grafana_logs_source": shutil.make_archive(str(folder / "plugin"), "zip", folder / "plugins", plugin),
        "__grafana_home": f"{home}/grafana",
        "__grafana_plugins": f"{home}/plugins",
    }
    try:
        for name in files[::2]:
            site.ask(host, f"sudo install -D /dev/null {home}/{name}")
        watch.configure("grafana", host, tasks_from="install", **variables)
        yield
        assert site.ask(host, f"cd {home} && sudo cat {' '.join(files)}").split() == ["whole"] * len(files)
    finally:
        site.ask(host, f"sudo rm -r {home}")


def test_files_that_were_saved_stay(site: Site, tmp_path: Path) -> None:
    host = site.groups["app"][-1]
    with new_image(site, host, is_saved=True), unpacked_again(site, host, tmp_path), closed_volume(site, host):
        site.lab.power_cut(host)
        site.lab.power_on(host)


def test_an_image_that_was_not_saved_is_pulled_again(site: Site) -> None:
    with new_image(site, host := site.groups["app"][-1], is_saved=False):
        site.lab.power_cut(host)
        site.lab.power_on(host)


def test_valkey_starts_with_zeros_in_place_of_its_last_writes(site: Site) -> None:
    """The power must fail during a write for that, so the test adds them itself."""
    host, unit = site.groups["valkey"][-1], "valkey-server@sessions-2"
    log = "/var/lib/valkey/sessions-2/appendonlydir/*.incr.aof"
    signal = f"systemctl kill {unit} --signal"
    site.ask(host, f"sudo sh -c '{signal}=STOP; truncate --size=+100000 {log}; {signal}=KILL'")
    health.wait_until_whole(site)
    assert "Removed 100000 zero bytes" in site.ask(host, f"sudo journalctl --unit={unit} --invocation=0")


def test_valkey_starts_with_a_change_of_roles_half_saved(site: Site) -> None:
    """The power must fail during a failover for that, so the test changes the file itself."""
    health.wait_until_whole(site)
    host, unit = site.groups["valkey"][-1], "valkey-server@cache-2"
    edit = f"sed -i -E '/[ ,]slave /s/shard-id=[0-9a-f]+/shard-id={'0' * 40}/' /var/lib/valkey/cache-2/nodes.conf"
    signal = f"systemctl kill {unit} --signal"
    site.ask(host, "sudo sh -e", f"{signal}=STOP; {edit}; {signal}=KILL")
    log = f"sudo journalctl --unit={unit} --invocation=0"
    watch.wait_for(lambda: [] if "Corrected the shard IDs" in (found := site.ask(host, log)) else [found])
    health.wait_until_whole(site)


def leader(site: Site, asked: str) -> str:
    """Return the host that has Patroni's lease; empty if none has, or if etcd does not answer."""
    members = json.loads(site.ask(asked, f"{PATRONICTL} list --format=json || echo []"))
    return next((one["Member"] for one in members if one["Role"] == "Leader"), "")


def isolate(site: Site, primary: str) -> None:
    """Take the primary off the network until another has taken over. Meanwhile, it writes what no other host gets."""
    other = max(set(site.groups["data"]) - {primary})
    site.ask(primary, "sudo -u postgres psql -X -v ON_ERROR_STOP=1", NEW_SEGMENTS)
    site.ask(
        primary, 'sudo systemd-run --collect --uid=postgres -p "StandardInputData=$(base64 -w0)" psql', LOCAL_WRITES
    )
    with hangs.cable(site, primary):
        watch.wait_for(lambda: [] if leader(site, other) not in {"", primary} else ["no other primary"])


def test_a_primary_that_lost_its_network_needs_no_new_copy(site: Site) -> None:
    """A checkpoint at its demotion would remove the WAL that the rewind needs."""
    health.wait_until_whole(site)
    host, began = site.primary(), int(time.time())
    isolate(site, host)
    health.wait_until_whole(site)
    said = site.ask(host, f"sudo journalctl --unit=patroni --since=@{began} --grep='pg_rewind|basebackup'")
    assert "pg_rewind exit code=0" in said
    assert "basebackup" not in said


@pytest.mark.parametrize("program", ["pg_basebackup", "pg_rewind"])
def test_a_half_written_database_is_copied_again(site: Site, program: str) -> None:
    """The program is frozen as soon as it has written a megabyte, and then the power fails."""
    health.wait_until_whole(site)
    primary = site.primary()
    host = primary if program == "pg_rewind" else max(set(site.groups["data"]) - {primary})
    site.ask(host, "cat > freeze && sudo systemd-run --nice=-20 --same-dir bash freeze " + program, FREEZE)
    if program == "pg_rewind":
        isolate(site, host)
    else:
        site.ask(host, f"{PATRONICTL} reinit freehold {host} --force")
    frozen = f"pgrep --runstates T --exact {program} > /dev/null || echo it is not frozen"
    watch.wait_for(lambda: site.ask(host, frozen).splitlines())
    site.ask(host, "sudo sync /var/lib/postgresql")
    site.lab.power_cut(host)
    site.lab.power_on(host)
    health.wait_until_whole(site)
    assert "half-written" in site.ask(host, "sudo journalctl --unit=patroni --invocation=0")
