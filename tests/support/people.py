"""People with a browser, who sign up and log in at the identity provider's own pages."""

import html
import re
import ssl
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path

import httpx
import yaml

from freehold.sample.token import trust
from tests.support.site import Site

PASSWORD = "correct horse battery staple"  # noqa: S105  (of users that tests make)
LOG_IN_SECONDS = 5


@cache
def _context(authority: Path, _content: bytes) -> ssl.SSLContext:
    """Return one context for each content of the site's CA file. Loading the public certificates is slow."""
    return trust(authority)


@contextmanager
def browser(site: Site) -> Iterator[httpx.Client]:
    """Have a client without cookies that trusts the site's certificate."""
    context = _context(site.authority, site.authority.read_bytes())
    with httpx.Client(base_url=site.url, verify=context, timeout=30, trust_env=False) as opened:
        yield opened


def new_user() -> str:
    """Return a name that nobody has."""
    return f"{uuid.uuid4().hex}@example.org"


def sign_up(client: httpx.Client, user: str) -> str:
    """Make a user and return whose session the browser has then; empty: none."""
    more = {"email": user, "password-confirm": PASSWORD, "firstName": "Ada", "lastName": "Byron"}
    return _enter(client, user, _sign_up_page, **more)


def log_in(client: httpx.Client, user: str) -> str:
    """Log a user in and return whose session the browser has then; empty: none."""
    return _enter(client, user, _log_in_page)


@contextmanager
def logging_in(
    site: Site, user: str, pause: float = LOG_IN_SECONDS, in_use: httpx.Client | None = None
) -> Iterator[list[str]]:
    """Log a user in with a new browser after each pause. The list has each session's user, empty if it failed.

    The browser `in_use` keeps asking with the session that it has, which would end if it were idle for too long.
    """
    answers: list[str] = []
    ended = threading.Event()

    def repeat() -> None:
        while not ended.wait(pause):
            with browser(site) as client:
                client.event_hooks["response"].append(_print_error)
                answers.append(log_in(client, user))
            if in_use:
                _print_error(me := in_use.get("/v1/me"))
                answers.append(me.json().get("subject", ""))

    with ThreadPoolExecutor(1) as pool:
        repeating = pool.submit(repeat)
        try:
            yield answers
        finally:
            ended.set()
        repeating.result()


@contextmanager
def keeping_alive(client: httpx.Client) -> Iterator[list[str]]:
    """Keep a browser's session from ending idle, also while requests fail. Nobody logs in, so the list is empty."""
    ended = threading.Event()

    def repeat() -> None:
        while not ended.wait(LOG_IN_SECONDS):
            with suppress(httpx.TransportError):
                _print_error(client.get("/v1/me"))

    with ThreadPoolExecutor(1) as pool:
        repeating = pool.submit(repeat)
        try:
            yield []
        finally:
            ended.set()
        repeating.result()


def _print_error(answer: httpx.Response) -> None:
    """Print when which step failed. pytest shows it, and the lab with its logs may be gone by then."""
    if answer.is_error:
        print(time.strftime("%T"), answer.request.method, answer.url.path, answer.status_code)


def give_role(site: Site, user: str, role: str) -> None:
    """Give a user a role of the realm, as docs/operate/people.md#users-of-your-services describes it."""
    administer(site, f"$kcadm add-roles -r freehold --uusername {user} --rolename {role}")


def administer(site: Site, commands: str) -> None:
    """Run commands with `$kcadm`, as Keycloak's administrator."""
    secret = yaml.safe_load((site.lab.state / "secrets.yml").read_text(encoding="utf-8"))["keycloak_admin_secret"]
    script = f"""
        set -e
        kcadm=$(echo /opt/keycloak-*/bin/kcadm.sh)
        $kcadm config credentials --server http://127.0.0.1:8080/auth --realm master --client freehold --secret {secret}
        {commands}
    """
    site.ask(site.groups["identity"][0], "sudo sh", script)


def _enter(client: httpx.Client, user: str, page: Callable[[httpx.Client], httpx.Response], **fields: str) -> str:
    """Fill in a login page of the identity provider, follow it back, and return the session's user, if there is one."""
    shown = page(client)
    action = re.search(r'action="([^"]+)"', shown.text)
    if action is None:
        return ""
    answer = client.post(html.unescape(action[1]), data={"username": user, "password": PASSWORD, **fields})
    if answer.status_code != httpx.codes.FOUND:
        return ""
    client.get(answer.headers["location"])
    return str(client.get("/v1/me").json().get("subject", ""))


def _log_in_page(client: httpx.Client) -> httpx.Response:
    """Return the page that asks for a password."""
    answer = client.get("/login", params={"next": "/"})
    return client.get(answer.headers["location"]) if answer.status_code == httpx.codes.FOUND else answer


def _sign_up_page(client: httpx.Client) -> httpx.Response:
    """Return the page that makes a user."""
    link = re.search(r'href="([^"]+/registration\?[^"]+)"', _log_in_page(client).text)
    assert link
    return client.get(html.unescape(link[1]))
