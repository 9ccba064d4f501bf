"""A whole single host on a kernel of its own. No other test sees the limits of units act."""

import re
import shlex
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass

import pytest
import yaml

from freehold.lab import Lab, lab_name
from freehold.lab.hosts import HostSpec
from tests.integration.servers import emulated
from tests.integration.servers.controller import Controller
from tests.integration.servers.provider import Profile, account
from tests.support import watch

STORES = ("patroni", "etcd", "pgbouncer", "rabbitmq-server", "valkey-server@*")
PROGRAM = """
import signal
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1, signal.SIGTERM])
print("waiting", flush=True)
if signal.sigwait([signal.SIGUSR1, signal.SIGTERM]) == signal.SIGUSR1:
    held = []
    while True:
        held.append(b"x" * 2**22)
"""
SIGNALS = """
import subprocess, sys
print(open("/proc/self/attr/apparmor/current").read().strip())
child = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(600)"])
child.terminate()
print(child.wait())
"""
GREEDY = {
    "image": "{{ topology_order_services[0].image }}",
    "archive": "{{ topology_orders_archive }}",
    "command": ["python3", "-c", PROGRAM],
}
# Emulated CPUs are slow, also by the server's own clock.
PATIENCE = {
    "ansible_ssh_extra_args": f"-o ConnectTimeout={emulated.LOGIN_SECONDS} -o ServerAliveInterval=60",
    "autoscaler_dry_run": True,
    "base_rollback_seconds": 300,
    "etcd_form_seconds": 600,
    "firewall_rollback_seconds": 300,
    "haproxy_connect_timeout_ms": 1500,
    "haproxy_silence_ms": 3000,
    "keycloak_start_seconds": 1200,
    "patroni_disk_timeout": 300,
    "patroni_join_seconds": 900,
    "patroni_retry_timeout": 30,
    "patroni_ttl": 120,
    "rabbitmq_form_seconds": 900,
    "service_ready_seconds": 600,
    "valkey_form_seconds": 600,
    "valkey_node_timeout_ms": 15000,
}
SETTINGS = PATIENCE | {
    "services": "{{ topology_order_services + greedy }}",
    "greedy": [
        GREEDY | {"name": "limited", "memory_mb": 128, "cpus": 0.5},
        GREEDY | {"name": "unlimited", "memory_mb": 0, "cpus": 0},
    ],
}

pytestmark = pytest.mark.slow("30 minutes", "vm-host")


@dataclass(frozen=True)
class Server:
    lab: Lab
    spec: HostSpec
    controller: Controller
    order: str

    def ask(self, command: str) -> str:
        return self.controller.run(f"freehold ssh node1 -- {shlex.quote(f'sudo sh -ec {shlex.quote(command)}')}")

    def wait_until_it_takes_orders(self) -> None:
        def refusal() -> list[str]:
            return [] if (status := self.controller.run(f"({self.order}) 2>&1 || true")) == "202" else [status]

        watch.wait_for(refusal, emulated.BOOT_SECONDS)

    def wait_until_it_says(self, command: str, text: str) -> None:
        def other() -> list[str]:
            return [] if text in (said := self.controller.run(f"freehold {command} || true")) else [said]

        watch.wait_for(other, emulated.BOOT_SECONDS)

    def stores(self) -> set[str]:
        """Return what changes when a store starts again, or PostgreSQL recovers from a killed session."""
        units = self.ask(f"systemctl show --property=Id,ActiveState,InvocationID {shlex.join(STORES)}")
        assert units.count("ActiveState=active") == units.count("InvocationID=") > len(STORES)
        return {*units.strip().split("\n\n"), self.ask("pgrep --full '^postgres: .*checkpointer'")}

    def kills(self) -> list[tuple[str, str]]:
        """Return the cgroup that was full, or `global_oom`, and that of the victim, for each kill since the boot."""
        found = re.findall(r",(?:oom_memcg=)?([^,]+),task_memcg=([^,]+)", self.ask("journalctl --dmesg --no-pager"))
        return [(full.rpartition("/")[2], victim) for full, victim in found]

    def let_grow(self, service: str) -> str:
        """Let a service take memory until it is killed and has started again. Return the cgroup that was full."""
        waits = f"journalctl --boot --no-pager --unit=svc-{service}@1 | grep -c waiting$ || true"
        watch.wait_for(lambda: [] if int(self.ask(waits)) else [f"{service} has not started"])
        before, known = int(self.ask(waits)), len(self.kills())
        self.ask(f"podman kill --signal=USR1 {service}-1")

        def growing() -> list[str]:
            with suppress(AssertionError):  # a host without memory may refuse a login
                if int(self.ask(waits)) > before:
                    return []
            return [f"{service} has not started again"]

        watch.wait_for(growing, emulated.BOOT_SECONDS)
        print(kills := self.kills()[known:])
        return next(full for full, victim in kills if f"svc-{service}@1" in victim)


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    with account(Lab(lab_name()), Profile(has_private=False)) as provider:
        (spec,) = provider.rent([17])
        controller = Controller(provider.lab, tmp_path_factory.mktemp("controller"))
        controller.describe([spec.address], f"--domain none --vip {provider.public}.30")
        (controller.inventory / "group_vars/all/greedy.yml").write_text(yaml.safe_dump(SETTINGS))
        found = Server(provider.lab, spec, controller, controller.install())
        with emulated.moved(provider.lab, spec, tmp_path_factory.mktemp("vm")):
            found.wait_until_it_takes_orders()
            yield found


def test_a_converge_fits_the_kernel_and_a_reboot_keeps_that(server: Server) -> None:
    assert server.ask("systemd-detect-virt").strip() == "qemu"
    server.controller.run("freehold converge")
    former = emulated.boot_id(server.lab, server.spec)
    server.ask("systemd-run --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot")
    emulated.wait_for_boot(server.lab, server.spec, former)
    server.wait_until_it_takes_orders()
    # A unit with a timer may be too slow during the boot, and then succeeds at its next run.
    watch.wait_for(lambda: server.ask("systemctl list-units --failed --no-legend").splitlines(), emulated.BOOT_SECONDS)
    assert server.kills() == []


def test_a_replica_gets_no_more_cpu_time_than_its_limit(server: Server) -> None:
    limit = server.ask("cat /sys/fs/cgroup$(systemctl show -P ControlGroup svc-limited@1)/cpu.max")
    assert limit.split() == ["50000", "100000"]


def test_a_replica_and_a_single_run_read_their_limits(server: Server) -> None:
    read = "python3 -c \"print(*(open('/sys/fs/cgroup/' + name).read() for name in ('memory.max', 'cpu.max')))\""
    single = f"/usr/local/lib/freehold/replicas/jobs.py run limited {read} </dev/null"
    for command in (f"podman exec limited-1 {read}", single):
        assert server.ask(command).split() == [str(128 * 2**20), "50000", "100000"]
    shared = server.ask("systemctl show -P MemoryMax system-svc_shared.slice").strip()
    assert server.ask(f"podman exec unlimited-1 {read}").split() == [shared, "max", "100000"]


def test_a_replica_under_apparmor_can_signal_its_child(server: Server) -> None:
    label, status = server.ask(f"podman exec limited-1 python3 -c {shlex.quote(SIGNALS)}").strip().splitlines()
    assert "freehold-container" in label
    assert status == "-15"
    assert 'operation="signal"' not in server.ask("journalctl --boot --no-pager _TRANSPORT=kernel _TRANSPORT=audit")


def test_a_replica_over_its_limit_is_killed_and_named(server: Server) -> None:
    # The container and its unit have the same limit.
    assert server.let_grow("limited").startswith(("svc-limited@1.service", "libpod-payload-"))
    for command in ("status", "status limited"):
        server.wait_until_it_says(command, "killed for memory: limited@1 on node1")


@pytest.mark.parametrize("full", ["system-svc_shared.slice", "global_oom"])
def test_the_stores_survive_a_service_that_takes_all_memory(server: Server, full: str) -> None:
    """First what the services without a limit share. Then all of the host, as if that limit were too high."""
    before = server.stores()
    if full == "global_oom":
        server.ask("systemctl set-property --runtime system-svc_shared.slice MemoryMax=infinity")
        # A container keeps the limit that it had at its start.
        server.ask("echo max | tee /sys/fs/cgroup/system.slice/*_shared.slice/svc-unlimited@1.*/libpod-*/memory.max")
    found = server.let_grow("unlimited")
    assert found == full or (full != "global_oom" and found.startswith("libpod-payload-"))
    server.wait_until_it_says("status", "killed for memory: unlimited@1 on node1")
    server.wait_until_it_takes_orders()
    assert server.stores() == before
