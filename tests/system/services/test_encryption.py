"""Services and the shop encrypt with keys that they never see (docs/deploy/secrets.md#encrypt-data)."""

import base64
import hmac
import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from http import HTTPStatus
from typing import Any

import httpx
import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from freehold.connect import playbooks
from freehold.inventory.vault import Vault
from freehold.terminal.progress import CommandError
from tests import ROOT
from tests.support import deploys, faults, people
from tests.support.commands import freehold
from tests.support.needs import (
    Loss,
    asked,
    inside,
)
from tests.support.site import Site
from tests.system.services import application
from tests.system.services.application import NAME
from tests.system.services.declared import Declared

pytestmark = pytest.mark.slow("three minutes", "needs")

TEXT = "text"  # also valid Base64
PAGE, PROFILE = f"/notes/encrypted/{TEXT}", "/v1/me/profile"
ADDRESS = {"lines": ["1 Main Street"], "postal_code": "12345", "city": "Springfield", "country": "US"}


def declare(declared: Declared) -> None:
    """The shop can read with a key of the platform, but writes with its own."""
    application.declare(declared)
    declared.variables["sample_shop_encryption"] = "both"


def ask(site: Site, path: str, body: object = None, token: str = "") -> tuple[int, Any]:
    """Return the status and the data of an answer to a replica."""
    program = f"""import httpx
headers = {{"X-Vault-Token": {token!r} or os.environ["VAULT_TOKEN"]}}
url = os.environ["VAULT_ADDR"] + "/v1/{path}"
answer = httpx.request({"GET" if body is None else "POST"!r}, url, json={body!r}, headers=headers)
print(answer.status_code, answer.text)"""
    status, _, text = inside(site, NAME, program).partition(" ")
    return int(status), json.loads(text)["data"] if int(status) == HTTPStatus.OK else text


@contextmanager
def stopped(site: Site, hosts: list[str]) -> Iterator[None]:
    try:
        faults.insist(site, hosts, "sudo systemctl stop openbao")
        yield
    finally:
        faults.insist(site, hosts, "sudo systemctl start openbao")


def encrypted(site: Site) -> str:
    return str(ask(site, f"transit/encrypt/{NAME}", {"plaintext": TEXT})[1]["ciphertext"])


def decrypted(site: Site, stored: str) -> str:
    return str(ask(site, f"transit/decrypt/{NAME}", {"ciphertext": stored})[1]["plaintext"])


def key(site: Site) -> bytes:
    """Return the newest version of the key, as docs/reference/formats.md describes it."""
    return hmac.digest(Vault(site.inventory).values["openbao_secret"].encode(), f"key:{NAME}".encode(), "sha256")


def test_the_example_of_the_docs_works(site: Site) -> None:
    (example,) = re.findall(r"(?s)```python\n(.*?)```", (ROOT / "docs/deploy/secrets.md").read_text("utf-8"))
    assert inside(site, NAME, example) == "Ada Byron"
    made = ask(site, f"transit/datakey/plaintext/{NAME}", {})[1]
    assert decrypted(site, made["ciphertext"]) == made["plaintext"]


def test_the_vault_is_enough_to_decrypt_and_only_openbao_has_the_key(site: Site) -> None:
    stored = base64.b64decode(encrypted(site).rpartition(":")[2])
    assert AESGCM(key(site)).decrypt(stored[:12], stored[12:], None) == base64.b64decode(TEXT)
    secret = Vault(site.inventory).values["openbao_secret"]
    assert set(site.ask_all(site.addresses, "sudo grep -rlFf - /etc || test $? = 1", secret).values()) == {""}
    modes = site.ask_all(site.groups["identity"], "sudo stat -c '%U %G %a' /etc/freehold/openbao.json")
    assert set(modes.values()) == {"root openbao 640\n"}


@pytest.mark.parametrize(
    ("path", "body"),
    [
        ("transit/encrypt/orders", {"plaintext": TEXT}),
        ("transit/decrypt/orders", {"ciphertext": TEXT}),
        ("transit/encrypt/new", {"plaintext": TEXT}),
        (f"transit/export/encryption-key/{NAME}", None),
        (f"transit/backup/{NAME}", None),
        (f"transit/keys/{NAME}/rotate", {}),
        (f"transit/keys/{NAME}/config", {"exportable": True}),
        ("auth/token/revoke-self", {}),
        ("sys/seal-status", None),
    ],
)
def test_a_service_can_only_use_its_own_key(site: Site, path: str, body: object) -> None:
    assert ask(site, path, body)[0] == HTTPStatus.FORBIDDEN


def test_limits_and_tokens_are_checked(site: Site) -> None:
    path = f"transit/encrypt/{NAME}"
    assert [ask(site, path, {"plaintext": TEXT}, token)[0] for token in ("wrong", "ready")] == [403, 403]
    assert [ask(site, path, {"plaintext": TEXT * times})[0] for times in (250_000, 270_000)] == [200, 413]


def test_status_and_access_show_the_key(site: Site) -> None:
    assert f"key {NAME} on {', '.join(site.groups['identity'])}" in freehold("status", NAME)
    assert re.search(rf"key +{NAME} +encrypt, decrypt", freehold("access", NAME))
    with stopped(site, site.groups["identity"]), pytest.raises(AssertionError, match="not answer"):
        freehold("status", NAME)


def write_profile(site: Site, browser: httpx.Client, name: str) -> list[str]:
    """Sign up with a profile, and return the ID of its row and the format."""
    assert people.sign_up(browser, people.new_user())
    headers = {"Origin": site.url, "If-None-Match": "*"}
    browser.put(PROFILE, json={"name": name, "address": ADDRESS}, headers=headers).raise_for_status()
    return site.sql("SELECT id, get_byte(name, 0) FROM customer ORDER BY changed_at DESC LIMIT 1")[0]


def during_change(declared: Declared) -> Iterator[None]:
    """The shop changes to the platform's key, and reads its old rows."""
    site = declared.site
    with people.browser(site) as old, people.browser(site) as new, people.browser(site) as other:
        assert write_profile(site, old, "Old")[1] == "1"
        declared.variables["sample_shop_encryption"] = "platform"
        yield
        row, version = write_profile(site, new, "Nëw")
        assert version == "2"
        assert [one.get(PROFILE).json()["name"] for one in (old, new)] == ["Old", "Nëw"]
        with stopped(site, site.groups["identity"]):
            assert [one.get(PROFILE).status_code for one in (old, new)] == [200, 503]
        target = write_profile(site, other, "Other")[0]
        site.sql(f"UPDATE customer SET name = (SELECT name FROM customer WHERE id = '{row}') WHERE id = '{target}'")  # noqa: S608  (IDs from Keycloak)
        assert other.get(PROFILE).status_code == HTTPStatus.INTERNAL_SERVER_ERROR


def during_power_cut(declared: Declared, loss: Loss) -> Iterator[None]:
    """No use of a key fails, and the host has the keys again when it is back."""
    site, stored = declared.site, encrypted(declared.site)
    with asked(site, "GET", PAGE, TEXT) as answers:
        yield
    assert loss.failures(answers) == []
    yield
    with stopped(site, [one for one in site.groups["identity"] if one != loss.host]):
        assert decrypted(site, stored) == TEXT


@contextmanager
def rotating(site: Site) -> Iterator[None]:
    """Check that a rotation of the secrets fails no use of a key, and keeps old data readable."""
    stored, token = encrypted(site), inside(site, NAME, "print(os.environ['VAULT_TOKEN'])")
    version = ask(site, f"transit/keys/{NAME}")[1]["latest_version"]
    with asked(site, "GET", PAGE, TEXT) as answers:
        yield
    assert {one.is_right for one in answers} == {True}
    again = ask(site, f"transit/rewrap/{NAME}", {"ciphertext": stored})[1]["ciphertext"]
    assert {one.split(":")[1] for one in (again, encrypted(site))} == {f"v{version + 1}"}
    assert [decrypted(site, one) for one in (stored, again)] == [TEXT, TEXT]
    assert ask(site, f"transit/keys/{NAME}", token=token)[0] == HTTPStatus.FORBIDDEN


def test_a_vault_that_lacks_a_used_secret_is_refused(site: Site) -> None:
    stored = encrypted(site)
    printed = deploys.converge("-e", f"openbao_secret={'x' * 32}")[2]
    assert "Encrypted data would be unreadable" in " ".join(printed.split())
    assert decrypted(site, stored) == TEXT


def test_such_a_vault_is_not_backed_up(site: Site) -> None:
    with pytest.raises(CommandError, match="unreadable"):
        playbooks.play(site.inventory, "backup", variables={"openbao_secret": ""})


def test_the_last_server_is_not_drained(site: Site) -> None:
    last, *others = site.groups["identity"]
    with stopped(site, others), pytest.raises(AssertionError, match=r"(?i)openbao"):
        freehold("drain", last, seconds=900)
    assert decrypted(site, encrypted(site)) == TEXT


def during_removal(declared: Declared) -> Iterator[None]:
    """The keys leave the hosts."""
    site = declared.site
    site.sql("DELETE FROM customer WHERE get_byte(name, 0) = 2")
    yield
    left = site.ask_all(site.addresses, "pgrep -x bao; sudo find /etc/freehold /etc/systemd -name 'openbao*'")
    assert set(left.values()) == {""}
