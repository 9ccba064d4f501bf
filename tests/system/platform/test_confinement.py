"""What a replica may do on its host. test_services.py shows what it may connect to.

tests/integration/containers has the details of the standard confinement.
"""

import shlex
from typing import Any

import pytest

from freehold.connect import playbooks
from tests.support.site import HostError, Site

SERVICES = ("orders-api", "orders-worker")
FIRST_FOREIGN_USER = 1_000_000_000
USERS_OF_A_REPLICA = 100_000


@pytest.fixture(scope="module")
def entries(site: Site) -> dict[str, dict[str, Any]]:
    """Return the services as the inventory describes them."""
    return playbooks.services(site.inventory)


def on_host(site: Site, command: str) -> str:
    return site.ask(site.groups["app"][0], f"sudo {command}")


def inside(site: Site, service: str, script: str) -> str:
    return on_host(site, f"podman exec {service}-1 sh -c {shlex.quote(script)}")


@pytest.mark.parametrize("service", SERVICES)
def test_it_has_no_capabilities_and_cannot_gain_any(site: Site, service: str) -> None:
    status = {
        name: values for name, *values in map(str.split, inside(site, service, "cat /proc/1/status").splitlines())
    }
    assert [status[name] for name in ("CapEff:", "CapBnd:", "NoNewPrivs:")] == [["0" * 16], ["0" * 16], ["1"]]


def test_each_has_users_of_its_own(site: Site) -> None:
    api, worker = (set(map(int, on_host(site, f"podman top {name}-1 huser").split()[1:])) for name in SERVICES)
    assert min(api) >= FIRST_FOREIGN_USER
    assert min(worker) >= FIRST_FOREIGN_USER
    assert not {user // USERS_OF_A_REPLICA for user in api} & {user // USERS_OF_A_REPLICA for user in worker}


def test_it_writes_only_to_its_own_tmp(site: Site) -> None:
    folders = "/tmp / /etc /var /run /run/secrets /dev/shm"  # noqa: S108
    script = f"for folder in {folders}; do if touch $folder/tried; then rm $folder/tried; echo $folder; fi; done"
    assert inside(site, SERVICES[0], script).split() == folders.split()[:1]


@pytest.mark.parametrize("service", SERVICES)
def test_it_has_only_the_secrets_that_it_names_and_only_as_files(
    site: Site, entries: dict[str, dict[str, Any]], service: str
) -> None:
    named = entries[service]["secrets"]
    assert set(inside(site, service, "cd /run/secrets && grep -l . *").split()) == {"ca.crt", *named}
    environment = inside(site, service, "env")
    assert "ORDERS_DATABASE_URL=" in environment
    assert [name for name in named if site.secret(name) in environment] == []


def test_other_users_of_the_host_cannot_read_its_secrets(site: Site) -> None:
    with pytest.raises(HostError, match="Permission denied"):
        on_host(site, "runuser -u nobody -- cat /etc/freehold/services/orders-api/secrets/orders_hmac_key")


@pytest.mark.parametrize("service", SERVICES)
def test_its_memory_is_limited(site: Site, entries: dict[str, dict[str, Any]], service: str) -> None:
    assert int(on_host(site, f"systemctl show -P MemoryMax svc-{service}@1")) == entries[service]["memory_mb"] * 2**20
