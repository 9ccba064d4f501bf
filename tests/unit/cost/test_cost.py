"""`freehold cost`: no bill has a guess."""

import collections
import datetime
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from freehold.connect import playbooks
from freehold.cost import comparison, fleet
from freehold.cost.prices import Item, Prices, region_of

HOSTS = [
    comparison.Host("edge1", "edge", "t3.small", 2, 2, 16, "a"),
    comparison.Host("ops1", "ops", "c7i.large", 2, 4, 60, "a"),
    comparison.Host("data1", "data", "c7i.xlarge", 4, 8, 30, "b"),
    comparison.Host("app1", "app", "c7i.large", 2, 4, 30, "a"),
    comparison.Host("app2", "app", "c7i.large", 2, 4, 30, "b"),
]
Bill = Callable[[list[comparison.Host], comparison.Load], Iterator[Item]]
BILLS: list[Bill] = [comparison.own, comparison.managed]


@pytest.fixture(autouse=True)
def cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Hide the prices that the user has downloaded."""
    monkeypatch.setenv("FREEHOLD_CACHE", str(tmp_path / "cache"))


def shown(region: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> str:
    """Return what the command prints for HOSTS in a region."""
    monkeypatch.setattr(comparison, "hosts", lambda *_: HOSTS)
    monkeypatch.setattr(comparison, "region_of", lambda _: region)
    comparison.show("shop", comparison.Load())
    return capsys.readouterr().out


def download(region: str, names: set[str]) -> None:
    """Store a price of 7 USD for each of these items, as `freehold prices` does."""
    day = datetime.date(2026, 12, 1)
    file = Prices(region).download
    file.parent.mkdir(parents=True)
    file.write_text(yaml.safe_dump({name: {"usd": 7, "source": "x", "date": day, "downloaded": day} for name in names}))


@pytest.mark.parametrize("bill", BILLS)
def test_a_bill_has_only_what_has_a_price_and_all_of_it_counts(bill: Bill) -> None:
    """A quantity of nothing would be a line that was forgotten."""
    items = list(bill(HOSTS, comparison.Load()))
    assert {item.price for item in items} <= set(Prices().entries)
    assert all(item.quantity > 0 for item in items)


def test_a_host_costs_its_hours() -> None:
    """Two app hosts of one type are one line of two times 730 hours."""
    [app] = [item for item in comparison.own(HOSTS, comparison.Load()) if item.what.startswith("app1, app2")]
    assert (app.price, app.quantity) == ("c7i.large", 2 * 730)
    assert Prices().cost(app) == pytest.approx(2 * 730 * Prices().entries["c7i.large"]["usd"])


def test_containers_get_what_the_app_hosts_have() -> None:
    """Processors and memory, by the hour."""
    quantities = {item.price: item.quantity for item in comparison.managed(HOSTS, comparison.Load())}
    assert quantities["fargate_cpu"] == 2 * 2 * 730
    assert quantities["fargate_memory"] == 2 * 4 * 730


def test_hosts_that_run_everything_count_as_app_hosts_in_part() -> None:
    """A third of each, as they also have databases and monitoring. They need no way out of their own."""
    shared = [
        comparison.Host(f"node{n}", "edge ops data app", "c7i.large", 2, 4, 70, zone) for n, zone in enumerate("abc")
    ]
    quantities = {item.price: item.quantity for item in comparison.managed(shared, comparison.Load())}
    assert quantities["fargate_cpu"] == pytest.approx(2 * 730)
    assert "nat_gateway" not in {item.price for bill in BILLS for item in bill(shared, comparison.Load())}


def test_traffic_between_zones_and_backups_are_on_the_bill_of_the_hosts() -> None:
    """With two zones half of the responses and log lines cross, and both ends pay."""
    quantities = {
        item.price: item.quantity for item in comparison.own(HOSTS, comparison.Load(requests=500, answer_kb=1))
    }
    assert quantities["between_zones"] == pytest.approx(1314 * 1.45)
    assert quantities["s3"] == 30


def test_the_comparison_is_a_range_over_loads_with_and_without_a_waf(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    small, busy = (comparison.totals(HOSTS, comparison.Load(requests=rate), Prices()) for rate in (50, 500))
    assert busy[2] - busy[1] == pytest.approx(5 + 6 + 1314 * 0.6)
    printed = shown("us-east-1", monkeypatch, capsys)
    assert f"cost {small[1] / small[0]:.1f} to {busy[2] / busy[0]:.1f} times as much" in printed
    assert "CCX13  129" in printed


def test_the_options_of_an_inventory_on_aws_are_on_its_bill() -> None:
    """The controller, public addresses instead of gateways, snapshots, and its own sizes of disks."""
    quantities = {
        item.price: item.quantity for item in comparison.own(comparison.hosts("aws-three", Prices()), comparison.Load())
    }
    assert (quantities["t3.medium"], quantities["public_address"]) == (730, 5 * 730)
    assert (quantities["disk"], quantities["snapshot"]) == (3 * (30 + 40) + 30, 3 * 40)
    assert "nat_gateway" not in quantities


@pytest.mark.parametrize("bill", BILLS)
def test_more_load_costs_more(bill: Bill) -> None:
    """At both: what is carried out of the house is paid in any case."""
    less, more = (sum(map(Prices().cost, bill(HOSTS, comparison.Load(requests=requests)))) for requests in (1000, 2000))
    assert more > less


def test_a_million_requests_are_a_million() -> None:
    """500 a second are 1,314 million in 730 hours."""
    quantities = {
        item.price: item.quantity for item in comparison.managed(HOSTS, comparison.Load(requests=500, orders=0.1))
    }
    assert quantities["waf_requests"] == pytest.approx(1314)
    assert quantities["sqs_requests"] == pytest.approx(1314 * 0.1 * 3)


def test_a_type_without_a_price_is_refused_in_words(monkeypatch: pytest.MonkeyPatch) -> None:
    """They name the host, the variable and the way out."""
    said: dict[str, object] = dict.fromkeys(["fleet_tier", "fleet_volumes", "fleet_aws_app"], "")
    said |= {"group_names": ["app"], "zone": "a", "aws_instance_type": "u-24tb1.metal"}
    monkeypatch.setattr(fleet, "hosts", lambda _: {"app1": said})
    with pytest.raises(
        playbooks.InventoryError, match=r"aws_instance_type of app1: u-24tb1.metal has no price.*t3.small"
    ):
        comparison.hosts("any", Prices())


def test_amazons_inventory_has_a_price_before_anything_is_made_there(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without credentials; of app hosts, which are a group's, the fewest that it has."""
    for name in ("AWS_PROFILE", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"):
        monkeypatch.delenv(name, raising=False)
    found = comparison.hosts("aws", Prices())
    assert collections.Counter(host.tier for host in found) == {"edge": 2, "ops": 2, "data": 3, "app": 2}
    assert {host.tier for host in found if not host.is_behind_gateway} == {"edge"}


def test_a_bill_has_the_prices_of_its_region(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    download("eu-west-3", set(Prices().entries))
    printed = shown("eu-west-3", monkeypatch, capsys)
    assert printed.startswith("USD per month in eu-west-3,")
    assert "us-east-1" not in printed
    assert "eu-west-3.yml" in printed
    total = 7 * sum(item.quantity for item in comparison.own(HOSTS, comparison.Load()))
    assert f" {total:,.2f}\n" in printed
    assert f" {total:,.0f} " in printed  # in the comparison


def test_a_region_without_prices_is_reported_first(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    first, second, *_ = shown("eu-west-3", monkeypatch, capsys).splitlines()
    assert first.startswith("Freehold has no prices for eu-west-3")
    assert "`freehold prices --inventory shop`" in first
    assert second.startswith("USD per month in us-east-1,")


def test_each_price_of_another_region_is_named(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """At the top and in its line. HOSTS have no snapshots, so their price does not matter."""
    download("eu-west-3", set(Prices().entries) - {"disk", "snapshot"})
    lines = shown("eu-west-3", monkeypatch, capsys).splitlines()
    assert "`freehold prices --inventory shop`" in lines[0]
    assert lines[1] == "  disks"
    assert lines[2].startswith("USD per month in eu-west-3,")
    assert [line.split()[0] for line in lines if line.endswith("(price of us-east-1)")] == ["disks"]


@pytest.mark.parametrize("template", ["aws", "aws-three"])
def test_the_hosts_of_a_template_are_priced_in_its_region(template: str) -> None:
    """Without a download. Of the managed services, only the Aurora instance has no price there."""
    prices = Prices(region_of(template))
    assert prices.region == "eu-central-1"
    assert set(prices.items) - set(prices.regional) == {"aurora_r6g_large"}
