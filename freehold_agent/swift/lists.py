"""Keep the lists of objects current when a host misses a change.

Each host has a list of each bucket. Swift reads only one of them, and repairs them later. Backup programs decide by a
list what to restore and what to delete, so they cannot wait for that.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from contextlib import closing, suppress
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any

from eventlet import GreenPool, Timeout
from eventlet.green.http.client import HTTPConnection, HTTPException
from swift.common.swob import HTTPNotFound, Request, Response
from swift.common.utils import public
from swift.container.backend import ContainerBroker
from swift.container.server import ContainerController, get_obj_name_and_placement

App = Callable[[dict[str, Any], object], object]
# Limits for one answer of another host.
ROWS, SECONDS = 1000, 3


def own_list(_: object, server: str, **_others: str) -> Callable[[App], App]:
    """Return the filter with which a host that stores or deletes an object updates its own list.

    Swift hands out the lists in the order of the hosts that it reaches. With one host down, it would leave out another.
    """

    def answer(app: App, env: dict[str, Any], start_response: object) -> object:
        if "HTTP_X_CONTAINER_HOST" in env:
            env["HTTP_X_CONTAINER_HOST"] = server
            env["HTTP_X_CONTAINER_DEVICE"] = env["HTTP_X_CONTAINER_DEVICE"].partition(",")[0]
        return app(env, start_response)

    return lambda app: partial(answer, app)


def _changes(peer: str, path: str, known: dict[str, object]) -> dict[str, Any]:
    """Return another host's answer to CHANGES. It is empty if that host is down, or has no such list."""
    with suppress(OSError, HTTPException), Timeout(SECONDS, False), closing(HTTPConnection(peer)) as connection:
        connection.request("CHANGES", path, json.dumps(known))
        if (response := connection.getresponse()).status == HTTPStatus.OK:
            return dict(json.load(response))
    return {}


class Lists(ContainerController):
    """Swift's container server. Before it lists, it fetches the rows that Swift's replicator would bring later.

    An accepted change is on most hosts, so one of any majority has it. Rows have times, and deletions are rows too.
    """

    def __init__(self, settings: dict[str, str], peers: str, **others: str) -> None:
        super().__init__(settings | others)
        self._peers = peers.split()

    def _list(self, request: Request) -> ContainerBroker | None:
        found = self._get_container_broker(*get_obj_name_and_placement(request)[:4])
        return found if Path(found.db_file).exists() else None

    def _catch_up(self, request: Request, peer: str) -> bool:
        """Return whether this host now has all rows of another."""
        while own := self._list(request):
            points = {one["remote_id"]: one["sync_point"] for one in own.get_syncs()}
            changes = _changes(peer, request.path, {"hash": own.get_info()["hash"], "points": points})
            if not changes:
                break
            if changes["rows"]:
                own.merge_items(changes["rows"], changes["id"])
            if len(changes["rows"]) < ROWS:
                return True
        return False

    @public  # type: ignore[untyped-decorator]
    def CHANGES(self, request: Request) -> Response:  # noqa: N802  (the HTTP method)
        """Answer with the rows that another host has not got from this one yet, unless both lists are equal."""
        known = json.loads(request.body)
        if not (own := self._list(request)):
            return HTTPNotFound()
        info = own.get_info()
        rows = [] if info["hash"] == known["hash"] else own.get_items_since(known["points"].get(info["id"], -1), ROWS)
        return Response(body=json.dumps({"id": info["id"], "rows": rows}))

    @public  # type: ignore[untyped-decorator]
    def GET(self, request: Request) -> Response:  # noqa: N802  (the HTTP method)
        """Answer with a page of the list. If this host cannot store the rows, the proxy asks the next one."""
        if own := self._list(request):
            own.get_info()  # waits until queued rows are stored, which Swift's own GET gives up after 0.1 s
            if 2 * sum(GreenPool().imap(partial(self._catch_up, request), self._peers)) < len(self._peers):
                self.logger.warning("The list of %s may be outdated: most hosts have not answered.", request.path)
        return super().GET(request)
