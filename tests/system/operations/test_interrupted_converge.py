"""`freehold converge` finishes the restarts that an interrupted run left."""

import subprocess
import sys

import pytest

from tests import ROOT
from tests.support import health, watch
from tests.support.commands import freehold
from tests.support.site import Site

LONG_SECONDS = 1200


@pytest.mark.slow("five minutes", "updates")
def test_all_members_get_the_settings_of_an_interrupted_run(site: Site) -> None:
    """The run ends when it has written etcd's settings on all hosts. The next one finds these files correct."""
    members = site.groups["etcd"]

    def answers(command: str) -> list[str]:
        return [site.ask(host, command).strip() for host in members]

    process = "systemctl show -P InvocationID etcd"
    before = set(answers(process))
    answers("echo '# by hand' | sudo tee --append /etc/default/etcd")
    with subprocess.Popen([sys.executable, "-m", "freehold", "converge"], cwd=ROOT) as running:
        try:
            watch.wait_for(lambda: [*filter(None, answers("sed -n '/^# by hand/p' /etc/default/etcd"))], pause=0.5)
        finally:
            running.terminate()
    assert before & set(answers(process)), "the interruption came too late"
    freehold("converge", seconds=LONG_SECONDS)
    assert not before & set(answers(process))
    assert not any(answers("sudo ls /run/freehold-unapplied"))
    health.wait_until_whole(site)
