"""What follows from `external`, without a host.

tests/system/services/test_external.py uses it with real servers.
"""

from typing import Any
from urllib.parse import parse_qs, unquote, urlsplit

import pytest
from ansible_collections.freehold.platform.plugins.filter.needs import all_needs

from tests.unit.plugins.test_needs import URL, given, service

SECRET = "p@ss: /#%é"  # noqa: S105
RDS = {"host": "db.example.com", "database": "shop", "user": "app", "password": SECRET}
MAIL = {"host": "mail.example.com", "sender": "Shop <shop@example.com>"}
S3 = {"url": "https://s3.example.com/", "bucket": "b", "access_key": "a", "secret_key": SECRET}


def needs(kind: str, entry: object) -> dict[str, Any]:
    """Return what the roles get for a service that uses one entry."""
    return all_needs([{"name": "shop", "needs": {kind: {"from": "it"}}}], URL, {"it": entry})


@pytest.mark.parametrize(
    ("kind", "entry", "way"),
    [
        ("postgres", RDS, (5432, [], True)),
        ("postgres", RDS | {"networks": ["10.0.3.9/24", "10.0.3.1"], "port": "6432"}, (6432, ["10.0.3.0/24"], False)),
        (
            "postgres",
            RDS | {"host": "10.0.0.5", "read_host": "10.0.0.7"},
            (5432, ["10.0.0.5/32", "10.0.0.7/32"], False),
        ),
        ("bucket", S3, (443, [], True)),
        ("bucket", S3 | {"url": "HTTP://10.0.0.5"}, (80, ["10.0.0.5/32"], False)),
        ("mail", MAIL | {"port": 465, "user": None}, (465, [], True)),
    ],
)
def test_the_firewall_opens_one_port_and_nothing_is_created(kind: str, entry: object, way: tuple[object, ...]) -> None:
    found = needs(kind, entry)
    assert [(one["port"], one["networks"], one["internet"]) for one in found["external"]] == [way]
    assert found | {"external": []} == all_needs([], URL)


@pytest.mark.parametrize(
    ("kind", "entry", "says"),
    [
        ("postgres", None, "`needs.postgres` of shop uses `external.it`, which is missing"),
        ("postgres", RDS | {"host": "db.example.com:5432"}, "`external.it.host` must be a name or an IPv4 address"),
        ("postgres", RDS | {"password": f"{SECRET}\nOTHER=1"}, "`external.it.password` must be one line"),
        ("postgres", RDS | {"port": 65536}, "`external.it.port` must be a number from 1 to 65535"),
        ("postgres", RDS | {"owner": "admin"}, "`external.it` lacks owner_password"),
        ("postgres", RDS | {"networks": "10.0.0.0/8"}, "`external.it.networks` must be a list of IPv4 networks"),
        ("postgres", RDS | {"networks": ["10.0.0.0/8 } accept"]}, "`external.it.networks` must be a list"),
        ("postgres", RDS | {"networks": ""}, "`external.it.networks` must be a list"),
        ("bucket", S3 | {"url": "https://s3.example.com:65536"}, "`external.it.url` must be an address"),
        ("postgres", RDS | {"ca": "files/rds.pem"}, "`external.it.ca` must be the text of a certificate"),
        ("bucket", S3 | {"url": "s3.example.com"}, "`external.it.url` must be an address such as https://"),
        ("mail", MAIL | {"pass": SECRET}, "(it has pass)"),
    ],
)
def test_a_wrong_entry_is_named_without_its_secrets_and_opens_nothing(kind: str, entry: object, says: str) -> None:
    found = needs(kind, entry)
    (problem,) = found["problems"]
    assert says in problem
    assert SECRET not in problem
    assert found["external"] == []


def test_an_inventory_can_have_a_variable_of_that_name_for_its_own_use() -> None:
    assert all_needs([service(needs={"postgres": {}})], URL, external=True)["problems"] == []


def test_only_migrations_log_in_as_the_owner_and_the_certificate_is_verified() -> None:
    shop = service(needs={"postgres": {"from": "rds"}})
    found = given(shop, rds=RDS | {"owner": "admin", "owner_password": "other", "read_host": "read.example.com"})[
        "shop"
    ]
    replica, one_off = (urlsplit(found[kind]["variables"]["DATABASE_URL"]) for kind in ("replica", "one_off"))
    assert (replica.username, unquote(str(replica.password)), one_off.username) == ("app", SECRET, "admin")
    assert parse_qs(replica.query) == {"sslmode": ["verify-full"], "sslrootcert": [found["bundle"]]}
    assert urlsplit(found["replica"]["variables"]["DATABASE_READ_URL"]).hostname == "read.example.com"
    assert shop["egress"] == ["names"]


def test_a_bucket_and_a_relay_have_the_usual_variables() -> None:
    found = given(service(needs={"bucket": {"from": "s3"}, "mail": None}), s3=S3, mail=MAIL | {"port": 465})
    variables = found["shop"]["replica"]["variables"]
    assert (variables["AWS_ENDPOINT_URL"], variables["AWS_SECRET_ACCESS_KEY"]) == ("https://s3.example.com", SECRET)
    assert (variables["SMTP_URL"], variables["SMTP_FROM"]) == ("smtps://mail.example.com:465", MAIL["sender"])
