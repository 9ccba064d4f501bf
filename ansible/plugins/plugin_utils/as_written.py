"""Settings as their author wrote them. YAML reads `0644` as 420, `1.10` as 1.1, and `yes` as True."""

from collections.abc import Mapping
from functools import cache
from itertools import pairwise
from pathlib import Path
from typing import Any

import yaml

from freehold.ansible_compat.internals import origin_of


def as_written(settings: Mapping[str, object]) -> dict[str, str]:
    """Return the values as texts. One that was computed, or is in a vault, is converted as Ansible does it."""
    return {name: value if isinstance(value, str) else _text(name, value) for name, value in settings.items()}


def _text(name: str, value: object) -> str:
    # Ansible notes the place of each number, but not that of true, false or null. These follow their key.
    for origin, index in ((origin_of(value), 0), (origin_of(name), 1)):
        if origin and origin.path and (events := _events(origin.path).get((origin.line_num, origin.col_num))):
            event = events[index]
            if isinstance(event, yaml.ScalarEvent) and not event.style and yaml.safe_load(event.value) == value:
                return str(event.value)
    return str(value)


@cache
def _events(path: str) -> dict[tuple[int, int], tuple[object, object]]:
    """Return each scalar of a YAML file and what follows it, by line and column."""
    try:
        return {
            (event.start_mark.line + 1, event.start_mark.column + 1): (event, following)
            for event, following in pairwise(yaml.parse(Path(path).read_bytes(), yaml.SafeLoader))
            if isinstance(event, yaml.ScalarEvent) and event.start_mark
        }
    except OSError, yaml.YAMLError:  # an inventory can also be an INI file or a program
        return {}


def settings_as_written(service: Mapping[str, Any]) -> dict[str, Any]:
    """Return a service whose settings are texts."""
    return {**service, "settings": as_written(service["settings"])}
