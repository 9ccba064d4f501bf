"""A service uses a database, a bucket and a mail relay that `external` names (docs/reference/services.md)."""

import json
from collections.abc import Iterator

import pytest

from tests.support import buckets
from tests.support.certificates import certify
from tests.support.needs import converge, inside, variables_file
from tests.support.site import HostError, Site
from tests.system.platform import mail_relay
from tests.system.platform.mail_relay import PASSWORD, USER, Mails

pytestmark = pytest.mark.slow("three minutes", "needs")

NAME, OTHER = "outside", "orders-api"


@pytest.fixture(scope="module")
def mails(site: Site, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mails]:
    """Run a relay on this machine, and add the service. The lab's own servers, by their addresses, play RDS and S3."""
    address = f"{site.lab.prefix}.1"
    pem = certify(tmp_path_factory.mktemp("relay"), "relay", address)
    keys = buckets.access(buckets.PUBLIC)
    service = {
        "name": NAME,
        "number": 77,
        "image": "{{ topology_service_images.orders }}",
        "memory_mb": 64,
        "command": ["sleep", "infinity"],
        "drain_seconds": 1,
        "needs": {"postgres": {"from": "rds"}, "bucket": {"from": "s3"}, "mail": {}},
    }
    certificate = "-----BEGIN CERTIFICATE-----" + pem.read_text(encoding="ascii").partition("CERTIFICATE-----")[2]
    login = {"user": "orders", "password": "{{ orders_database_password }}"}
    external = {
        "rds": {"host": site.addresses[site.primary()], "port": 6432, "database": "orders", **login},
        "s3": {
            "url": site.url,
            "bucket": buckets.PUBLIC,
            "access_key": keys["AWS_ACCESS_KEY_ID"],
            "secret_key": keys["AWS_SECRET_ACCESS_KEY"],
        },
    }
    with mail_relay.running(address, pem) as found:
        relay = {"host": address, "port": found.port, "ca": certificate}
        external["mail"] = relay | {"sender": USER, "user": USER, "password": PASSWORD}
        added = {"services": "{{ topology_order_services + [outside] }}", "outside": service, "external": external}
        variables_file(site).write_text(json.dumps(added), encoding="utf-8")
        try:
            converge()
            yield found
        finally:
            variables_file(site).unlink()


def test_a_mail_reaches_the_relay_and_no_other_service_does(site: Site, mails: Mails) -> None:
    program = """
import base64, smtplib, ssl
from urllib.parse import unquote, urlsplit
url = urlsplit(os.environ["SMTP_URL"])
assert unquote(url.password) == os.environ["SMTP_PASSWORD"] == open("/run/secrets/SMTP_PASSWORD").read()
with smtplib.SMTP(os.environ["SMTP_HOST"], int(os.environ["SMTP_PORT"]), timeout=10) as relay:
    relay.starttls(context=ssl.create_default_context())
    relay.ehlo()
    login = "\\0{SMTP_USER}\\0{SMTP_PASSWORD}".format(**os.environ).encode()
    relay.docmd("AUTH", "PLAIN " + base64.b64encode(login).decode())
    relay.sendmail(os.environ["SMTP_FROM"], "ada@example.com", "text")
print((url.hostname, url.port))
"""
    target = inside(site, NAME, program)
    assert [(one.mail_from, one.rcpt_tos) for one in mails] == [(USER, ["ada@example.com"])]
    with pytest.raises(HostError, match="timed out"):
        inside(site, OTHER, f"import socket\nsocket.create_connection({target}, 2)")


@pytest.mark.usefixtures("mails")
def test_the_database_and_the_bucket_answer_and_the_platform_creates_none(site: Site) -> None:
    ask = "import psycopg\nprint(psycopg.connect(os.environ['DATABASE_URL']).execute('SELECT user').fetchone()[0])"
    assert inside(site, NAME, ask) == "orders"
    ask = "import urllib.request\nprint(urllib.request.urlopen(os.environ['AWS_ENDPOINT_URL'], timeout=10).status)"
    assert inside(site, NAME, ask) == "200"
    assert [NAME] not in site.sql("SELECT datname FROM pg_database", "postgres")
    with pytest.raises(HostError, match="timed out"):
        inside(site, NAME, "import socket\nsocket.create_connection(('10.89.77.1', 15432), 2)")
