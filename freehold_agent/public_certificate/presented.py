"""Check what this host's HAProxy presents for each name, as a client that trusts the host's authorities does."""

from __future__ import annotations

import socket
import ssl
from dataclasses import dataclass
from pathlib import Path

from ..files import replace
from .settings import Settings

SECONDS = 3
REFUSED = "host_certificate_public_refused_names"
END = "host_certificate_public_not_after_timestamp_seconds"


@dataclass(frozen=True)
class Result:
    """Why a client refuses the certificate, by name, and when each accepted certificate expires."""

    refused: dict[str, str]
    ends: list[float]


def check(settings: Settings) -> Result:
    """Return the result of a TLS handshake for each name."""
    context, result = ssl.create_default_context(), Result({}, [])
    for number, name in enumerate(settings.names):
        try:
            with (
                socket.create_connection(("127.0.0.1", settings.https_port), SECONDS) as plain,
                context.wrap_socket(plain, server_hostname=name.replace("*", "any")) as secure,
            ):
                result.ends.append(ssl.cert_time_to_seconds(str((secure.getpeercert() or {})["notAfter"])))
        except ssl.SSLCertVerificationError as error:
            result.refused[name] = error.verify_message
        except OSError:
            result.refused.update(dict.fromkeys(settings.names[number:], "HAProxy does not answer"))
            break
    return result


def write_metrics(settings: Settings, file: Path) -> None:
    """Write the result of the check for the node exporter."""
    result = check(settings)
    lines = [
        f"# HELP {REFUSED} Names of the site for which this edge host presents no valid certificate.",
        f"# TYPE {REFUSED} gauge",
        f"{REFUSED} {len(result.refused)}",
    ]
    if result.ends:
        lines += [
            f"# HELP {END} When the public certificate that this edge host presents expires.",
            f"# TYPE {END} gauge",
            f'{END}{{certificate="public"}} {min(result.ends):.0f}',
        ]
    replace(file, "\n".join([*lines, ""]))
