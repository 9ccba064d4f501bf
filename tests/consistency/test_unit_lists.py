"""Preflight, updates and `freehold status` know every server that the roles install."""

from __future__ import annotations

import re
from fnmatch import fnmatch
from typing import Any

import pytest
import yaml
from jinja2 import Environment

from freehold import paths
from freehold.operations.monitoring import probe

UNIT_FILE = re.compile(r"""src'?: '?([\w.-]+)'?,\s+'?dest'?: '?/etc/systemd/system/([\w@-]+\.service)(\.d/)?""")
# They listen on no port, and must keep working while an update stops the others.
UNTOUCHED = {"claim-address.service", "elastic-ip.service", "freehold-wal@.service"}
# Roles adjust them, but they are no part of the platform.
DEBIAN = {"apt-daily-upgrade.service"}
# They listen on no port, and follow a unit that is listed.
FOLLOWERS = {"announce-address.service", "waf-audit.service"}
# `freehold status` shows these only after they have failed.
AUXILIARY = ("*-answers.service", "*-exporter.service", "host-figures.service")


def installed() -> list[str]:
    """Return the services that roles write or adjust, and that keep running."""
    found = {"openbao.service"}  # its path is a variable
    for file in (*paths.ROLES.glob("*/vars/main.yml"), *paths.ROLES.glob("*/tasks/*.yml")):
        for template, unit, is_drop_in in UNIT_FILE.findall(file.read_text(encoding="utf-8")):
            text = (file.parents[1] / "templates" / template).read_text(encoding="utf-8")
            if is_drop_in or "Type=oneshot" not in text:
                found.add(unit)
    return sorted(found - UNTOUCHED - FOLLOWERS - DEBIAN)


def variables(file: str) -> dict[str, Any]:
    """Return the variables of a playbook's plays, with those of their files."""
    found: dict[str, Any] = {}
    for play in yaml.safe_load((paths.HOME / "ansible" / file).read_text(encoding="utf-8")):
        for name in play.get("vars_files", []):
            found |= yaml.safe_load((paths.HOME / "ansible" / name).read_text(encoding="utf-8"))
        found |= play.get("vars", {})
    return found


def test_the_search_finds_units_of_every_form() -> None:
    assert {"edge-dns.service", "grafana.service", "patroni.service", "valkey-own@.service"} <= set(installed())


def test_preflight_takes_no_server_of_the_platform_for_a_stranger() -> None:
    """Otherwise a second `freehold up` stops at a port that the platform itself uses."""
    given = variables("preflight.yml")
    jinja = Environment()  # noqa: S701
    jinja.filters["flatten"] = lambda lists: [one for inner in lists for one in inner]
    own = re.compile(jinja.from_string(given["__preflight_own_units"]).render(given))
    assert [unit for unit in installed() if not own.match(unit.replace("@", "@one"))] == []
    assert [unit for unit in ("nginx.service", "pdns.service", "postgresql@17-main.service") if own.match(unit)] == []


def test_an_update_stops_every_server() -> None:
    patterns = [pattern for stage in variables("update.yml")["__base_platform_units"] for pattern in stage]
    assert [unit for unit in installed() if not any(fnmatch(unit, pattern) for pattern in patterns)] == []


@pytest.mark.parametrize("unit", installed())
def test_status_shows_every_server(unit: str) -> None:
    patterns = [*probe.PARTS.values(), *(f"{name}.service" for name in (*probe.SERVICES, *probe.SCALING)), *AUXILIARY]
    assert any(fnmatch(unit, pattern) for pattern in patterns)
