"""The generated files: the JSON of the dashboards, the rules of the service levels, and their table in the manual."""

import json
from collections.abc import Callable
from pathlib import Path

from grafana_foundation_sdk.cog.encoder import JSONEncoder
from grafana_foundation_sdk.models.dashboard import Dashboard

from dashboards import slo
from dashboards.sheets import (
    autoscaling,
    capacity,
    edge,
    etcd,
    hosts,
    logs,
    monitoring,
    orders,
    overview,
    pgbouncer,
    postgresql,
    rabbitmq,
    replicas,
    service,
    tests,
    valkey,
)
from dashboards.sheets import slo as slo_sheet

ROOT = Path(__file__).resolve().parent.parent
BUILT = ROOT / "dashboards" / "build"
# Dashboards that app/platform.yml installs.
OF_SAMPLE = ("orders", "slo", "tests")
RULES = ROOT / "app" / "alerts" / "slo.yml"
PAGE = ROOT / "app" / "docs" / "platform.md"
BEGIN, END = "<!-- objectives: made by `freehold dashboards` -->\n", "<!-- end of objectives -->\n"

SHEETS: tuple[Callable[[], Dashboard], ...] = (
    overview.dashboard,
    slo_sheet.dashboard,
    edge.dashboard,
    service.dashboard,
    replicas.dashboard,
    autoscaling.dashboard,
    orders.dashboard,
    postgresql.dashboard,
    pgbouncer.dashboard,
    valkey.dashboard,
    rabbitmq.dashboard,
    etcd.dashboard,
    hosts.dashboard,
    capacity.dashboard,
    monitoring.dashboard,
    logs.dashboard,
    tests.dashboard,
)


def sheets() -> dict[str, Dashboard]:
    """Return all dashboards by their file name without extension."""
    return {str(made.uid).removeprefix("freehold-"): made for made in (make() for make in SHEETS)}


def text(made: Dashboard) -> str:
    """Return the JSON of a dashboard, as Grafana reads it."""
    board = json.loads(json.dumps(made, cls=JSONEncoder))
    for link in board["links"]:
        # The SDK can only place links into a menu. Without this field, Grafana shows them above the panels.
        del link["placement"]
    return json.dumps(board, indent=1, sort_keys=True, ensure_ascii=False) + "\n"


def wanted() -> dict[Path, str]:
    """Return the path and the content of each generated file.

    Raises:
        ValueError: the page has no place for the table.
    """
    levels = slo.load()
    files = {
        BUILT / ("sample" if name in OF_SAMPLE else "") / f"{name}.json": text(made) for name, made in sheets().items()
    }
    page = PAGE.read_text(encoding="utf-8")
    if BEGIN not in page or END not in page:
        raise ValueError(
            f"{PAGE.name} must have the lines {BEGIN.strip()!r} and {END.strip()!r}, for the table of objectives"
        )
    before, _, rest = page.partition(BEGIN)
    return {
        **files,
        RULES: slo.rules(levels),
        PAGE: before + BEGIN + slo.table(levels) + END + rest.partition(END)[2],
    }


def outdated() -> dict[Path, str | None]:
    """Return the outdated files with the content that they should have, or None for files to delete."""
    files = wanted()
    gone: dict[Path, str | None] = {path: None for path in BUILT.rglob("*.*") if path not in files}
    return gone | {path: said for path, said in files.items() if not path.exists() or path.read_text() != said}


def write() -> list[Path]:
    """Update the outdated files and return their paths."""
    changed = outdated()
    for path, said in changed.items():
        if said is None:
            path.unlink()
        else:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(said, encoding="utf-8")
    return list(changed)
