"""The module that starts and enables the units of all roles."""

import shlex
from collections.abc import Iterator

import pytest

from freehold.connect import playbooks
from tests.support import plugins
from tests.support.site import Site

FOLDER = "/etc/systemd/system"
UNIT = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart={}\n[Install]\nWantedBy=multi-user.target\n"
RELOADS = "sudo journalctl --quiet --boot --output=cat _PID=1 | grep -c '^Reloading finished' || true"


@pytest.fixture
def host(site: Site) -> Iterator[str]:
    """Return a host with a unit that works and one that fails, both new."""
    host = site.groups["postgres"][-1]
    for name, program in (("tried-good", "/bin/true"), ("tried-bad", "/bin/false")):
        site.ask(host, f"sudo tee {FOLDER}/{name}.service", UNIT.format(program))
    yield host
    site.ask(
        host,
        f"sudo systemctl stop 'tried-*'; sudo systemctl reset-failed 'tried-*'; "
        f"sudo rm -f {FOLDER}/tried-* {FOLDER}/*.wants/tried-*; sudo systemctl daemon-reload",
    )


def test_units_start_and_are_enabled_without_a_reload(site: Site, host: str) -> None:
    """Nor does systemd ask for one afterwards."""
    reloads = site.ask(host, RELOADS)
    answer = playbooks.ask(site.inventory, host, "freehold.platform.units", "names=etcd,tried-good")[host]
    assert (answer["changed"], answer["enabled"], answer["started"]) == (True, ["tried-good"], ["tried-good"]), answer
    shown = site.ask(host, "systemctl is-enabled tried-good; systemctl show -P ActiveState,NeedDaemonReload tried-good")
    assert shown.split() == ["enabled", "active", "no"]
    assert site.ask(host, RELOADS) == reloads


@pytest.mark.parametrize(
    ("name", "reason"), [("tried-bad", "tried-bad did not start: "), ("tried-none", "tried-none is not-found")]
)
def test_a_unit_that_cannot_start_fails_the_task(site: Site, host: str, name: str, reason: str) -> None:
    answer = playbooks.ask(site.inventory, host, "freehold.platform.units", f"names={name}")[host]
    assert answer["failed"]
    assert reason in answer["msg"]


def test_the_words_of_a_command_pass_quadlet_and_systemd_unchanged(site: Site) -> None:
    host, words = site.groups["app"][0], ["--save", "", "é😀", "%i $HOME ${HOME}", "a\\n'\"#", "two\nlines"]
    line = plugins.load("filter/service_container").unit_words(words)
    # The unit that Quadlet generates, with printf instead of Podman.
    script = r"""
        set -e
        cd "$(mktemp -d)"
        trap 'rm -rf "$PWD" /run/systemd/system/tried-words.service' EXIT
        cat > words.container
        start=$(QUADLET_UNIT_DIRS=$PWD /usr/libexec/podman/quadlet -dryrun | sed -n 's/^ExecStart=.* IMAGE //p')
        printf '[Service]\nType=oneshot\nStandardOutput=file:%s\nExecStart=printf "%%%%s|" %s\n' "$PWD/out" "$start" \
          > /run/systemd/system/tried-words.service
        systemctl start tried-words
        cat out
    """
    printed = site.ask(host, f"sudo sh -c {shlex.quote(script)}", f"[Container]\nImage=IMAGE\nExec={line}\n")
    assert printed.split("|")[:-1] == words
