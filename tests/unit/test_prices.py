"""`make prices`: each price has a source and a date, and can be updated from the AWS price list."""

from __future__ import annotations

import datetime
import threading
from collections.abc import Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from freehold import prices

# The bulk files' form: https://docs.aws.amazon.com/awsaccountbilling/latest/aboutv2/using-ppslong.html
ABOUT = (
    '"FormatVersion","v1.0"\n"Disclaimer","for information"\n"Publication Date","2026-11-20T10:11:12Z"\n'
    '"Version","1"\n"OfferCode","X"\n'
)
HEADER = (
    '"SKU","OfferTermCode","RateCode","TermType","PriceDescription","EffectiveDate","StartingRange","EndingRange","Unit",'
    '"PricePerUnit","Currency","Product Family","usageType","operation","Location Type"\n'
)


def line(sku: str, usd: str, usage_type: str, operation: str = "", *, term: str = "OnDemand", start: str = "0") -> str:
    """Return a line of a price list."""
    return (
        f'"{sku}","T","R","{term}","words","2026-11-01","{start}","Inf","Hrs",'
        f'"{usd}","USD","F","{usage_type}","{operation}","AWS Region"\n'
    )


@pytest.mark.parametrize("name", prices.Prices().entries)
def test_each_price_has_a_source_and_its_day(name: str) -> None:
    """Readers can check the price there, and `make prices` finds it."""
    entry = prices.Prices().entries[name]
    assert entry["usd"] > 0
    assert entry["unit"]
    assert entry["offer"]
    assert not prices.PREFIX.match(entry["usage_type"][0] if name == "sqs_requests" else entry["usage_type"])
    assert entry["source"].startswith("https://")
    assert datetime.date(2026, 1, 1) <= entry["date"] <= datetime.datetime.now(datetime.UTC).date()


@pytest.fixture
def served(tmp_path: Path) -> Iterator[tuple[Path, str]]:
    """Serve a folder, and give it and its address."""
    handler = partial(SimpleHTTPRequestHandler, directory=str(tmp_path))
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield tmp_path, f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_prices_are_read_anew_from_the_list_and_keep_their_place(served: tuple[Path, str], tmp_path: Path) -> None:
    """Prices are found by usage type and operation.

    If a price falls with the quantity, the first step that is not free counts. Prices of single items are converted to
    prices for a million.
    """
    folder, base = served
    table = tmp_path / "prices.yml"
    table.write_text(
        "---\n# words\nregion: us-east-1\nsources: {x: https://example.com/, list: https://example.com/list}\nprices:\n"
        "  t3.small:\n    {usd: 1.5, unit: hour, source: x, date: 2026-01-01,\n"
        '     offer: AmazonEC2, usage_type: "BoxUsage:t3.small", operation: RunInstances}\n'
        "  disk: {usd: 1, unit: GB-month, source: x, date: 2026-01-01, offer: AmazonEC2,"
        " usage_type: EBS:VolumeUsage.gp3}\n"
        "  gone: {usd: 7, unit: hour, source: x, date: 2026-01-01, offer: AmazonEC2, usage_type: GONE}\n"
        "  piece: {usd: 9, unit: million, source: x, date: 2026-01-01, offer: AmazonRDS, usage_type: Piece}\n"
        "  away: {usd: 5, unit: hour, source: x, date: 2026-01-01, offer: AmazonVPC, usage_type: AWAY}\n"
    )
    lists = {
        "AmazonEC2": line("B", "0.0208000000", "BoxUsage:t3.small", "RunInstances")
        + line("B", "0.0100000000", "BoxUsage:t3.small", "RunInstances", term="Reserved")
        + line("C", "0.0392000000", "BoxUsage:t3.small", "RunInstances:0002")
        + line("AAA", "0.0800000000", "EBS:VolumeUsage.gp3")
        + line("AAA", "0.0700000000", "EBS:VolumeUsage.gp3", start="51200"),
        "AmazonRDS": line("D", "0.0000000000", "Piece") + line("D", "0.0000002000", "Piece", start="1000000"),
    }
    for offer, lines in lists.items():
        file = folder / offer / "current/us-east-1/index.csv"
        file.parent.mkdir(parents=True)
        file.write_text(ABOUT + HEADER + lines)

    assert not prices.refresh(base, table)  # since one is gone, and one list
    entries = prices.Prices(table).entries
    assert {name: entry["usd"] for name, entry in entries.items()} == {
        "t3.small": 0.0208,
        "disk": 0.08,
        "gone": 7,
        "piece": 0.2,
        "away": 5,
    }
    day, before = datetime.date(2026, 11, 20), datetime.date(2026, 1, 1)
    assert {name for name, entry in entries.items() if entry["date"] == day} == {"t3.small", "disk", "piece"}
    assert {name for name, entry in entries.items() if entry["date"] == before} == {"gone", "away"}
    read = {name for name, entry in entries.items() if entry["source"] == "https://example.com/list"}
    assert read == {"t3.small", "disk", "piece"}
    assert table.read_text().startswith("---\n# words\n")


def found(name: str, *lines: str) -> list[float]:
    """Return the prices that a list with these lines has for an item."""
    text = ABOUT + HEADER + "".join(lines)
    return prices.read_offer(text.splitlines(), {name: prices.Prices().entries[name]})[1][name]


@pytest.mark.parametrize("prefix", ["", "USE1-", "EUC1-", "EU-", "APS12-"])
def test_a_usage_type_is_found_with_the_prefix_of_any_region(prefix: str) -> None:
    assert found("alb", line("A", "0.027", f"{prefix}LoadBalancerUsage", "LoadBalancing:Application")) == [0.027]


@pytest.mark.parametrize("prefix", ["TS-", "EUC1-TS-", "Outposts-", "USE1-BOS1-"])
def test_other_prefixes_are_other_products(prefix: str) -> None:
    """A trust store, a rack at the customer's site, and a Local Zone."""
    assert found("alb", line("A", "0.005", f"{prefix}LoadBalancerUsage", "LoadBalancing:Application")) == []


def test_aurora_is_not_another_engine_or_on_outposts() -> None:
    usage = "EUC1-InstanceUsage:db.r6g.large"
    aurora, postgres = line("A", "3", usage, "CreateDBInstance:0021"), line("B", "2", usage, "CreateDBInstance:0014")
    outposts = line("C", "1", usage, "CreateDBInstance:0021").replace("AWS Region", "AWS Outposts")
    assert found("aurora_r6g_large", postgres, aurora, outposts) == [3]


@pytest.mark.parametrize("usage_type", ["Requests-RBP", "EUC1-Requests-Tier1"])
def test_sqs_has_two_usage_types(usage_type: str) -> None:
    fifo = line("B", "0.0000005", "EUC1-Requests-FIFO-Tier1")
    assert found("sqs_requests", line("A", "0.0000004", usage_type), fifo) == [0.4]


@pytest.mark.parametrize(
    ("sku", "usd", "start", "wanted"),
    [
        ("B", "0.1", "0", [0.1]),
        ("B", "0.2", "0", [0.1, 0.2]),
        ("B", "0.2", "100", [0.1, 0.2]),
        ("A", "0.2", "0", [0.1, 0.2]),
        ("A", "0.2", "100", [0.1]),
    ],
)
def test_every_different_price_of_an_item_is_found(sku: str, usd: str, start: str, wanted: list[float]) -> None:
    """In any order of the lines. A later step of the same SKU is not a second price."""
    lines = line("A", "0.1", "Aurora:StorageUsage"), line(sku, usd, "Aurora:StorageUsage", start=start)
    assert found("aurora_storage", *lines) == found("aurora_storage", *reversed(lines)) == wanted


@pytest.mark.parametrize(
    "text", ["<html>,\n", "<html>\n\n", "", HEADER, ABOUT + '"SKU","Unit"\n', ABOUT + HEADER + '"A","T"\n']
)
def test_other_text_than_a_price_list_is_refused(text: str) -> None:
    """Such as the page of a proxy, or a list without its date, its columns or the end of a line."""
    with pytest.raises(ValueError, match="not a price list"):
        prices.read_offer(text.splitlines(), {})
