"""The effect of failing servers: a few hundred milliseconds, or a delay, but never a lost order."""

import json
import signal
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from uuid import UUID

import psycopg
import pytest

from orders.ordering.identity import Identities
from orders.ordering.publisher import LANES, REST_SECONDS
from orders.stores.cache import REST_SECONDS as HINTS_REST_SECONDS
from servers import DEAD_QUEUE, QUEUE_ARGUMENTS, QUEUES, duration, frozen, in_time, wait_until
from service import HMAC_KEY, NUMBERS, Api, Platform, Workers

IDENTITIES = Identities([HMAC_KEY.encode()])
# A connection to a silent broker lasts at least this long. An order that waited for its end would be this slow.
HEARTBEAT_SECONDS = 4
EDGE_SECONDS = 9  # how long the edge retries an order


def message(name: str, number: int, lines: list[tuple[str, int]]) -> tuple[UUID, bytes]:
    """Return the ID and the message of an order, as the service creates them."""
    identifier = IDENTITIES.identify(name, str(number), lines)
    body = {"id": str(identifier), "customer_id": name, "idempotency_key": str(number), "lines": lines}
    return identifier, json.dumps({**body, "accepted_at": datetime.now(UTC).isoformat()}).encode()


def counts(connection: psycopg.Connection, customer: str) -> tuple[int, int]:
    """Return how many settled orders a customer has, and how many lines these have."""
    row = connection.execute(
        "SELECT count(DISTINCT id), count(*) FROM orders JOIN order_line ON order_id = id"
        " WHERE customer_id = %s AND state = 'settled'",
        (customer,),
    ).fetchone()
    assert row is not None
    return row


def stock(connection: psycopg.Connection, sku: str) -> int:
    """Return the stock of a product."""
    row = connection.execute("SELECT quantity FROM stock WHERE sku = %s", (sku,)).fetchone()
    assert row is not None
    return int(row[0])


def timeouts(api: Api, *queues: str) -> int:
    """Return how often a message was not confirmed in time by these queues."""
    return int(sum(api.metric(f'orders_lane_messages_total{{lane="{queue}",outcome="timeout"}}') for queue in queues))


@pytest.mark.parametrize("broker", [0, 1, 2])
def test_a_dead_broker_costs_some_hundred_milliseconds(platform: Platform, api: Api, name: str, broker: int) -> None:
    api.place({"P-00010": 1}, f"{name}-before")
    before = timeouts(api, QUEUES[broker])
    took: list[float] = []
    with frozen(platform.rabbitmq.brokers[broker]):
        began = time.monotonic()
        while (started := time.monotonic()) < began + 5:
            api.place({"P-00010": 1}, f"{name}-{len(took)}")
            took.append(time.monotonic() - started)
        tried = timeouts(api, QUEUES[broker]) - before
    # After two orders the broker gets one each time it has rested, and more where a busy machine delays the others too.
    assert tried <= 2 * (1 + (started - began) / REST_SECONDS)
    delayed = sorted(took)[-max(tried, 1) :]
    assert statistics.median(delayed) < 0.6, delayed  # a busy machine delays single ones
    assert delayed[-1] < HEARTBEAT_SECONDS, delayed
    wait_until(lambda: api.metric("orders_lane_ready") == 3, "all lanes")


def test_without_any_broker_an_order_is_refused_in_time_and_the_service_is_not_ready(
    platform: Platform, api: Api, name: str
) -> None:
    with frozen(*platform.rabbitmq.brokers):
        responses = []
        assert in_time(lambda: responses.append(api.order({"P-00010": 1}, name)), EDGE_SECONDS + 0.3)
        for response in responses:
            assert (response.status_code, response.headers["content-type"]) == (503, "application/problem+json")
            assert response.headers["retry-after"] == "1"
        assert api.client.get("/v1/products/P-00001").status_code == 200
        wait_until(lambda: not api.ready(), "not ready")
        assert "No broker that accepts orders" in api.client.get("/readyz").json()["detail"]
    wait_until(lambda: api.metric("orders_lane_ready") == 3, "all lanes")
    api.place({"P-00010": 1}, name)


def test_brokers_that_all_hesitate_make_orders_slow_and_send_each_over_every_lane_once(
    platform: Platform, api: Api, no_worker: Workers, name: str
) -> None:
    before, late = platform.rabbitmq.depth(*QUEUES), timeouts(api, *QUEUES)
    with ThreadPoolExecutor(40) as pool, frozen(*platform.rabbitmq.brokers):
        answers = [pool.submit(api.order, {"P-00010": 1}, f"{name}-{number}") for number in range(20)]
        time.sleep(0.5)
        answers += [
            pool.submit(api.order, {"P-00010": 1}, f"{name}-{number}") for number in range(20)
        ]  # repeat them, as the edge does
        time.sleep(0.4)
        wait_until(lambda: timeouts(api, *QUEUES) - late >= 20 * LANES, "the last lane's being late")
        assert not any(answer.done() for answer in answers)
    assert [answer.result().status_code for answer in answers] == [202] * 40
    wait_until(lambda: api.metric("orders_lane_ready") == 3, "all lanes")
    assert platform.rabbitmq.depth(*QUEUES) - before == 20 * LANES


def test_an_order_that_was_queued_late_is_not_queued_again_where_the_edge_had_given_up(
    platform: Platform, api: Api, no_worker: Workers, name: str
) -> None:
    before = platform.rabbitmq.depth(*QUEUES)
    with ThreadPoolExecutor(1) as pool:
        with frozen(*platform.rabbitmq.brokers):
            late = pool.submit(api.order, {"P-00010": 1}, name)
            time.sleep(0.5)
        assert late.result().status_code == 202
    wait_until(lambda: api.metric("orders_lane_ready") == 3, "all lanes")
    copies = platform.rabbitmq.depth(*QUEUES) - before
    with frozen(*platform.rabbitmq.brokers):
        again = api.order({"P-00010": 1}, name)  # refused if it had to be queued
        assert in_time(lambda: api.place({"P-00010": 1}, name), 0.5)
    assert (again.status_code, again.headers["location"]) == (202, late.result().headers["location"])
    assert platform.rabbitmq.depth(*QUEUES) - before == copies


def test_brokers_that_are_slow_for_a_while_get_few_orders_twice(
    platform: Platform, api: Api, no_worker: Workers, name: str
) -> None:
    before, answers = platform.rabbitmq.depth(*QUEUES), []
    with ThreadPoolExecutor(40) as pool:
        for part in range(20):
            with frozen(*platform.rabbitmq.brokers):
                for number in range(8):
                    answers.append(pool.submit(api.order, {"P-00010": 1}, f"{name}-{part}-{number}"))
                    time.sleep(0.04)
            time.sleep(0.1)
    assert {answer.result().status_code for answer in answers} == {202}
    copies = (platform.rabbitmq.depth(*QUEUES) - before) / len(answers)
    assert copies < 1.3, copies


def test_brokers_that_block_publishers_are_told_in_time_and_used_again(platform: Platform, api: Api, name: str) -> None:
    api.place({"P-00010": 1}, name)
    platform.rabbitmq.ctl("set_vm_memory_high_watermark", "0.00001")  # one broker's alarm blocks the whole cluster
    try:
        wait_until(lambda: api.order({"P-00010": 1}, f"{name}-blocked").status_code == 503, "blocked")
        answers = []
        assert in_time(lambda: answers.append(api.order({"P-00010": 1}, f"{name}-blocked")), EDGE_SECONDS + 0.3)
        assert {answer.status_code for answer in answers} == {503}
    finally:
        platform.rabbitmq.ctl("set_vm_memory_high_watermark", "absolute", "512MB")
    wait_until(lambda: api.order({"P-00010": 1}, f"{name}-blocked").status_code == 202, "unblocked")
    wait_until(lambda: api.metric("orders_lane_ready") == 3, "all lanes")


def test_a_queue_that_is_gone_is_passed_by(platform: Platform, api: Api, name: str) -> None:
    with platform.rabbitmq.connect() as operator:
        channel = operator.channel()
        channel.queue_delete("intake-3")
        for number in range(20):
            api.place({"P-00010": 1}, f"{name}-{number}")
        channel.queue_declare("intake-3", durable=True, arguments=QUEUE_ARGUMENTS)
    wait_until(lambda: api.metric("orders_lane_ready") == 3, "all lanes")


@pytest.mark.parametrize("number", [signal.SIGSTOP, signal.SIGKILL])
def test_valkey_away_costs_its_deadline_and_nothing_else(
    platform: Platform, api: Api, worker: Workers, name: str, number: signal.Signals
) -> None:
    platform.valkey.send(number)
    try:
        # 0.1 s; without a deadline, 1 s and more.
        assert in_time(lambda: api.place({"P-00011": 1}, f"{name}-{next(NUMBERS)}-first"), 0.5, HINTS_REST_SECONDS)
        first = api.place({"P-00011": 1}, f"{name}-0")
        for key in range(1, 5):
            api.place({"P-00011": 1}, f"{name}-{key}")
        assert api.decided(first)["state"] == "settled"
        assert api.order({"P-00011": 2}, f"{name}-0").status_code == 202
        assert api.ready()
        assert worker.ready()
    finally:
        platform.valkey.send(signal.SIGCONT)
        if number == signal.SIGKILL:
            platform.valkey.start()

    def remembers() -> bool:
        key = f"{name}-{next(NUMBERS)}"
        return {api.order({"P-00011": pieces}, key).status_code for pieces in (1, 2)} == {202, 409}

    wait_until(remembers, "Valkey's help")


def test_a_silent_valkey_is_not_called_by_more_and_more_connections(
    platform: Platform, api: Api, no_worker: Workers, name: str
) -> None:
    platform.valkey.send(signal.SIGSTOP)
    try:
        with ThreadPoolExecutor(100) as pool:
            answers = [pool.submit(api.order, {"P-00011": 1}, f"{name}-{number}") for number in range(200)]
        assert {answer.result().status_code for answer in answers} == {202}
        assert platform.valkey.connections() <= 24
    finally:
        platform.valkey.send(signal.SIGCONT)


def test_the_database_away_delays_orders_and_loses_none(
    platform: Platform, api: Api, worker: Workers, connection: psycopg.Connection, name: str
) -> None:
    connection.close()
    first = api.place({"P-00012": 1}, f"{name}-first", name)
    api.decided(first)
    addresses = [first]
    platform.postgres.stop(signal.SIGQUIT)  # like a power cut: PostgreSQL recovers from its log
    try:
        for number in range(40):
            addresses.append(api.place({"P-00012": 1}, f"{name}-{number}", name))
            time.sleep(0.1)
        wait_until(lambda: not worker.ready(), "the worker's pause")
        assert "database" in worker.client.get("/readyz").json()["detail"]
        assert api.ready()
        # Workers consume nothing meanwhile, so every order waits in a queue, once.
        wait_until(lambda: platform.rabbitmq.depth(*QUEUES) >= 40, "orders back in their queues")
        depth = platform.rabbitmq.depth(*QUEUES)
        time.sleep(2)
        assert platform.rabbitmq.depth(*QUEUES) == depth
        assert api.client.get(addresses[-1]).status_code == 503
    finally:
        platform.postgres.start()
    assert {api.decided(address)["state"] for address in addresses} == {"settled"}
    with platform.postgres.admin() as after:
        assert counts(after, name) == (41, 41)
    assert platform.rabbitmq.depth(DEAD_QUEUE) == 0


def test_twenty_five_killed_workers_lose_nothing_and_settle_nothing_twice(
    platform: Platform, workers: Workers, connection: psycopg.Connection, name: str
) -> None:
    workers.stop()
    before = stock(connection, "P-00013")
    total = 5000
    bodies = [message(name, number, [("P-00013", 2), ("P-00014", 1)])[1] for number in range(total)]
    for lane, queue in enumerate(QUEUES):
        platform.rabbitmq.publish(queue, *bodies[lane::3], *bodies[lane:300:3])
    settled = 0
    for round_number in range(25):
        workers.start(wait=False)
        if round_number < 24:
            # Kill it during its work: after it has settled some orders, and before it has settled all.
            def some_more(settled: int = settled) -> bool:
                return counts(connection, name)[0] >= min(settled + 150, total)

            wait_until(some_more, "some progress")
        workers.stop(signal.SIGKILL)
        settled = counts(connection, name)[0]
    workers.start()
    wait_until(lambda: counts(connection, name)[0] == total, "every order")

    # An empty queue is not enough: the worker may still have repeated orders, which return to the queue when it stops.
    def drained() -> bool:
        workers.start()
        wait_until(lambda: platform.rabbitmq.depth(*QUEUES) == 0, "empty queues")
        assert workers.stop() == 0
        return platform.rabbitmq.depth(*QUEUES) == 0

    wait_until(drained, "no order that came twice")
    assert counts(connection, name) == (total, 2 * total)
    assert stock(connection, "P-00013") == before - 2 * total
    assert platform.rabbitmq.depth(*QUEUES, DEAD_QUEUE) == 0


def test_three_minutes_without_the_database_dead_letter_nothing(
    platform: Platform, api: Api, worker: Workers, name: str
) -> None:
    addresses = [api.place({"P-00020": 1}, f"{name}-first", name)]
    platform.postgres.stop(signal.SIGQUIT)
    until = time.monotonic() + 180
    try:
        while time.monotonic() < until:
            addresses.append(api.place({"P-00020": 1}, f"{name}-{len(addresses)}", name))
            time.sleep(5)
    finally:
        platform.postgres.start()
    assert {api.decided(address)["state"] for address in addresses} == {"settled"}
    with platform.postgres.admin() as after:
        assert counts(after, name) == (len(addresses), len(addresses))
    wait_until(lambda: platform.rabbitmq.depth(*QUEUES) == 0, "empty queues")
    assert platform.rabbitmq.depth(DEAD_QUEUE) == 0


def test_an_order_over_which_25_workers_die_is_settled_once(
    platform: Platform, api: Api, workers: Workers, connection: psycopg.Connection, name: str
) -> None:
    workers.stop()
    before = stock(connection, "P-00022")
    address = api.place({"P-00022": 1}, name, name)
    with connection.transaction():
        connection.execute("SELECT FROM stock WHERE sku = 'P-00022' FOR UPDATE")  # settlement waits for this lock
        for _ in range(25):
            wait_until(lambda: platform.rabbitmq.depth(*QUEUES) > 0, "the order in its queue")
            workers.start()
            wait_until(lambda: platform.rabbitmq.depth(*QUEUES) == 0, "the order at the worker")
            workers.stop(signal.SIGKILL)
    workers.start()
    assert api.decided(address)["state"] == "settled"
    wait_until(lambda: platform.rabbitmq.depth(*QUEUES) == 0, "empty queues")
    assert counts(connection, name) == (1, 1)
    assert stock(connection, "P-00022") == before - 1
    assert platform.rabbitmq.depth(DEAD_QUEUE) == 0


def test_what_is_no_order_goes_to_the_dead_letters_by_itself(
    platform: Platform, workers: Workers, connection: psycopg.Connection, name: str
) -> None:
    workers.stop()
    good = [message(name, number, [("P-00015", 1)])[1] for number in range(10)]
    forged = json.dumps({**json.loads(good[0]), "lines": [["P-00015", 9]]}).encode()
    nul = json.dumps({**json.loads(good[1]), "customer_id": "a\0b"}).encode()
    dead = [b"", b"{", b"\xff", b"[" * 5000, b'{"id": 1}', b'{"customer_id": "\xff"}', forged, nul]
    platform.rabbitmq.publish("intake-1", *good[:5], *dead, *good[5:])
    workers.start()
    wait_until(lambda: counts(connection, name)[0] == 10, "the good orders")
    wait_until(lambda: platform.rabbitmq.depth(DEAD_QUEUE) == len(dead), "the dead letters")
    assert sorted(platform.rabbitmq.take(DEAD_QUEUE)) == sorted(dead)


def test_an_order_that_the_database_rejects_does_not_fail_its_batch(
    platform: Platform, workers: Workers, connection: psycopg.Connection, name: str
) -> None:
    # Today the database accepts every order that can be parsed. If it rejects one some day, the others must not suffer.
    workers.stop()
    connection.execute("ALTER TABLE order_line ADD CONSTRAINT planted CHECK (sku <> 'P-00016')")
    try:
        bodies = [message(name, n, [("P-00016" if n == 4 else "P-00017", 1)])[1] for n in range(10)]
        platform.rabbitmq.publish("intake-2", *bodies)
        workers.start()
        wait_until(lambda: counts(connection, name)[0] == 9, "the other orders")
        wait_until(lambda: platform.rabbitmq.depth(DEAD_QUEUE) == 1, "the dead letter")
        assert platform.rabbitmq.take(DEAD_QUEUE) == [bodies[4]]
    finally:
        connection.execute("ALTER TABLE order_line DROP CONSTRAINT planted")


def test_a_worker_that_is_told_to_stop_finishes_its_batch(
    platform: Platform, workers: Workers, connection: psycopg.Connection, name: str
) -> None:
    workers.stop()
    total = 3000
    platform.rabbitmq.publish("intake-3", *(message(name, n, [("P-00018", 1)])[1] for n in range(total)))
    workers.start(wait=False)
    wait_until(lambda: counts(connection, name)[0] > 0, "the first batch")
    assert workers.stop() == 0
    settled = counts(connection, name)[0]
    # All settled orders were acknowledged, and the others returned to the queue.
    assert platform.rabbitmq.depth(*QUEUES) == total - settled
    workers.start()
    wait_until(lambda: counts(connection, name)[0] == total, "the rest")


def test_a_worker_whose_broker_dies_goes_on_with_another(
    platform: Platform, api: Api, worker: Workers, name: str
) -> None:
    usual = duration(lambda: api.decided(api.place({"P-00019": 1}, f"{name}-0")))
    with frozen(platform.rabbitmq.brokers[0]):
        address = api.place({"P-00019": 1}, f"{name}-1")
        started = time.monotonic()
        assert api.decided(address)["state"] == "settled"
        assert time.monotonic() - started - usual < 20
    wait_until(lambda: api.metric("orders_lane_ready") == 3, "all lanes")
    assert worker.ready()
