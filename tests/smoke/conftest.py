"""These tests also run on a controller outside of the servers' network."""

from collections.abc import Iterator
from dataclasses import replace

import pytest

from freehold.running import site_proxy
from tests.support.site import Site


@pytest.fixture(scope="session")
def site(site: Site) -> Iterator[Site]:
    """Return the system under test, with the way to it."""
    with site_proxy.proxy(site.inventory, site.url) as proxy:
        yield replace(site, proxy=proxy)
