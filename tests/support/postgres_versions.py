"""Another major version of PostgreSQL for the lab, from the next release of Debian."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from freehold.inventory.vault import Vault
from tests.support.commands import freehold
from tests.support.site import Site

OLD, NEW = 17, 18
VARIABLE = "topology_postgres_version"
# Its PostgreSQL also needs its C library, which stays on the hosts. The packages of PostgreSQL's own source do not.
SUITE = "forky"
C_LIBRARY = ["libc6", "libc6-dev", "libc-bin", "libc-dev-bin", "libc-l10n", "locales", "locales-all"]
PACKAGES = ["postgresql-18", "postgresql-client-18", "libpq5", *C_LIBRARY]
MIRROR = "apt-get indextargets --format '$(REPO_URI)' 'Codename: trixie' | head -n 1"


def add_source(site: Site) -> None:
    """Add the source of the new version to the lab's variables."""
    url, key = site.ask(site.groups["data"][0], MIRROR).strip(), "/usr/share/keyrings/debian-archive-keyring.gpg"
    source = {"url": url, "suite": SUITE, "key": key, "packages": PACKAGES}
    # The lists of an unreleased suite expire within a week, and a cache may have older ones. Signatures still count.
    site.ask_all(site.addresses, "sudo tee /etc/apt/apt.conf.d/90drill", 'Acquire::Check-Valid-Until "false";\n')
    Vault(site.inventory).change({"base_apt_sources": [source]})


def choose(site: Site, version: int) -> None:
    """Set the version in the lab's variables."""
    Vault(site.inventory).change({VARIABLE: str(version)})


def running(site: Site) -> set[int]:
    """Return the versions of the servers on all hosts."""
    command = "sudo -u postgres psql -XAtqc 'SHOW server_version_num'"
    return {int(site.ask(host, command)) // 10000 for host in site.groups["postgres"]}


@contextmanager
def failing_conversion(site: Site) -> Iterator[None]:
    """Let the conversion of the data fail at its end, while a block runs. The trial still works."""
    folder, failure = "/run/systemd/system/freehold-convert-data.service.d", "[Service]\nExecStartPost=/bin/false\n"
    reload = "sudo systemctl daemon-reload"
    site.ask_all(site.groups["data"], f"sudo mkdir -p {folder} && sudo tee {folder}/fail.conf && {reload}", failure)
    try:
        yield
    finally:
        site.ask_all(site.groups["data"], f"sudo rm -r {folder} && {reload}")


def upgrade_without_a_start(site: Site) -> None:
    """Run an upgrade in which Patroni cannot start after the conversion."""
    file, reload = "/run/systemd/system/patroni.service.d/fail.conf", "sudo systemctl daemon-reload"
    failure = "[Unit]\nAssertPathExists=/nowhere\n"
    site.ask_all(site.groups["data"], f"sudo install -D -m 644 /dev/stdin {file} && {reload}", failure)
    try:
        with pytest.raises(AssertionError, match="Start Patroni"):
            freehold("upgrade-postgres", seconds=1200)
    finally:
        site.ask_all(site.groups["data"], f"sudo rm {file} && {reload}")


def make_readable(site: Site) -> None:
    """Remove the marks that 17.12 puts on new columns. Debian's next release has 18.6, which is from before them."""
    for (database,) in site.sql("SELECT datname FROM pg_database WHERE datallowconn", "postgres"):
        site.sql("UPDATE pg_attribute SET attoptions = NULL WHERE attoptions::text ~ '^.pg_attver=[0-9]+.$'", database)
