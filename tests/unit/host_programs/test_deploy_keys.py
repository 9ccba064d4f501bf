"""A deploy key reaches only what is its own. The registries are real."""

import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

import pytest
from ansible_collections.freehold.platform.plugins.filter.deploy_keys import deploy_key_problems, deploy_key_rights

from freehold.connect import lines
from freehold.deploy import key_secret
from freehold.errors import NoAnswerError, UserError
from freehold.images.image_files import digest_of
from freehold.running import registries
from freehold_agent.images.storage import Image
from freehold_agent.keys import program, wishes
from freehold_agent.processes import FailedError
from tests.integration.containers.registry_hosts import Host, opened
from tests.support import agent
from tests.unit.host_programs.test_images import Hosts, hosts, layers_of, push, saved

__all__ = ["hosts"]

PUBLIC = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + "A" * 43
KEY = {"name": "shop", "project": "shop", "public_key": PUBLIC}
SERVICES: list[dict[str, Any]] = [
    {"name": "shop-web", "after": ["shop-migrate", "blog"]},
    {"name": "shop-migrate"},
    {"name": "blog"},
]
RIGHTS = deploy_key_rights([KEY], SERVICES, {"shop": SERVICES[:2]})
OWN, GIVEN, OTHER = (f"{name}@sha256:{'0' * 64}" for name in ("ci/shop", "shop", "blog"))
RECORD = {
    "stopped": ["blog"],
    "images": {"shop-web": GIVEN, "blog": OTHER},
    "applied": {"shop/sources": json.dumps({"services": {"shop-web": {"image": GIVEN}}}), "blog/sources": "{}"},
}


def configure(host: Host, **changes: object) -> list[str]:
    """Give a host the key, and return its command."""
    settings = {"keys": {"shop": RIGHTS["shop"] | changes}, "images": f"{host.folder}/images.json"}
    (file := host.folder / "keys.json").write_text(json.dumps(settings | {"locks": f"{host.folder}/locks"}), "utf-8")
    return [sys.executable, "-I", str(agent.installed("keys.program")), str(file), "shop"]


@contextmanager
def with_key(hosts: Hosts, **changes: object) -> Iterator[registries.Registries]:
    for host in hosts.values():
        (script := host.folder / "forced").write_text(f"#!/bin/sh\nexec {' '.join(configure(host, **changes))} images")
        script.chmod(0o755)
    with lines.started({name: [str(one.folder / "forced"), name] for name, one in hosts.items()}, "", 60) as started:
        found = registries.Registries(started, 60, 60)
        found.check()
        yield found


def ask(found: registries.Registries, do: str, body: bytes = b"", **more: Any) -> Any:  # noqa: ANN401
    request = {"do": do, "repository": "ci/shop", "digest": digest_of(body), "size": len(body), **more}
    answer = found.connections[0].ask(request, [body])
    return answer.get("result", answer)


def test_layers_of_others_can_neither_be_found_nor_used(hosts: Hosts) -> None:
    with opened(hosts) as found:
        theirs = push(found, saved([b"private"]), "blog")
    manifest = hosts["a"].storage.document(Image.of(theirs).digest)
    digests = [manifest["config"]["digest"], manifest["layers"][0]["digest"]]
    with with_key(hosts) as found:
        assert ask(found, "layers", config=digests[0], diff_ids=[digest_of(b"private")]) == {}
        assert ask(found, "lacking", digests=digests) == digests
        assert "error" in ask(found, "copy", digest=Image.of(theirs).digest, host="b")
        assert "error" in ask(found, "manifest", json.dumps(manifest, separators=(",", ":")).encode())
        own = push(found, saved([b"own"]), "ci/shop")
        assert [layers_of(host, own) for host in hosts.values()] == [[b"own"]] * 2
        plain = hosts["a"].storage.document(Image.of(own).digest)
        foreign = plain | {"layers": [manifest["layers"][0] | {"urls": ["https://example.com/layer"]}]}
        wrong: object
        for wrong in (foreign, plain | {"manifests": [{"digest": "../x"}]}, plain | {"Layers": []}, [1]):
            answer = ask(found, "manifest", json.dumps(wrong, separators=(",", ":")).encode())
            assert "only send the manifest of one image" in answer["error"]


def test_a_wrong_request_ends_the_session(hosts: Hosts) -> None:
    for changes, reason in (
        ({"repository": "blog"}, "only use the repository ci/shop"),
        ({"repository": "ci/shop/../../blog"}, "only use the repository ci/shop"),
        ({"digest": "sha256:../../../../../blog"}, "A digest must be"),
        ({"digest": ""}, "A digest must be"),
        ({"do": "lacking", "digests": [f"{digest_of(b'')}&from=blog"]}, "A digest must be"),
        ({"size": -1}, "A layer can have"),
        ({"size": 11 << 30}, "A layer can have 10 GB"),
        ({"do": "manifest", "size": 2 << 20}, "a manifest 1 MB"),
    ):
        with with_key({"a": hosts["a"]}) as found, pytest.raises(NoAnswerError, match=reason):
            found.connections[0].ask({"do": "blob", "repository": "ci/shop", "digest": digest_of(b""), **changes})


def test_a_full_repository_takes_no_more_and_a_revoked_key_stops_at_once(hosts: Hosts) -> None:
    with with_key(hosts, max_gb=1) as found:
        assert ask(found, "blob", b"one") is None
        with hosts["a"].storage._blob(digest_of(b"one")).open("ab") as file:
            file.truncate(1 << 30)
        assert "can have 1 GB" in ask(found, "blob", b"two")["error"]
        configure(hosts["a"], public_key="another")
        with pytest.raises(NoAnswerError, match="is revoked"):
            ask(found, "holds", renew=False)


def test_a_key_runs_few_commands_at_once(hosts: Hosts) -> None:
    with ExitStack() as stack:
        for _ in range(program.MAX_COMMANDS):
            stack.enter_context(with_key({"a": hosts["a"]}))
        done = subprocess.run([*configure(hosts["a"]), "machine"], capture_output=True, text=True, check=False)
    assert "already runs 8 commands" in done.stderr


def test_a_command_ends_when_its_time_is_up() -> None:
    script = "import time; from freehold_agent.keys import program; program._end_after(0.1); time.sleep(60)"
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, check=False, timeout=30)
    assert (done.returncode, done.stderr) == (1, "A deploy key has 0.1 s for this command.\n")


def test_a_key_sees_and_releases_its_own_services() -> None:
    seen = wishes.view(RIGHTS["shop"], RECORD)
    assert "blog" not in json.dumps(seen)
    for stages in ([{"shop-migrate": OWN}, {"shop-web": GIVEN}], [{"shop-web": ""}]):
        assert wishes.wish("shop", seen, {"stages": stages}) == {"by": "key:shop", "stages": stages, "canary": False}
    assert wishes.wish("shop", seen, {"stages": [{"shop-web": OWN}], "canary": True})["canary"] is True


def test_a_key_does_not_start_what_an_operator_has_stopped() -> None:
    seen = wishes.view(RIGHTS["shop"], RECORD | {"stopped": ["shop-web"]})
    with pytest.raises(FailedError, match="shop-web is stopped"):
        wishes.wish("shop", seen, {"stages": [{"shop-web": OWN}]})


@pytest.mark.parametrize(
    "asked",
    [
        *({"stages": [{"shop-web": OWN}], key: {}} for key in ("by", "applied", "declared", "hosts", "started")),
        *({"stages": [{"shop-web": OWN}], key: [99]} for key in ("canary", "canary_percents", "canary_seconds")),
        {"stages": [{"blog": OWN}], "canary": True},
        *({"stages": [{"shop-web": one}]} for one in (OTHER, f"{OWN}\nVolume=/:/host", f"x/{OWN}", "ci/shop:1", None)),
        *(
            {"stages": one}
            for one in ([{"blog": OWN}], [{"shop-migrate": GIVEN}], [{"shop-web": OWN}] * 2, [""], "", 1)
        ),
        [],
    ],
)
def test_a_key_cannot_ask_for_more(asked: object) -> None:
    with pytest.raises(FailedError):
        wishes.wish("shop", wishes.view(RIGHTS["shop"], RECORD), asked)


@pytest.mark.parametrize(
    "changes",
    [
        {"name": 'a" b'},
        {"name": "shop\n"},
        {"project": "{{ 1 }}"},
        {"project": ""},
        {"services": ["blog"]},
        {"project": "", "services": "blog"},
        {"public_key": f"{PUBLIC}\n{PUBLIC}"},
        {"public_key": f'command="sh" {PUBLIC}'},
        {"max_gb": 0},
        {"hosts": "all"},
    ],
)
def test_a_wrong_entry_is_refused(changes: dict[str, object]) -> None:
    assert len(deploy_key_problems([KEY | changes])) == 1


def test_keys_differ_and_outlive_their_project() -> None:
    assert deploy_key_problems([KEY, KEY | {"name": "other"}]) == [f"two keys have {PUBLIC}"]
    assert deploy_key_rights([KEY], SERVICES[2:], {})["shop"]["services"] == {}


def test_a_secret_survives_line_ends_and_no_error_shows_it() -> None:
    secret = key_secret.Secret("private", {"a": key_secret.Host("192.0.2.1", 22, PUBLIC, ["app"])})
    text = secret.text()
    assert key_secret.Secret.of(f" {text[:76]}\r\n{text[76:]}\n") == secret
    for wrong in ("", text[:-8], "-----BEGIN OPENSSH PRIVATE KEY-----", "ü"):
        with pytest.raises(UserError, match="deploy-keys add") as raised:
            key_secret.Secret.of(wrong)
        assert text[10:30] not in str(raised.value)
