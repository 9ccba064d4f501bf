"""A service that loses Keycloak's answer can use its refresh token again, but not for ever."""

import hashlib
import secrets
import time
from base64 import urlsafe_b64encode
from collections.abc import Iterator

import httpx
import pytest
import yaml

from tests.support.people import browser, new_user, sign_up
from tests.support.site import Site

CLIENT = "orders-web"
RETRIES = 3

pytestmark = pytest.mark.slow("half a minute", "logins")


class Service:
    """Gets tokens as the shop does, for the user who is logged in in a browser."""

    def __init__(self, site: Site, client: httpx.Client) -> None:
        self._client = client
        self._url = f"{site.issuer}/protocol/openid-connect"
        self._names = {"client_id": CLIENT, "redirect_uri": f"{site.url}/login/callback"}
        known = yaml.safe_load((site.lab.state / "secrets.yml").read_text(encoding="utf-8"))
        self._secret = known["orders_oidc_client_secret"]

    def first(self) -> str:
        """Return the refresh token of a login."""
        verifier = secrets.token_urlsafe(32)
        challenge = urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).decode().rstrip("=")
        asked = {"response_type": "code", "code_challenge": challenge, "code_challenge_method": "S256"}
        back = httpx.URL(self._client.get(f"{self._url}/auth", params=self._names | asked).headers["location"])
        answer = self._ask(grant_type="authorization_code", code=back.params["code"], code_verifier=verifier)
        return answer["refresh_token"]

    def refresh(self, token: str, **more: str) -> dict[str, str]:
        """Return Keycloak's answer to a refresh token."""
        time.sleep(1.1)  # Keycloak compares the ages of tokens in whole seconds
        return self._ask(grant_type="refresh_token", refresh_token=token, **more)

    def _ask(self, **form: str) -> dict[str, str]:
        data = self._names | {"client_secret": self._secret} | form
        return dict(self._client.post(f"{self._url}/token", data=data).json())


@pytest.fixture
def service(site: Site) -> Iterator[Service]:
    with browser(site) as client:
        assert sign_up(client, new_user())
        yield Service(site, client)


def test_a_token_can_be_sent_again_a_few_times(service: Service) -> None:
    token = service.first()
    errors = [service.refresh(token).get("error") for _ in range(RETRIES + 2)]
    assert errors == [None] * (RETRIES + 1) + ["invalid_grant"]


def test_a_token_ends_when_a_newer_one_is_used(service: Service) -> None:
    old = service.first()
    assert "refresh_token" in service.refresh(old)  # the answer that gets lost
    assert "refresh_token" in service.refresh(service.refresh(old)["refresh_token"])
    assert service.refresh(old).get("error") == "invalid_grant"


def test_a_token_is_useless_without_the_secret_of_its_service(service: Service) -> None:
    answer = service.refresh(service.first(), client_secret=secrets.token_hex())
    assert answer.get("error") == "unauthorized_client"
