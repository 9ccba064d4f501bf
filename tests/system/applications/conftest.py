"""The project that is released by the controller and by a CI job."""

from collections.abc import Iterator

import pytest

from freehold.deploy import key_list
from tests.support.site import Site
from tests.system.applications.projects import FIRST, Project, removed_afterwards


@pytest.fixture(scope="package")
def hello(site: Site) -> Iterator[Project]:
    with removed_afterwards(site, "hello", "other", "awaited"):
        (project := Project(site, "hello")).deploy(FIRST)
        yield project
        key_list.file_of(site.inventory).unlink(missing_ok=True)
