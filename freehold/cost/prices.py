"""The table of AWS prices by region, and `prices`, which downloads those of one region from the AWS price list.

Downloads are in the cache folder, because an installed package cannot write to its own files.
"""

import csv
import datetime
import http.client
import re
import urllib.request
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

import yaml

from freehold import files, paths
from freehold.connect.playbooks import InventoryError
from freehold.cost import fleet
from freehold.errors import UserError
from freehold.terminal.progress import console

FILE = Path(__file__).with_name("prices.yml")
PRICE_LIST = "https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws"
# For inventories without a region, and for items without a price in theirs.
DEFAULT_REGION = "us-east-1"
REGION = re.compile(r"[a-z]+(-[a-z]+)+-[0-9]+")
MILLION = 1e6
# The region in a usage type: EUC1-, EU- for Ireland, often none for us-east-1. Without a digit, TS- is another product.
PREFIX = re.compile(r"^(?:[A-Z]{2,4}[0-9]+|EU)-")
COLUMNS = ("SKU", "TermType", "PricePerUnit", "usageType")


@dataclass(frozen=True)
class Item:
    """A line of a bill: so many units of what a price is for."""

    what: str
    price: str
    quantity: float


class Prices:
    """The prices for a region."""

    def __init__(self, region: str = DEFAULT_REGION) -> None:
        self.region = region
        self.download = paths.cache_folder() / "prices" / f"{region}.yml"
        self._table: dict[str, Any] = yaml.safe_load(FILE.read_text())
        # The `unit` of each item, and what identifies it in the price list.
        self.items: dict[str, dict[str, Any]] = self._table["items"]
        # The prices of servers at several providers.
        self.rented: dict[str, Any] = self._table["rented"]

    @cached_property
    def downloaded(self) -> dict[str, dict[str, Any]]:
        """Return the prices that `freehold prices` has stored for the region."""
        try:
            return {
                name: {"usd": float(price["usd"]), "source": price["source"]}
                | {key: datetime.date.fromisoformat(str(price[key])) for key in ("date", "downloaded")}
                for name, price in yaml.safe_load(self.download.read_text()).items()
            }
        except FileNotFoundError:
            return {}
        except yaml.YAMLError, AttributeError, KeyError, TypeError, ValueError:
            raise UserError(f"{self.download} is damaged. Delete it, then run the command again.") from None

    @cached_property
    def regional(self) -> dict[str, dict[str, Any]]:
        """Return the prices of the region itself. A download counts unless prices.yml has a later price."""
        table = self._table["regions"].get(self.region, {"prices": {}})
        found = {
            name: {**price, "source": table["sources"][price["source"]], "file": FILE}
            for name, price in table["prices"].items()
        }
        for name, price in self.downloaded.items():
            if name not in found or price["downloaded"] >= found[name]["date"]:
                found[name] = {**price, "file": self.download}
        return {
            name: {**item, **found[name], "region": self.region} for name, item in self.items.items() if name in found
        }

    @cached_property
    def entries(self) -> dict[str, dict[str, Any]]:
        """Return each item that has a price, with `usd`, `source` (an address), `date`, `file` and `region`.

        `region` is the default one if this region has no price for the item. A bill must show that.
        """
        return self.regional if self.region == DEFAULT_REGION else Prices().regional | self.regional

    def cost(self, item: Item) -> float:
        """Return the USD of an item."""
        return float(self.entries[item.price]["usd"]) * item.quantity


def region_of(inventory: str) -> str:
    """Return the `fleet_aws_region` of an inventory, or the default region if it has none."""
    hosts = fleet.hosts(inventory)
    regions = sorted({str(host["fleet_aws_region"]) for host in hosts.values() if host["fleet_aws_region"]})
    if len(regions) > 1:
        raise InventoryError(f"fleet_aws_region must be the same for all hosts (it is {' and '.join(regions)}).")
    if regions and not REGION.fullmatch(regions[0]):
        raise InventoryError(f"fleet_aws_region must be an AWS region such as eu-central-1 (it is '{regions[0]}').")
    return regions[0] if regions else DEFAULT_REGION


def refresh(region: str) -> bool:
    """Download the prices of a region from the AWS price list, and store them; return whether all were found."""
    prices = Prices(region)
    old, new = prices.regional, {}
    today = datetime.datetime.now(datetime.UTC).date()
    for offer in sorted({item["offer"] for item in prices.items.values()}):
        address = f"{PRICE_LIST}/{offer}/current/{region}/index.csv"
        wanted = {name: item for name, item in prices.items.items() if item["offer"] == offer}
        console.print(f"Reading {address}")
        try:
            published, found = _download(address, wanted)
        except (OSError, ValueError, csv.Error, http.client.HTTPException) as error:
            console.print(f"  {error}. Not updated: {', '.join(wanted)}.")
            continue
        for name, listed in found.items():
            if len(listed) != 1:
                different = " and ".join(f"{usd:g}" for usd in listed)
                problem = f"different prices, {different}" if listed else "no price"
                console.print(f"  {name}: the list has {problem}. Not updated.")
                continue
            if name in old and listed[0] != old[name]["usd"]:
                console.print(f"  {name}: {old[name]['usd']:g} -> {listed[0]:g}")
            new[name] = {"usd": listed[0], "source": address, "date": published, "downloaded": today}
    if new:
        _store(prices.download, prices.downloaded | new)
    console.print(
        f"Updated {len(new)} of {len(prices.items)} prices for {region}" + (f" in {prices.download}." if new else ".")
    )
    return len(new) == len(prices.items)


def _download(address: str, wanted: dict[str, dict[str, Any]]) -> tuple[datetime.date, dict[str, list[float]]]:
    """Return what `read_offer` finds at an address."""
    with urllib.request.urlopen(address, timeout=60) as answer:  # noqa: S310  (an address of ours)
        found = read_offer((line.decode() for line in answer), wanted)
        # Reading by lines raises no error if the connection ends early.
        if answer.length:
            raise ConnectionError("the download was interrupted")
    return found


def _store(file: Path, prices: dict[str, dict[str, Any]]) -> None:
    """Replace a file of prices in one step."""
    # Equal dates would become YAML aliases, which are hard to read, if they were dumped together.
    text = "".join(yaml.safe_dump({name: price}, sort_keys=False) for name, price in prices.items())
    try:
        files.replace(file, text)
    except OSError as error:
        raise UserError(f"Cannot write {file}: {error.strerror}. Set FREEHOLD_CACHE to another folder.") from None


def read_offer(lines: Iterable[str], wanted: dict[str, dict[str, Any]]) -> tuple[datetime.date, dict[str, list[float]]]:
    """Return the day on which the price list of an offer was published, and the different prices of each wanted item.

    The lines are CSV: first some with one name and one value each, then a header, then one line for each price. If a
    price falls with the quantity, the first step that is not free counts. Prices have the unit of the file, except
    those for single items, such as requests, which are converted to a price for a million.
    """
    rows = filter(None, csv.reader(lines))
    about, header = {}, []
    for row in rows:
        if row[0] == "SKU":
            header = row
            break
        about[row[0]] = row[-1]
    if missing := [name for name in (*COLUMNS, "Publication Date") if name not in (*header, *about)]:
        raise ValueError(f"not a price list: it has no {missing[0]}")
    # By item and SKU, the start and the price of each step.
    steps: dict[str, dict[str, list[tuple[float, float]]]] = {name: {} for name in wanted}
    for row in rows:
        if len(row) != len(header):
            raise ValueError(f"not a price list: a line has {len(row)} columns instead of {len(header)}")
        line = dict(zip(header, row, strict=True))
        # Outposts have prices of their own under the same usage types.
        if line["TermType"] != "OnDemand" or line.get("Location Type", "") not in {"", "AWS Region"}:
            continue
        for name, item in wanted.items():
            if _is_for(line, item) and (usd := float(line["PricePerUnit"])):
                usd = round(usd * (MILLION if item["unit"] == "million" else 1), 10)
                steps[name].setdefault(line["SKU"], []).append((float(line.get("StartingRange") or 0), usd))
    day = datetime.datetime.fromisoformat(about["Publication Date"]).date()
    return day, {
        name: sorted({usd for sku in skus.values() for start, usd in sku if start == min(sku)[0]})
        for name, skus in steps.items()
    }


def _is_for(line: dict[str, str], item: dict[str, Any]) -> bool:
    """Return whether a line of the price list has the usage type of an item, and its operation if it names one."""
    usage_types = item["usage_type"] if isinstance(item["usage_type"], list) else [item["usage_type"]]
    return PREFIX.sub("", line["usageType"]) in usage_types and item.get("operation") in {None, line.get("operation")}
