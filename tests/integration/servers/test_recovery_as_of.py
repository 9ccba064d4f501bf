"""The servers are lost and the backups are ruined. The versions at the off-site storage bring the platform back."""

import json
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from tests.integration.servers import s3_storage
from tests.integration.servers.controller import Controller
from tests.integration.servers.provider import Provider
from tests.integration.servers.s3_storage import BUCKET, HOSTS
from tests.integration.servers.test_recovery import KEEP, READ, SERVICE, describe, in_service, stored
from tests.support import buckets, openbao

NEW_KEY = f"{HOSTS}-new"


@pytest.mark.slow("twenty minutes", "recovery")
def test_a_platform_comes_back_as_it_was_before_its_backups_were_ruined(provider: Provider, tmp_path: Path) -> None:
    lab = provider.lab
    old, servers = Controller(lab, tmp_path / "old"), provider.rent(range(17, 20), "old", image="")
    with s3_storage.serving(tmp_path, f"{lab.prefix}.1") as storage:
        storage.owner.create_bucket(Bucket=BUCKET)
        storage.set_versioning("Enabled")
        describe(old, servers, f"{lab.prefix}.30", tmp_path / "claim")
        more = {
            "ansible_ssh_common_args": old.ssh,
            "backup_offsite": storage.place(),
            "services": "{{ topology_order_services + [keeper] }}",
            "keeper": SERVICE,
            "openbao_program": openbao.program(),
        }
        (old.inventory / "group_vars/all/more.yml").write_text(yaml.safe_dump(more))
        old.run("freehold up")
        with closing(buckets.client(buckets.exported(old.run("freehold bucket pictures")))) as s3:
            s3.put_object(Bucket=buckets.PUBLIC, Key="kept/object", Body=b"early")
            in_service(lab, servers[0], KEEP)
            before = stored(lab, servers[0])
            assert "The off-site storage keeps what a host deletes" in old.run("freehold backup")
            assert json.loads(old.run("freehold backups --json"))["protection"]["state"] == "protected"
            moment = datetime.now(UTC).isoformat(" ")
            time.sleep(2)

            # The backups also get this damage.
            s3.put_object(Bucket=buckets.PUBLIC, Key="kept/object", Body=b"late")
        in_service(lab, servers[0], "store.set('key', 'late')")
        old.run("freehold backup")
        sheet = Path(shutil.copy(old.clone / ".state/production/recovery-sheet.yml", tmp_path))
        with ThreadPoolExecutor(len(servers)) as pool:
            list(pool.map(lab.power_cut, [server.name for server in servers]))
            list(pool.map(lab.down, [server.name for server in servers]))
        shutil.rmtree(old.folder)

        new, servers = Controller(lab, tmp_path / "new"), provider.rent(range(117, 120), "new")
        storage.ruin()
        versions = storage.versions()
        sheet.write_text(sheet.read_text().replace(HOSTS, NEW_KEY))
        options = f"--hosts {','.join(server.address for server in servers)} --user admin --vip {lab.prefix}.130"
        command = f".venv/bin/freehold recover {sheet} {options} --as-of '{moment}' --confirm production"
        assert "access_key" in new.run(f"! {command} 2>&1")
        file = new.inventory / "group_vars/all/more.yml"
        file.write_text(file.read_text().replace(HOSTS, NEW_KEY))
        assert "Backups are complete" in new.run(command)

        assert before - stored(lab, servers[1]) == set()
        assert in_service(lab, servers[1], READ) == "kept"
        with closing(buckets.client(buckets.exported(new.run("freehold bucket pictures")))) as s3:
            assert buckets.contents(s3, "kept/") == {"object": b"early"}
        new.run("freehold orders && freehold backup --test")
        assert storage.versions() > versions
