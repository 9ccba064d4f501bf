"""The client of the identity provider for browser logins."""

import logging
from typing import NamedTuple
from urllib.parse import urlencode

import httpx
import msgspec

from orders.http.errors import UnavailableError
from orders.settings import CLIENT_SECRET, Browsers, Settings

_LOG = logging.getLogger(__name__)
ANSWER_SECONDS = 4.0
# A code works only once, so giving up fails the login. The edge waits eight seconds for that request.
CODE_SECONDS = 7.0
# A refresh token works only a few times, and giving up uses one of them. No request waits for it.
REFRESH_SECONDS = 20.0


class GrantEndedError(Exception):
    """The code or refresh token is invalid, expired or already used."""


class Challenge(NamedTuple):
    """The values that start a login. The response must match them."""

    state: str
    nonce: str
    code_challenge: str


class Granted(msgspec.Struct, frozen=True):
    """The tokens that the identity provider issues."""

    access_token: str
    refresh_token: str
    id_token: str = ""


class _Refusal(msgspec.Struct):
    error: str


_GRANTED = msgspec.json.Decoder(Granted)
_REFUSAL = msgspec.json.Decoder(_Refusal)


class Provider:
    """Calls the identity provider. Only requests for login and logout wait for it."""

    def __init__(self, settings: Settings, browsers: Browsers) -> None:
        self._settings = settings
        self._browsers = browsers
        self._redirect_uri = f"{browsers.url}/login/callback"
        self._client = httpx.AsyncClient(verify=settings.tls() or True, trust_env=False)

    async def stop(self) -> None:
        """Close the connections."""
        await self._client.aclose()

    def log_in_at(self, challenge: Challenge) -> str:
        """Return the address of the login page."""
        parameters = {
            "response_type": "code",
            "client_id": self._browsers.client_id,
            "redirect_uri": self._redirect_uri,
            "scope": "openid",
            "state": challenge.state,
            "nonce": challenge.nonce,
            "code_challenge": challenge.code_challenge,
            "code_challenge_method": "S256",
        }
        return f"{self._browsers.issuer}/protocol/openid-connect/auth?{urlencode(parameters)}"

    async def redeem(self, code: str, verifier: str) -> Granted:
        """Return the tokens for a code.

        Raises:
            GrantEndedError: the code is invented, too old, or already used.
            UnavailableError: the identity provider does not respond.
        """
        return _GRANTED.decode(
            await self._post(
                self._browsers.token_url,
                CODE_SECONDS,
                grant_type="authorization_code",
                code=code,
                code_verifier=verifier,
                redirect_uri=self._redirect_uri,
            )
        )

    async def refresh(self, refresh_token: str) -> Granted:
        """Return new tokens for a refresh token.

        Raises:
            GrantEndedError: the session has ended there.
            UnavailableError: the identity provider does not respond.
        """
        return _GRANTED.decode(
            await self._post(
                self._browsers.token_url, REFRESH_SECONDS, grant_type="refresh_token", refresh_token=refresh_token
            )
        )

    async def end(self, refresh_token: str) -> None:
        """End the session at the identity provider too, so that the next login asks for the password.

        Raises:
            GrantEndedError: it has ended already.
            UnavailableError: the identity provider does not respond.
        """
        await self._post(f"{self._browsers.token_url.rpartition('/')[0]}/logout", refresh_token=refresh_token)

    async def _post(self, url: str, seconds: float = ANSWER_SECONDS, /, **form: str) -> bytes:
        # While the secret is replaced, the provider may have the other one. It checks the secret before it uses a code.
        for secret in (self._settings.secret(CLIENT_SECRET), *self._settings.secrets(f"{CLIENT_SECRET}_other")):
            client = {"client_id": self._browsers.client_id, "client_secret": secret}
            try:
                answer = await self._client.post(url, data=form | client, timeout=seconds)
                if answer.is_success:
                    return answer.content
                refusal = _REFUSAL.decode(answer.content).error
            except (httpx.HTTPError, msgspec.DecodeError) as error:
                raise UnavailableError("The identity provider does not respond.") from error
            if refusal not in ("invalid_client", "unauthorized_client"):
                break
        if refusal == "invalid_grant":
            raise GrantEndedError
        # A configuration error, such as a wrong client secret. It must not log anybody out.
        _LOG.warning("The identity provider refused %s with status %s: %s", url, answer.status_code, refusal[:64])
        raise UnavailableError("The identity provider refused the request.")
