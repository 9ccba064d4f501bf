#!/usr/bin/python
"""Create or replace a certificate authority in a folder on the controller."""

from __future__ import annotations

import datetime
import os
import secrets
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent import files
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

DOCUMENTATION = r"""
module: certificate_authority
short_description: Certificate authority in a folder on the controller
description:
  - Creates ca.key (mode 0600) and ca.crt if neither exists. An existing authority is never replaced. If only one of the
    files exists, the module fails.
  - With C(step), it replaces the authority in three steps, and all hosts must load the files after each. C(trust) adds
    a new authority to ca.crt. C(sign) puts it first, and makes its key ca.key. C(forget) removes the previous one.
    Each step can be repeated.
options:
  step:
    description: A step of the replacement.
    type: str
    choices: [trust, sign, forget]
  directory:
    description: Folder of ca.key and ca.crt. It is created with mode 0700.
    type: path
    required: true
  common_name:
    description: Common name of a new authority.
    type: str
    required: true
  days:
    description: Number of days for which a new authority is valid.
    type: int
    required: true
"""


def make(common_name: str, days: int) -> tuple[bytes, bytes]:
    """Return the key and the certificate of a new authority, both in PEM. It is self-signed, with a P-256 key."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name(
        [
            x509.NameAttribute(NameOID.ORGANIZATION_NAME, "Freehold"),
            x509.NameAttribute(NameOID.COMMON_NAME, common_name),
        ]
    )
    now = datetime.datetime.now(datetime.UTC)
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - datetime.timedelta(minutes=5))
        .not_valid_after(now + datetime.timedelta(days=days))
        .add_extension(x509.BasicConstraints(ca=True, path_length=1), critical=True)
        .add_extension(
            x509.KeyUsage(
                digital_signature=False,
                content_commitment=False,
                key_encipherment=False,
                data_encipherment=False,
                key_agreement=False,
                key_cert_sign=True,
                crl_sign=True,
                encipher_only=False,
                decipher_only=False,
            ),
            critical=True,
        )
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .sign(key, hashes.SHA256())
    )
    pem = key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return pem, certificate.public_bytes(serialization.Encoding.PEM)


def replace(folder: Path, step: str, common_name: str, days: int) -> bool:
    """Do a step of the replacement; return whether a file changed."""
    trusted, key, next_key = folder / "ca.crt", folder / "ca.key", folder / "next.key"
    before = trusted.read_bytes()
    found = x509.load_pem_x509_certificates(before)
    waits = next_key.exists()
    if step == "trust" and len(found) == 1:
        # Some clients find the issuer by its name alone.
        new_key, new = make(f"{common_name[:55]} {secrets.token_hex(4)}", days)
        files.replace(next_key, new_key, 0o600)
        found.append(x509.load_pem_x509_certificate(new))
    elif step == "sign" and waits:
        public = serialization.load_pem_private_key(next_key.read_bytes(), password=None).public_key()
        found.sort(key=lambda one: one.public_key() != public)
    elif step == "forget":
        if waits:
            raise ValueError("the new authority does not sign yet, so the previous one must stay")
        del found[1:]
    after = b"".join(one.public_bytes(serialization.Encoding.PEM) for one in found)
    files.replace(trusted, after, 0o644)
    if step == "sign" and waits:
        next_key.replace(key)
    return after != before


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "directory": {"type": "path", "required": True},
            "common_name": {"type": "str", "required": True},
            "days": {"type": "int", "required": True},
            "step": {"type": "str", "choices": ["trust", "sign", "forget"]},
        },
        supports_check_mode=True,
    )
    directory = module.params["directory"]
    paths = [os.path.join(directory, name) for name in ("ca.key", "ca.crt")]
    present = [os.path.exists(path) for path in paths]
    if step := module.params["step"]:
        try:
            named = (module.params["common_name"], module.params["days"])
            module.exit_json(changed=module.check_mode or replace(Path(directory), step, *named))
        except (OSError, ValueError) as error:
            module.fail_json(msg=f"{directory}: {error}")
    if all(present):
        module.exit_json(changed=False)
    if any(present):
        missing = paths[present.index(False)]
        module.fail_json(
            msg=f"{missing} is missing, but {paths[present.index(True)]} exists. Restore the missing file from a "
            "backup (docs/operate/keys-and-certificates.md#if-the-certificate-authority-is-missing). To create a new "
            f"authority and replace every certificate, move {directory} away and add -e new_authority=true."
        )
    if not module.check_mode:
        os.makedirs(directory, mode=0o700, exist_ok=True)
        halves = make(module.params["common_name"], module.params["days"])
        for path, data, mode in zip(paths, halves, (0o600, 0o644), strict=True):
            files.replace(path, data, mode)
    module.exit_json(changed=True)


if __name__ == "__main__":
    main()
