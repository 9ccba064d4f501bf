"""An edge host keeps the certificate that it ordered for itself alone."""

import base64
import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from freehold_agent.public_certificate.certificates import Certificate
from freehold_agent.public_certificate.store import RECORD, SERVED
from freehold_agent.upgrade.own_certificate import migrate

DIRECTORY = "https://acme.example.org/directory"
ACCOUNT = base64.urlsafe_b64encode(f"{DIRECTORY}\n".encode()).decode().rstrip("=")


def write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, "ascii")


def serve(folder: Path) -> str:
    """Give HAProxy a key with its certificate, and return the certificate."""
    key, name, now = ec.generate_private_key(ec.SECP256R1()), x509.Name([]), datetime.now(UTC)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now, now + timedelta(90))
    signed = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName("example.org")]), critical=True)
    leaf = signed.sign(key, hashes.SHA256()).public_bytes(Encoding.PEM).decode()
    write(folder, {SERVED: key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode() + leaf})
    return leaf


@pytest.mark.parametrize(
    ("files", "issued", "directory"),
    [
        ({f"accounts/{ACCOUNT}/account_id.json": ""}, "certs/site/cert.pem", DIRECTORY),
        ({"dns/requested": f"{DIRECTORY} example.org"}, "dns/site.crt", DIRECTORY),
        ({}, "elsewhere.pem", ""),
    ],
    ids=["HTTP-01", "DNS-01", "unknown"],
)
def test_it_gets_a_record_once(tmp_path: Path, files: dict[str, str], issued: str, directory: str) -> None:
    write(tmp_path, files | {issued: serve(tmp_path)})
    migrate(tmp_path)
    record = (tmp_path / RECORD).read_text("ascii")
    found = Certificate.parse(**json.loads(record))
    assert (found.pem, found.directory, found.inherited) == ((tmp_path / SERVED).read_text("ascii"), directory, True)
    assert (tmp_path / RECORD).stat().st_mode & 0o777 == 0o600
    serve(tmp_path)
    migrate(tmp_path)
    assert (tmp_path / RECORD).read_text("ascii") == record


def test_a_new_host_gets_no_record(tmp_path: Path) -> None:
    migrate(tmp_path)
    assert [*tmp_path.iterdir()] == []
