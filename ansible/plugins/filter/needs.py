"""The filters for `needs` of services. freehold/model has their logic (docs/contributing.md#add-a-kind-of-need)."""

from collections.abc import Iterable, Mapping
from typing import Any

from freehold.model import credentials, passwords, resources, trusted
from freehold.model.need import Platform
from freehold.model.needs import bucket, login, postgres, valkey
from freehold.model.services import OF_RESOURCES, as_consumer, read_service, read_services
from freehold.state.secret_versions import current

Entry = Mapping[str, Any]


def all_needs(entries: Iterable[object], url: str, external: object = None) -> dict[str, Any]:
    """Return `topology_needs`."""
    services, problems = read_services(entries)
    messages = [one.message for one in problems if one.is_about(*OF_RESOURCES)]
    return resources.resources(list(map(as_consumer, services)), messages, url, external)


def external_needs(entries: Iterable[object], external: object) -> dict[str, list[Any]]:
    """Return the `problems` of the entries of `external` that services use, and the `ways` to them."""
    return resources.external_ways(list(map(as_consumer, read_services(entries)[0])), external)


def needs_given(
    entries: Iterable[Entry], inventory: Mapping[str, Any], stored: Mapping[str, Any] | None = None
) -> dict[str, dict[str, Any]]:
    """Return what the containers of each service with needs get.

    `inventory` has the fields of `Platform`, and `stored` is the variable `service_secrets`.
    """
    return {
        service.name: credentials.credentials(
            as_consumer(service, entry["gateway"]),
            service.settings,
            {"secrets": service.secrets, "pre_deploy_secrets": service.pre_deploy_secrets},
            Platform(**inventory),
            current(stored or {}, service.name),
        )
        for entry in entries
        if entry["needs"] and (service := read_service(entry, []))
    }


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        filters = (
            *(all_needs, external_needs, needs_given),
            *(resources.needs_clashes, resources.has_passwords, resources.unused_data),
            *(passwords.needs_password, passwords.needs_users),
            *(trusted.trusted_stores, trusted.trusted_ports, trusted.trusted_passwords, trusted.trusted_logins),
            postgres.member_databases,
            *(valkey.own_valkeys, login.needs_clients, bucket.bucket_keys, bucket.bucket_quotas),
        )
        return {one.__name__: one for one in filters}
