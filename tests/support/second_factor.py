"""An authenticator app, for the forms of Keycloak that operators get."""

import hmac
import re
import time

PERIOD = 30


class Authenticator:
    """Keeps the secret of one user."""

    def __init__(self) -> None:
        """Start without a secret."""
        self._secret, self._used = "", 0

    def fields(self, page: str) -> dict[str, str]:
        """Return what to enter if a page sets up or asks for a one-time password."""
        if shown := re.search(r'name="totpSecret" value="([^"]+)"', page):
            self._secret, self._used = shown[1], 0
            return {"totp": self._code(), "totpSecret": self._secret, "userLabel": "phone"}
        return {"otp": self._code()} if 'name="otp"' in page else {}

    def _code(self) -> str:
        """Return a password of RFC 6238. Keycloak accepts each one once, and at most one period early."""
        self._used = max(self._used + 1, int(time.time()) // PERIOD)
        time.sleep(max(0, (self._used - 1) * PERIOD - time.time()))
        digest = hmac.digest(self._secret.encode(), self._used.to_bytes(8), "sha1")
        return f"{(int.from_bytes(digest[digest[-1] & 15 :][:4]) & 0x7FFFFFFF) % 10**6:06}"
