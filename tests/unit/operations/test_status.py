"""What `status` makes of the answers of the hosts and of Prometheus."""

import json
import os
import re
import subprocess
import time
from dataclasses import asdict, replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml

from freehold import paths, prerequisites
from freehold.dev import checks
from freehold.inventory import inventory_cache, resolved
from freehold.operations.monitoring import probe, service_status, status, status_page
from freehold.running import etcd_keys
from freehold.terminal.progress import phase

# By series; hosts report what is theirs, and both autoscalers the same.
SEEN = {
    'freehold_replicas_recorded{service="shop", instance="ops1"}': 5,
    'freehold_replicas_recorded{service="shop", instance="ops2"}': 5,
    'freehold_replicas_least{service="shop", instance="ops1"}': 2,
    'freehold_replicas_most{service="shop", instance="ops1"}': 6,
    'freehold_replicas_ready{service="shop", instance="app1"}': 3,
    'freehold_replicas_ready{service="shop", instance="app2"}': 1,
    'freehold_replicas_ready{service="shop", instance="app3"}': 0,
    'freehold_replicas_recorded{service="mails", instance="ops1"}': 2,
    'freehold_replicas_least{service="mails", instance="ops1"}': 1,
    'freehold_replicas_most{service="mails", instance="ops1"}': 9,
    'freehold_replicas_ready{service="mails", instance="app1"}': 1,
    'freehold_replicas_ready{service="mails", instance="app2"}': 1,
    'freehold_hosts_recorded{tier="app", instance="ops1"}': 4,
    'freehold_hosts_least{tier="app", instance="ops1"}': 2,
    'freehold_hosts_most{tier="app", instance="ops1"}': 7,
    'freehold:hosts_present{tier="app"}': 3,
}
# Labels and value of each row of the answer.
ANSWER = [
    ({"__name__": "freehold_replicas_recorded", "service": "shop"}, 5.0),
    ({"__name__": "freehold_replicas_least", "service": "shop"}, 2.0),
    ({"__name__": "freehold_replicas_most", "service": "shop"}, 6.0),
    ({"__name__": "freehold_replicas_ready", "service": "shop"}, 4.0),
    ({"__name__": "freehold_replicas_recorded", "service": "mails"}, 2.0),
    ({"__name__": "freehold_replicas_least", "service": "mails"}, 1.0),
    ({"__name__": "freehold_replicas_most", "service": "mails"}, 9.0),
    ({"__name__": "freehold_replicas_ready", "service": "mails"}, 2.0),
    ({"__name__": "freehold_hosts_recorded", "tier": "app"}, 4.0),
    ({"__name__": "freehold_hosts_least", "tier": "app"}, 2.0),
    ({"__name__": "freehold_hosts_most", "tier": "app"}, 7.0),
    ({"__name__": "freehold:hosts_present", "tier": "app"}, 3.0),
]


def test_prometheus_answers_with_every_number(tmp_path: Path) -> None:
    """The query gives one row for each number, and those of replicas are added up over the hosts."""
    expected = [
        {"labels": "{" + ", ".join(f'{name}="{text}"' for name, text in labels.items()) + "}", "value": value}
        for labels, value in ANSWER
    ]
    test = {
        "interval": "15s",
        "input_series": [{"series": series, "values": f"{value}x4"} for series, value in SEEN.items()],
        "promql_expr_test": [{"expr": probe.COUNTS, "eval_time": "1m", "exp_samples": expected}],
    }
    file = tmp_path / "test.yml"
    file.write_text(yaml.safe_dump({"tests": [test]}), encoding="utf-8")
    with phase("promtool") as current:
        promtool = prerequisites.unpack("promtool", current, checks.LOGS / "prerequisites.log")
    done = subprocess.run([promtool, "test", "rules", file], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


HOSTS = resolved.Platform(
    hosts={
        "ops1": resolved.Host("192.0.2.11", "a", [], ["ssh", "ops1"]),
        "data1": resolved.Host("192.0.2.12", "a", ["rabbitmq", "valkey"], ["ssh", "data1"]),
    },
    ports={"etcd_client": 2379},
    vip="192.0.2.1",
    url="https://192.0.2.1",
    domain="freehold.internal",
    log_hosts=[],
    state_dir="",
)
# What probe.py prints on two healthy hosts.
ANSWERS = {
    "ops1": {
        "versions": {"prometheus": "2.53"},
        "units": {"prometheus": "running"},
        "updates": "",
        "holds_vip": True,
        "alerts": [{"alertname": "DeadMansSwitch"}],
        "counts": ANSWER,
    },
    "data1": {
        "versions": {"etcd-server": "3.5.16"},
        "units": {"etcd": "running"},
        "updates": "2",
        "holds_vip": False,
        "patroni": {"members": [{"name": "data1", "role": "leader"}]},
        "etcd": [{"Status": {"leader": 7, "header": {"member_id": 7}}}],
        "valkey": {
            name: {"state": "ok", "nodes": [{"address": "192.0.2.12", "primary": ""}]} for name in ("sessions", "cache")
        },
        "rabbitmq": [{"queue": "orders", "leader": "rabbit@data1.lab", "members": 1, "online": 1}],
    },
}


def summarise(answers: status.Answers, platform: resolved.Platform = HOSTS) -> status.Status:
    return status.summarise("lab", platform, answers, {"alert_receivers": ["mail"]})


def test_the_page_leads_with_what_is_wrong_and_fits_100_columns(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    found = summarise(ANSWERS | {"data1": ANSWERS["data1"] | {"units": {"etcd": "failed " * 30}}})
    image = f"blog@sha256:{'0123456789abcdef' * 4}"
    found.services = {
        "blog": status.Service("service", ["https://blog.example.com"], [image], 3, 0.25, 300),
        "migrate": status.Service("job", [], ["registry.example.com:5000/blog:v2"], 0, 0, 0),
    }
    monkeypatch.setattr(status, "read", lambda _: found)
    assert status_page.show("lab") == 1
    shown = capsys.readouterr().out
    assert shown.startswith("wrong: data1: etcd is failed")
    assert "\nblog     https://blog.example.com  0123456789ab  3         25%  300 MB\n" in shown
    assert "\nmigrate  -                         v2            job       -    -\n" in shown
    assert "\nvirtual IP             192.0.2.1 on ops1\n" in shown
    assert "3.5.16" not in shown
    found.services["n" * 40] = status.Service("service", [f"https://{'long.' * 20}com"], [image] * 3, 1, 12, 10**5)
    status_page.show("lab", versions=True)
    shown = capsys.readouterr().out
    assert "etcd-server 3.5.16" in shown
    assert max(map(len, shown.splitlines())) <= 100


def test_the_probe_adds_up_the_running_replicas(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Without the cached files that the kernel can drop. blog-web is another service than blog."""
    units = {"blog@1": "running", "blog@2": "running", "blog@3": "auto-restart", "blog-web@1": "running"}
    for unit in units:
        (tmp_path / "services" / unit.partition("@")[0]).mkdir(parents=True, exist_ok=True)
        (cgroup := tmp_path / f"system.slice/system-svc_shared.slice/svc-{unit}.service").mkdir(parents=True)
        for name, text in {"memory.current": "900", "memory.stat": "active_file 1\ninactive_file 200"}.items():
            (cgroup / name).write_text(text)
    (tmp_path / "svc-blog@.container").write_text("[Container]\nImage=registry:5443/blog@sha256:1\n")
    for name, folder in {"CGROUPS": tmp_path, "QUADLETS": tmp_path, "SERVICES": tmp_path / "services"}.items():
        monkeypatch.setattr(probe, name, str(folder))
    clock = iter([10.0, 10.1, 12.0])
    spend = (cgroup.parent / "svc-blog@1.service/cpu.stat").write_text
    monkeypatch.setattr(
        probe, "time", SimpleNamespace(monotonic=clock.__next__, sleep=lambda _: spend("usage_usec 500000"))
    )
    assert probe.services(lambda: [{"unit": f"svc-{unit}.service", "sub": sub} for unit, sub in units.items()]) == {
        "blog": {"image": "blog@sha256:1", "running": 2, "cpus": 0.25, "bytes": 1400},
        "blog-web": {"image": "", "running": 1, "cpus": 0, "bytes": 700},
    }


def test_systemd_is_asked_only_about_replicas_that_may_be_crashing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    states = {"svc-old@1": "running", "svc-new@1": "running", "svc-waits@1": "auto-restart", "svc-unknown@1": "running"}
    for unit, age in {"svc-old@1": 3600, "svc-new@1": 5, "svc-waits@1": 3600}.items():
        (tmp_path / unit).symlink_to("0123")
        os.utime(tmp_path / unit, (time.time() - age,) * 2, follow_symlinks=False)
    shown = f"Id={{}}\nNRestarts=3\nExecMainStartTimestampMonotonic={time.monotonic_ns() // 1000}"
    monkeypatch.setattr(probe, "INVOCATION", f"{tmp_path}/{{}}")
    monkeypatch.setattr(probe, "run", lambda *words: "\n\n".join(map(shown.format, words[3:])))
    found = probe.crashing([{"unit": unit, "sub": sub} for unit, sub in (states | {"etcd": "start"}).items()])
    assert found == dict.fromkeys(list(states)[1:], "crashing (3 restarts)")


def test_programs_get_what_the_reference_promises(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """`status --json` prints each key of its table, and no other."""
    monkeypatch.setattr(status, "read", lambda _: summarise(ANSWERS))
    assert status_page.show("lab", as_json=True) == 0
    printed = json.loads(capsys.readouterr().out)
    page = (paths.HOME / "docs/reference/commands.md").read_text(encoding="utf-8")
    table = page.partition("`freehold status --json` prints:")[2].partition("`freehold history --json`")[0]
    keys = [key for row in re.findall(r"^\| (`.*?) \|", table, re.MULTILINE) for key in re.findall(r"`(\w+)`", row)]
    assert sorted(keys) == sorted(printed)
    assert printed["healthy"] is True
    assert printed["replicas"]["shop"] == {"ready": 4, "recorded": 5, "min": 2, "max": 6}


def test_status_shows_how_many_there_are_of_how_many() -> None:
    """For each service and tier that follows the load, with its bounds."""
    found = summarise(ANSWERS)
    assert {name: str(count) for name, count in (found.replicas | found.tiers).items()} == {
        "mails": "2 of 2 (1 to 9)",
        "shop": "4 of 5 (2 to 6)",
        "app": "3 of 4 (2 to 7)",
    }


def test_status_names_the_leaders() -> None:
    """Of a healthy platform nothing else is reported."""
    found = summarise(ANSWERS)
    assert (found.problems, found.exit_status) == ([], 0)
    assert found.vip_hosts == ["ops1"]
    assert set(map(tuple, found.leaders.values())) == {("data1",)}
    assert (found.queues, found.alerts) == ({"orders": "data1"}, [])


@pytest.mark.parametrize(
    ("host", "answer", "problem"),
    [
        ("data1", {"problem": "does not answer over SSH"}, "PostgreSQL primary: on no host"),
        ("data1", ANSWERS["data1"] | {"holds_vip": True}, "virtual IP 192.0.2.1: ops1, data1"),
        ("data1", ANSWERS["data1"] | {"units": {"etcd": "failed"}}, "data1: etcd is failed"),
        # A member that knows no leader leaves the field out.
        ("data1", ANSWERS["data1"] | {"etcd": [{"Status": {"header": {"member_id": 7}}}]}, "etcd leader: on no host"),
        ("ops1", ANSWERS["ops1"] | {"alerts": "RuntimeError: no answer"}, "Prometheus: no answer from ops1"),
        (
            "data1",
            ANSWERS["data1"] | {"restart": {"reasons": [], "unfinished": True}},
            "data1: its update has not ended, or it is drained. If no update runs, resume it",
        ),
        ("ops1", ANSWERS["ops1"] | {"alerts": []}, "Prometheus: its rules are not evaluated"),
        (
            "data1",
            ANSWERS["data1"] | {"patroni": {"members": [{"name": "data2", "role": "replica", "state": "running"}]}},
            "PostgreSQL: these standbys follow no primary: data2",
        ),
        (
            "data1",
            ANSWERS["data1"] | {"rabbitmq": [{"queue": "orders", "leader": "rabbit@data1", "members": 3, "online": 2}]},
            "RabbitMQ: these queues lack a copy: orders",
        ),
        (
            "data1",
            ANSWERS["data1"] | {"rabbitmq": [{"queue": "orders", "leader": "", "members": 3, "online": 3}]},
            "RabbitMQ: these queues have no leader: orders",
        ),
    ],
)
def test_what_is_wrong_is_in_the_exit_status(host: str, answer: dict[str, Any], problem: str) -> None:
    """A monitoring script needs nothing else."""
    found = summarise(ANSWERS | {host: answer})
    assert problem in found.problems
    assert found.exit_status == 1


@pytest.mark.parametrize(
    ("versions", "shown"),
    [
        (status.PATCHED, ""),
        ({"patroni": "4.1.0"}, "those of patroni are for 4.0.7, but data1 has 4.1.0"),
        (status.PATCHED | {"rabbitmq-server": "4.1.3"}, "those of rabbitmq-server are for 4.0.5, but data1 has 4.1.3"),
    ],
)
def test_patches_for_another_version_are_shown(
    versions: dict[str, str], shown: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """The exit status stays 0, because the manual recommends a newer RabbitMQ. ops1 has neither package."""
    found = summarise(ANSWERS | {"data1": ANSWERS["data1"] | {"versions": versions}})
    monkeypatch.setattr(status, "read", lambda *_: found)
    assert status_page.show("lab") == 0
    line = " ".join(capsys.readouterr().out.split()).partition(" patches ")[2]
    assert line == (shown and f"{shown}. See {status.PATCHES_PAGE}")


def test_the_page_of_patches_has_the_same_versions() -> None:
    page = (paths.HOME / status.PATCHES_PAGE.partition("#")[0]).read_text(encoding="utf-8")
    (versions,) = re.findall(r"Debian's Patroni ([\d.]+) and RabbitMQ ([\d.]+) ", page)
    assert versions == (status.PATCHED["patroni"], status.PATCHED["rabbitmq-server"])


def test_only_stores_of_the_inventory_are_missed() -> None:
    """Valkey and RabbitMQ are optional."""
    without_queues = ANSWERS | {"data1": ANSWERS["data1"] | {"rabbitmq": []}}
    assert summarise(without_queues).problems == []
    answers = ANSWERS | {"data1": ANSWERS["data1"] | {"valkey": {}, "rabbitmq": "RuntimeError: no answer"}}
    assert len(summarise(answers).problems) == 3
    without = replace(HOSTS, hosts=HOSTS.hosts | {"data1": replace(HOSTS.hosts["data1"], groups=[])})
    assert summarise(answers, without).problems == []


@pytest.mark.parametrize(("lists", "is_stopped"), [([["shop"], "OSError: no file"], True), ([["shop"], []], False)])
def test_a_stopped_service_is_no_problem(
    lists: list[object], is_stopped: bool, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Unless too few hosts know of the stop. shop-web is another service."""
    idle = {"singletons": {"shop": False}, "units": {"svc-shop@1": "inactive"}, "replicas": {"1": "dead"}}
    answers = {host: ANSWERS[host] | idle | {"stopped": names} for host, names in zip(ANSWERS, lists, strict=True)}
    found = summarise(answers)
    found.services = {"shop": status.Service("service", [], ["shop:2"], 0, 0, 0)}
    monkeypatch.setattr(status, "read", lambda _: found)
    assert status_page.show("lab") == (not is_stopped)
    assert ("\nshop     -        2        stopped   -    -\n" in capsys.readouterr().out) == is_stopped
    answers["ops1"]["units"] = {"svc-shop-web@1": "failed"}
    assert "ops1: svc-shop-web@1 is failed" in summarise(answers).problems

    shop = resolved.Service("shop", "", 1, "app", [], 1, False, True, False, False, {}, [], [])
    stop = json.dumps({"at": "2027-01-05T11:30:00.000+00:00", "by": "ada"})
    monkeypatch.setattr(resolved, "service", lambda *_: shop)
    monkeypatch.setattr(resolved, "platform", lambda _: HOSTS)
    monkeypatch.setattr(status, "ask", lambda *_: answers)
    monkeypatch.setattr(etcd_keys, "below", lambda *_: ({"shop": stop}, {}))
    assert service_status.show("lab", "shop", as_json=False) == (not is_stopped)
    assert ("stopped   by ada at 2027-01-05 11:30 UTC" in capsys.readouterr().out) == is_stopped


@pytest.mark.parametrize(("listed", "messages"), [({"name": "mails", "messages": 1}, 1), ({"name": "mails"}, 2)])
def test_rabbitmqctl_starts_only_for_a_stream(
    listed: dict[str, object], messages: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    broker = {"address": "192.0.2.12", "port": 15671, "user": "monitor", "password": "p", "ca_file": "ca.crt"}
    (file := tmp_path / "spread.json").write_text(json.dumps(broker))
    printed = {"curl": listed, "rabbitmqctl": {"name": "mails", "messages": 2}}
    monkeypatch.setattr(probe, "BROKER", str(file))
    monkeypatch.setattr(probe, "run", lambda program, *_, **__: json.dumps([printed[program]]))
    assert probe.queues("shop") == {"mails": messages}


def test_the_probe_reads_which_services_are_stopped(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(probe, "REMEMBERED", str(file := tmp_path / "replicas.json"))
    for content, names in (({"replicas": {}}, []), ({"stopped": ["shop"]}, ["shop"])):
        file.write_text(json.dumps(content))
        assert probe.stopped() == names


@pytest.mark.parametrize(
    "first", [{"rabbitmq": []}, {"rabbitmq": "no answer"}, {"problem": "does not answer over SSH"}]
)
def test_other_brokers_list_the_queues_only_if_the_first_cannot(
    first: dict[str, Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    platform = replace(HOSTS, hosts=dict.fromkeys(("data1", "data2"), HOSTS.hosts["data1"]))
    facts = [{}, [], [], asdict(platform)]
    second: dict[str, Any] = {"versions": {"rabbitmq-server": "4.0.5"}, "unconfigured": []}

    def ask(_: object, what: str, *__: str, only: list[str] | None = None) -> status.Answers:
        assert only == (None if what == "status" else ["data2"])
        return {"data2": ANSWERS["data1"]} if only else {"data1": first, "data2": second}

    monkeypatch.setattr(inventory_cache, "read", lambda *_: facts)
    monkeypatch.setattr(status, "ask", ask)
    queues = status.read("lab").queues
    assert ("rabbitmq" in second, bool(queues)) == (first.get("rabbitmq") != [],) * 2


def test_no_answer_at_all_has_its_own_exit_status() -> None:
    """A lab that is stopped is not a platform that is broken."""
    silent = {host: {"problem": "does not answer over SSH"} for host in HOSTS.hosts}
    assert summarise(silent).exit_status == 3


def test_a_command_that_takes_too_long_is_named_without_its_arguments() -> None:
    """They can be dozens of packages."""
    told = probe.tell(lambda: subprocess.run(["sleep", "5"], timeout=0.1, check=False))
    assert told == "sleep did not answer within 0.1 s"


@pytest.mark.parametrize(
    ("answer", "problems"),
    [
        ({}, []),
        (
            {"a.example.com": "certificate has expired", "b.example.com": "certificate has expired"},
            ["ops1: no valid public certificate for a.example.com, b.example.com (certificate has expired)"],
        ),
        ("OSError: no program", ["ops1: the public certificate cannot be checked: OSError: no program"]),
    ],
)
def test_an_edge_host_without_a_valid_public_certificate_is_named(answer: object, problems: list[str]) -> None:
    """Also one that gets no users now, and would after a failover."""
    found = summarise(ANSWERS | {"ops1": ANSWERS["ops1"] | {"public_certificate": answer}})
    assert found.problems == problems


@pytest.mark.parametrize(("started", "shown"), [("haproxy", True), ("host-proxy", True), ("valkey-server", False)])
def test_a_version_is_shown_where_the_platform_uses_the_package(
    monkeypatch: pytest.MonkeyPatch, started: str, shown: bool
) -> None:
    installed = subprocess.CompletedProcess([], 0, "haproxy installed 3.0.11-1\nvalkey-server installed 8.1.1-3\n")
    monkeypatch.setattr(subprocess, "run", lambda *_, **__: installed)
    packages = dict(one.split(":") for one in status.SHOWN_UNITS.split(","))
    assert probe.versions([f"{started}.service"], packages) == ({"haproxy": "3.0.11"} if shown else {})


def test_containers_that_were_killed_for_memory_are_named(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """They may run again, so the exit status stays 0. Only systemd can write these entries to a real journal."""
    units = ("svc-blog@1", "svc-blog@1", "svc-blog.report.21", "svc-blog-pre-deploy", "svc-blog-web@2", "grafana")
    entries = [{"UNIT": f"{unit}.service", "__REALTIME_TIMESTAMP": str(n * 60_000_000)} for n, unit in enumerate(units)]
    monkeypatch.setattr(probe, "run", lambda *_: "\n".join(map(json.dumps, entries)))
    assert list(probe.memory_kills("blog")) == ["blog@1", "blog.report.21", "blog-pre-deploy"]
    answers = ANSWERS | {"ops1": ANSWERS["ops1"] | {"memory_kills": probe.memory_kills()}}
    monkeypatch.setattr(status, "read", lambda _: summarise(answers))
    assert status_page.show("lab") == 0
    assert re.findall("killed for memory: (.*)", capsys.readouterr().out) == [
        "blog-pre-deploy on ops1, at 1970-01-01 00:03 UTC",
        "blog-web@2 on ops1, at 1970-01-01 00:04 UTC",
        "blog.report.21 on ops1, at 1970-01-01 00:02 UTC",
        "blog@1 on ops1, 2 times, last at 1970-01-01 00:01 UTC",
    ]
