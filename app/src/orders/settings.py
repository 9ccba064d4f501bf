"""Settings from the environment, read once at the start, and secrets from files."""

import os
import re
import ssl
from collections.abc import Mapping
from ipaddress import IPv4Network, IPv6Network, ip_network
from math import isfinite
from pathlib import Path
from typing import Annotated, Literal, NamedTuple, Self
from urllib.parse import urlsplit

import msgspec

KEY_LENGTH = 32
RETRY_STEPS = 5  # the queues webhook-retry-1 to webhook-retry-5
DATABASE_SECRET = "orders_database_password"  # noqa: S105  (the name of a secret)
OTHER_FIELD_KEYS = "orders_field_keys_other"
CLIENT_SECRET = "orders_oidc_client_secret"  # noqa: S105  (the name of a secret)
# The form in which browsers send Origin: no path, no upper case, and no port 443.
_ORIGIN = re.compile(r"https://(?:[a-z0-9.-]+|\[[0-9a-f:]+\])(?!:443$)(?::[1-9][0-9]{0,4})?")


Network = IPv4Network | IPv6Network


class SettingsError(Exception):
    """A variable or a secret is missing or invalid. The message names it."""


class Address(NamedTuple):
    """The host and port of a server."""

    host: str
    port: int

    def __str__(self) -> str:
        return f"{self.host}:{self.port}"


class IdentityProvider(NamedTuple):
    """The issuer of accepted access tokens, the address of its keys, and the audience that tokens must have."""

    issuer: str
    jwks_url: str
    audience: str


class Browsers(NamedTuple):
    """Settings of browser logins: the service's address, its client at the identity provider, and session lifetimes."""

    url: str  # the origin, as browsers send it
    issuer: str
    token_url: str
    client_id: str
    idle_seconds: int
    session_seconds: int
    check_seconds: int


class Traces(NamedTuple):
    """The address of the collector, and the share of new traces that are recorded."""

    endpoint: str
    ratio: float


class Webhooks(NamedTuple):
    """Allowed targets of webhooks, and the times of their retries."""

    ports: frozenset[int]
    networks: tuple[Network, ...]  # private networks that are allowed nevertheless, also without TLS
    ca_file: str  # empty: the public certificate authorities
    # Waits after the first failure, the second and so on. The last one is used for all further failures.
    retry_seconds: tuple[float, ...]
    failure_seconds: int  # a webhook that only fails for this long is switched off


class Settings(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The settings. Each field is read from a variable: `database_url` from ORDERS_DATABASE_URL."""

    database_url: str  # libpq connection string or URL of the primary's pooler, with the user, without a password
    rabbitmq_nodes: str  # host:port,...; the first three receive orders
    secrets_dir: str = "/run/secrets"
    ca_file: str = "/run/secrets/ca.crt"
    database_ro_url: str = ""  # read replicas; empty: read from the primary
    database_pool_size: int = 8
    rabbitmq_vhost: str = "orders"
    rabbitmq_user: str = "orders"
    # How long an order may wait for others to share its message. Must be 0 while workers run that do not know bundles.
    bundle_milliseconds: Annotated[int, msgspec.Meta(ge=0, le=50)] = 0
    # How many messages of each queue a worker gets before older workers get any; 0: all workers get the same share.
    worker_first_messages: Annotated[int, msgspec.Meta(ge=0, le=200)] = 16
    # Partitions of events and deliveries are detached this many months after their end; 0: never.
    keep_months: Annotated[int, msgspec.Meta(ge=0, le=1200)] = 0
    valkey_cache_nodes: str = ""  # host:port,...; empty: no cache in Valkey
    valkey_user: str = "orders"
    oidc_issuer: str = ""  # the exact claim `iss` of accepted tokens; only `serve` needs this and the next setting
    oidc_jwks_url: str = ""  # http://... or https://...
    oidc_audience: str = "orders"
    # host:port,...; empty: browser logins are off, and the settings up to session_check_seconds are not needed
    valkey_session_nodes: str = ""
    public_url: str = ""  # https://NAME[:PORT], the address of the service in browsers
    oidc_token_url: str = ""  # http://... or https://...; `logout` must be next to it
    oidc_client_id: str = "orders-web"
    session_idle_seconds: int = 1500
    session_seconds: int = 36000
    session_check_seconds: int = 240
    webhook_ports: str = "443"  # N,...
    webhook_networks: str = ""  # private networks, a.b.c.d/n,...; must be empty if customers choose the targets
    webhook_ca_file: str = ""  # empty: the public certificate authorities
    webhook_retry_seconds: str = "5,60,600,3600,21600"  # one for each queue, at most the queue's own limit
    webhook_failure_seconds: int = 432000
    encrypt_with: Literal["local", "platform"] = "local"  # the key for personal data that is written
    port: int = 8000
    worker_port: int = 8001
    traces_endpoint: str = ""  # full URL of an OTLP collector, http://... or https://...; empty: no spans
    traces_ratio: float = 0.01  # share of new traces; a request with a traceparent says itself whether it is sampled
    log_level: str = "INFO"

    @classmethod
    def from_environment(cls, environment: Mapping[str, str] = os.environ) -> Self:
        """Read and check all ORDERS_ variables.

        Raises:
            SettingsError: a variable is missing, invalid or unknown.
        """
        raw = {
            name.removeprefix("ORDERS_").lower(): value
            for name, value in environment.items()
            if name.startswith("ORDERS_")
        }
        try:
            settings = msgspec.convert(raw, cls, strict=False)
        except msgspec.ValidationError as error:
            raise SettingsError(f"ORDERS_ variables: {error}") from error
        for name in ("rabbitmq_nodes", "valkey_cache_nodes", "valkey_session_nodes"):
            settings.addresses(name)
        if not settings.rabbitmq_nodes:
            raise SettingsError("ORDERS_RABBITMQ_NODES is empty. List at least one broker: host:port,...")
        return settings

    def addresses(self, name: str) -> tuple[Address, ...]:
        """Return the addresses in the setting `name`, which has the form host:port,...

        Raises:
            SettingsError: an item is not host:port.
        """
        found = []
        for item in filter(None, getattr(self, name).split(",")):
            host, _, port = item.strip().rpartition(":")
            if not host or not port.isdecimal():
                raise SettingsError(f"ORDERS_{name.upper()} must be host:port,... ({item!r} is not host:port)")
            found.append(Address(host, int(port)))
        return tuple(found)

    def secret(self, name: str) -> str:
        """Return a secret. It is read from its file each time, so new connections use a rotated secret.

        Raises:
            SettingsError: the file is missing, unreadable or empty.
        """
        path = Path(self.secrets_dir, name)
        try:
            value = path.read_text(encoding="utf-8").strip()
        except (OSError, UnicodeDecodeError) as error:
            raise SettingsError(f"The secret {name} cannot be read from {path}: {error}") from error
        if not value:
            raise SettingsError(f"The secret {name} in {path} is empty.")
        return value

    def secrets(self, name: str) -> list[str]:
        """Return the lines of an optional secret.

        Raises:
            SettingsError: the file is unreadable or empty.
        """
        if not Path(self.secrets_dir, name).exists():
            return []
        return list(filter(None, map(str.strip, self.secret(name).splitlines())))

    def hmac_keys(self) -> tuple[bytes, ...]:
        """Return the keys of order IDs: the current one, then the previous ones.

        Raises:
            SettingsError: a key is missing or too short.
        """
        name, previous = "orders_hmac_key", "orders_hmac_key_previous"
        return _key(name, self.secret(name)), *(_key(previous, line) for line in self.secrets(previous))

    def field_keys(self) -> tuple[bytes, ...]:
        """Return the keys for personal data: the one that encrypts first, then those that only decrypt.

        Raises:
            SettingsError: a key is missing, too short, or listed twice.
        """
        keys = [_key("orders_field_key", self.secret("orders_field_key"))]
        keys += [_key(OTHER_FIELD_KEYS, line) for line in self.secrets(OTHER_FIELD_KEYS)]
        if len({*keys}) < len(keys):
            raise SettingsError(f"The secrets orders_field_key and {OTHER_FIELD_KEYS} contain the same key twice.")
        return tuple(keys)

    def transit(self, environment: Mapping[str, str] = os.environ) -> tuple[str, str, str] | None:
        """Return the address, the token and the key's name for the platform's encryption, if the service has them.

        Raises:
            SettingsError: they are needed and missing.
        """
        address, key = environment.get("VAULT_ADDR"), environment.get("VAULT_TRANSIT_KEY")
        if address and key:
            return address, self.secret("VAULT_TOKEN"), key
        if self.encrypt_with == "platform":
            raise SettingsError("ORDERS_ENCRYPT_WITH is platform, so VAULT_ADDR and VAULT_TRANSIT_KEY must be set.")
        return None

    def identity_provider(self) -> IdentityProvider:
        """Return the identity provider, which `serve` always needs.

        Raises:
            SettingsError: a variable is missing or invalid.
        """
        for name in ("oidc_issuer", "oidc_jwks_url", "oidc_audience"):
            if not getattr(self, name):
                raise SettingsError(f"ORDERS_{name.upper()} is empty. It is required to verify access tokens.")
        self._need_address("oidc_jwks_url")
        return IdentityProvider(self.oidc_issuer, self.oidc_jwks_url, self.oidc_audience)

    def _need_address(self, name: str) -> None:
        value = getattr(self, name)
        try:
            url = urlsplit(value)
            is_address = url.scheme in {"http", "https"} and url.hostname and url.port != 0
        except ValueError:
            is_address = False
        if not is_address:
            raise SettingsError(f"ORDERS_{name.upper()} must be http://... or https://... (it is {value!r})")

    def browsers(self) -> Browsers | None:
        """Return the settings of browser logins, or None if there is no session store.

        Raises:
            SettingsError: a variable or the client's secret is missing or invalid.
        """
        if not self.valkey_session_nodes:
            return None
        self._need_address("oidc_token_url")
        if not _ORIGIN.fullmatch(self.public_url):
            raise SettingsError(
                f"ORDERS_PUBLIC_URL must be https://NAME or https://NAME:PORT (it is {self.public_url!r})"
            )
        if not self.oidc_client_id:
            raise SettingsError("ORDERS_OIDC_CLIENT_ID is empty. It is required for browser logins.")
        for name in ("session_idle_seconds", "session_seconds", "session_check_seconds"):
            if getattr(self, name) < 1:
                raise SettingsError(f"ORDERS_{name.upper()} must be at least 1 (it is {getattr(self, name)})")
        self.secret(CLIENT_SECRET)
        return Browsers(
            self.public_url,
            self.oidc_issuer,
            self.oidc_token_url,
            self.oidc_client_id,
            self.session_idle_seconds,
            self.session_seconds,
            self.session_check_seconds,
        )

    def traces(self) -> Traces | None:
        """Return the settings of traces, or None if there is no collector.

        Raises:
            SettingsError: a variable is invalid.
        """
        if not 0 <= self.traces_ratio <= 1:
            raise SettingsError(f"ORDERS_TRACES_RATIO must be from 0 to 1 (it is {self.traces_ratio})")
        if not self.traces_endpoint:
            return None
        self._need_address("traces_endpoint")
        return Traces(self.traces_endpoint, self.traces_ratio)

    def webhooks(self) -> Webhooks:
        """Return the settings of webhooks.

        Raises:
            SettingsError: a variable is invalid.
        """
        ports = _numbers("webhook_ports", self.webhook_ports)
        if not ports or not all(port in range(1, 65536) and port == int(port) for port in ports):
            raise SettingsError(
                f"ORDERS_WEBHOOK_PORTS must be ports from 1 to 65535: N,... (it is {self.webhook_ports!r})"
            )
        retries = _numbers("webhook_retry_seconds", self.webhook_retry_seconds)
        if len(retries) != RETRY_STEPS or min(retries) <= 0:
            raise SettingsError(
                f"ORDERS_WEBHOOK_RETRY_SECONDS must be {RETRY_STEPS} numbers above 0: N,..."
                f" (it is {self.webhook_retry_seconds!r})"
            )
        if self.webhook_failure_seconds < 1:
            raise SettingsError(
                f"ORDERS_WEBHOOK_FAILURE_SECONDS must be at least 1 (it is {self.webhook_failure_seconds})"
            )
        networks = []
        for item in filter(None, map(str.strip, self.webhook_networks.split(","))):
            try:
                networks.append(ip_network(item))
            except ValueError as error:
                raise SettingsError(f"ORDERS_WEBHOOK_NETWORKS must be networks such as 10.0.0.0/8 ({error})") from error
        return Webhooks(
            frozenset(map(int, ports)),
            tuple(networks),
            self.webhook_ca_file,
            tuple(retries),
            self.webhook_failure_seconds,
        )

    def conninfo(self, url: str, *, user: str = "", secret: str = DATABASE_SECRET) -> str:
        """Return the connection string for libpq, with the current password and with timeouts that suit a failover.

        Raises:
            SettingsError: the secret cannot be read.
        """
        from psycopg.conninfo import make_conninfo  # noqa: PLC0415  (Granian's main process would keep a copy)

        changed: dict[str, str | int | None] = {"user": user} if user else {}
        return make_conninfo(
            url,
            password=self.secret(secret),
            application_name="orders",
            connect_timeout=2,
            tcp_user_timeout=3000,
            keepalives_idle=2,
            keepalives_interval=1,
            keepalives_count=2,
            **changed,
        )

    def tls(self) -> ssl.SSLContext | None:
        """Return a TLS context that trusts only the internal CA, or None if no CA file is set."""
        return ssl.create_default_context(cafile=self.ca_file) if self.ca_file else None


def _numbers(name: str, value: str) -> list[float]:
    try:
        found = [float(item) for item in value.split(",") if item.strip()]
    except ValueError as error:
        raise SettingsError(f"ORDERS_{name.upper()} must be numbers: N,... (it is {value!r})") from error
    if not all(map(isfinite, found)):
        raise SettingsError(f"ORDERS_{name.upper()} must be numbers: N,... (it is {value!r})")
    return found


def _key(name: str, value: str) -> bytes:
    key = value.encode()
    if len(key) < KEY_LENGTH:
        raise SettingsError(f"The secret {name} has a key of {len(key)} bytes. A key must have at least {KEY_LENGTH}.")
    return key
