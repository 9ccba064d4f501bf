"""The files of a volume outlast containers, mistakes and their host (docs/deploy/files.md)."""

import json
import re
import shlex
import subprocess
import time
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import httpx
import pytest
from botocore.exceptions import ClientError

from freehold import paths
from freehold.operations.backup.service_volumes import PROGRAM
from tests.support import agent, buckets, deploys, people, watch
from tests.support.commands import freehold
from tests.support.needs import Loss, asked, deletes, eventually, inside
from tests.support.site import Site
from tests.system.services.declared import PROGRAMS, Declared

pytestmark = pytest.mark.slow("five minutes", "kinds")

WEB, READER, SCALED, VOLUME = "keeper", "reader", "scaled", "kept"
HOME, SECONDS = f"/var/lib/freehold-volumes/{VOLUME}", 900
SETTINGS = f"/etc/freehold/volumes/{VOLUME}.json"
ROUTE = {"path": "/kept/", "timeout_ms": 30_000}
SCALING = {"min": 1, "max": 1, "metrics": [{"name": "cpu", "target": 0.7}]}
LISTING = "find /data -printf '%p %y %U %G %m %l %s\\n' | grep -v ' d ' | sort; stat -c '%u %a' /data /data/empty"


def place(declared: Declared, host: str) -> None:
    for name in (WEB, READER, SCALED):
        declared.entries[name]["hosts"] = f"on_{host}"


def declare(declared: Declared) -> None:
    """Three services have one volume. The inventory gets a group for each app host."""
    (data := declared.folder / "data").mkdir()
    (data / "first").write_text("from the image", "utf-8")
    image = declared.image(
        WEB, {"program.py": PROGRAMS / "volume.py", "data": data}, User="0", Volumes={"/declared": {}}
    )
    common = image | {"memory_mb": 64, "drain_seconds": 1, "volumes": [f"{VOLUME}:/data"]}
    declared.entries |= {
        WEB: common | {"port": 8000, "command": ["python3", "/program.py"], "routes": [ROUTE]},
        READER: common | {"replicas": 0, "volumes": [f"{VOLUME}:/data:ro"]},
        SCALED: common | {"port": 8000, "command": ["python3", "-m", "http.server"], "scaling": SCALING},
    }
    hosts, groups = declared.site.groups["app"], paths.inventory(declared.site.inventory) / "test-volumes.yml"
    groups.write_text(json.dumps({f"on_{one}": {"hosts": {one: {}}} for one in hosts}), "utf-8")
    declared.stack.callback(groups.unlink)
    place(declared, hosts[0])


def put(client: httpx.Client, name: str, text: str) -> None:
    client.put(f"/kept/{name}", content=text).raise_for_status()


def shell(service: str, command: str, stdin: str = "") -> str:
    return freehold("run", service, "--", "sh", "-c", command, stdin=stdin)


def restore(to: str) -> str:
    return freehold("restore", f"--volume={VOLUME}", f"--to={to}", "--confirm=lab", seconds=SECONDS)


def test_replicas_commands_and_other_services_have_the_same_files(site: Site, client: httpx.Client) -> None:
    eventually(client, "/kept/first", "from the image")
    put(client, "note", "Hello")
    assert shell(WEB, "cat >>/data/note; stat -c %u /data/note", " again") == "0\n"
    site.ask(site.groups["app"][0], f"sudo systemctl restart svc-{WEB}@1")
    eventually(client, "/kept/note", "Hello again")
    assert re.match("Hello again.*Read-only", shell(READER, "cat /data/note; touch /data/note 2>&1 || true"))
    assert "/data" not in inside(site, "orders-api", "print(open('/proc/mounts').read())")
    assert site.ask(site.groups["app"][0], f"stat -c '%U %a' {Path(HOME).parent}") == "root 700\n"


def test_a_volume_of_the_image_is_in_memory_and_belongs_to_the_user(site: Site) -> None:
    assert shell(WEB, "touch /declared/file && stat --file-system -c %T /declared") == "tmpfs\n"
    script = f"""
        podman run --rm --network=none --cgroups=disabled --ulimit=host --user=999 --entrypoint=stat \
            "$(podman container inspect --format '{{{{.Image}}}}' {WEB}-1)" -c %u /declared
    """
    assert site.ask(site.groups["app"][0], "sudo sh -e", script) == "999\n"


def test_files_are_copied_in_with_tar(tmp_path: Path, client: httpx.Client) -> None:
    (tmp_path / "moved-in").write_text("from the old server", "utf-8")
    packed = subprocess.check_output(["tar", "--create", "--owner=4711", "-C", tmp_path, "moved-in"], text=True)
    freehold("run", WEB, "--", "tar", "--extract", "--no-same-owner", "--directory", "/data", stdin=packed)
    assert client.get("/kept/moved-in").text == "from the old server"


def test_status_access_and_prometheus_show_it(site: Site) -> None:
    assert re.search(rf"volume +{VOLUME}: \d+ MB on {site.groups['app'][0]}, backups from", freehold("status", WEB))
    assert re.search(rf"volume +{VOLUME} +read\s", freehold("access", READER))
    age = f'freehold:backup_age_seconds{{part="volume-{VOLUME}"}} < 3600'
    watch.wait_for(lambda: [] if watch.query(site, age) else [age])


def test_a_restore_brings_back_one_moment_and_can_be_undone(site: Site, client: httpx.Client) -> None:
    """The service writes all the time, so the backup has to pause it."""
    shell(WEB, "cd /data; head -c 50000000 /dev/urandom >large; touch busy")
    with asked(site, "GET", "/kept/first", "from the image") as answers:
        assert f"volume-{VOLUME} (buckets) is done" in freehold("backup", seconds=SECONDS)
    slowest = max(one.ended - one.sent for one in answers)
    print(f"backup: {sum(not one.is_right for one in answers)} of {len(answers)} failed, slowest {slowest:.1f} s")
    assert {one.is_right for one in answers} == {True}
    then = time.strftime("%Y-%m-%d %H:%M:%S")
    shell(WEB, "cd /data; rm busy large; echo later >note")
    with pytest.raises(AssertionError, match="No backup of the volume"):
        restore("2020-01-01 00:00")
    printed = restore(then)
    eventually(client, "/kept/note", "Hello again")
    shell(WEB, "rm /data/busy; sleep 1")
    # The service has gone on with `a`.
    first, last, large = map(int, shell(READER, "cd /data; stat -c %s a z large").split())
    assert (last > 100, first - last in {0, 1}, large) == (True, True, 50_000_000)
    restore(printed.split('"')[-2])
    eventually(client, "/kept/note", "later\n")


def test_a_restore_without_room_is_refused(site: Site, client: httpx.Client) -> None:
    """On a server, the databases have the same disk."""
    host = site.groups["app"][0]
    site.ask(host, f"sudo sh -c 'head -c 50M /dev/urandom >{HOME}/open/data/large'")
    free = int(site.ask(host, f"sudo df --output=avail --block-size=1M {HOME}").split()[1])
    site.ask(host, f"sudo fallocate --length {free - 1030}M {HOME}/filler")
    try:
        site.ask(host, f"sudo {PROGRAM} back-up")  # only the other hosts have room for it
        with pytest.raises(AssertionError, match=r"needs\s+5\d\s+MB"):
            restore(time.strftime("%Y-%m-%d %H:%M:%S"))
    finally:
        site.ask(host, f"sudo rm {HOME}/filler {HOME}/open/data/large")
    assert client.get("/kept/first").text == "from the image"


def test_an_interrupted_restore_leaves_no_files(site: Site, client: httpx.Client) -> None:
    script = f"""
        {PROGRAM} restore {VOLUME} $(date +%s) &
        timeout 100 sh -c "until pgrep --full '^restic .* restore '; do sleep 0.05; done"
        kill $!
        wait $! || ls {HOME}
    """
    left = site.ask(site.groups["app"][0], "sudo sh -e", script, SECONDS).split()
    assert {"open", "incoming"} & set(left) == {"open"}
    assert client.get("/kept/first").text == "from the image"


def restic(site: Site, host: str, arguments: str) -> str:
    """Return what restic prints for the volume's bucket."""
    settings = json.loads(site.ask(host, f"sudo cat {SETTINGS}"))
    script = f"""
        cd {HOME}/open
        export AWS_ACCESS_KEY_ID={settings["bucket"]}:freehold AWS_SECRET_ACCESS_KEY={shlex.quote(settings["key"])}
        export RESTIC_PASSWORD={settings["password"]}
        TZ=UTC restic --no-cache --repo s3:{settings["storage"]}/{settings["bucket"]} {arguments}
    """
    return site.ask(host, "sudo sh -e", script)


def test_the_password_survives_interruptions(site: Site) -> None:
    checks = (PROGRAMS / "volume_password.py").read_text("utf-8")
    site.ask(
        site.groups["app"][0], f"sudo python3 - {SETTINGS}", agent.with_modules("volumes.program", checks), SECONDS
    )


def test_the_key_of_the_backups_is_of_no_use_at_the_edge(site: Site) -> None:
    settings = json.loads(site.ask(site.groups["app"][0], f"sudo cat {SETTINGS}"))
    key = {"AWS_ACCESS_KEY_ID": f"{settings['bucket']}:freehold", "AWS_SECRET_ACCESS_KEY": settings["key"]}
    s3 = buckets.client(buckets.access(buckets.PUBLIC) | key)
    with pytest.raises(ClientError):
        s3.head_object(Bucket=settings["bucket"], Key="config")
    with pytest.raises(ClientError, match=r"AccessDenied|SignatureDoesNotMatch"):
        s3.create_bucket(Bucket=buckets.PUBLIC)


def run_timer(site: Site, host: str, after: str) -> None:
    """Run a command in the volume's folder, and then what the timer starts. The first start may join an earlier run."""
    start = "systemctl start freehold-volumes"
    site.ask(host, "sudo sh -e", f"cd {HOME}; {start}; {after}; {start}", SECONDS)


def test_the_timer_backs_up_checks_and_deletes_old_backups(site: Site) -> None:
    """A check that has not worked for days raises an alert, although the last backup is new."""
    host, noon = site.groups["app"][0], datetime.now(UTC).replace(hour=12, minute=0, second=0, microsecond=0)
    expired, earlier, last_of_its_day = (noon - timedelta(hours=hours) for hours in (20 * 24, 73, 72))

    def backups_after(command: str) -> set[float]:
        run_timer(site, host, command)
        return set(json.loads(site.ask(host, f"sudo {PROGRAM} show {VOLUME}"))["backups"])

    assert site.ask(host, "systemctl is-enabled freehold-volumes.timer") == "enabled\n"
    for made in (expired, earlier, last_of_its_day):
        restic(site, host, f'backup --time "{made:%F %T}" --tag "copy=$(cat ../copy)" data')
    before = backups_after("touch -d -3days checked")
    alert = f'ALERTS{{alertname="BackupOld", part="volume-{VOLUME}"}}'
    watch.wait_for(lambda: [] if watch.query(site, alert) else [f"no {alert}"])
    after = backups_after("touch -d -25hours backed-up paused")
    assert (len(after - before), before - after) == (1, {expired.timestamp(), earlier.timestamp()})
    assert site.ask(host, f"sudo find {HOME}/checked -mmin -5")
    watch.wait_for(lambda: [alert] if watch.query(site, alert) else [])


def test_failed_backups_do_not_pile_up(site: Site) -> None:
    """Each has uploaded the files before it fails."""
    host = site.groups["app"][0]
    before = json.loads(site.ask(host, f"sudo {PROGRAM} show {VOLUME}"))["backups"]
    site.ask(host, f"sudo systemd-run --unit=meddler sh -c 'while touch {HOME}/open/data; do sleep 0.1; done'")
    try:
        run_timer(site, host, "touch -d -25hours backed-up paused checked")
    finally:
        site.ask(host, "sudo systemctl stop meddler")
    assert "another program changes" in site.ask(host, "sudo journalctl --unit=freehold-volumes --lines=5")
    assert json.loads(restic(site, host, "snapshots --json --tag=draft")) == []
    assert json.loads(site.ask(host, f"sudo {PROGRAM} show {VOLUME}"))["backups"] == before


def test_lost_backups_are_replaced_at_once(site: Site) -> None:
    host = site.groups["app"][0]
    site.ask(host, f"sudo {PROGRAM} back-up")
    restic(site, host, "forget " + " ".join(one["id"] for one in json.loads(restic(site, host, "snapshots --json"))))
    run_timer(site, host, "rm -f paused")
    assert len(json.loads(site.ask(host, f"sudo {PROGRAM} show {VOLUME}"))["backups"]) == 1


def test_a_host_notices_newer_files_without_a_boot(site: Site, client: httpx.Client) -> None:
    """Its folder has a lower number than the backups, as after a move while its network was down."""
    host = site.groups["app"][0]
    try:
        run_timer(site, host, f"mv copy right; printf 000000-{host} >copy")
        assert site.ask(host, f"systemctl is-active svc-{WEB}@1 || true") == "inactive\n"
    finally:
        script = f"mv {HOME}/right {HOME}/copy; {PROGRAM} open {VOLUME}; systemctl start svc-{WEB}@1 svc-{SCALED}@1"
        site.ask(host, "sudo sh -e", script, SECONDS)
    eventually(client, "/kept/first", "from the image")


def test_a_deploy_does_not_move_it(site: Site, declared: Declared) -> None:
    place(declared, site.groups["app"][1])
    declared.write()
    status, printed = deploys.run(WEB, WEB, Path(declared.entries[WEB]["archive"]))
    place(declared, site.groups["app"][0])
    declared.write()
    assert status
    assert f"does not have the volume {VOLUME} yet" in " ".join(printed.split())


def note(site: Site, text: str) -> None:
    with people.browser(site) as client:
        put(client, "note", text)


def has_note(site: Site, text: str) -> None:
    with people.browser(site) as client:
        eventually(client, "/kept/note", text)


def during_change(declared: Declared) -> Iterator[None]:
    """It moves to the second host, and loses nothing."""
    shell(WEB, "cd /data; mkdir -m 700 empty; ln -s /etc/passwd link; echo é >'odd \"name'; chmod 4750 odd*")
    before, host = shell(READER, LISTING), declared.site.groups["app"][1]
    place(declared, host)
    with asked(declared.site, "GET", "/kept/first", "from the image") as answers:
        yield
    failed = [one.sent for one in answers if not one.is_right]
    print(f"move: down for {max(failed) - min(failed):.0f} s")
    assert shell(READER, LISTING) == before
    assert f"MB on {host}," in freehold("status", WEB)


def during_drain(declared: Declared, host: str) -> Iterator[None]:
    """It makes a backup, and a host that lacks the files starts with that."""
    site, starts = declared.site, f"sudo journalctl --unit=svc-{SCALED}@1 --output=cat | grep -c ^Starting"
    note(site, "before the drain")
    before = site.ask(host, starts)
    yield
    assert site.ask(host, starts) == before
    site.ask(host, f"sudo rm -r {HOME}")
    declared.apply()
    yield
    has_note(site, "before the drain")


def during_power_cut(declared: Declared, loss: Loss) -> Iterator[None]:
    """Another host takes over, and the old files never return."""
    site, (new, dead, other) = declared.site, declared.site.groups["app"]
    assert dead == loss.host
    note(site, "on the second host")
    site.ask(dead, f"sudo {PROGRAM} back-up")
    note(site, "in no backup")
    site.ask(dead, "sync")
    settings = site.ask(dead, f"sudo cat {SETTINGS}").replace(dead, new)
    yield
    # The next host has not had the volume's settings since the move.
    site.ask(new, f"sudo tee {SETTINGS} >/dev/null", settings)
    place(declared, new)
    declared.write()
    assert f"{dead} may have newer files" in site.ask(new, f"sudo {PROGRAM} open {VOLUME} 2>&1 || true")
    recap, _, printed = deploys.converge("--limit", f"!{dead}", "-e", "service_volumes_from_backup=true")
    assert {name: one.failed for name, one in recap.items()} == {new: 0, other: 0}, deploys.complaint(printed)
    has_note(site, "on the second host")
    note(site, "after the power cut")
    yield
    noticed, log = f"{new} has the current files", "sudo journalctl --boot --unit=freehold-volumes"
    watch.wait_for(lambda: [] if noticed in str(site.ask_all([dead], log)[dead]) else ["it runs with outdated files"])
    assert site.ask(dead, f"systemctl is-active svc-{WEB}@1 || true") == "inactive\n"
    declared.apply()
    freehold("status", WEB)
    assert shell(READER, "cat /data/note") == "after the power cut"
    assert site.ask(dead, f"sudo cat {HOME}/closed/data/note") == "in no backup"


def during_removal(declared: Declared) -> Iterator[None]:
    """The files stay until their deletion is confirmed."""
    site, host = declared.site, declared.entries[WEB]["hosts"].removeprefix("on_")
    note(site, "the last")
    assert not deletes(site, VOLUME)
    yield
    assert site.ask(host, f"sudo cat {HOME}/closed/data/note") == "the last"
    assert "freehold-volumes" not in site.ask(host, "systemctl list-timers; sudo ls /etc/freehold/volumes")
    assert deletes(site, VOLUME)
    assert set(site.ask_all(site.groups["app"], f"sudo test -e {HOME} || echo gone").values()) == {"gone\n"}
