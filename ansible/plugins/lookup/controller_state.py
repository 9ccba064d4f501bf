"""The inventory, its vault password and its state folder as one encrypted text, for backups."""

from pathlib import Path
from typing import Any

from ansible.plugins.lookup import LookupBase
from freehold.ansible_compat.internals import vault_passwords
from freehold.state import controller_state


class LookupModule(LookupBase):
    """Takes the inventory's folder, the state folder and the passphrase."""

    def run(self, terms: list[Any], variables: object = None, **_: object) -> list[str]:
        """Return the text."""
        inventory, state, passphrase = map(str, terms)
        passwords = vault_passwords(self._loader)
        return [controller_state.encrypt(controller_state.collect(Path(inventory), Path(state), passwords), passphrase)]
