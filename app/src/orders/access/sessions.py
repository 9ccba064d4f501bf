"""Browser sessions. The cookie contains the session's ID; the session store only knows its hash.

Each process remembers a session for a second, so a logout takes effect everywhere within that time. Every few minutes,
a background task asks the identity provider for the current roles. While it is unavailable, the last known roles stay
valid.
"""

import asyncio
import hashlib
import logging
import math
import re
import secrets
import time
from collections import OrderedDict
from collections.abc import Coroutine, Iterable
from typing import Any, NamedTuple

import msgspec

from orders.access.provider import Granted, GrantEndedError, Provider
from orders.access.schemas import Caller, Session, granted
from orders.access.store import Store
from orders.access.tokens import Tokens
from orders.http.errors import SessionEndedError, UnauthorizedError, UnavailableError
from orders.settings import Browsers
from orders.telemetry import metrics

_LOG = logging.getLogger(__name__)
_CACHED, _LOADED, _ENDED, _AWAY = (
    metrics.SESSIONS.labels(outcome) for outcome in ("cached", "loaded", "ended", "store_away")
)
_CHECKED, _CHECK_ENDED, _CHECK_FAILED = (
    metrics.SESSION_CHECKS.labels(outcome) for outcome in ("checked", "ended", "failed")
)
_LOGGED_OUT, _PROVIDER_ENDED, _PROVIDER_AWAY = (
    metrics.LOGOUTS.labels(outcome) for outcome in ("ended", "provider_ended", "provider_away")
)

KNOWN_SECONDS = 1.0
MOST_KNOWN = 4096
EXTENDED_BY = 0.1  # share of the idle time that must pass before the lifetime of a session in use is extended
CHECK_AGAIN_SECONDS = 30  # after a failed check, or while another replica checks
# Checks leave room for other tasks, so that sessions are still extended while the identity provider hangs.
MOST_TASKS, MOST_CHECKS = 32, 16
END_SECONDS = 1.0  # how long a logout waits for the identity provider
KEEP_ATTEMPTS = 5

_IDENTIFIER = re.compile(rb"[A-Za-z0-9_-]{43}")
_DECODER = msgspec.json.Decoder(Session)
_ENCODER = msgspec.json.Encoder()


class _Known(NamedTuple):
    caller: Caller
    until: float


class Sessions:
    """Finds, starts and ends sessions."""

    def __init__(self, browsers: Browsers, store: Store, provider: Provider, tokens: Tokens) -> None:
        self._browsers = browsers
        self._store = store
        self._provider = provider
        self._tokens = tokens
        self._known: OrderedDict[bytes, _Known] = OrderedDict()
        self._tasks: set[asyncio.Task[None]] = set()

    def start(self) -> None:
        """Start connecting to the session store, and return at once."""
        self._store.start()

    async def stop(self) -> None:
        """Give background tasks a second to finish, and close the connections."""
        if self._tasks:
            _, late = await asyncio.wait(self._tasks, timeout=1.0)
            for task in late:
                task.cancel()
        await self._provider.stop()
        await self._store.stop()

    async def find(self, cookie: bytes) -> Caller:
        """Return the user of a session cookie.

        Raises:
            SessionEndedError: there is no such session.
            UnavailableError: the session store does not respond.
        """
        known = self._known.get(cookie)
        if known is not None and time.monotonic() < known.until:
            _CACHED.inc()
            return known.caller
        self._known.pop(cookie, None)
        try:
            session = await self._load(cookie)
        except UnavailableError:
            _AWAY.inc()
            raise
        if session is None:
            _ENDED.inc()
            raise SessionEndedError
        _LOADED.inc()
        caller = Caller(session.subject, granted(session.roles), session.name, cookie)
        while len(self._known) >= MOST_KNOWN:
            self._known.popitem(last=False)
        self._known[cookie] = _Known(caller, time.monotonic() + KNOWN_SECONDS)
        return caller

    async def _load(self, cookie: bytes) -> Session | None:
        if not _IDENTIFIER.fullmatch(cookie):
            return None
        key = _key(cookie)
        content, left = await self._store.read(_name(key), ("GET",), ("TTL",))
        session = _DECODER.decode(content) if content is not None else None
        now = time.time()
        if session is None or session.key != key or session.ends_at <= now:
            return None
        lifetime = self._lifetime(session, now)
        if left < lifetime - EXTENDED_BY * self._browsers.idle_seconds:
            self._begin(self._extend(key, lifetime), MOST_TASKS)
        if session.checked_at + self._browsers.check_seconds <= now:
            self._begin(self._check(key), MOST_CHECKS)
        return session

    def _lifetime(self, session: Session, now: float) -> int:
        # Rounded up, so that the store never deletes a session too early. Loading a session also checks its end.
        return max(1, min(self._browsers.idle_seconds, math.ceil(session.ends_at - now)))

    def _begin(self, work: Coroutine[Any, Any, None], limit: int) -> None:
        """Start a background task, unless too many are running. A later request then starts it."""
        if len(self._tasks) >= limit:
            work.close()
            return
        self._task(work)

    def _task(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._ended)
        return task

    def _ended(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and (error := task.exception()) and not isinstance(error, UnavailableError):
            _LOG.error("A background task of a session failed", exc_info=error)

    async def _extend(self, key: str, lifetime: int) -> None:
        await self._store.write(_name(key), ("EXPIRE", lifetime))

    async def begin(self, granting: Granted, nonce: str, former: bytes) -> bytes:
        """Start a session and return its ID, which is always new. The browser's previous session ends.

        Raises:
            UnauthorizedError: the tokens are invalid, or do not belong to this login.
            UnavailableError: the session store does not respond.
        """
        caller, roles = await self._tokens.verify_granted(granting.access_token)
        name = await self._tokens.verify_login(granting.id_token, self._browsers.client_id, nonce, caller.subject)
        if former:
            # Do not end it at the identity provider: the new session may be based on the same login there.
            await self.end(former, here_only=True)
        cookie = secrets.token_urlsafe(32).encode()
        key, now = _key(cookie), int(time.time())
        ends_at = now + self._browsers.session_seconds
        session = Session(key, caller.subject, roles, name, granting.refresh_token, ends_at, now)
        # Add it to the user's list first, so that "log out in all browsers" always finds it.
        await self._store.write(
            _list_name(caller.subject),
            ("ZREMRANGEBYSCORE", "-inf", now),
            ("ZADD", ends_at, key),
            ("EXPIRE", self._browsers.session_seconds),
        )
        await self._store.write(_name(key), ("SET", _ENCODER.encode(session), "EX", self._lifetime(session, now)))
        return cookie

    async def end(self, cookie: bytes, *, here_only: bool = False) -> None:
        """End a session: here at once, on other replicas within a second, and at the identity provider if it responds.

        Raises:
            UnavailableError: the session store does not respond.
        """
        self._known.pop(cookie, None)
        if _IDENTIFIER.fullmatch(cookie) and (session := await self._remove(_key(cookie))):
            if not here_only:
                await self._end_at_provider([session])
            await self._store.write(_list_name(session.subject), ("ZREM", session.key))

    async def end_all(self, subject: str) -> None:
        """End all sessions of a user.

        Raises:
            UnavailableError: the session store does not respond for one of them. The others have ended.
        """
        for cookie in [cookie for cookie, known in self._known.items() if known.caller.subject == subject]:
            del self._known[cookie]
        (keys,) = await self._store.read(_list_name(subject), ("ZRANGE", 0, -1))
        removed = await asyncio.gather(*(self._remove(key.decode()) for key in keys), return_exceptions=True)
        await self._end_at_provider(outcome for outcome in removed if isinstance(outcome, Session))
        for outcome in removed:
            if isinstance(outcome, BaseException):
                raise outcome
        if keys:
            await self._store.write(_list_name(subject), ("ZREM", *keys))

    async def _remove(self, key: str) -> Session | None:
        (content,) = await self._store.write(_name(key), ("GETDEL",))
        if content is None:
            return None
        _LOGGED_OUT.inc()
        return _DECODER.decode(content)

    async def _end_at_provider(self, sessions: Iterable[Session]) -> None:
        """End logins at the identity provider, so that the next one asks for the password.

        Wait at most a second. After that it continues in the background.
        """
        if tasks := [self._task(self._end_log_in(session.refresh_token)) for session in sessions]:
            await asyncio.wait(tasks, timeout=END_SECONDS)

    async def _end_log_in(self, refresh_token: str) -> None:
        try:
            await self._provider.end(refresh_token)
        except UnavailableError:
            _PROVIDER_AWAY.inc()
        except GrantEndedError:
            _PROVIDER_ENDED.inc()
        else:
            _PROVIDER_ENDED.inc()

    async def _check(self, key: str) -> None:
        """Check a session, unless a check of it is running or has just ended."""
        # A refresh token works only a few times, so only one replica may use it. After a failure, all of them wait.
        (claimed,) = await self._store.write(f"check:{key}", ("SET", b"", "NX", "EX", CHECK_AGAIN_SECONDS))
        if claimed is None:
            return
        await self._refresh(key)
        if self._browsers.check_seconds < CHECK_AGAIN_SECONDS:
            await self._store.write(f"check:{key}", ("EXPIRE", self._browsers.check_seconds, "LT"))

    async def _refresh(self, key: str) -> None:
        """Ask the identity provider whether a session is still valid, and for its current roles."""
        (content,) = await self._store.read(_name(key), ("GET",))
        session = _DECODER.decode(content) if content is not None else None
        if session is None or session.checked_at + self._browsers.check_seconds > time.time():
            return
        try:
            granting = await self._provider.refresh(session.refresh_token)
            caller, roles = await self._tokens.verify_granted(granting.access_token)
        except GrantEndedError:
            caller = None
        except (UnavailableError, UnauthorizedError) as error:
            _CHECK_FAILED.inc()
            _LOG.warning("The check of a session failed: %s", type(error.__cause__ or error).__name__)
            return
        if caller is None or caller.subject != session.subject:
            _CHECK_ENDED.inc()
            await self._store.write(_name(key), ("DEL",))
            return
        now = int(time.time())
        renewed = msgspec.structs.replace(session, roles=roles, refresh_token=granting.refresh_token, checked_at=now)
        await self._keep(key, _ENCODER.encode(renewed))
        _CHECKED.inc()

    async def _keep(self, key: str, content: bytes) -> None:
        """Update a session. If it was ended meanwhile, it stays ended."""
        for attempt in range(1, KEEP_ATTEMPTS + 1):
            try:
                await self._store.write(_name(key), ("SET", content, "XX", "KEEPTTL"))
            except UnavailableError:  # try again: the refresh token in the store is used up and must be replaced
                if attempt == KEEP_ATTEMPTS:
                    raise
                await asyncio.sleep(1)
            else:
                return


def _key(cookie: bytes) -> str:
    return hashlib.sha256(cookie).hexdigest()


def _name(key: str) -> str:
    return f"session:{key}"


def _list_name(subject: str) -> str:
    return f"sessions-of:{subject}"
