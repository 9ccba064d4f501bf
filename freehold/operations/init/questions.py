"""Ask the user for what `freehold init --hosts` was not told.

Without a terminal, no command asks a question: then what is missing is an error.
"""

import ipaddress
import os
import re
import sys
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

import rich_click as click
import yaml

from freehold.errors import WrongValueError
from freehold.operations.init.alert_test import Mail
from freehold.operations.init.new_inventory import DNS, NUMBERS, Wishes

NONE = "none"
# Secrets come from these variables if nobody can type them.
MAIL_PASSWORD, CLAIM_TOKEN = "MAIL_PASSWORD", "CLAIM_TOKEN"
ACCESS_KEY, SECRET_KEY = "OFFSITE_ACCESS_KEY", "OFFSITE_SECRET_KEY"
SECRETS = {
    CLAIM_TOKEN: "API token for the floating address",
    MAIL_PASSWORD: "Password at the mail server",
    ACCESS_KEY: "Access key of the off-site storage",
    SECRET_KEY: "Secret key of the off-site storage",
}
# The question for each option.
OPTIONS = {
    "domain": "Name of your site, such as shop.example.com, or none",
    "vip": "Address that can move between the servers, or dns for a DNS record for each",
    "claim": "If that is a floating address of your provider, what moves it: hetzner, a program's path, or none",
    "alerts": "Who gets alerts: an email address, the address of a webhook, or none to be notified of no failure",
    "mail_server": "Mail server with its port, such as mail.example.com:587",
    "mail_user": "User there, or none",
    "offsite": "S3 storage for backups, as https://HOST/BUCKET/FOLDER, or none to lose all data with the servers",
    "offsite_region": "Region of that storage",
}
S3 = re.compile(r"https://[A-Za-z0-9.-]+(:\d{1,5})?(/[A-Za-z0-9_.-]+)+/?")
DOMAIN = re.compile(r"([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?")


def ask(given: Mapping[str, str | None], *, sample_shop: bool = False) -> Wishes:
    """Return all that the inventory needs.

    Raises:
        click.UsageError: something is missing, and there is no terminal.
        WrongValueError: a value cannot be right.
    """
    hosts = str(given["hosts"]).replace(",", " ").split()
    if len({*hosts}) != len(hosts) or len(hosts) == 2:
        raise WrongValueError("hosts", f"must be {NUMBERS} (it is {', '.join(hosts)})")
    if not sys.stdin.isatty() and (missing := _missing(given)):
        raise click.UsageError("\n".join(missing))
    domain = _given(given, "domain", NONE).lower()
    domain = "" if domain == NONE else domain.removeprefix("https://").rstrip("/.")
    if domain and not DOMAIN.fullmatch(domain):
        raise WrongValueError("domain", f"must be a name such as shop.example.com (it is {domain})")
    vip = virtual_ip(_given(given, "vip", DNS))
    if vip == DNS and not domain:
        raise WrongValueError("domain", "must be a name if users reach the servers by DNS")
    claim = _claim(given, vip)
    kept: dict[str, object] = {"keepalived_claim_token": _secret(CLAIM_TOKEN)} if claim else {}
    # These two have no suggestion, so that nobody goes without them by pressing Enter.
    alerts, mail = _given(given, "alerts"), None
    alerts = NONE if alerts.lower() == NONE else alerts
    if _is_mail(alerts):
        server, user = _given(given, "mail_server"), _given(given, "mail_user", NONE)
        user = "" if user == NONE else user
        mail = Mail(server, user if "@" in user else alerts, user, _secret(MAIL_PASSWORD) if user else "")
    if offsite := _offsite(given):
        kept["backup_offsite"] = offsite
    return Wishes(
        str(given["inventory"]), hosts, str(given["user"]), domain, vip, claim, alerts, mail, kept, sample_shop
    )


def _is_mail(alerts: str) -> bool:
    return alerts.lower() not in ("", NONE) and "://" not in alerts


def _missing(given: Mapping[str, str | None]) -> list[str]:
    """Return a line for each option and secret that nobody can be asked for."""
    told = {name: (given[name] or "").strip() for name in OPTIONS}
    is_mail = _is_mail(told["alerts"])
    options = ["domain", "vip", "alerts", *["mail_server"] * is_mail, "offsite"]
    secrets = {
        CLAIM_TOKEN: told["claim"].lower() not in ("", NONE),
        MAIL_PASSWORD: is_mail and told["mail_user"] not in ("", NONE),
        **dict.fromkeys((ACCESS_KEY, SECRET_KEY), bool(S3.fullmatch(told["offsite"]))),
    }
    return [f"Give --{name.replace('_', '-')}. {OPTIONS[name]}." for name in options if not told[name]] + [
        f"Set {name}. {SECRETS[name]}." for name, is_used in secrets.items() if is_used and not os.environ.get(name)
    ]


def _offsite(given: Mapping[str, str | None]) -> dict[str, str]:
    """Return the value of `backup_offsite`; empty if the user has refused it. `freehold up` checks its keys."""
    place = _given(given, "offsite")
    if place.lower() == NONE:
        return {}
    if S3.fullmatch(place):
        # A command that has the address may be part of a script, which must not stop for a question.
        region = str(given["offsite_region"]) if given["offsite"] else _given(given, "offsite_region", "us-east-1")
        keys = {"access_key": _secret(ACCESS_KEY), "secret_key": _secret(SECRET_KEY)}
        return {"url": place, **({"region": region} if region else {}), **keys}
    with suppress(OSError, ValueError, yaml.YAMLError):
        found = yaml.load(Path(place).expanduser().read_bytes(), yaml.BaseLoader)  # noqa: S506  (it reads only texts)
        found = found.get("backup_offsite") if isinstance(found, dict) else None
        if isinstance(found, dict) and "url" in found:
            return found
    wanted = (
        "must be https://HOST/BUCKET/FOLDER, a YAML file with backup_offsite as in docs/operate/backups.md, or none"
    )
    raise WrongValueError("offsite", f"{wanted} (it is {re.sub('//.*@', '//...@', place)})")


def virtual_ip(text: str) -> str:
    """Return an address, or `dns`."""
    vip = text.strip().lower()
    try:
        return vip if vip == DNS else str(ipaddress.IPv4Address(vip))
    except ValueError:
        raise WrongValueError("vip", f"must be an IPv4 address, or dns (it is {vip})") from None


def _claim(given: Mapping[str, str | None], vip: str) -> str:
    """Return the program that moves the address at the provider; empty if none is needed."""
    claim = str(given["claim"]).strip()
    if vip != DNS and not given["vip"]:
        claim = _given(given, "claim", NONE)
    if claim.lower() in ("", NONE):
        return ""
    if vip == DNS:
        raise WrongValueError("claim", "needs the floating address in --vip (it is dns)")
    if claim.lower() == "hetzner":
        return "hetzner"
    program = Path(claim).expanduser().resolve()
    if not program.is_file():
        raise WrongValueError("claim", f"must be hetzner, or a program on this machine ({claim} is not a file)")
    return str(program)


def _given(given: Mapping[str, str | None], name: str, default: str | None = None) -> str:
    """Return an option's value. If it is missing, ask. Without a terminal, only optional ones are missing here."""
    if value := (given[name] or "").strip():
        return value
    return str(click.prompt(OPTIONS[name], default=default, err=True)).strip() if sys.stdin.isatty() else default or ""


def _secret(variable: str) -> str:
    """Return a secret from a variable of the environment, or ask for it without showing it."""
    return os.environ.get(variable) or str(click.prompt(SECRETS[variable], hide_input=True, err=True))
