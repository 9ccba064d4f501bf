"""The one secret of a CI job: a private key, and the hosts with their addresses and host keys."""

import base64
import json
import re
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from freehold import files
from freehold.errors import MISUSED, UserError
from freehold.model.deploy_keys import ACCOUNT

VARIABLE = "FREEHOLD_DEPLOY_KEY"
# It is followed by one word of Base64, which GitLab can mask.
PREFIX = "freehold1."
# These override the job's own SSH configuration. That can still name a jump host.
OPTIONS = (
    *("IdentitiesOnly=yes", "IdentityAgent=none", "BatchMode=yes", "ControlPath=none", f"User={ACCOUNT}"),
    *("StrictHostKeyChecking=yes", "GlobalKnownHostsFile=/dev/null", "UpdateHostKeys=no", "CheckHostIP=no"),
    *("ConnectTimeout=10", "ServerAliveInterval=10", "ServerAliveCountMax=3", "LogLevel=ERROR"),
)


class WrongSecretError(UserError):
    """The variable is missing or damaged."""

    status = MISUSED


@dataclass(frozen=True)
class Host:
    """A host as the job reaches it."""

    address: str
    port: int
    host_key: str
    groups: list[str]


@dataclass(frozen=True)
class Secret:
    """A private key in the format of OpenSSH, and the hosts by name."""

    private_key: str
    hosts: dict[str, Host]

    def text(self) -> str:
        """Return the value of VARIABLE."""
        return PREFIX + base64.b64encode(zlib.compress(json.dumps(asdict(self)).encode())).decode()

    @classmethod
    def of(cls, text: str) -> Secret:
        """Return the secret in a value of VARIABLE. No message shows that value."""
        if not (word := re.sub(r"\s", "", text)):
            raise WrongSecretError(f"{VARIABLE} is empty. Set it to what `freehold deploy-keys add` prints.")
        try:
            found = json.loads(zlib.decompress(base64.b64decode(word.removeprefix(PREFIX), validate=True)))
            return cls(found["private_key"], {name: Host(**one) for name, one in found["hosts"].items()})
        except ValueError, zlib.error, KeyError, TypeError:
            raise WrongSecretError(
                f"{VARIABLE} must be the whole line that `freehold deploy-keys add` prints. It starts with {PREFIX}"
            ) from None

    @contextmanager
    def log_ins(self) -> Iterator[dict[str, list[str]]]:
        """Yield the log-in for each host. It accepts only that host's key."""
        with TemporaryDirectory() as folder:
            key, known = Path(folder, "key"), Path(folder, "known_hosts")
            files.replace(key, self.private_key, files.PRIVATE)
            aliases = {name: f"freehold-{number}" for number, name in enumerate(self.hosts)}
            files.replace(known, "".join(f"{aliases[name]} {one.host_key}\n" for name, one in self.hosts.items()))
            found = {}
            for name, one in self.hosts.items():
                own = (f"Port={one.port}", f"HostKeyAlias={aliases[name]}")
                options = (*OPTIONS, *own, f'IdentityFile="{key}"', f'UserKnownHostsFile="{known}"')
                found[name] = ["ssh", "-T", *(f"-o{option}" for option in options), one.address]
            yield found
