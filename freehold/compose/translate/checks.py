"""Turn `healthcheck` and `condition: service_healthy` into the `start_check` of an entry."""

import re
from typing import Any

from freehold.compose.read.project import Project
from freehold.compose.read.service import Service
from freehold.compose.translate import known_images
from freehold.model.check import TIMEOUT_SECONDS

# The images of these stores set up a new volume with a server that only their own container reaches. Most checks pass
# against that server too, and a first start that is interrupted is never finished.
_SET_UP_FIRST = (5432, 3306, 27017, 8123)
_SERVER = re.compile(r"(\S*docker-entrypoint\S* ?)?((\S*/)?(postgres|mysqld|mariadbd|mongod)( .*)?|-.*)?", re.DOTALL)
_WITHOUT_NETWORK = re.compile(r"skip.networking|listen_addresses=(?!\W?[*0])|/run/mysqld")


def fill(project: Project) -> None:
    """Give `start_check` to the services that have a check, and to databases."""
    for one in project.applications:
        is_awaited = any(other.dependencies.get(one.key) == "service_healthy" for other in project.applications)
        if not one.is_job and one.extension.text("kind") != "task" and (check := _of(one, is_awaited=is_awaited)):
            one.entry["start_check"] = check


def _of(service: Service, *, is_awaited: bool) -> dict[str, Any]:
    given = service.fields.below("healthcheck")
    test = ["NONE"] if given.flag("disable") else given.texts("test")
    check: dict[str, Any] = {}
    if _sets_up_first(service):
        check["listens"] = True
    if is_awaited and not test:
        check["of_image"] = True
    # The platform itself requests `health`. Any other check runs even if nobody waits, since it may set up its server.
    elif (command := _command(test)) and (is_awaited or "health" not in service.entry):
        check["command"] = command
        if not is_awaited:
            # Under Compose, a check that never passes stops nothing either.
            check["required"] = False
    if check and given.seconds("timeout") > TIMEOUT_SECONDS:
        check["timeout_seconds"] = min(given.seconds("timeout"), 86400)
    return check


def _command(test: list[str]) -> list[str]:
    match test:
        case [] | ["NONE", *_]:
            return []
        case ["CMD", *words]:
            return words
        case ["CMD-SHELL", *words] | [*words]:
            return ["/bin/sh", "-c", *words] if words else []


def _sets_up_first(service: Service) -> bool:
    """Return whether it is such a store, and starts as its image would."""
    start = " ".join(service.words("entrypoint") + service.words("command"))
    mounted = " ".join(one.text("target") for one in service.fields.each("volumes"))
    is_usual = _SERVER.fullmatch(start) and not _WITHOUT_NETWORK.search(f"{start} {mounted}")
    return known_images.store_port(service) in _SET_UP_FIRST and bool(is_usual)
