"""The filters for the ports, units and groups of the platform, which freehold/model/components.py states."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from freehold.model import components as model


def with_ports(changed: Mapping[str, Any]) -> dict[str, Any]:
    """Return a value for `topology_ports`: the changed ports, and the defaults of all others."""
    return {**model.PORTS, **changed}


def firewall_rows(ports: Mapping[str, Any], ansible_port: int, logs: str) -> list[model.Row]:
    """Return the platform's rows of the access matrix."""
    return model.access(model.ports_in_use(ports), ansible_port, logs)


def with_logs_group(row: object, logs: str) -> object:
    """Return a row of the access matrix with the inventory's name for `loki`, which copied rows may still have."""
    return {**row, "to": logs} if isinstance(row, Mapping) and row.get("to") == model.OLD_LOGS else row


def components(ports: Mapping[str, Any], logs: str) -> dict[str, Any]:
    """Return `topology_components`."""
    used, known = model.ports_in_use(ports), model.COMPONENTS

    def groups(*chosen: model.Component) -> list[str]:
        return sorted({logs if group == model.LOGS else group for component in chosen for group in component.groups})

    return {
        "optional_access": model.optional_access(used),
        "endpoints": model.endpoints(used),
        "certificate_ports": model.certificate_ports(used),
        "stop_order": model.stop_order(),
        "groups": {name: groups(component) for name, component in known.items()},
        "optional_groups": groups(*(one for one in known.values() if one.is_optional)),
        "x86_groups": groups(*(one for one in known.values() if one.needs_x86)),
    }


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {one.__name__: one for one in (with_ports, firewall_rows, with_logs_group, components, model.logs_group)}
