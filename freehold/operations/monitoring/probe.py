"""Runs on a host, as root: asks the parts that run there and prints their answers as JSON.

`freehold status` and the system tests send it there. It needs only Python and what the roles installed.
"""

from __future__ import annotations

import base64
import contextlib
import csv
import fnmatch
import glob
import http.client
import json
import os
import re
import socket
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

PKI, OPENBAO = "/etc/freehold/pki", "/etc/freehold/openbao.json"
# What unattended-upgrades leaves alone, and where the versions that Debian has are known from.
PACKAGES, LISTS = "/etc/apt/apt.conf.d/52freehold-packages", "/var/lib/apt/lists"
# A replica is crashing after this many restarts, until it has run for this long.
CRASHES, STEADY_SECONDS = 3, 30
# The ID of systemd's message that the kernel has killed a process of a unit because memory ran out.
OUT_OF_MEMORY = "fe6faa94e7774663a0da52717891d8ef"
OLD_DAYS = 7
PENDING = "/usr/local/lib/freehold/pending-updates"
PUBLIC_CERTIFICATE = "/etc/haproxy/public-certificate.json"
PATRONI = "/etc/freehold/patroni/patroni.yml"
SPREAD, BROKER = "/etc/valkey/spread.json", "/etc/rabbitmq/spread.json"
STORES = {"valkey": SPREAD, "rabbitmq": "/etc/rabbitmq/rabbitmq.conf"}
OPEN_VOLUME = "/var/lib/freehold-volumes/{}/open"
SINGLETONS, LOCKS = "/etc/freehold/singletons.json", "/run/freehold-singletons"
REMEMBERED = "/var/lib/freehold/replicas.json"
AGENT, RELEASES = "/etc/freehold/replicas.json", "/etc/freehold/releases.json"
HEALTH_SECONDS = 5
OWN_VALKEYS = "/etc/valkey/own/*.server.conf"
SERVICES, QUADLETS = "/etc/freehold/services", "/etc/containers/systemd/freehold"
UNIT_FILES, CGROUPS = "/etc/systemd/system", "/sys/fs/cgroup"
# systemd makes this link at each start of a unit. Its program can start this much later.
INVOCATION, START_SECONDS = "/run/systemd/units/invocation:{}", 90
# For how long the CPU time of replicas is counted.
SAMPLE_SECONDS = 0.4
QUESTIONS_AT_ONCE = 12
# `or` drops rows on its right whose labels are on its left too. It compares the metric's name only where `on` has it.
COUNTS = (
    "max by (__name__, service, tier) "
    '({__name__=~"freehold_(replicas|hosts)_(recorded|least|most)|freehold:hosts_present"}) '
    'or on (__name__, service) sum by (__name__, service) ({__name__="freehold_replicas_ready"})'
)

Listing = Callable[[], list[dict[str, str]]]


def run(*command: str, stdin: str = "", **environment: str) -> str:
    """Return what a command printed; raises RuntimeError with its words."""
    result = subprocess.run(
        command, input=stdin, capture_output=True, text=True, check=False, timeout=15, env={**os.environ, **environment}
    )
    if result.returncode:
        raise RuntimeError(f"{command[0]}: {result.stderr.strip() or result.stdout.strip()}")
    return result.stdout


def patroni() -> Any:  # noqa: ANN401
    """Return the cluster as Patroni sees it."""
    files = ("--cacert", f"{PKI}/ca.crt", "--cert", f"{PKI}/patroni.crt", "--key", f"{PKI}/patroni.key")
    with open(PATRONI, encoding="utf-8") as file:
        place = file.read().partition("connect_address: ")[2].partition("\n")[0]  # that of its API comes first
    return json.loads(run("curl", "-sS", "-m", "5", *files, f"https://{place}/cluster"))


def etcd(endpoints: str) -> Any:  # noqa: ANN401
    """Return the status of every member that answers."""
    files = {"ETCDCTL_CACERT": f"{PKI}/ca.crt", "ETCDCTL_CERT": f"{PKI}/etcd.crt", "ETCDCTL_KEY": f"{PKI}/etcd.key"}
    command = ["etcdctl", f"--endpoints={endpoints}", "--command-timeout=3s", "endpoint", "status", "-w", "json"]
    result = subprocess.run(
        command, capture_output=True, text=True, check=False, timeout=15, env={**os.environ, **files}
    )
    try:
        return json.loads(result.stdout)
    except json.JSONDecodeError:
        raise RuntimeError(f"etcdctl: {result.stderr.strip()}") from None


def ask_valkey(address: str, port: int, login: dict[str, str], *commands: str) -> str:
    """Return the answers of an instance."""
    options = ["--no-auth-warning", "--tls", "--cacert", f"{PKI}/ca.crt", "--user", login["user"]]
    return run(
        *("valkey-cli", "-h", address, "-p", str(port), *options),
        stdin="".join(f"{command}\n" for command in commands),
        REDISCLI_AUTH=login["password"],
        VALKEYCLI_AUTH=login["password"],
    )


def own_valkey(settings: str, login: dict[str, str]) -> dict[str, Any]:
    """Return the role and the memory of this host's server of a service's Valkey."""
    with open(settings, encoding="utf-8") as file:
        port = int(file.read().partition("\ntls-port ")[2].split()[0])
    lines = ask_valkey(login["address"], port, login, "info replication memory").splitlines()
    info = {name: value for name, _, value in (line.partition(":") for line in lines)}
    if "role" not in info:
        raise RuntimeError(f"valkey-cli: {' '.join(lines)}")
    return {
        "primary": info["role"] == "master",
        "needs_replicas": "min_slaves_good_slaves" in info,
        "follows": info.get("master_link_status") == "up",
        "used_mb": round(int(info["used_memory"]) / 2**20),
        "most_mb": round(int(info["maxmemory"]) / 2**20),
    }


def valkey(address: str, port: int, login: dict[str, str]) -> dict[str, Any]:
    """Return a cluster's state and nodes as one of its instances sees them."""
    lines = ask_valkey(address, port, login, "cluster info", "cluster nodes").splitlines()
    state = next((line.partition(":")[2].strip() for line in lines if line.startswith("cluster_state:")), None)
    if state is None:
        raise RuntimeError(f"valkey-cli: {' '.join(lines) or 'no answer'}")
    nodes = []
    for line in lines:
        words = line.split()
        if len(words) < 8:
            continue
        flags = set(words[2].split(",")) - {"myself", "master", "slave"}
        nodes.append(
            {
                "id": words[0],
                "address": words[1].partition(":")[0],
                "flags": sorted(flags),
                "primary": "" if words[3] == "-" else words[3],
                "connected": words[7] == "connected",
            }
        )
    return {"state": state, "nodes": nodes}


def rabbitmq() -> Any:  # noqa: ANN401
    """Return the quorum queues: leader, members, those that are there, and whether the leader is where it belongs."""
    return json.loads(run("/usr/local/lib/freehold/rabbitmq-spread", "--show"))["queues"]


def public_certificate() -> dict[str, str]:
    """Return why clients refuse the certificate that this host presents, for each name of the site that they refuse."""
    return dict(json.loads(run("/usr/local/lib/freehold/public-certificate", PUBLIC_CERTIFICATE, "check")))


def prometheus(path: str) -> Any:  # noqa: ANN401
    """Return what this host's Prometheus answers."""
    with open("/etc/default/prometheus", encoding="utf-8") as file:
        found = re.search(r"--web\.listen-address=(\S+)", file.read())
    if not found:
        raise RuntimeError("Prometheus is not configured")
    files = ("--cacert", f"{PKI}/ca.crt", "--cert", f"{PKI}/prometheus.crt", "--key", f"{PKI}/prometheus.key")
    return json.loads(run("curl", "-sS", "-m", "5", *files, f"https://{found[1]}/api/v1/{path}"))["data"]


def alerts() -> list[dict[str, str]]:
    """Return the labels of the alerts that fire, as this host's Prometheus sees them."""
    return [alert["labels"] for alert in prometheus("alerts")["alerts"] if alert["state"] == "firing"]


def counts() -> list[tuple[dict[str, str], float]]:
    """Return how many replicas and hosts are recorded, present and allowed, each with the labels of its metric."""
    found = prometheus(f"query?query={urllib.parse.quote(COUNTS)}")["result"]
    return [(one["metric"], float(one["value"][1])) for one in found]


def tell(question: Any, *arguments: Any) -> Any:  # noqa: ANN401
    """Return the answer, or in words why there is none."""
    try:
        return question(*arguments)
    except subprocess.TimeoutExpired as error:
        return f"{error.cmd[0]} did not answer within {round(error.timeout, 1):g} s"
    except (RuntimeError, OSError, ValueError, StopIteration, subprocess.SubprocessError) as error:
        return f"{type(error).__name__}: {error}"


def enabled() -> list[str]:
    """Return the units that start at boot. `systemctl list-unit-files` would take half a second."""
    links = (link for kind in ("wants", "requires") for link in glob.glob(f"{UNIT_FILES}/*.{kind}/*"))
    names = {os.path.basename(link) for link in links if os.path.exists(link)}
    return sorted(name for name in names if os.path.realpath(f"{UNIT_FILES}/{name}") != os.devnull)


def versions(started: list[str], packages: dict[str, str]) -> dict[str, str]:
    """Return the versions of the components whose units start at boot. A host can have unused packages."""
    # If two units share a package, one that starts is enough.
    parts = {packages[unit]: unit for unit in sorted(packages, key=started.__contains__) if packages[unit]}
    if os.path.exists(PATRONI):
        # After an upgrade, a host has two major versions.
        with open(PATRONI, encoding="utf-8") as file:
            parts |= {
                f"postgresql-{one}": "patroni.service" for one in re.findall(r"postgresql/(\d+)/bin", file.read())
            }
    shown = subprocess.run(
        ["dpkg-query", "--show", "--showformat", "${Package} ${db:Status-Status} ${Version}\n", *parts],
        capture_output=True,
        text=True,
        check=False,
    ).stdout
    found = re.findall(r"^(\S+) installed (?:\d+:)?([\d.]+)", shown, re.MULTILINE)
    unpacked = (os.path.basename(folder).rpartition("-") for folder in glob.glob("/opt/*-[0-9]*"))
    installed = dict(found) | {name: version for name, _, version in unpacked}
    return {
        name: version
        for name, version in installed.items()
        if fnmatch.filter(started, parts.get(name, f"{name.replace('_', '-')}.service"))
    }


def updates() -> str:
    """Return how many packages of the platform wait for an update, and the age of old package lists; or nothing."""
    if not os.path.exists(PACKAGES):
        return ""
    with open(PACKAGES, encoding="utf-8") as file:
        names = [name.replace("[", "").replace("]", "") for name in re.findall(r'"\^(.+)\$"', file.read())]
    known = re.findall(r"Installed: (.+)\n +Candidate: (.+)", run("apt-cache", "policy", *names, LC_ALL="C"))
    waiting = sum(installed not in ("(none)", candidate) for installed, candidate in known)
    days = int(time.time() - os.path.getmtime(LISTS)) // 86400
    age = f" (as of {days} days ago)" if days > OLD_DAYS else ""
    return f"{waiting}{age}" if waiting or age else ""


def restart() -> dict[str, Any]:
    """Return the `reasons` why the host needs a restart, and whether an update is `unfinished`."""
    found: dict[str, Any] = json.loads(run(PENDING, "--restart")) if os.path.exists(PENDING) else {}
    return found


def list_units() -> list[dict[str, str]]:
    """Return the services of systemd with their states."""
    return list(json.loads(run("systemctl", "list-units", "--type=service", "--all", "--output=json")))


def units(listing: Listing, started: list[str], patterns: list[str]) -> dict[str, str]:
    """Return the state of each unit that the platform runs here, and of every unit that failed."""
    listed = listing()
    return crashing(listed) | {
        line["unit"].removesuffix(".service"): line["sub"] if line["active"] == "active" else line["active"]
        for line in listed
        if line["active"] == "failed"
        or (
            line["load"] == "loaded"
            and any(fnmatch.fnmatch(line["unit"], pattern) for pattern in patterns)
            and (line["active"] != "inactive" or "@" in line["unit"] or line["unit"] in started)
        )
    }


def _is_steady(line: dict[str, str]) -> bool:
    try:
        age = time.time() - os.lstat(INVOCATION.format(line["unit"])).st_mtime
    except OSError:
        return False
    return line["sub"] == "running" and age > START_SECONDS + STEADY_SECONDS


def crashing(listed: list[dict[str, str]]) -> dict[str, str]:
    """Return the replicas that keep ending. systemd starts them again and again, so they never count as failed."""
    # For each unit that it shows, systemd computes hundreds of properties.
    young = [line["unit"] for line in listed if fnmatch.fnmatch(line["unit"], "svc-*@*") and not _is_steady(line)]
    shown = run("systemctl", "show", "--property=Id,NRestarts,ExecMainStartTimestampMonotonic", *young) if young else ""
    replicas = [dict(line.split("=", 1) for line in block.splitlines()) for block in shown.split("\n\n") if block]
    # The pause before a restart grows to a minute.
    pausing = {line["unit"] for line in listed if line["sub"] == "auto-restart"}
    return {
        one["Id"].removesuffix(".service"): f"crashing ({one['NRestarts']} restarts)"
        for one in replicas
        if int(one["NRestarts"]) >= CRASHES
        and (
            one["Id"] in pausing
            or time.monotonic() - int(one["ExecMainStartTimestampMonotonic"]) / 1e6 < STEADY_SECONDS
        )
    }


def memory_kills(service: str = "[a-z0-9-]+") -> dict[str, list[int]]:
    """Return the times in the last day at which each container of a service lost a process for lack of memory.

    The state of a unit forgets that at a restart, and never shows it for a child process.
    """
    options = ("--since=-24h", "--lines=1000", "--output=json", "--output-fields=UNIT")
    found: dict[str, list[int]] = {}
    for entry in map(json.loads, run("journalctl", *options, f"MESSAGE_ID={OUT_OF_MEMORY}", "_PID=1").splitlines()):
        if unit := re.fullmatch(rf"svc-({service}([@.].+|-pre-deploy))\.service", entry["UNIT"]):
            found.setdefault(unit[1], []).append(int(entry["__REALTIME_TIMESTAMP"]) // 10**6)
    return found


def singletons() -> dict[str, bool]:
    """Return for each singleton that this host can run whether it has the lock."""
    with open(SINGLETONS, encoding="utf-8") as file:
        names = [one["service"]["name"] for one in json.load(file)["singletons"]]
    return {name: os.path.exists(f"{LOCKS}/{name}") for name in names}


def stopped() -> list[str]:
    """Return the services that an operator has stopped, as this host last read them in etcd."""
    with open(REMEMBERED, encoding="utf-8") as file:
        return list(json.load(file).get("stopped", []))


def image(name: str) -> str:
    """Return the image that a service has on this host, or nothing."""
    if os.path.exists(f"{SERVICES}/{name}/task.json"):
        with open(f"{SERVICES}/{name}/user.json", encoding="utf-8") as file:
            return str(json.load(file)["image"])
    for path in glob.glob(f"{QUADLETS}/svc-{name}@.container"):
        with open(path, encoding="utf-8") as file:
            return file.read().partition("\nImage=")[2].split()[0].partition("/")[2]
    return ""


def _number(path: str, name: str = "") -> int:
    """Return the number behind a name in a file of the kernel, or 0 if its process or cgroup has ended."""
    try:
        with open(path, encoding="utf-8") as file:
            found = re.search(rf"^{name}\s*(\d+)", file.read(), re.MULTILINE)
    except OSError:
        return 0
    return int(found[1]) if found else 0


def memory(cgroup: str) -> int:
    """Return the bytes that a cgroup uses, without cached files that the kernel can drop."""
    if used := _number(f"{cgroup}/memory.current"):
        return used - _number(f"{cgroup}/memory.stat", "inactive_file ")
    # Hosts that are containers may have no memory controller.
    for path in glob.glob(f"{glob.escape(cgroup)}/**/cgroup.procs", recursive=True):
        with contextlib.suppress(OSError), open(path, encoding="utf-8") as file:
            used += sum(_number(f"/proc/{pid}/smaps_rollup", "Pss:") << 10 for pid in file.read().split())
    return used


def services(listing: Listing) -> dict[str, dict[str, Any]]:
    """Return for each service its `image`, and of its replicas how many are `running`, and their `cpus` and `bytes`."""
    # systemd puts the instances of a template into a slice with its name.
    folders = glob.glob(f"{CGROUPS}/system.slice/system-svc*.slice/svc-*@*.service")
    cgroups = {os.path.basename(folder): folder for folder in folders}
    start, before = time.monotonic(), {unit: _number(f"{one}/cpu.stat", "usage_usec") for unit, one in cgroups.items()}
    running = {line["unit"] for line in listing() if line["sub"] == "running"}
    used = {unit: memory(one) for unit, one in cgroups.items() if unit in running}
    time.sleep(max(start + SAMPLE_SECONDS - time.monotonic(), 0) if used else 0)
    after = {unit: _number(f"{one}/cpu.stat", "usage_usec") for unit, one in cgroups.items()}
    seconds, found = time.monotonic() - start, {}
    for name in map(os.path.basename, glob.glob(f"{SERVICES}/*")):
        own = [unit for unit in used if unit.startswith(f"svc-{name}@")]
        found[name] = {
            "image": image(name),
            "running": len(own),
            "cpus": sum(max(after[unit] - before[unit], 0) / 1e6 / seconds for unit in own),
            "bytes": sum(used[unit] for unit in own),
        }
    return found


def _get(address: str, port: int, path: str, name: str) -> tuple[int, str]:
    """Return the status and the text of an answer. Without one, the status is 0."""
    try:
        with contextlib.closing(http.client.HTTPConnection(address, port, timeout=HEALTH_SECONDS)) as line:
            line.request("GET", path, headers={"Host": name})
            answer = line.getresponse()
            return answer.status, answer.read(2**22).decode(errors="replace")
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error)


def _passes(entry: dict[str, Any], replica: str) -> bool:
    """Return whether a replica passes its `health`, by the rule of a deploy."""
    is_standard = entry.get("is_standard")
    name = f"localhost:{entry['port']}" if is_standard else entry["name"]
    code, _ = _get(f"{entry['network']}.{10 + int(replica)}", entry["port"], entry["health"], name)
    return 200 <= code < 400 if is_standard else code == 200


def _taking_requests(path: str) -> set[tuple[str, str]]:
    """Return backend and name of each server that the host proxy sends requests to."""
    with socket.socket(socket.AF_UNIX) as line:
        line.settimeout(HEALTH_SECONDS)
        line.connect(path)
        line.sendall(b"show stat -1 4 -1\n")
        with line.makefile(encoding="utf-8", errors="replace") as answer:
            return {(row["# pxname"], row["svname"]) for row in csv.DictReader(answer) if row["status"][:2] == "UP"}


def checks(listing: Listing, only: str = "") -> dict[str, dict[str, Any]]:
    """Return for each service its `failed_schedules`, and its replicas here: `ready` ones, and `wanted` by a policy."""
    with open(AGENT, encoding="utf-8") as file, open(RELEASES, encoding="utf-8") as other:
        port, known = int(json.load(file)["port"]), json.load(other)
    code, text = _get("127.0.0.1", port, "/metrics", "localhost")
    if code != 200:
        raise RuntimeError(f"freehold-replicas: {code or text}")
    up = _taking_requests(known["socket"])
    running = " ".join(line["unit"] for line in listing() if line["sub"] == "running")

    def check(name: str) -> dict[str, Any]:
        entry = known["services"][name]["service"]
        ready = re.findall(rf"(?<!\S)svc-{name}@(\d)\.service", running)
        if entry["kind"] == "web":
            ready = [one for one in ready if (f"service-{name}", f"r{one}") in up]
        elif entry["health"]:
            ready = [one for one in ready if _passes(entry, one)]
        return {
            "ready": len(ready),
            "wanted": sum(map(int, re.findall(rf'freehold_replicas_wanted{{service="{name}"}} (\d+)', text))),
            "failed_schedules": re.findall(rf'freehold_schedule_failed{{service="{name}",schedule="(.*?)"}} 1', text),
        }

    names = [name for name in known["services"] if only in ("", name)]
    with ThreadPoolExecutor(QUESTIONS_AT_ONCE) as pool:
        return dict(zip(names, pool.map(check, names), strict=True))


def status(shown: str, etcd_port: str, broker: str = "", vip: str = "") -> dict[str, Any]:
    """Return the state of this host and its clusters.

    `shown` has UNIT:PACKAGE for each unit, with commas. Only the host with the address `broker` lists the queues.
    """
    packages = dict(one.split(":") for one in shown.split(","))
    started = enabled()
    with ThreadPoolExecutor(QUESTIONS_AT_ONCE) as pool:

        def ask(*question: object) -> Future[Any]:
            return pool.submit(tell, *question)

        listing = pool.submit(list_units).result
        answers: dict[str, Any] = {
            "services": ask(services, listing),
            "checks": ask(checks, listing),
            "units": ask(units, listing, started, [*packages]),
        }
        answers |= {"updates": ask(updates), "restart": ask(restart), "memory_kills": ask(memory_kills)}
        addresses = re.findall(r" inet ([\d.]+)", run("ip", "-4", "address"))
        answers["versions"] = known = versions(started, packages)
        answers["unconfigured"] = [store for store, file in STORES.items() if not os.path.exists(file)]
        if "rabbitmq-server" in known and broker in addresses:
            answers["rabbitmq"] = ask(rabbitmq)
        if "patroni" in known:
            answers["patroni"] = ask(patroni)
        if "etcd-server" in known:
            answers["etcd"] = ask(etcd, f"https://127.0.0.1:{etcd_port}")
        if "prometheus" in known:
            answers |= {"alerts": ask(alerts), "counts": ask(counts)}
        if os.path.exists(SPREAD):
            with open(SPREAD, encoding="utf-8") as file:
                spread = json.load(file)
            address = spread["address"]
            answers["valkey"] = {
                name: ask(valkey, address, ports[0], spread) for name, ports in spread["clusters"].items()
            }
            answers["own_valkeys"] = {
                os.path.basename(one).partition(".")[0]: ask(own_valkey, one, spread) for one in glob.glob(OWN_VALKEYS)
            }
        answers["stopped"] = tell(stopped)
        if os.path.exists(SINGLETONS):
            answers["singletons"] = ask(singletons)
        if os.path.exists(PUBLIC_CERTIFICATE):
            answers["public_certificate"] = ask(public_certificate)
        answers["holds_vip"] = vip in addresses
    return {name: _arrived(answer) for name, answer in answers.items()}


def _arrived(answer: Any) -> Any:  # noqa: ANN401
    """Return an answer with the result of each question in it."""
    if isinstance(answer, dict):
        return {name: _arrived(one) for name, one in answer.items()}
    return answer.result() if isinstance(answer, Future) else answer


def database(name: str) -> dict[str, int] | None:
    """Return the size and the connections of the database of a need, if this host is its primary."""
    query = (
        "SELECT pg_database_size(datid) >> 20, numbackends "  # noqa: S608
        "FROM pg_stat_database JOIN pg_database ON oid = datid "
        f"WHERE pg_get_userbyid(datdba) = '{name}_owner' AND NOT pg_is_in_recovery() ORDER BY pg_database.datname"
    )
    found = run("runuser", "-u", "postgres", "--", "psql", "-XAtF", " ", "-c", query).split()
    return {"mb": int(found[0]), "connections": int(found[1])} if found else None


def queues(vhost: str) -> dict[str, int]:
    """Return the number of messages in each queue of a virtual host."""
    with open(BROKER, encoding="utf-8") as file:
        broker = json.load(file)
    url = f"https://{broker['address']}:{broker['port']}/api/queues/{urllib.parse.quote(vhost, safe='')}"
    login = base64.b64encode(f"{broker['user']}:{broker['password']}".encode()).decode()
    listed = run(
        *("curl", "-fsS", "--noproxy", "*", "--max-time", "10", "--cacert", broker["ca_file"], "--header", "@-"),
        f"{url}?disable_stats=true&enable_queue_totals=true",
        stdin=f"Authorization: Basic {login}",
    )
    # That list has no number for a stream. rabbitmqctl has, but needs more than a second to start.
    if any("messages" not in one for one in json.loads(listed)):
        listed = run("rabbitmqctl", "list_queues", "--vhost", vhost, "--formatter", "json", "name", "messages")
    return {one["name"]: one["messages"] for one in json.loads(listed)}


def openbao() -> dict[str, Any]:
    """Return what this host's OpenBao reports once it has loaded its keys."""
    with open(OPENBAO, encoding="utf-8") as file:
        url = f"{json.load(file)['api_addr']}/v1/auth/token/lookup-self"
    said = run("curl", "-fsS", "--noproxy", "*", "--max-time", "5", "--header", "X-Vault-Token: ready", url)
    return dict(json.loads(said)["data"]["meta"])


def volume(name: str) -> dict[str, Any]:
    """Return the size of a volume and the times of its backups."""
    return dict(json.loads(run("/usr/local/lib/freehold/replicas/volumes.py", "show", name)))


def service(name: str, *needs: str) -> dict[str, Any]:
    """Return this host's replicas of a service, and its part of the needs. Each need is KIND:NAME."""
    listed = json.loads(run("systemctl", "list-units", "--output=json", f"svc-{name}@*"))
    checked = ThreadPoolExecutor(1).submit(tell, checks, lambda: listed, name)
    answers: dict[str, Any] = {"replicas": {re.split("[@.]", one["unit"])[1]: one["sub"] for one in listed}}
    answers["memory_kills"] = tell(memory_kills, name)
    answers["image"], answers["stopped"] = image(name), tell(stopped)
    if glob.glob(f"/etc/systemd/system/svc-{name}.*.timer"):
        answers["schedules"] = tell(lambda: json.loads(run("/usr/local/lib/freehold/replicas/jobs.py", "list", name)))
    volumes = [need.removeprefix("volume:") for need in needs if need.startswith("volume:")]
    answers["volumes"] = {one: tell(volume, one) for one in volumes if os.path.exists(OPEN_VOLUME.format(one))}
    named = dict(need.split(":") for need in needs)
    if "postgres" in named and os.path.exists(PATRONI):
        answers["postgres"] = tell(database, named["postgres"])
    if "rabbitmq" in named and "rabbitmq-server.service" in enabled():
        answers["rabbitmq"] = tell(queues, named["rabbitmq"])
    if "encryption" in named and os.path.exists(OPENBAO):
        answers["encryption"] = tell(openbao)
    for path in glob.glob(OWN_VALKEYS.replace("*", named["valkey"])) if "valkey" in named else []:
        with open(SPREAD, encoding="utf-8") as file:
            answers["valkey"] = tell(own_valkey, path, json.load(file))
    return answers | {"checks": checked.result()}


def main(what: str, *arguments: str) -> None:
    """Print the answers about one kind of host."""
    if what == "status":
        answers = status(*arguments)
    elif what == "service":
        answers = service(*arguments)
    elif what == "rabbitmq":
        answers = {"rabbitmq": tell(rabbitmq)}
    else:
        with open(SPREAD, encoding="utf-8") as file:
            spread = json.load(file)
        address = spread["address"]
        answers = {
            "patroni": tell(patroni),
            "etcd": tell(etcd, *arguments),
            "valkey": {name: tell(valkey, address, ports[0], spread) for name, ports in spread["clusters"].items()},
        }
    print(json.dumps(answers))


if __name__ == "__main__":
    main(*sys.argv[1:])
