"""What users do in another way than the documentation's examples. None of it may change the result."""

import re
import string
from pathlib import Path

from freehold.state import secrets

FOLDER = "my café"
PROFILE = {
    "LC_ALL": "C",
    "ANSIBLE_CALLBACKS_ENABLED": "ansible.posix.profile_tasks",
    "ANSIBLE_CALLBACK_RESULT_FORMAT": "json",
}
# Nothing listens there, as a company's proxy does not reach the servers.
PROXY = dict.fromkeys(("https_proxy", "HTTPS_PROXY"), "http://127.0.0.1:9") | {"no_proxy": "", "NO_PROXY": ""}
# Each character that a password manager offers, and sequences that mean something to a program.
CHARACTERS = rf"-{string.punctuation} \n $$ ${{HOME}} %i {{{{ 1 }}}} "
MAX_LENGTH = 72


def change(inventory: Path, addresses: list[str]) -> None:
    """Give hosts DNS names and addresses as names, leave optional parts out, and write secrets of all characters."""
    hosts = inventory / "hosts.yml"
    text = re.sub(r"\bnode1\b", "node1.a-long-name-that-the-provider-chose.example.com", hosts.read_text())
    text = re.sub(r"\bnode2\b", addresses[1], text)
    # The names are also those of the log stores, so these stay.
    optional = ["autoscaler", "grafana", "jaeger"]
    text, count = re.subn(rf"^ +({'|'.join(optional)}): .*\n", "", text, flags=re.MULTILINE)
    assert count == len(optional), text
    hosts.write_text(text)
    chosen = {name: (CHARACTERS + value)[:MAX_LENGTH] for name, value in secrets.random_values().items()}
    for name in ("patroni_replication_password", "patroni_rewind_password"):
        chosen[name] = chosen[name].replace("$$", "$")  # `freehold validate` refuses it
    (inventory / "group_vars/all/vault.yml").write_text(secrets.as_yaml(chosen))
