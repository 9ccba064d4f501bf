"""The platform's registries, as the controller reaches them: through SSH, with a certificate that may push."""

from __future__ import annotations

import datetime
import http.client
import shutil
import ssl
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID

from freehold import files
from freehold.controller import tunnel
from freehold.errors import NoAnswerError, UserError
from freehold.service_data import image_names

MANIFESTS = (
    "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, "
    "application/vnd.docker.distribution.manifest.v2+json"
)
PATIENCE_SECONDS = 20
DOWNLOAD_RETRIES = 3


@dataclass(frozen=True)
class Registry:
    """The registry of a host, at an address on loopback. `certificates` is the folder with the client's."""

    host: str
    address: str
    certificates: str

    def holds(self, image: str) -> bool:
        """Return whether it has REPOSITORY@DIGEST. Retry for a while, as it may still be starting."""
        give_up = time.monotonic() + PATIENCE_SECONDS
        while True:
            try:
                return self._ask(image)
            except (OSError, http.client.HTTPException) as error:
                if time.monotonic() > give_up:
                    raise NoAnswerError(f"The registry on {self.host} does not answer: {error}") from error
                time.sleep(0.5)

    def _ask(self, image: str) -> bool:
        name, _, digest = image.partition("@")
        context = ssl.create_default_context(cafile=f"{self.certificates}/ca.crt")
        context.load_cert_chain(f"{self.certificates}/client.cert", f"{self.certificates}/client.key")
        with closing(http.client.HTTPSConnection(self.address, timeout=20, context=context)) as line:
            line.request("HEAD", f"/v2/{name}/manifests/{digest}", headers={"Accept": MANIFESTS})
            status = line.getresponse().status
        if status not in {200, 404}:
            raise OSError(f"HTTP {status} for {image}")
        return status == 200

    def push(self, image: str, source: str, seconds: int) -> None:
        """Copy REPOSITORY@DIGEST from one of skopeo's sources. Its tag keeps it through a garbage collection."""
        name, _, digest = image.partition("@")
        target = f"docker://{self.address}/{name}:{digest.removeprefix('sha256:')[:12]}"
        options = [*image_names.selection(source, digest), f"--dest-cert-dir={self.certificates}"]
        _copy(f"{name} was not pushed to {self.host}", seconds, *options, source, target)
        if not self.holds(image):
            raise UserError(f"{source} is not {image}: after the push, the image has another digest in the registry")


@contextmanager
def opened(host: str, log_in: Sequence[str], address: str, port: int, authority: str) -> Iterator[Registry]:
    """Yield the registry of a host. `authority` is the folder of the CA, which signs a certificate for one hour."""
    with tempfile.TemporaryDirectory() as folder, tunnel.to(log_in, address, port) as local:
        _make_certificate(Path(authority), Path(folder))
        yield Registry(host, local, folder)


def push(image: str, source: str, registries: Sequence[Registry], seconds: int) -> None:
    """Copy an image from an archive or a `docker://` address to some registries. It is downloaded once."""
    with tempfile.TemporaryDirectory() as folder:
        if source.startswith("docker://"):
            retries = f"--retry-times={DOWNLOAD_RETRIES}"
            _copy(f"{source} was not downloaded", seconds, "--all", retries, source, f"dir:{folder}")
            source = f"dir:{folder}"
        else:
            source = f"oci-archive:{source}"
        for registry in registries:
            registry.push(image, source, seconds)


def _copy(failure: str, seconds: int, *arguments: str) -> None:
    try:
        done = image_names.skopeo(seconds, "copy", "--quiet", "--preserve-digests", "--remove-signatures", *arguments)
    except TimeoutError:
        raise UserError(f"{failure} within {seconds} s. On a slow line, raise registry_push_seconds.") from None
    if done.returncode:
        raise UserError(f"{failure}: {done.stderr.decode(errors='replace').strip()}")


def _make_certificate(authority: Path, folder: Path) -> None:
    """Create ca.crt, client.cert and client.key in a folder, with the names that skopeo expects."""
    shutil.copy(authority / "ca.crt", folder)
    issuer = x509.load_pem_x509_certificate((authority / "ca.crt").read_bytes())
    issuer_key = serialization.load_pem_private_key((authority / "ca.key").read_bytes(), password=None)
    if not isinstance(issuer_key, ec.EllipticCurvePrivateKey):
        raise TypeError("ca.key is not an elliptic-curve key")
    key = ec.generate_private_key(ec.SECP256R1())
    now = datetime.datetime.now(datetime.UTC)
    certificate = (
        x509.CertificateBuilder()
        .subject_name(x509.Name.from_rfc4514_string("CN=controller,OU=controller,O=Freehold"))
        .issuer_name(issuer.subject)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - datetime.timedelta(minutes=5))
        .not_valid_after(now + datetime.timedelta(hours=1))
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH]), critical=False)
        .sign(issuer_key, hashes.SHA256())
    )
    pem = serialization.Encoding.PEM
    (folder / "client.cert").write_bytes(certificate.public_bytes(pem))
    secret = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    files.replace(folder / "client.key", secret, files.PRIVATE)
