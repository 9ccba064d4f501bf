"""Lines of every host reach VictoriaLogs: soon, with their labels, all of them and in order, and only from hosts."""

import json
import shlex
import time
import uuid
from functools import partial

import httpx
import pytest

from tests.support import ledger, panels, people, traces, watch
from tests.support.logs import ask, lines
from tests.support.site import HostError, Site

TIERS = ("edge", "app", "data", "ops", "replica", "shard", "broker")
MANY = 200_000
# Some 20,000 lines a second: the journal keeps up with it.
WRITE = f"""
import time
for n in range({MANY}):
    print(f"line {{n:06}} of many, as long as a line of a log may well be {{'.' * 60}}", flush=n % 1000 == 999)
    if n % 1000 == 999: time.sleep(0.05)
"""
SETTLED_SECONDS = 10
# Two scrapes.
SCRAPED_SECONDS = 35
# By panels of the dashboard Orders: of the time of requests, and of that from acceptance to settlement.
TRACED = panels.traced(panels.load()["orders"])


def test_a_line_of_any_host_is_found_within_five_seconds(site: Site) -> None:
    """In every VictoriaLogs, with the labels of its host, unit and level."""
    token = f"token-{uuid.uuid4().hex}"
    run = "sudo systemd-run --quiet --collect --unit=test-token@1 --property=SyslogLevel=err"
    said = site.ask_all(site.addresses, f"{run} echo {token}")
    written = time.monotonic()
    assert [host for host, answer in said.items() if isinstance(answer, HostError)] == []

    def missing() -> list[str]:
        complaints = []
        for keeper in site.groups["logs"]:
            found = {line.labels["host"]: line.labels for line in lines(site, f'level:=err "{token}"', keeper)}
            complaints += [f"{keeper}: nothing of {host}" for host in set(site.addresses) - set(found)]
            for host, labels in found.items():
                tier = "-".join(tier for tier in TIERS if host in site.groups.get(tier, []))
                wanted = {"tier": tier, "unit": "test-token", "service": "test-token", "instance": "1"}
                complaints += [] if wanted.items() <= labels.items() and labels["zone"] else [f"{keeper}: {labels}"]
        return complaints

    watch.wait_for(missing, 5 - (time.monotonic() - written), 0.3)


def test_an_order_is_followed_through_all_hops_by_its_trace(site: Site) -> None:
    """The edge, the service and the worker log an order with its trace ID, and Jaeger has the trace with its SQL.

    Exemplars on the dashboards link to it, for the request and for the time until the order was processed.
    """
    ledger.stock_up(site, ["SMOKE-1"])
    trace = traces.place_order(site, "SMOKE-1")
    query = f'tier:(edge or app) "{trace}" | unpack_json fields (trace_id) | filter trace_id:="{trace}"'

    def missing() -> list[str]:
        services = {line.labels["service"] for line in lines(site, query)}
        return [f"{service}: nothing" for service in {"haproxy", "orders-api", "orders-worker"} - services]

    watch.wait_for(missing, SETTLED_SECONDS, 0.5)

    watch.wait_for(lambda: traces.unseen(site, trace, site.groups["jaeger"]), SETTLED_SECONDS, 0.5)

    def unnamed() -> list[str]:
        return [f"no exemplar for {expr}" for expr in TRACED if trace not in watch.exemplars(site, expr)]

    assert len(TRACED) == 2
    watch.wait_for(unnamed, SCRAPED_SECONDS)


def test_lines_of_containers_have_their_own_level_and_fields(site: Site) -> None:
    """What they write to standard error is all of one level to the journal."""
    found = lines(
        site, '{service="orders-worker"} level:=info | unpack_json fields (logger) | filter logger:~"^orders"'
    )
    assert found
    assert {json.loads(line.text)["level"] for line in found} == {"INFO"}


def test_units_have_few_labels(site: Site) -> None:
    """Transient units share one, so that the number of streams does not grow with time."""
    site.ask(site.groups["app"][0], f"sudo systemd-run --quiet --wait --collect echo {uuid.uuid4().hex}")
    found = ask(site, site.groups["logs"][0], "* | uniq by (unit)", start="1h")
    units = {row["unit"] for row in found}
    assert {"haproxy", "patroni", "svc-orders-api"} <= units
    assert [unit for unit in units if "@" in unit or sum(sign.isdigit() for sign in unit) > 4] == []


@pytest.mark.slow("two minutes", "watching")
def test_lines_written_while_no_victorialogs_runs_are_all_there_afterwards(site: Site) -> None:
    """In every VictoriaLogs; each of 200,000 lines once, in order, also those of one microsecond.

    Also where syslog-ng is several files of the journal behind, and a user's process wrote the newest line.
    """
    host, unit = site.groups["data"][0], f"many-{uuid.uuid4().hex[:4]}"
    limits = "--property=LogRateLimitIntervalSec=1s --property=LogRateLimitBurst=100000000"
    try:
        site.ask_all(site.groups["logs"], "sudo systemctl stop victorialogs")
        run = f"sudo systemd-run --quiet --wait --collect --unit={unit} {limits} python3 -c {shlex.quote(WRITE)}"
        signal = "sudo systemctl kill --kill-whom=main --signal"
        site.ask(
            host, f"(sleep 2; {signal}=STOP syslog-ng) & {run}; logger of a user; {signal}=CONT syslog-ng", seconds=60
        )
    finally:
        site.ask_all(site.groups["logs"], "sudo systemctl start victorialogs")
    written = f'{{host="{host}", unit="{unit}"}} ~"^line .* of many"'

    def missing(keeper: str) -> list[str]:
        try:
            (found,) = ask(site, keeper, f"{written} | stats count() lines", start="10m")
        except HostError as error:
            return [f"{keeper}: {error}"]
        count = int(found["lines"])
        return [] if count == MANY else [f"{keeper}: {count} of {MANY} lines"]

    for keeper in site.groups["logs"]:
        watch.wait_for(partial(missing, keeper), 60, 1)
    # No two have the same time, so that the next page begins after the last line of this one.
    numbers, after = list[str](), ""
    while page := lines(site, f"{written} {after} | extract 'line <number> of many' | fields _time, number"):
        numbers += [line.labels["number"] for line in page]
        after = f"_time:>{page[-1].time}"
    assert numbers == [f"{n:06}" for n in range(MANY)]


@pytest.mark.slow("half a minute", "watching")
def test_a_host_says_why_it_cannot_send_and_tries_seldom(site: Site) -> None:
    """The runbooks look for the reason in the journal. Each attempt formats a whole batch again."""
    host, keeper = site.groups["data"][0], site.groups["logs"][0]
    count = f"sudo syslog-ng-ctl stats prometheus | grep 'event_retries_total.*{keeper}#'"
    began = time.time()
    try:
        site.ask(keeper, "sudo systemctl stop victorialogs")
        # Until a batch is full, each new line may start an attempt.
        site.ask(host, "seq 3000 | systemd-cat; sleep 10")
        full = time.monotonic()
        before, after = map(int, site.ask(host, f"{count}; sleep 20; {count}").split()[1::2])
        assert 1 <= after - before <= 1 + (time.monotonic() - full) / 5
    finally:
        site.ask(keeper, "sudo systemctl start victorialogs")
    assert "status_code='503'" in site.ask(host, f"sudo journalctl -u syslog-ng --since=@{began:.0f}")


def test_only_hosts_write_logs_and_only_prometheus_reads_them(site: Site) -> None:
    """Another certificate of the same authority is refused, and whoever has none is not heard."""
    keeper, data = site.groups["logs"][0], site.groups["data"][0]
    address = f"https://{site.addresses[keeper]}:9428"
    write, read = f"{address}/insert/jsonline?_stream_fields=host,unit", f"{address}/select/logsql/query?query=test"
    code = " -o /dev/null -w '%{http_code}'"
    body = json.dumps({"_time": str(time.time_ns()), "_msg": "of a test", "host": data, "unit": "test-push"})
    post = f"{code} -H 'Content-Type: application/stream+json' -d {shlex.quote(body)}"
    assert site.ask(data, watch.curl("syslog_ng", write) + post) == "200"
    assert site.ask(data, watch.curl("node_exporter", write) + post) == "403"
    assert site.ask(data, watch.curl("syslog_ng", read) + code) == "403"
    with pytest.raises(HostError, match="certificate"):
        site.ask(data, f"sudo curl -sS -m 5 --cacert {watch.PKI}/ca.crt '{read}'{code}")


def test_only_operators_search_logs_in_a_browser(site: Site) -> None:
    """By the edge's address, after a log-in by Keycloak; nothing but searches is reachable there."""
    page, search = "/select/vmui/", f"{site.operators_url}/select/logsql/query?query=*&limit=1"
    with people.browser(site) as client:
        user = people.new_user()
        assert people.sign_up(client, user)
        assert client.get(search).status_code == httpx.codes.UNAUTHORIZED
        assert client.get(page, follow_redirects=True).status_code == httpx.codes.FORBIDDEN
        people.give_role(site, user, "operator")
        assert client.get(page, follow_redirects=True).status_code == httpx.codes.FORBIDDEN
        people.give_role(site, user, "freehold-read")
        shown = client.get(page, follow_redirects=True)
        assert (shown.status_code, str(shown.url)) == (httpx.codes.OK, site.operators_url + page)
        # A script of the site gets neither an answer, nor a login code with which it could open a session.
        assert client.get(search, headers={"Origin": site.url}).status_code == httpx.codes.FORBIDDEN
        login = client.get(f"{site.operators_url}/select/oauth2/start").headers["Location"]
        assert client.get(f"{login}&response_mode=form_post").status_code == httpx.codes.FORBIDDEN
        assert json.loads(client.get(search).text)["host"] in site.addresses
        for path in ("/insert/jsonline", "/delete/run_task?filter=*", "/internal/force_flush", "/flags"):
            assert client.post(site.operators_url + path).status_code == httpx.codes.NOT_FOUND
