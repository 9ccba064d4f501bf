"""Read keys of the record in etcd with the `etcdctl` of its hosts."""

import json
from base64 import b64decode
from subprocess import CompletedProcess

from freehold.connect import ssh
from freehold.inventory import resolved

LIST = """
password=$(cat /etc/etcd-root-password) || exit
cd /etc/freehold/pki
ETCDCTL_USER="root:$password" exec etcdctl --endpoints="https://127.0.0.1:$1" --cacert=ca.crt --cert=etcd.crt \\
  --key=etcd.key --dial-timeout=10s --command-timeout=10s --write-out=json get --prefix "$2"
"""


def below(platform: resolved.Platform, prefix: str) -> tuple[dict[str, str] | None, dict[str, CompletedProcess[str]]]:
    """Return the values by the rest of their keys, or None if no host could read them, and each host's answer."""
    remote = ssh.as_root("sh", "-c", LIST, "sh", str(platform.ports["etcd_client"]), prefix)
    answers = ssh.ask_any(platform.log_ins("etcd"), remote)
    if not (listed := next((done.stdout for done in answers.values() if not done.returncode), "")):
        return None, answers
    pairs = ((one["key"], one.get("value", "")) for one in json.loads(listed).get("kvs", []))
    return {b64decode(key).decode().removeprefix(prefix): b64decode(value).decode() for key, value in pairs}, answers
