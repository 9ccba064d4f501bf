"""Which programs the kernel ends first when a host runs out of memory."""

from __future__ import annotations

from tests.support.site import Site


def test_postgresql_and_etcd_are_protected_but_sessions_are_not(site: Site) -> None:
    """A container may not lower the score. So this test raises it, to see whether sessions inherit it."""
    host = site.groups["data"][0]
    assert site.ask(host, "systemctl show --value --property=OOMScoreAdjust patroni etcd").split() == ["-800"] * 2
    script = """
        folder=$(sudo -u postgres psql -XAtc 'SHOW data_directory')
        score=/proc/$(head -n 1 "$folder/postmaster.pid")/oom_score_adj
        before=$(cat "$score")
        echo 300 >"$score"
        sudo -u postgres psql -XAtc "SELECT pg_read_file('/proc/self/oom_score_adj')"
        echo "$before" >"$score"
    """
    assert site.ask(host, "sudo sh", script).split() == ["0"]
