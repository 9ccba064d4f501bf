"""The table of AWS prices, and `make prices`, which updates it from the AWS price list."""

from __future__ import annotations

import csv
import datetime
import re
import urllib.request
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

import yaml

from freehold.progress import console

FILE = Path(__file__).with_name("prices.yml")
PRICE_LIST = "https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws"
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
    """The table of prices."""

    def __init__(self, file: Path = FILE) -> None:
        self.file = file

    @cached_property
    def _table(self) -> dict[str, Any]:
        table: dict[str, Any] = yaml.safe_load(self.file.read_text())
        return table

    @property
    def region(self) -> str:
        """Return the region that all prices are of."""
        return str(self._table["region"])

    @property
    def entries(self) -> dict[str, dict[str, Any]]:
        """Return each price: `usd`, `unit`, `source` (an address), `date` and, where it stands in the price list."""
        sources = self._table["sources"]
        return {name: {**entry, "source": sources[entry["source"]]} for name, entry in self._table["prices"].items()}

    @property
    def rented(self) -> dict[str, Any]:
        """Return the prices of servers at several providers."""
        return dict(self._table["rented"])

    def cost(self, item: Item) -> float:
        """Return the USD of an item."""
        return float(self.entries[item.price]["usd"]) * item.quantity


def refresh(base: str = PRICE_LIST, file: Path = FILE) -> bool:
    """Read all prices from Amazon's price list, and write them down; return whether all were found.

    `base` is where the list is: BASE/OFFER/current/REGION/index.csv, as Amazon documents its bulk files.
    """
    prices = Prices(file)
    wanted = prices.entries
    text = file.read_text()
    whole = True
    for offer in sorted({entry["offer"] for entry in wanted.values()}):
        address = f"{base}/{offer}/current/{prices.region}/index.csv"
        asked = {name: entry for name, entry in wanted.items() if entry["offer"] == offer}
        try:
            with urllib.request.urlopen(address, timeout=60) as answer:  # noqa: S310  (an address of ours)
                published, found = read_offer((line.decode() for line in answer), asked)
        except (OSError, ValueError) as error:
            _say(f"{address}: {error}. Keeping the old prices of {', '.join(sorted(asked))}.")
            whole = False
            continue
        for name in sorted(asked):
            if len(found[name]) != 1:
                whole = False
                listed = " and ".join(f"{usd:g}" for usd in found[name])
                problem = f"has different prices, {listed}" if listed else "has no price"
                _say(f"{name}: {address} {problem}. Keeping the one of {wanted[name]['date']}.")
                continue
            [usd] = found[name]
            if usd != wanted[name]["usd"]:
                _say(f"{name}: {wanted[name]['usd']:g} -> {usd:g}")
            text = _replaced(text, name, usd, published)
    file.write_text(text)
    return whole


def read_offer(lines: Iterable[str], wanted: dict[str, dict[str, Any]]) -> tuple[str, dict[str, list[float]]]:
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
    day = datetime.datetime.fromisoformat(about["Publication Date"]).date().isoformat()
    return day, {
        name: sorted({usd for sku in skus.values() for start, usd in sku if start == min(sku)[0]})
        for name, skus in steps.items()
    }


def _is_for(line: dict[str, str], item: dict[str, Any]) -> bool:
    """Return whether a line of the price list has the usage type of an item, and its operation if it names one."""
    usage_types = item["usage_type"] if isinstance(item["usage_type"], list) else [item["usage_type"]]
    return PREFIX.sub("", line["usageType"]) in usage_types and item.get("operation") in {None, line.get("operation")}


def _replaced(text: str, name: str, usd: float, date: str) -> str:
    """Return the table with another price, its date, and the list as its source; comments and order stay."""
    price = f"{usd:.10f}".rstrip("0").rstrip(".")
    entry = re.compile(
        rf"(^  {re.escape(name)}:\s*\{{usd: )[0-9.]+(,.*?source: )\w+(, date: )[0-9-]+", re.MULTILINE | re.DOTALL
    )
    return entry.sub(lambda match: f"{match[1]}{price}{match[2]}list{match[3]}{date}", text, count=1)


def _say(text: str) -> None:
    console.print(text, markup=False, highlight=False, soft_wrap=True)
