#!/usr/bin/python
"""Create the keys and certificates of a service on a host. The action plugin of the same name signs them."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import stat
import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.pki.series import (
    DAY,
    Certificate,
    Files,
    Series,
    Terms,
    Use,
    alone,
    write_private,
)
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.pki.served import outdated

try:
    from ansible_collections.freehold.platform.plugins.module_utils.certificate_identity import (
        alternative_names,
        subject,
    )
    from cryptography import x509
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec

    HAVE_CRYPTOGRAPHY = True
except ImportError:
    HAVE_CRYPTOGRAPHY = False

DOCUMENTATION = r"""
module: certificate
short_description: Key and certificate of the internal CA for one service of a host
description:
  - Writes NAME.key, NAME.crt and NAME.pem (both, for HAProxy) into the folder topology_pki_dir. The key is created on
    the host. The controller takes only the public key from the host, and everything else from the task.
  - The host also gets the certificates that follow, for topology_certificate_ahead_days, each with a key of its own.
    Only root can read them. A timer of the role pki installs each when it is due, and runs C(reload).
  - Replaces the whole series when half of its time has passed, when the timer has missed a renewal, or when its names,
    its subject, its periods or the CA changed. The certificates are valid for servers and clients. Their subject is
    O=Freehold, OU=name, CN=common_name.
  - If the task notifies a handler, it also does so while a port in C(topology_certificate_ports) presents an older
    certificate than the one in the file. This happens if a run was interrupted before its handlers.
options:
  name:
    description: Name of the certificate, usually that of the service.
    type: str
    required: true
  owner:
    description: Owner of the key.
    type: str
    default: root
  group:
    description: Group of the key.
    type: str
    default: root
  mode:
    description: Mode of the key and of NAME.pem.
    type: str
    default: "0640"
  names:
    description: DNS names in addition to the host's own and localhost.
    type: list
    elements: str
  addresses:
    description: IP addresses in addition to the host's own and 127.0.0.1.
    type: list
    elements: str
  common_name:
    description: Common name of the subject. The default is the name of the host.
    type: str
  reload:
    description: >-
      Command with which the timer makes the service load a new certificate. It must succeed if the service is stopped.
      Leave it out if the service reads its files at each connection.
    type: list
    elements: str
"""


class Store:
    """The certificates of one service."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._parameters = module.params
        self._files = Files(module.params["directory"], module.params["name"])
        self._terms = Terms(**module.params["terms"])
        self._use = Use(**{field.name: module.params[field.name] for field in dataclasses.fields(Use)})
        # While the CA is replaced, the file has two. The first one signs.
        self._authority = x509.load_pem_x509_certificate(module.params["authority"].encode())
        self._limit = self._authority.not_valid_after_utc.timestamp()

    def stale(self) -> str:
        """Return why a new series is needed; empty if the present one is valid."""
        try:
            series = self._files.read()
            used = next((one for one in series.certificates if self._files.have(one)), None)
            if used is None:
                return "its files are missing or were changed"
            certificate = x509.load_pem_x509_certificate(used.certificate.encode())
        except FileNotFoundError:
            return "it does not exist yet"
        except ValueError as error:
            return f"it cannot be read: {error}"
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        now, first, last = time.time(), series.certificates[0], series.certificates[-1]
        # No certificate outlasts the CA, so a new one would not help.
        expires = used.end < self._limit and used.end - now < self._terms.renew_days * DAY
        runs_out = first != last and last.end < self._limit and now > (first.due + last.end) / 2
        reasons = {
            "it was not issued by the current CA": not self._issued(certificate),
            "its subject changed": certificate.subject != subject(self._parameters),
            "its names changed": set(names) != set(alternative_names(self._parameters)),
            f"it expires in {(used.end - now) // DAY:.0f} days": expires,
            "its periods changed": series.terms != self._terms,
            "half of the series is used": runs_out,
        }
        return next((reason for reason, holds in reasons.items() if holds), "")

    def _issued(self, certificate: x509.Certificate) -> bool:
        try:
            certificate.verify_directly_issued_by(self._authority)
        except (InvalidSignature, ValueError, TypeError):
            return False
        return True

    def outdated(self) -> str:
        """Return the ports that still present an older certificate, if the task can make the service load this one."""
        ports = self._use.ports if self._parameters["notifies"] else []
        return outdated(self._files.folder, self._files.name, self._use.address, ports)

    def requests(self) -> list[dict[str, Any]]:
        """Create the keys of a new series. Return for each a request in PEM, of which only the key counts."""
        pem = serialization.Encoding.PEM
        builder = x509.CertificateSigningRequestBuilder().subject_name(x509.Name([]))
        kept, requests = [], []
        for due, end in self._terms.periods(self._parameters["now"], self._limit):
            key = ec.generate_private_key(ec.SECP256R1())
            private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
            request = builder.sign(key, hashes.SHA256()).public_bytes(pem)
            kept.append({"due": due, "end": end, "key": private.decode()})
            requests.append({"request": request.decode()})
        write_private(self._files.new_keys, json.dumps(kept))
        return requests

    def install(self, signed: list[str]) -> None:
        """Store the signed certificates with their keys, and install the first."""
        with open(self._files.new_keys, encoding="utf-8") as file:
            kept = json.load(file)
        certificates = [Certificate(certificate=text, **one) for text, one in zip(signed, kept, strict=True)]
        self._ids()
        self._files.install(certificates[0], self._use)
        self._files.save(Series(self._terms, self._use, certificates))
        os.unlink(self._files.new_keys)

    def correct_use(self) -> bool:
        """Set owner, group and mode of the key, and what the timer needs to know; return whether they differed."""
        mode = int(self._use.mode, 8)
        series = self._files.read()
        changed = series.use != self._use
        if changed and not self._module.check_mode:
            self._files.save(dataclasses.replace(series, use=self._use))
        for path in (self._files.key, self._files.pem):
            now = os.stat(path)
            uid, gid = self._ids()
            if (now.st_uid, now.st_gid, stat.S_IMODE(now.st_mode)) != (uid, gid, mode):
                changed = True
                if not self._module.check_mode:
                    os.chown(path, uid, gid)
                    os.chmod(path, mode)
        return changed

    def _ids(self) -> tuple[int, int]:
        try:
            ids: tuple[int, int] = self._use.ids()
        except KeyError as error:
            self._module.fail_json(msg=f"certificate {self._parameters['name']}: {error.args[0]}")
        return ids


def run(module: AnsibleModule) -> None:
    """Check the series and request a new one, or install the signed one."""
    store = Store(module)
    if module.params["certificates"]:
        store.install(module.params["certificates"])
        module.exit_json(changed=True)
    reason = store.stale()
    if not reason:
        changed = store.correct_use()
        if ports := store.outdated():
            module.exit_json(changed=True, reason=f"an older one is still in use on port {ports}")
        module.exit_json(changed=changed)
    if module.check_mode:
        module.exit_json(changed=True, reason=reason)
    module.exit_json(changed=True, reason=reason, requests=store.requests())


def main() -> None:
    """Run the module."""
    specification: dict[str, Any] = {
        "name": {"type": "str", "required": True},
        "owner": {"type": "str", "default": "root"},
        "group": {"type": "str", "default": "root"},
        "mode": {"type": "str", "default": "0640"},
        "names": {"type": "list", "elements": "str", "required": True},
        "addresses": {"type": "list", "elements": "str", "required": True},
        "common_name": {"type": "str", "required": True},
        "directory": {"type": "path", "required": True},
        "authority": {"type": "str", "required": True},
        "terms": {"type": "dict", "required": True},
        "now": {"type": "float", "required": True},
        "reload": {"type": "list", "elements": "str", "default": []},
        "notifies": {"type": "bool", "required": True},
        "address": {"type": "str", "required": True},
        "ports": {"type": "list", "elements": "str", "required": True},
        # Not secret, but too long for the journal.
        "certificates": {"type": "list", "elements": "str", "no_log": True},
    }
    module = AnsibleModule(argument_spec=specification, supports_check_mode=True)
    if not HAVE_CRYPTOGRAPHY:
        if module.check_mode:
            module.exit_json(changed=True, reason="it does not exist yet")
        module.fail_json(msg=missing_required_lib("cryptography"))
    folder = module.params["directory"]
    if not module.check_mode:
        os.makedirs(folder, mode=0o755, exist_ok=True)
    with contextlib.nullcontext() if module.check_mode else alone(folder):
        run(module)


if __name__ == "__main__":
    main()
