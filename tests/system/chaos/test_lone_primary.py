"""The primary loses its network and is promoted again, while no standby gets its WAL."""

import time

import pytest

from tests.support import faults, hangs, health, watch
from tests.support.site import Site

PSQL = "sudo -u postgres psql -XAtq"
PARTIAL = "SELECT name FROM pg_ls_waldir() WHERE name LIKE '%.partial'"
NO_STANDBYS = 'table ip lone { chain input { type filter hook input priority 0; iif != "lo" tcp dport 5432 drop; }; }'
# PostgreSQL begins a new segment 30 s after its start, which a slow machine can miss.
MOST_PROMOTIONS = 6


def wait_for_answer(site: Site, host: str, question: str, wanted: str) -> None:
    watch.wait_for(
        lambda: [] if (said := site.ask(host, f"{PSQL} || true", question).strip()) == wanted else [said], pause=0.5
    )


@pytest.mark.slow("five minutes", "hangs")
def test_it_confirms_no_commit_and_the_standbys_catch_up(site: Site) -> None:
    """The second promotion in a segment renames the file from which the standbys get the end of their timeline."""
    health.wait_until_whole(site)
    host, began = site.primary(), int(time.time())
    standbys, earlier = set(site.groups["postgres"]) - {host}, set(site.ask(host, PSQL, PARTIAL).split())
    site.ask(host, "sudo nft --file -", f"{NO_STANDBYS}\n")
    try:
        wait_for_answer(site, host, "SHOW synchronous_standby_names", "ANY 1 (*)")
        for _ in range(MOST_PROMOTIONS):
            with hangs.link(site, host, *standbys):
                wait_for_answer(site, host, "SELECT pg_is_in_recovery()", "t")
            wait_for_answer(site, host, "SELECT pg_is_in_recovery()", "f")
            assert site.ask(host, PSQL, "SHOW synchronous_standby_names") == "ANY 1 (*)\n"
            segments = [name[8:] for name in set(site.ask(host, PSQL, PARTIAL).split()) - earlier]
            if len(set(segments)) < len(segments):
                break
    finally:
        faults.insist(site, [host], "sudo nft delete table ip lone")
    health.wait_until_whole(site)
    assert "offered the standbys" in site.ask(host, f"sudo journalctl --unit=patroni-rejoin --since=@{began}")
    for standby in standbys:
        assert "basebackup" not in site.ask(standby, f"sudo journalctl --unit=patroni --since=@{began}")
