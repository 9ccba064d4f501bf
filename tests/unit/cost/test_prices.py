"""`freehold prices`: each price has a source and a date, and can be updated from the AWS price list."""

import datetime
import re
import threading
from collections.abc import Callable, Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
import yaml

from freehold import cli
from freehold.connect import playbooks
from freehold.cost import fleet, prices
from freehold.errors import UserError

TABLE = yaml.safe_load(prices.FILE.read_text())
# A region without prices in the table.
PARIS = "eu-west-3"
Publish = Callable[..., None]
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


@pytest.fixture(autouse=True)
def cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Hide the prices that the user has downloaded."""
    monkeypatch.setenv("FREEHOLD_CACHE", str(tmp_path / "cache"))


@pytest.fixture(autouse=True)
def publish(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Publish]:
    """Serve the price list from this machine, and return a function that adds the lines of an offer to it."""

    def write(region: str, offer: str, *lines: str) -> None:
        file = tmp_path / offer / "current" / region / "index.csv"
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(ABOUT + HEADER + "".join(lines))

    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=str(tmp_path))) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        monkeypatch.setattr(prices, "PRICE_LIST", f"http://127.0.0.1:{server.server_port}")
        yield write
        server.shutdown()


@pytest.mark.parametrize("region", TABLE["regions"])
def test_each_price_has_a_source_of_its_region_and_a_date(region: str) -> None:
    """Readers can check the price there."""
    table = TABLE["regions"][region]
    for name, price in table["prices"].items():
        assert name in TABLE["items"]
        assert price["usd"] > 0
        source = table["sources"][price["source"]]
        assert source.startswith("https://")
        assert "/offers/" not in source or f"/{region}/index." in source
        assert datetime.date(2026, 1, 1) <= price["date"] <= datetime.datetime.now(datetime.UTC).date()


def test_the_default_region_has_every_price() -> None:
    """Other regions fall back on it."""
    assert set(prices.Prices().entries) == set(TABLE["items"])


def test_the_command_downloads_every_price_of_the_region_of_an_inventory(publish: Publish) -> None:
    """The program's own files stay as they are, and so do the prices of other regions."""
    shipped, default = prices.FILE.read_text(), prices.Prices().entries
    offers: dict[str, list[str]] = {}
    for name, item in TABLE["items"].items():
        usage_type = "Requests-Tier1" if name == "sqs_requests" else item["usage_type"]
        usd = "0.000007" if item["unit"] == "million" else "7"
        offers.setdefault(item["offer"], []).append(line(name, usd, f"EUC1-{usage_type}", item.get("operation", "")))
    for offer, lines in offers.items():
        publish("eu-central-1", offer, *lines)

    assert cli.freehold.main(["prices", "--inventory", "aws-three"], standalone_mode=False) == 0
    entries = prices.Prices("eu-central-1").entries
    assert set(entries) == set(TABLE["items"])
    assert {(entry["usd"], entry["region"], str(entry["date"])) for entry in entries.values()} == {
        (7, "eu-central-1", "2026-11-20")
    }
    assert entries["s3"]["source"] == f"{prices.PRICE_LIST}/AmazonS3/current/eu-central-1/index.csv"
    assert (prices.FILE.read_text(), prices.Prices().entries) == (shipped, default)


def test_without_an_inventory_the_command_needs_no_project(publish: Publish, monkeypatch: pytest.MonkeyPatch) -> None:
    """It updates the default region, and fails if a price is missing."""
    monkeypatch.setenv("FREEHOLD_PROJECT", "/nonexistent")
    publish("us-east-1", "AmazonS3", line("A", "7", "TimedStorage-ByteHrs"))
    assert cli.freehold.main(["prices"], standalone_mode=False) == 1
    assert prices.Prices().entries["s3"]["usd"] == 7


def test_the_first_paid_step_on_demand_counts() -> None:
    """Not a reservation, Windows, the free tier or a discount for quantity."""
    usage = "BoxUsage:t3.small"
    reserved = line("A", "1", usage, "RunInstances", term="Reserved")
    windows = line("B", "3", usage, "RunInstances:0002")
    assert found("t3.small", reserved, line("A", "2", usage, "RunInstances"), windows) == [2]
    usd_from = {"0": "0", "100": "8", "10240": "7"}
    steps = [line("A", usd, "DataTransfer-Out-Bytes", start=start) for start, usd in usd_from.items()]
    assert found("to_internet", *steps) == [8]


@pytest.mark.parametrize(
    ("lines", "problem"),
    [
        ([], "has no price"),
        ([line("A", "8", "TimedStorage-ByteHrs"), line("B", "9", "TimedStorage-ByteHrs")], "different prices, 8 and 9"),
        ([line("A", "8", "TimedStorage-ByteHrs"), '"B","T"'], "not a price list"),
    ],
)
def test_a_price_stays_if_the_list_does_not_have_exactly_one(
    lines: list[str], problem: str, publish: Publish, capsys: pytest.CaptureFixture[str]
) -> None:
    publish(PARIS, "AmazonS3", line("A", "7", "TimedStorage-ByteHrs"))
    prices.refresh(PARIS)
    capsys.readouterr()
    publish(PARIS, "AmazonS3", *lines)
    assert not prices.refresh(PARIS)
    assert problem in capsys.readouterr().out
    assert prices.Prices(PARIS).entries["s3"]["usd"] == 7


def test_an_interrupted_download_changes_nothing(
    publish: Publish, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """It ends after a whole line here, before the step that counts."""
    last = line("A", "8", "TimedStorage-ByteHrs")
    publish(PARIS, "AmazonS3", line("A", "7", "TimedStorage-ByteHrs", start="51200"), last)
    monkeypatch.setattr(SimpleHTTPRequestHandler, "copyfile", lambda _, file, to: to.write(file.read()[: -len(last)]))
    assert not prices.refresh(PARIS)
    assert "interrupted" in capsys.readouterr().out
    assert not prices.Prices(PARIS).download.exists()


def test_a_newer_price_of_a_release_replaces_an_old_download(publish: Publish) -> None:
    publish("us-east-1", "AmazonS3", line("A", "7", "TimedStorage-ByteHrs"))
    prices.refresh("us-east-1")
    file = prices.Prices().download
    file.write_text(re.sub(r"downloaded: \S+", "downloaded: 2025-01-01", file.read_text()))
    assert prices.Prices().entries["s3"]["usd"] == TABLE["regions"]["us-east-1"]["prices"]["s3"]["usd"]


@pytest.mark.parametrize("text", ["", "{", "s3: 1", "s3: {usd: 1}"])
def test_a_damaged_download_is_reported(text: str) -> None:
    file = prices.Prices(PARIS).download
    file.parent.mkdir(parents=True)
    file.write_text(text)
    with pytest.raises(UserError, match=r"eu-west-3.yml is damaged. Delete it"):
        _ = prices.Prices(PARIS).entries


def test_an_inventory_without_a_region_has_the_default_one() -> None:
    assert prices.region_of("lab") == "us-east-1"


@pytest.mark.parametrize(
    ("regions", "error"),
    [(["../x"], "must be an AWS region"), ([5], "must be an AWS region"), ([PARIS, "us-east-1"], "must be the same")],
)
def test_a_wrong_region_is_refused(regions: list[object], error: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """It becomes part of an address and of a file name."""
    hosts = {f"node{number}": {"fleet_aws_region": region} for number, region in enumerate(regions)}
    monkeypatch.setattr(fleet, "hosts", lambda _: hosts)
    with pytest.raises(playbooks.InventoryError, match=error):
        prices.region_of("any")


def found(name: str, *lines: str) -> list[float]:
    """Return the prices that a list with these lines has for an item."""
    text = ABOUT + HEADER + "".join(lines)
    return prices.read_offer(text.splitlines(), {name: TABLE["items"][name]})[1][name]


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
