"""Services and the shop encrypt with keys that they never see (docs/deploy/secrets.md#encrypt-data)."""

import base64
import hmac
import json
import re
import time
from collections.abc import Iterator
from contextlib import contextmanager
from http import HTTPStatus
from pathlib import Path
from typing import Any

import httpx
import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from freehold.connect import playbooks
from freehold.inventory.vault import Vault
from freehold.terminal.progress import CommandError
from tests import ROOT
from tests.support import deploys, faults, health, images, openbao, people
from tests.support.commands import freehold
from tests.support.needs import PAUSE_SECONDS, VIP_SECONDS, asked, converge, eventually, inside, variables_file
from tests.support.site import Site

pytestmark = [pytest.mark.slow("thirty minutes", "encryption"), pytest.mark.usefixtures("added")]

NAME, PAGE, PROFILE = "cards", "/cards/", "/v1/me/profile"
TEXT = "text"  # also valid Base64
ADDRESS = {"lines": ["1 Main Street"], "postal_code": "12345", "city": "Springfield", "country": "US"}
CUT_SECONDS = 20


@pytest.fixture(scope="module")
def added(site: Site, tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, object]]:
    """Add a service with a key, let the shop read with one, and return the variables for that."""
    archive, program = tmp_path_factory.mktemp(NAME) / "image.tar", Path(__file__).with_name("encryption_program.py")
    digest = images.variant(site.lab.state / "artifacts/orders.tar", archive, NAME, {"opt/program.py": program})
    entry = {
        "name": NAME,
        "image": f"{NAME}@{digest}",
        "archive": str(archive),
        "command": ["python3", "/opt/program.py"],
        "port": 8000,
        "memory_mb": 96,
        "drain_seconds": 2,
        "routes": [{"path": PAGE, "timeout_ms": 10000, "retries": 3, "retry_timeouts": True}],
        "needs": {"encryption": {}},
    }
    variables: dict[str, object] = {
        "services": "{{ topology_order_services + [cards] }}",
        NAME: entry,
        "openbao_program": openbao.program(),
    }
    try:
        apply(site, variables, "both")
        with people.browser(site) as browser:
            eventually(browser, PAGE, TEXT)
        yield variables
    finally:
        variables_file(site).unlink(missing_ok=True)


def apply(site: Site, variables: dict[str, object], shop: str) -> None:
    variables_file(site).write_text(json.dumps(variables | {"sample_shop_encryption": shop}), "utf-8")
    converge()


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


def test_the_shop_changes_to_the_platforms_key_and_reads_its_old_rows(site: Site, added: dict[str, object]) -> None:
    with people.browser(site) as old, people.browser(site) as new, people.browser(site) as other:
        assert write_profile(site, old, "Old")[1] == "1"
        apply(site, added, "platform")
        row, version = write_profile(site, new, "Nëw")
        assert version == "2"
        assert [one.get(PROFILE).json()["name"] for one in (old, new)] == ["Old", "Nëw"]
        with stopped(site, site.groups["identity"]):
            assert [one.get(PROFILE).status_code for one in (old, new)] == [200, 503]
        target = write_profile(site, other, "Other")[0]
        site.sql(f"UPDATE customer SET name = (SELECT name FROM customer WHERE id = '{row}') WHERE id = '{target}'")  # noqa: S608  (IDs from Keycloak)
        assert other.get(PROFILE).status_code == HTTPStatus.INTERNAL_SERVER_ERROR


def test_a_power_cut_fails_no_use_of_a_key(site: Site) -> None:
    health.wait_until_whole(site)
    host, stored = site.groups["identity"][-1], encrypted(site)
    has_vip = site.holds_vip(host)
    try:
        with asked(site, "GET", PAGE, TEXT) as answers:
            time.sleep(3)
            began = time.monotonic()
            site.lab.power_cut(host)
            cut = time.monotonic()
            time.sleep(CUT_SECONDS)
    finally:
        site.lab.power_on(host)
    health.wait_until_whole(site)
    counted = [one for one in answers if not (has_vip and one.ended > began and one.sent < cut + VIP_SECONDS)]
    failed = [round(one.sent - cut, 1) for one in counted if not one.is_right]
    print(f"power cut: {len(failed)} of {len(counted)} failed, slowest {max(a.ended - a.sent for a in counted):.1f} s")
    assert len(counted) > CUT_SECONDS / PAUSE_SECONDS / 2
    assert failed == []
    with stopped(site, site.groups["identity"][:-1]):
        assert decrypted(site, stored) == TEXT


@pytest.mark.slow("half an hour", "encryption-rotation")
def test_a_rotation_fails_no_request_and_keeps_old_data_readable(site: Site) -> None:
    stored, token = encrypted(site), inside(site, NAME, "print(os.environ['VAULT_TOKEN'])")
    version = ask(site, f"transit/keys/{NAME}")[1]["latest_version"]
    with asked(site, "GET", PAGE, TEXT) as answers:
        freehold("secrets", "rotate", seconds=3600)
    print(f"rotation: {sum(not one.is_right for one in answers)} of {len(answers)} failed")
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
    assert converge() == set()


def test_such_a_vault_is_not_backed_up(site: Site) -> None:
    with pytest.raises(CommandError, match="unreadable"):
        playbooks.play(site.inventory, "backup", variables={"openbao_secret": ""})
    freehold("backup", seconds=900)


def test_the_last_server_is_not_drained(site: Site) -> None:
    last, *others = site.groups["identity"]
    with stopped(site, others), pytest.raises(AssertionError, match=r"(?i)openbao"):
        freehold("drain", last, seconds=900)
    assert decrypted(site, encrypted(site)) == TEXT


def test_the_keys_leave_the_hosts_when_no_service_needs_one(site: Site) -> None:
    site.sql("DELETE FROM customer WHERE get_byte(name, 0) = 2")
    variables_file(site).unlink()
    converge()
    left = site.ask_all(site.addresses, "pgrep -x bao; sudo find /etc/freehold /etc/systemd -name 'openbao*'")
    assert set(left.values()) == {""}
    freehold("status")
