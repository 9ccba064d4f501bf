"""One converge starts the services of all selected files. Each file adds its own in its function `declare`."""

from collections.abc import Iterator
from pathlib import Path
from types import ModuleType

import httpx
import pytest

from tests.support import people
from tests.support.site import Site
from tests.system.services.declared import Declared, opened


@pytest.fixture(scope="package")
def subjects(request: pytest.FixtureRequest) -> list[ModuleType]:
    """Return the selected files of this folder."""
    here = Path(__file__).parent
    tests = (one for one in request.session.items if isinstance(one, pytest.Function))
    return list(dict.fromkeys(one.module for one in tests if one.path.parent == here))


@pytest.fixture(scope="package", autouse=True)
def declared(site: Site, subjects: list[ModuleType], tmp_path_factory: pytest.TempPathFactory) -> Iterator[Declared]:
    with opened(site, tmp_path_factory.mktemp("services")) as found:
        for subject in (one for one in subjects if hasattr(one, "declare")):
            subject.declare(found)
        found.apply()
        yield found


@pytest.fixture
def client(site: Site) -> Iterator[httpx.Client]:
    with people.browser(site) as browser:
        browser.timeout = httpx.Timeout(60)
        yield browser
