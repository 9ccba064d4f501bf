"""Which names the edge orders a certificate for, and what a plan says about the others."""

import pytest

from freehold.model.public_names import VARIABLES, acme_names, missing_certificate

URLS = ["https://shop.example.com"] * 2
HOSTS = ["App.example.org", "*.example.com", "one.example.com", "shop.example.com", "app.localhost"]


@pytest.mark.parametrize(
    ("acme", "routes", "dns", "names"),
    [
        (True, False, "", ["shop.example.com", "app.example.org", "one.example.com", "app.localhost"]),
        ("yes", True, "", ["shop.example.com", "app.example.org", "one.example.com"]),
        ("false", True, "", ["app.example.org", "one.example.com"]),
        (True, True, "cf", ["app.example.org", "*.example.com"]),
    ],
)
def test_an_order_has_only_names_that_can_be_proved(acme: object, routes: object, dns: str, names: list[str]) -> None:
    assert acme_names(HOSTS, URLS, acme=acme, routes=routes, dns=dns) == names


@pytest.mark.parametrize(
    ("host", "variables", "says"),
    [
        ("App.example.org", {"haproxy_acme_routes": True}, ""),
        ("app.example.org", {"topology_is_public": True, "haproxy_acme_routes": ""}, ""),
        ("app.example.org", {"topology_is_public": True, "haproxy_acme_routes": False}, "haproxy_acme_routes: true"),
        ("app.example.org", {"haproxy_acme": "true"}, ""),
        ("app.example.org", {"haproxy_acme": "false"}, "add `haproxy_acme_routes: true`"),
        ("shop.example.com", {"haproxy_acme_routes": True}, "add `haproxy_acme: true`"),
        ("*.example.org", {"haproxy_acme_routes": True}, "a wildcard needs DNS validation"),
        ("*.example.org", {"haproxy_acme_routes": True, "haproxy_acme_dns": "cf"}, ""),
        ("app.example.org", {"haproxy_acme": True, "haproxy_acme_names": ["example.org"]}, "`haproxy_acme_names`"),
        ("app.example.org", {"haproxy_acme": True, "haproxy_acme_names": ["*.example.org"]}, ""),
        ("app.localhost", {"haproxy_acme_routes": True}, "no name of the public DNS"),
        ("app.example.org", {"haproxy_certificate": "/site.pem"}, "your own certificate"),
    ],
)
def test_a_name_without_a_certificate_gets_the_missing_line(host: str, variables: dict[str, object], says: str) -> None:
    message = missing_certificate(host, dict.fromkeys(VARIABLES, "") | {"topology_url": URLS[0]} | variables)
    assert (says in message, bool(message)) == (True, bool(says)), message
