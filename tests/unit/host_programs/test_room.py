"""How many stand-ins fit into a host's memory."""

import pytest

from freehold_agent.services import host, room

SERVICE = host.Service("blog", "web", "127.0.0", 3, 80, "/", 0, "", pre_deploy=False)


@pytest.fixture(autouse=True)
def _kernel(tmp_path, monkeypatch):
    """1,000 MB are free beyond the reserve. A replica uses 300 MB."""
    (tmp_path / "meminfo").write_text(f"MemFree: 1 kB\nMemAvailable:  {(1000 + room.RESERVE_MB) * 1024} kB\n")
    (tmp_path / "memory.stat").write_text(f"anon {300 * 2**20}\nfile {900 * 2**20}\n")
    (tmp_path / "memory.max").write_text("max\n")
    monkeypatch.setattr(room, "MEMINFO", tmp_path / "meminfo")
    monkeypatch.setattr(room, "SHARED", tmp_path)
    monkeypatch.setattr(host, "replica_cgroups", lambda _: {1: str(tmp_path)})


@pytest.mark.parametrize(("limit_mb", "count"), [(100, 5), (400, 2), (1001, 0), (0, 3)])
def test_a_replica_counts_with_its_limit_or_else_with_its_use(limit_mb, count):
    with room.Room().taken(SERVICE, limit_mb, 5) as fitting:
        assert fitting == count


def test_replicas_without_a_limit_must_fit_into_their_slice(tmp_path):
    (tmp_path / "memory.max").write_text(f"{700 * 2**20}\n")
    with room.Room().taken(SERVICE, 0, 5) as fitting:
        assert fitting == 1


def test_releases_at_the_same_time_share_the_memory():
    free = room.Room()
    with free.taken(SERVICE, 600, 1) as first, free.taken(SERVICE, 600, 1) as second:
        assert (first, second) == (1, 0)
    with free.taken(SERVICE, 600, 1) as later:
        assert later == 1
