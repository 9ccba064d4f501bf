"""The test alert of `freehold init --hosts`."""

from pathlib import Path

import pytest

from freehold.errors import UserError, WrongValueError
from freehold.operations.init.alert_test import Mail, receiver, send
from tests.support.certificates import certify
from tests.system.services import mail_relay
from tests.system.services.mail_relay import PASSWORD, USER

TEAM = "ops@example.com"


@pytest.mark.parametrize(
    ("address", "kind"),
    [
        ("ops@example.com", "email_to"),
        ("https://pager.example.com/hook/TOKEN", "webhook_url"),
        ("https://hooks.slack.com/services/TOKEN", "chat_url"),
        ("https://chat.example.com/hooks/TOKEN", "chat_url"),
    ],
)
def test_an_address_tells_what_it_takes(address: str, kind: str) -> None:
    """Chats want another text than other webhooks."""
    assert receiver(address)[kind] == address


def test_what_is_no_address_is_refused() -> None:
    """With what would be right."""
    with pytest.raises(WrongValueError, match=r"^must be an email address, .* \(it is pager\)$"):
        receiver("pager")


@pytest.fixture
def trusted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    file = certify(tmp_path, "relay")
    monkeypatch.setenv("SSL_CERT_FILE", str(file))
    return file


def mail(port: int, password: str) -> None:
    send(receiver(TEAM), Mail(f"127.0.0.1:{port}", USER, USER, password), "shop.example.com")


@pytest.mark.parametrize("password", ["plain", PASSWORD])
def test_a_mail_arrives(trusted: Path, password: str) -> None:
    with mail_relay.running("127.0.0.1", trusted, password) as mails:
        mail(mails.port, password)
    (got,) = mails
    assert (got.mail_from, got.rcpt_tos) == (USER, [TEAM])
    assert b"Alerts of shop.example.com will arrive here" in (got.original_content or b"")


@pytest.mark.parametrize("password", ["wrong", "wröng"])
def test_a_wrong_password_is_reported(trusted: Path, password: str) -> None:
    with mail_relay.running("127.0.0.1", trusted) as mails, pytest.raises(UserError, match="credentials invalid"):
        mail(mails.port, password)


@pytest.mark.usefixtures("trusted")
def test_a_server_with_an_unknown_certificate_gets_nothing(tmp_path: Path) -> None:
    other = certify(tmp_path, "other")
    with mail_relay.running("127.0.0.1", other) as mails, pytest.raises(UserError, match="certificate verify failed"):
        mail(mails.port, PASSWORD)


@pytest.mark.parametrize("server", ["mail.example.com", "mail.example.com:smtp", "smtp://a:587", ":587", "a:70000"])
def test_a_server_needs_a_port(server: str) -> None:
    """Alertmanager needs one, so the new inventory would be refused."""
    with pytest.raises(WrongValueError, match="must be a name with a port"):
        Mail(server, USER)


def test_port_465_is_accepted() -> None:
    assert Mail("mail.example.com:465", USER).variables["alertmanager_smtp_host"] == "mail.example.com:465"


# The relay warns because it knows only about TLS that was started by a command.
@pytest.mark.filterwarnings("ignore:Requiring AUTH while not requiring TLS")
def test_port_465_starts_with_tls(trusted: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with mail_relay.running("127.0.0.1", trusted, starttls=False) as mails:
        monkeypatch.setattr("freehold.operations.init.alert_test.PORT_WITH_TLS", str(mails.port))
        mail(mails.port, PASSWORD)
        monkeypatch.setenv("SSL_CERT_FILE", str(certify(trusted.parent, "other")))
        with pytest.raises(UserError, match="certificate verify failed"):
            mail(mails.port, PASSWORD)
    assert [got.rcpt_tos for got in mails] == [[TEAM]]
