"""Domains and protocols of the edge (docs/reference/edge.md). The role's own scenario tests public certificates."""

import json
import re
from http import HTTPStatus

import httpx
import pytest

from tests import ROOT
from tests.support.site import Site

pytestmark = [pytest.mark.slow("three minutes", "edge"), pytest.mark.usefixtures("variables")]

AUTHORITY = "/etc/freehold/pki/ca.crt"


def visitor(site: Site) -> str:
    """Return a host that reaches the virtual IP through its firewall."""
    return min(set(site.groups["edge"]) - {site.vip_holder()})


def test_a_domain_is_redirected_with_path_and_query(client: httpx.Client) -> None:
    answers = [client.get("/a%20b?c=d", headers={"Host": host}) for host in ("www.Example.com:443", "old.example.org")]
    assert {answer.status_code for answer in answers} == {HTTPStatus.PERMANENT_REDIRECT}
    targets = [answer.headers["location"] for answer in answers]
    assert targets == ["https://example.com/a%20b?c=d", "https://example.com/old/a%20b?c=d"]
    assert answers[0].headers["strict-transport-security"] == "max-age=31536000; includeSubDomains"


def test_http3_is_offered_and_has_the_same_rules(site: Site, client: httpx.Client) -> None:
    assert client.get("/echo/").headers["alt-svc"].startswith('h3=":443"')
    curl = f"curl --silent --http3-only --cacert {AUTHORITY} -o /dev/null -w '%{{http_version}} %{{http_code}}'"
    host = visitor(site)
    assert site.ask(host, f"{curl} {site.url}/echo/") == "3 200"
    assert site.ask(host, f"{curl} {site.url}/echo/ --data 'q=../../../etc/passwd'") == "3 403"


def test_the_manual_explains_all_that_testssl_finds_of_medium_severity(site: Site) -> None:
    host = visitor(site)
    site.ask(host, "sudo apt-get update && sudo apt-get install --yes --no-install-recommends testssl.sh", seconds=300)
    scan = f"testssl --quiet --nodns none --add-ca {AUTHORITY} --overwrite --jsonfile /tmp/tls.json {site.url}/echo/"
    found = json.loads(site.ask(host, f"{scan} > /dev/null; cat /tmp/tls.json", seconds=1200))
    assert {one["id"] for one in found} >= {"TLS1_3", "HSTS_time", "heartbleed", "scanTime"}
    serious = {one["id"] for one in found if one["severity"] in {"MEDIUM", "HIGH", "CRITICAL", "FATAL"}}
    table = (ROOT / "docs/reference/edge.md").read_text("utf-8").partition("| finding | why |")[2].partition("\n\n")[0]
    assert serious == set(re.findall(r"^\| `(\w+)`", table, re.MULTILINE))
