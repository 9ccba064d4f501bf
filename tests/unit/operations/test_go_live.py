"""What `status --go-live` makes of an inventory and of a certificate.

tests/integration/servers runs the whole command.
"""

import http.server
import json
import ssl
import threading
import time
from pathlib import Path
from types import SimpleNamespace

import pytest

from freehold.inventory import inventory_cache, resolved
from freehold.operations.backup import backups, recovery_sheet
from freehold.operations.backup.backup_protection import Protection, State
from freehold.operations.monitoring import go_live, status
from tests.support.certificates import certify

READY = dict.fromkeys(go_live.VARIABLES, "") | {
    "group_names": ["alertmanager", "edge", "etcd", "identity", "postgres"],
    "topology_application": {},
    "topology_tier_networks": {"data": ["10.0.0.2/32"], "edge": ["10.0.0.2", "10.0.0.30/32"], "shard": []},
    "alertmanager_receivers": [{"name": "night", "severities": ["critical"]}],
    "alertmanager_dead_mans_switch_url": "https://watch.example.com/ping",
}
SHOP: dict[str, object] = {"topology_application": {"services": []}}


@pytest.mark.parametrize(
    ("changes", "failed"),
    [
        ({}, []),
        ({"zone": "a"}, ["zones"]),
        ({"alertmanager_receivers": [{"name": "day", "severities": ["warning"]}]}, ["alert receivers"]),
        ({"alertmanager_receivers": ""}, ["alert receivers"]),
        ({"alertmanager_dead_mans_switch_url": ""}, ["dead man's switch"]),
        (SHOP, ["sample shop"]),
        ({"topology_tier_networks": {"app": ["10.0.0.0/24"]}}, ["internal ports"]),
        ({"topology_tier_networks": {"app": ["10.0.0.0/24"]}, "fleet_provider": "aws"}, []),
    ],
)
def test_a_setting_fails_its_own_check(changes: dict[str, object], failed: list[str]) -> None:
    hosts = {f"node-{zone}": READY | {"zone": zone} | changes for zone in "abc"}
    assert [check.name for check in go_live.of_inventory(hosts) if check.problem] == failed


@pytest.mark.parametrize(
    ("url", "state", "word"),
    [
        ("sftp://keeper@example.org/shop", State.UNKNOWN, "check"),
        ("https://example.org/bucket/shop", State.UNKNOWN, "wrong"),
        ("https://example.org/bucket/shop", State.UNPROTECTED, "wrong"),
        ("https://example.org/bucket/shop", State.PROTECTED, "ok"),
    ],
)
def test_the_user_checks_the_snapshots_of_sftp(
    url: str, state: State, word: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    given = READY | {"backup_offsite": {"url": url}, "topology_backup_hosts": ["node-a"], "backup_passphrase": "p"}
    hosts = {zone: given | {"zone": zone} for zone in "abc"}
    listed = {"node-a": {"places": {"offsite": {"tested": time.time()}}}}
    monkeypatch.setattr(
        inventory_cache, "read", lambda _, *parts: [part is resolved.PLATFORM or part.reduce(hosts) for part in parts]
    )
    monkeypatch.setattr(resolved.Platform, "of", lambda _: SimpleNamespace(url="", state="", group=lambda _: []))
    monkeypatch.setattr(backups.Backups, "ask", lambda *_: (listed, []))
    monkeypatch.setattr(backups.Backups, "protection", lambda _: Protection(state, "a reason"))
    monkeypatch.setattr(status, "read", lambda *_: SimpleNamespace(problems=[], alerts=[], exit_status=0))
    monkeypatch.setattr(recovery_sheet, "gap", lambda _: "")
    for name in ("_certificate", "_reboots"):
        monkeypatch.setattr(go_live, name, lambda *_: "")
    assert go_live.show("production", as_json=True) == (word == "wrong")
    checks = json.loads(capsys.readouterr().out)["checks"]
    assert [one["name"] for one in checks if one["by_hand"]] == ["protected backups"] * (word == "check")
    go_live.show("production", as_json=False)
    assert f"{word}: protected backups" in " ".join(capsys.readouterr().out.split())


@pytest.mark.parametrize("served", ["public", "own"])
def test_only_a_public_certificate_passes(served: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    certificates = {name: certify(tmp_path, name) for name in ("public", "own")}
    monkeypatch.setenv("SSL_CERT_FILE", str(certificates["public"]))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificates[served])
    # It answers each request with an error, as the edge does for a path without a route.
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), http.server.BaseHTTPRequestHandler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"https://127.0.0.1:{server.server_port}"
        problem = go_live.refusal(url)
        server.shutdown()
    assert problem.partition(" (")[0] == ("" if served == "public" else f"browsers do not trust {url}")
