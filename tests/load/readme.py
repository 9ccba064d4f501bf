"""Writes the result of `make bench` into the README. docs/reference/measurements.md must then follow."""

import re
import textwrap

from tests import ROOT
from tests.load import chart, report
from tests.load.meter import Json

README = ROOT / "README.md"
PICTURE = "docs/bench.svg"
PLACE = re.compile(r"(<!-- bench: [^\n]* -->\n).*?(?=<!-- end of bench -->)", re.DOTALL)
WIDTH = 120


def published(page: str, result: Json) -> str:
    """Return the README with the chart and the main results."""
    points = (textwrap.fill(f"- {text}", WIDTH, subsequent_indent="  ") for text in report.statements(result))
    lines = [f"![{chart.TITLE}]({PICTURE})", "", *points, "", textwrap.fill(report.origin(result), WIDTH), ""]
    text, places = PLACE.subn(lambda place: place[1] + "\n".join(lines), page)
    assert places == 1, "The README has no place for the result."
    return text


def publish(result: Json) -> None:
    """Write the chart and the README."""
    README.write_text(published(README.read_text(encoding="utf-8"), result), encoding="utf-8")
    (ROOT / PICTURE).write_text(chart.draw(result), encoding="utf-8")
