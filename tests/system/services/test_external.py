"""A service uses a database, a bucket and a mail relay that `external` names (docs/reference/services.md)."""

from collections.abc import Iterator

import pytest

from tests.support import buckets
from tests.support.certificates import certify
from tests.support.needs import inside
from tests.support.site import HostError, Site
from tests.system.services import mail_relay
from tests.system.services.declared import IDLE, Declared
from tests.system.services.mail_relay import PASSWORD, USER, Mails

pytestmark = pytest.mark.slow("a minute", "needs")

NAME, OTHER = "outside", "orders-api"


RELAYS: list[Mails] = []


def declare(declared: Declared) -> None:
    """A relay runs on this machine. The lab's own servers, by their addresses, play RDS and S3."""
    site, keys = declared.site, buckets.access(buckets.PUBLIC)
    pem = certify(declared.folder, "relay", address := f"{site.lab.prefix}.1")
    RELAYS.append(relay := declared.stack.enter_context(mail_relay.running(address, pem)))
    certificate = "-----BEGIN CERTIFICATE-----" + pem.read_text(encoding="ascii").partition("CERTIFICATE-----")[2]
    login = {"user": "orders", "password": "{{ orders_database_password }}"}
    needs = {"postgres": {"from": "rds"}, "bucket": {"from": "s3"}, "mail": {}}
    declared.entries[NAME] = IDLE | {"number": 77, "image": "{{ topology_service_images.orders }}", "needs": needs}
    declared.variables["external"] = {
        "rds": {"host": site.addresses[site.primary()], "port": 6432, "database": "orders", **login},
        "s3": {
            "url": site.url,
            "bucket": buckets.PUBLIC,
            "access_key": keys["AWS_ACCESS_KEY_ID"],
            "secret_key": keys["AWS_SECRET_ACCESS_KEY"],
        },
        "mail": {
            "host": address,
            "port": relay.port,
            "ca": certificate,
            "sender": USER,
            "user": USER,
            "password": PASSWORD,
        },
    }


def test_a_mail_reaches_the_relay_and_no_other_service_does(site: Site) -> None:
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
    assert [(one.mail_from, one.rcpt_tos) for one in RELAYS[-1]] == [(USER, ["ada@example.com"])]
    with pytest.raises(HostError, match="timed out"):
        inside(site, OTHER, f"import socket\nsocket.create_connection({target}, 2)")


def test_the_database_and_the_bucket_answer_and_the_platform_creates_none(site: Site) -> None:
    ask = "import psycopg\nprint(psycopg.connect(os.environ['DATABASE_URL']).execute('SELECT user').fetchone()[0])"
    assert inside(site, NAME, ask) == "orders"
    ask = "import urllib.request\nprint(urllib.request.urlopen(os.environ['AWS_ENDPOINT_URL'], timeout=10).status)"
    assert inside(site, NAME, ask) == "200"
    assert [NAME] not in site.sql("SELECT datname FROM pg_database", "postgres")
    with pytest.raises(HostError, match="timed out"):
        inside(site, NAME, "import socket\nsocket.create_connection(('10.89.77.1', 15432), 2)")


def during_change(declared: Declared) -> Iterator[None]:
    """The lab's primary will move, so the service leaves."""
    del declared.entries[NAME], declared.variables["external"]
    yield
    assert NAME not in str(declared.site.ask_all(declared.site.groups["app"], "sudo podman ps --all"))
