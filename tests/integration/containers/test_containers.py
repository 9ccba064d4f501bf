"""What containers can do with each confinement, started from the units and files that the role service writes."""

import copy
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from freehold.lab.machine import LabError, run
from freehold.lab.podman import podman
from freehold.state.secret_versions import GIVEN, Secret
from tests.integration.containers.host import REGISTRY, Host, running

pytestmark = pytest.mark.slow("three minutes", "containers")

ENTRIES: list[dict[str, Any]] = yaml.safe_load(Path(__file__).with_name("entries.yml").read_text("utf-8"))
SECRETS = {"plain": {"KEY": [Secret(1, GIVEN, "", "", "secret").stored()]}}
TEXT = "{{ kept }} $as %it is"
RUN = "/usr/local/lib/freehold/replicas/jobs.py run"
# The bits of model.container.CAPABILITIES.
STANDARD = "00000000800405fb"


@pytest.fixture(scope="module")
def host(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Host]:
    with running(tmp_path_factory.mktemp("containers")) as one:
        one.add_image("with-volumes", "VOLUME /var/lib/nginx /fresh")
        one.add_image("annotated", "LABEL freehold.disk_mb=64", "--annotation=freehold.disk_mb=64")
        one.add_image("with-check", "HEALTHCHECK --interval=1s CMD test -e /healthy", "--format=docker")
        for name in ("uploads", "chosen", "database", "crashing"):
            one.ask(f"install -dm777 /var/lib/freehold-volumes/{name}/open/data")
        one.configure(ENTRIES, service_secrets=SECRETS)
        one.ask(f"""echo '{{"registry": "{REGISTRY}"}}' >/etc/freehold/replicas.json""")
        yield one


@pytest.fixture(autouse=True)
def _stopped_afterwards(host: Host) -> Iterator[None]:
    yield
    host.ask("systemctl stop 'svc-*@*'")


def start(host: Host, service: str, replica: int = 1) -> None:
    host.ask(f"unit=svc-{service}@{replica}; systemctl restart $unit || {{ journalctl -n20 -u $unit >&2; exit 1; }}")


def soon(script: str) -> str:
    """Return a script that repeats another until it works."""
    return f"for _ in $(seq 300); do ({script}) 2>/dev/null && exit; sleep 0.2; done; {script}"


def address(host: Host, service: str) -> str:
    return host.inside(service, "hostname -i")


def status(host: Host, service: str, *names: str) -> list[str]:
    found = {name: values for name, *values in map(str.split, host.inside(service, "cat /proc/1/status").splitlines())}
    return [found[f"{name}:"][0] for name in names]


def writable(host: Host, service: str, folders: str) -> str:
    return host.inside(service, f"for one in {folders}; do if touch $one/tried; then printf '%s ' $one; fi; done")


def disks(host: Host) -> list[str]:
    """Return the loop devices with a nameless file on the file system of this host's containers."""
    device = host.folder.stat().st_dev
    listed = run("losetup", "--list", "--noheadings", "--output=BACK-MAJ:MIN,NAME,BACK-FILE").splitlines()
    return [one for one in listed if one.split()[0] == f"{os.major(device)}:{os.minor(device)}" and "/#" in one]


def test_a_strict_container_writes_only_to_tmp_and_has_no_capabilities(host: Host) -> None:
    start(host, "strict")
    assert writable(host, "strict", "/tmp / /etc /run /run/secrets /dev/shm") == "/tmp"  # noqa: S108
    assert status(host, "strict", "CapBnd", "NoNewPrivs") == ["0" * 16, "1"]
    assert host.inside("strict", "! echo >>/etc/app.conf; cat /etc/app.conf") == "strict"


def test_an_image_cannot_choose_its_confinement(host: Host) -> None:
    start(host, "annotated")
    assert disks(host) == []


def test_a_standard_container_writes_anywhere_until_it_stops(host: Host) -> None:
    start(host, "plain")
    folders = "/ /app/cache /etc /tmp /run /dev/shm /fresh /var/lib/nginx"
    assert writable(host, "plain", f"{folders} /run/secrets /sys /proc/sys") == folders
    host.inside("plain", "echo kept >'/srv/my files/upload'; touch '/my cache/tried'")
    start(host, "plain")
    assert host.inside("plain", "find / /fresh /var/lib/nginx -xdev -name tried; cat '/srv/my files/upload'") == "kept"


def test_a_write_to_a_read_only_file_fails_instead_of_being_lost(host: Host) -> None:
    start(host, "plain")
    assert writable(host, "plain", "/opt/locked /opt/locked/inner") == "/opt/locked/inner"
    with pytest.raises(LabError, match="Read-only file system"):
        host.inside("plain", "echo b >/opt/locked.json")


@pytest.mark.parametrize("file", ["/large", "/tmp/large", "/fresh/large", "/etc/hosts", "/etc/app.conf"])  # noqa: S108
def test_it_cannot_write_more_than_its_disk_takes(host: Host, file: str) -> None:
    start(host, "plain")
    host.inside("plain", f"head -c 50M /dev/zero >>{file}")
    with pytest.raises(LabError, match="No space left"):
        host.inside("plain", "head -c 15M /dev/zero >/var/lib/nginx/more")


def test_the_host_stays_closed_to_it(host: Host) -> None:
    for replica in (1, 2):
        start(host, "plain", replica)
    first, second = (int(host.ask(f"podman top plain-{replica} huser").split()[1]) for replica in (1, 2))
    assert (first > 10**9, second - first) == (True, 100_000)
    assert status(host, "plain", "CapBnd", "NoNewPrivs") == [STANDARD, "1"]
    assert host.inside("plain", "find /dev -type b; df --output=size -m /dev/shm").split()[1:] == ["8"]
    for refused in ("mknod /null c 1 3", "mount -t tmpfs none /mnt", "ip link set eth0 down"):
        with pytest.raises(LabError, match=r"not permitted|denied"):
            host.inside("plain", refused)


def test_it_has_its_files_and_names(host: Host) -> None:
    host.ask("echo 'search example.com' >>/etc/resolv.conf")
    start(host, "plain")
    assert "search example.com" in host.inside("plain", "cat /etc/resolv.conf")
    shown = (
        "cat /etc/app.conf; start; base64 /new*/bytes; find /etc/nginx/sites-enabled ! -type d; cat /srv/*/in-volume"
    )
    assert host.inside("plain", shown).splitlines() == [
        *(TEXT, "started", "AP8K", "/etc/nginx/sites-enabled/a/b.conf", "inside")
    ]
    assert host.inside("plain", "getent hosts erp.example.com").startswith("192.0.2.7 ")
    assert address(host, "plain").endswith(".11")
    assert host.inside("plain", "grep -z ^MOTD= /proc/1/environ | tr -d '\\0'") == "MOTD=two\nlines"


@pytest.mark.parametrize("name", ["web_site", "site.example.com", "outside.example.com"])
def test_a_program_that_asks_a_name_server_finds_services_and_other_names(host: Host, name: str) -> None:
    outside = "--host-record=outside.example.com,192.0.2.1 --local=/example.com/ --no-resolv"
    host.ask(f"""ip address replace 192.0.2.1 dev lo; echo nameserver 192.0.2.1 >/etc/resolv.conf
        systemd-run --unit=svc-outside@1 dnsmasq -k --bind-interfaces --listen-address=192.0.2.1 {outside}""")
    start(host, "nginx")
    found = "192.0.2.1" if "outside" in name else host.inside("nginx", f"getent hosts {name}").split()[0]
    assert host.inside("nginx", "grep ^nameserver /etc/resolv.conf") == "nameserver 127.0.0.11"
    # Nothing listens at these addresses, and nginx logs where it has tried.
    host.ask(f"ip address replace {found} dev lo")
    host.ask(soon(f"curl -s {address(host, 'nginx')}:81/?name={name}"))
    assert f'upstream: "http://{found}:80/' in host.inside("nginx", "cat /var/log/nginx/error.log")


def test_its_name_server_is_out_of_its_reach_and_ends_with_it(host: Host) -> None:
    start(host, "nginx")
    server = host.inside("nginx", "dirname $(grep -lx dnsmasq /proc/[0-9]*/comm)")
    for refused in (f"ls {server}/root/", f"kill {Path(server).name}"):
        with pytest.raises(LabError, match=r"not permitted|denied"):
            host.inside("nginx", refused)
    host.ask("systemctl stop svc-nginx@1")
    assert host.ask("cat /proc/[0-9]*/comm | grep -cx 'dnsmasq\\|nsenter' || true") == "0"


@pytest.mark.parametrize(
    "drop", ["gosu www-data", "setpriv --reuid=33 --regid=33 --clear-groups", "runuser -u www-data --"]
)
def test_it_drops_root_and_keeps_its_secrets_files_and_output(host: Host, drop: str) -> None:
    start(host, "plain")
    host.inside("plain", f"chown -R www-data: /srv/* /etc/nginx; chmod 700 /srv/*; {drop} touch '/srv/my files/own'")
    assert host.ask("stat -c %u /var/lib/freehold-volumes/uploads/open/data/own") == "33"
    read = "cat /run/secrets/KEY /run/secrets/other-name /etc/app.conf; grep -m1 BEGIN $SSL_CERT_FILE"
    assert host.inside("plain", f"{drop} sh -ec '{read}'") == f"secretsecret{TEXT}\n-----BEGIN CERTIFICATE-----"
    assert host.ask(f"{RUN} plain {drop} sh -c 'echo reopened >/dev/stdout' </dev/null") == "reopened"


def test_other_users_of_the_host_cannot_read_its_secrets(host: Host) -> None:
    for file in ("secrets/KEY", "pre-deploy/KEY", "files.json"):
        with pytest.raises(LabError, match="Permission denied"):
            host.ask(f"runuser -u nobody -- cat /etc/freehold/services/plain/{file}")


def test_pre_deploy_and_single_runs_are_confined_like_replicas(host: Host) -> None:
    host.ask("systemctl start svc-plain-pre-deploy")
    host.ask(soon("journalctl -u svc-plain-pre-deploy | grep -q 'it is'"))
    script = "mkdir /app; grep CapBnd /proc/1/status; head -c 70M /dev/zero 2>&1 >/large | grep -o 'No space'"
    assert host.ask(f'{RUN} plain sh -c "{script}" </dev/null').split() == ["CapBnd:", STANDARD, "No", "space"]


def test_an_entry_point_switches_its_user(host: Host) -> None:
    start(host, "switch-user")
    host.inside("switch-user", soon("grep -P '^Uid:\\t1000' /proc/1/status"))


def test_the_keys_of_an_entry_take_effect(host: Host) -> None:
    start(host, "chosen")
    assert status(host, "chosen", "Uid", "Gid", "CapBnd", "CapEff") == ["1000", "2000", f"{1:016}", "0" * 16]
    assert host.inside("chosen", "cat /proc/1/comm; readlink /proc/$(pgrep -o -P1)/cwd") == "podman-init\n/not/in image"
    folders = "/tmp /dev/shm /fresh"  # noqa: S108
    assert writable(host, "chosen", f"{folders} / /etc") == folders
    with pytest.raises(LabError, match="No space left"):
        host.inside("chosen", "head -c 20M /dev/zero | tee /tmp/large >/fresh/large")
    assert host.ask("systemctl stop svc-chosen@1; cat /var/lib/freehold-volumes/chosen/open/data/stopped") == "quit"


def test_a_writable_folder_has_its_size_or_half_of_the_memory(host: Host) -> None:
    start(host, "checked")
    sizes = host.inside("checked", "df --output=size -m /scratch /tmp /cache; grep MemTotal /proc/meminfo").split()
    assert sizes[1:3] == ["100", "8"]
    assert int(sizes[3]) == pytest.approx(int(sizes[5]) / 2048, abs=2)


def wait_for_result(host: Host, service: str, text: str) -> None:
    host.ask(soon(f'result=$(cat /run/freehold-checks/{service}-1/result) && test "$result" = "{text}"'))


def test_a_check_runs_like_the_command_until_it_passes_and_again_after_a_crash(host: Host) -> None:
    start(host, "checked")
    wait_for_result(host, "checked", "its health check ends with status 1")
    assert host.inside("checked", "head -2 /tmp/tried; touch /tmp/hang") == "1000 /tmp/own two\nlines"
    wait_for_result(host, "checked", "its health check takes more than 3 s")
    host.inside("checked", "rm /tmp/hang; touch /tmp/healthy")
    wait_for_result(host, "checked", "")
    host.ask(soon("! systemctl is-active freehold-check@svc-checked@1"))
    assert host.inside("checked", "pgrep -cfx 'sleep 999' || true") == "0"
    host.ask("podman kill checked-1")
    wait_for_result(host, "checked", "its health check ends with status 1")
    host.ask("systemctl stop svc-checked@1")
    assert host.ask("systemctl list-units --all --no-legend --state=failed,active 'freehold-check*'") == ""
    readable = (
        "runuser -u nobody -- grep -rlsD skip hunter2 /etc/freehold /etc/containers /run /var/lib/containers/*/db*"
    )
    assert host.ask(f"{readable} || true; journalctl --all | grep -v runuser | grep hunter2 || true") == ""


def test_the_check_of_an_image_runs_only_on_demand_and_after_it_listens(host: Host) -> None:
    for service in ("unchecked", "own-check"):
        start(host, service)
    wait_for_result(host, "own-check", "it listens on no port yet")
    host.ask("podman exec -d own-check-1 python3 -m http.server")
    wait_for_result(host, "own-check", "its health check ends with status 1")
    host.inside("own-check", "touch /healthy")
    wait_for_result(host, "own-check", "")
    assert host.ask("systemctl list-units --all --no-legend | grep -cE '[0-9a-f]{64}.*[.]timer' || true") == "0"


def test_a_replica_does_not_wait_for_a_check_that_is_not_required(host: Host) -> None:
    start(host, "lenient")
    host.ask(soon("journalctl -u freehold-check@svc-lenient@1 | grep -q 'a program that the image lacks'"))
    wait_for_result(host, "lenient", "")


def test_restarts_back_off_until_a_run_has_lasted(host: Host) -> None:
    def shown(name: str) -> str:
        return host.ask(f"systemctl show -P {name} svc-crashing@1")

    host.ask("systemctl start --no-block svc-crashing@1")
    host.ask(soon("test $(systemctl show -P NRestarts svc-crashing@1) -ge 4"))
    host.ask("touch /var/lib/freehold-volumes/crashing/open/data/fixed")
    assert float(shown("RestartUSecNext").removesuffix("s")) > 5
    host.ask(soon("podman exec crashing-1 sleep 1"))
    host.ask("sleep 60; podman kill crashing-1")
    host.ask(soon("test $(systemctl show -P NRestarts svc-crashing@1) = 1"))
    host.ask("systemctl stop svc-crashing@1; rm /var/lib/freehold-volumes/crashing/open/data/fixed")


def test_a_singleton_with_a_single_start_is_not_started_again(host: Host) -> None:
    host.ask("install -D /dev/null /run/freehold-single-starts/crashing; systemctl reset-failed")
    host.ask("systemctl start --no-block svc-crashing@1")
    host.ask(soon("systemctl is-failed svc-crashing@1"))
    assert host.ask("sleep 3; rm /run/freehold-single-starts/*; systemctl show -P NRestarts svc-crashing@1") == "0"


def test_nginx_answers_with_its_delivered_settings(host: Host) -> None:
    start(host, "nginx")
    assert host.ask(soon(f"curl -fsS {address(host, 'nginx')}")) == "delivered"


def test_apache_answers(host: Host) -> None:
    start(host, "apache")
    assert "It works" in host.ask(soon(f"curl -fsS {address(host, 'apache')}"))


def test_mariadb_keeps_its_data(host: Host) -> None:
    start(host, "mariadb")
    host.inside("mariadb", soon("mariadb -e 'create database kept; create table kept.t as select 42'"))
    start(host, "mariadb")
    assert host.inside("mariadb", soon("mariadb -Ne 'select * from kept.t'")) == "42"


def test_the_default_pool_of_celery_works(host: Host) -> None:
    start(host, "celery")
    host.ask(soon("podman top celery-1 user | grep -c nobody | grep -qx 3"))
    call = "import jobs; print(jobs.add.delay(40, 2).get(timeout=60))"
    assert host.inside("celery", f"cd /app; gosu nobody python3 -c '{call}'") == "42"


def test_the_log_of_a_service_shows_why_its_container_got_no_disk(host: Host) -> None:
    host.ask("mv /usr/sbin/mkfs.ext4 /usr/sbin/mkfs.aside")
    try:
        with pytest.raises(LabError, match="precreate hook"):
            start(host, "plain")
        # syslog-ng finds the service by this field.
        host.ask(soon("journalctl _SYSTEMD_UNIT=svc-plain@1.service | grep 'No such file.*mkfs.ext4'"))
    finally:
        host.ask("systemctl stop svc-plain@1; mv /usr/sbin/mkfs.aside /usr/sbin/mkfs.ext4")


def test_no_disk_outlives_its_container(host: Host) -> None:
    with pytest.raises(LabError, match="no-such-program"):
        start(host, "missing")
    start(host, "plain")
    assert disks(host)
    host.ask("systemctl kill --signal=KILL svc-plain@1; systemctl stop svc-plain@1 svc-missing@1")
    assert disks(host) == []
    assert host.ask("grep -E '/merged |/userdata/' /proc/1/mounts || true") == ""


def test_a_container_that_started_later_does_not_keep_the_disk_of_another(host: Host) -> None:
    for service in ("plain", "switch-user"):
        start(host, service)
    assert len(disks(host)) == 2
    host.ask("systemctl stop svc-plain@1")
    assert len(disks(host)) == 1


def test_no_disk_outlives_a_power_cut(host: Host) -> None:
    start(host, "plain")
    host.inside("plain", "head -c 50M /dev/urandom >/large; sync /large")
    # Replicas that start with the host would have new disks.
    host.ask("find /etc/containers/systemd -name '*@[1-9].container' -delete")
    assert disks(host)
    podman("kill", host.name)
    podman("wait", host.name)
    host.boot()
    assert disks(host) == []
    assert host.ask("find /var/lib/containers -name large -o -size +60M ! -path '*/diff/*'") == ""
    start(host, "plain")


def test_running_replicas_keep_their_files_and_new_ones_get_the_changed(host: Host) -> None:
    start(host, "plain")
    changed = copy.deepcopy(ENTRIES)
    next(one for one in changed if one["name"] == "plain")["files"] = [{"path": "/etc/app.conf", "content": "new"}]
    host.configure(changed, service_secrets=SECRETS)
    start(host, "plain", 2)
    assert [host.inside("plain", "cat /etc/app.conf", replica) for replica in (1, 2)] == [TEXT, "new"]
    assert "other-name" not in host.inside("plain", "ls /run/secrets", 2)
    host.configure(ENTRIES, service_secrets=SECRETS)
