"""The most frequent statements are prepared if the pooler supports that, and work without it."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import psycopg
import pytest

from servers import PASSWORD
from service import Api, Platform, Workers

SERVER_CONNECTIONS = 20  # PgBouncer's default


def prepared(platform: Platform) -> str:
    """Return the prepared statements of all connections that the pooler has to the server."""
    found = []
    with ExitStack() as stack:
        for _ in range(SERVER_CONNECTIONS):
            # An open transaction keeps its server connection, so each client gets another one.
            client = stack.enter_context(psycopg.connect(platform.postgres.url(), password=PASSWORD))
            found += [text for (text,) in client.execute("SELECT statement FROM pg_prepared_statements")]
    return "\n".join(found)


@pytest.mark.usefixtures("no_worker")
@pytest.mark.parametrize("kept", [0, 200])
def test_orders_are_settled_and_listed_whatever_the_pooler_keeps(platform: Platform, name: str, kept: int) -> None:
    with ExitStack() as stack:
        stack.callback(platform.postgres.tell_pooler, "SET max_prepared_statements = 200")
        platform.postgres.tell_pooler(f"SET max_prepared_statements = {kept}")
        platform.postgres.tell_pooler("RECONNECT")
        api, worker = Api(platform, 8195), Workers(platform, 8196)
        stack.callback(api.stop)
        stack.callback(worker.close)
        worker.start()
        api.wait_until_ready()
        assert api.decided(api.place({"P-00021": 1}, name, name))["state"] == "settled"
        headers = api.bearer(name)
        with ThreadPoolExecutor(4) as pool:
            answers = list(pool.map(lambda _: api.client.get("/v1/orders", headers=headers), range(40)))
        assert [len(answer.json()["orders"]) for answer in answers] == [1] * 40
        statements = prepared(platform)
    if kept:
        assert all(text in statements for text in ("WITH batch AS", "WHERE o.customer_id =", "FROM relay"))
    else:
        assert statements == ""
