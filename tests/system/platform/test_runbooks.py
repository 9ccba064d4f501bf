"""The steps "Look" of the runbooks work as they are written, for the user of `freehold ssh`.

They only read. The lab is healthy, so this does not show that their output helps during a fault.
"""

import fnmatch
import re
import subprocess

import pytest

from tests import ROOT
from tests.support import runbooks, watch
from tests.support.site import PATIENCE_SECONDS, HostError, Site

pytestmark = pytest.mark.slow("minutes", "watching")

# The default lab does not have these parts. Its hosts also use the machine's clock, so ON_HOST leaves out chronyc.
OPTIONAL = re.compile(
    r"claim-address|elastic-ip|edge-(bgp|cache|dns)|public-certificate|\bwaf\b|openbao|valkey-own|SCHEDULE"
)
LOOKS = [code for code in runbooks.code("Look") if not OPTIONAL.search(code)]
ON_HOST = re.compile(
    r"(sudo|journalctl|systemctl (status|list-units)|systemd-cgtop|curl|df|du|echo|etcdctl|openssl"
    r"|ping|timeout|rabbitmq\S+|/usr/\S+|HOME=\S+) (?!systemctl start|ping$)"
)
ON_CONTROLLER = re.compile(r"freehold (status|backups|history|logs .*--(text|host|since) |orders .*list)")
METRIC = re.compile(r"\b(?:orders|freehold|redis|otelcol)[_:][\w:]+")
# These also fail if nothing is wrong: no line matches, or a unit waits for its timer.
HARMLESS = {r"journalctl .*-g ": 1, r"systemctl status ": 3}


def filled(site: Site, command: str) -> str:
    """Return a command with examples for the words in capitals."""
    examples = {
        "ADDRESS": site.url if command.startswith("curl") else site.vip,
        "CERTIFICATE": "node_exporter",
        "FOLDER": "/var/log",
        "HOST": site.groups["app"][0],
        "NAME": "orders-api",
        "PEER": site.groups["rabbitmq"][-1],
        "QUEUE": "intake-1",
        "UNIT": "host-proxy",
        "VHOST": "orders",
    }
    return re.sub(rf"\b({'|'.join(examples)})\b", lambda found: examples[found[1]], command)


@pytest.mark.parametrize("command", [code for code in LOOKS if ON_HOST.match(code)])
def test_a_command_works_on_a_host(site: Site, command: str) -> None:
    script, shell = filled(site, command), "bash"
    if command.startswith("etcdctl"):
        reference = (runbooks.FOLDER / "etcd.md").read_text(encoding="utf-8")
        access = "\n".join(re.findall(r"export ETCDCTL.+", reference))
        script, shell = f"{access.replace('PASSWORD', site.secret('etcd_root_password'))}\n{script}", "sudo bash"
    harmless = next((status for words, status in HARMLESS.items() if re.search(words, command)), 0)
    script = f"{{ {script}\n}} 2>&1 </dev/null || [ $? = {harmless} ]"
    failures = []
    for host in dict.fromkeys(site.groups[tier][0] for tier in ("data", "ops", "edge", "app")):
        try:
            printed = site.ask(host, shell, script)
        except HostError as error:
            failures.append(str(error))
            continue
        # Pipes and some programs hide these errors from the exit status.
        refused = r"(?m)^(Hint: You are|Warning: some journal|No journal files|Unit .* not be found|(bash|sudo|du): )"
        if not re.search(refused, printed):
            return
        failures.append(f"{host}: {printed[-300:]}")
    pytest.fail("\n".join(failures))


@pytest.mark.parametrize("command", [code for code in LOOKS if ON_CONTROLLER.match(code)])
def test_a_command_works_on_the_controller(site: Site, command: str) -> None:
    shell = ["sh", "-c", f".venv/bin/{filled(site, command)}"]
    done = subprocess.run(shell, capture_output=True, text=True, check=False, cwd=ROOT, timeout=PATIENCE_SECONDS)
    assert done.returncode == 0, done.stdout + done.stderr


def counters(site: Site) -> set[str]:
    """Return the names of the counters that Prometheus's targets describe."""
    described = watch.ask(site, "metadata").items()
    return {f"{name.removesuffix('_total')}_total" for name, kinds in described if kinds[0]["type"] == "counter"}


def test_the_queries_name_metrics_that_exist(site: Site) -> None:
    queries = list(filter(METRIC.search, LOOKS))
    watch.queries(site, queries)
    named = set(METRIC.findall(" ".join(queries)))
    assert named
    # A counter with labels has no series until it has counted something.
    assert named - {*watch.ask(site, "label/__name__/values"), *counters(site)} == set()


def test_the_units_exist(site: Site) -> None:
    """Those of all commands, and that of each job of Prometheus. journalctl accepts any name."""
    text = filled(site, "\n".join(LOOKS + runbooks.code("Fix")))
    lists = re.findall(r"journalctl (?:-u |--unit=)(\S+)|systemctl (?:status|start|stop|restart) (.+)", text)
    named = {word.strip("'") for found in lists for word in " ".join(found).split()}
    named |= set(re.findall(r"freehold logs (?!orders)([a-z][a-z-]*)", text))
    table = runbooks.units_of_jobs()
    named |= {filled(site, table.get(job, job)) for job in watch.ask(site, "label/job/values")}
    listed = "\n".join(site.ask(host, "systemctl list-unit-files --no-legend") for host in site.addresses)
    units = {line.split()[0].removesuffix(".service") for line in listed.splitlines() if line}
    missing = {name for name in named if not fnmatch.filter(units, re.sub(r"@.*", "@", name))}
    assert {name for name in missing if not OPTIONAL.search(name)} == set()
