"""The preflight of hosts says that the lab's fit, says what does not where a variable is wrong, and leaves no trace."""

import json
import subprocess

import pytest

from freehold.connect import playbooks
from tests import ROOT
from tests.support.site import Site

# All that a package, a role or apt itself would change.
TRACES = (
    "sudo find /etc /usr /var/lib/apt /var/lib/dpkg /var/cache/apt -xdev "
    "-printf '%p %T@ %C@ %s %m\\n' | sort | sha256sum"
)


def preflight(site: Site, **variables: object) -> dict[str, str]:
    """Return what is told of each host that does not fit; the exit status must agree."""
    env = playbooks.environment(ANSIBLE_STDOUT_CALLBACK="ansible.posix.json", ANSIBLE_LOAD_CALLBACK_PLUGINS="1")
    command = ["ansible-playbook", "-i", f"inventories/{site.inventory}", "-e", json.dumps(variables)]
    printed = subprocess.run(
        [*command, "ansible/preflight.yml"], capture_output=True, text=True, check=False, env=env, cwd=ROOT
    )
    answered = json.loads(printed.stdout)
    assert set(answered["stats"]) == set(site.addresses)
    assert not any(seen["changed"] for seen in answered["stats"].values())
    told = {
        host: " ".join(str(result["msg"]).split())
        for play in answered["plays"]
        for task in play["tasks"]
        for host, result in task["hosts"].items()
        if result.get("failed") or result.get("unreachable")
    }
    assert bool(told) == bool(printed.returncode)
    return told


@pytest.mark.slow("a minute and a half", "watching")
def test_the_labs_hosts_fit_and_nothing_is_changed(site: Site) -> None:
    """Every check is made on hosts on which the platform runs, with its firewall, and finds nothing."""
    before = site.ask_all(site.addresses, TRACES)
    assert all(isinstance(answer, str) for answer in before.values()), before
    assert preflight(site) == {}
    assert site.ask_all(site.addresses, TRACES) == before


def test_what_does_not_fit_is_told_of_each_host(site: Site) -> None:
    """Whoever runs at a port that nobody of the platform's has, and a disk that is too small.

    And a port that a firewall closes, by whom it is asked and where: the lab's own firewall opens this one to nobody.
    """
    rows = [
        {"from": ["ops"], "to": "all", "ports": [9100], "why": "what the lab's own firewall opens"},
        {"from": ["edge"], "to": "etcd", "ports": ["2377-2378"], "why": "what it does not"},
    ]
    told = preflight(site, disk_mb=10**9, __preflight_own_units="^nobody[.]service$", topology_access=rows)
    assert set(told) == set(site.addresses)
    for host, text in told.items():
        assert f"{host}: /var/lib has" in text
        assert "port 9100 by prometheus-node-exporter.service" in text
        unreached = [
            f"{host} cannot reach {peer} ({site.addresses[peer]}) on port 2377: no answer."
            for peer in site.groups["etcd"]
            if peer != host
        ]
        assert [words in text for words in unreached] == [host in site.groups["edge"]] * len(unreached)
