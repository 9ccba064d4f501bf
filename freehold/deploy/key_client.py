"""The hosts as a CI job reaches them with its deploy key. freehold_agent/keys/program.py is the other side."""

import json
import os
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

from freehold.connect import lines, ssh
from freehold.deploy import key_secret, publishing, releases
from freehold.errors import NoAnswerError, UserError
from freehold.operations.platform import changed_images
from freehold.running import registries
from freehold.terminal.progress import notes

RENEW = "If it was replaced, run `freehold deploy-keys add` again, and store the new secret."
# What ssh prints, and what that means here.
REASONS = {
    "Host key verification failed": f"It has another host key, so it is not used. {RENEW}",
    "Permission denied (publickey": "It refuses the key. `freehold deploy-keys` lists the valid ones.",
    "timed out": "It does not answer. topology_deploy_networks must contain the address of this job.",
}
GRACE_SECONDS = 1


@dataclass(frozen=True)
class Rights:
    """What a key may release. Each of its `services` has those that it comes after, and `images` are what they run.

    `sources` has what the last deploy from a controller has noted of the `project`.
    """

    repository: str
    project: str
    services: dict[str, list[str]]
    images: dict[str, str]
    sources: dict[str, Any]


def _reason(done: subprocess.CompletedProcess[str]) -> str:
    known = (text for said, text in REASONS.items() if said in done.stderr and done.returncode == ssh.NOT_REACHED)
    return next(known, done.stderr.strip().rpartition("\n")[2] or f"exit status {done.returncode}")


@dataclass
class Hosts:
    """The hosts of a secret."""

    secret: key_secret.Secret
    log_ins: Mapping[str, list[str]]
    _reported: set[str] = field(default_factory=set)

    def _group(self, group: str) -> dict[str, list[str]]:
        return {name: self.log_ins[name] for name, one in self.secret.hosts.items() if group in one.groups}

    def _leader(self) -> tuple[str, Rights]:
        """Return an app host that answers now, and its answer."""
        answers = ssh.ask_any(self._group("app"), "show", grace=GRACE_SECONDS)
        failed = {host: f"{host}: {_reason(done)}" for host, done in answers.items() if done.returncode}
        if not (host := next((one for one in answers if one not in failed), "")):
            is_cut_off = all(done.returncode == ssh.NOT_REACHED for done in answers.values())
            raise (NoAnswerError if is_cut_off else UserError)("\n".join(["No host can release.", *failed.values()]))
        for other in sorted(failed.keys() - self._reported):
            notes.print(failed[other])
        self._reported.update(failed)
        found = json.loads(answers[host].stdout.splitlines()[-1])
        return host, Rights(**{name: found[name] for name in Rights.__annotations__})

    def rights(self) -> Rights:
        """Return what the key may release."""
        if not (found := self._leader()[1]).services:
            raise UserError("The services of this key are no longer in the inventory.")
        return found

    @contextmanager
    def target(self) -> Iterator[publishing.Target]:
        """Yield the registries. The logins go on in the background."""
        with (
            lines.started(self._group("app"), "machine", publishing.LOGIN_SECONDS) as app_hosts,
            lines.started(self._group("registry"), "images", registries.SILENCE_SECONDS) as started,
        ):
            found = registries.Registries(started, registries.PATIENCE_SECONDS, registries.SILENCE_SECONDS)
            try:
                yield publishing.Target(found, app_hosts)
            finally:
                for line in started:
                    if reason := next((text for said, text in REASONS.items() if said in line.problem), ""):
                        notes.print(f"{line.host}: {reason}")

    def release(self, rights: Rights, images: Mapping[str, str], *, canary: bool) -> None:
        """Release an image for each service, in the order of a deploy. With an empty one, it keeps its image."""
        entries = [{"name": name, "image": image, "after": rights.services[name]} for name, image in images.items()]
        stages = [{name: images[name] for name in stage} for stage in changed_images.stages(entries, images)]
        releases.await_playbooks(self._group("etcd"), "turn")
        host, _ = self._leader()  # the first one may have died during the build
        wish = {"stages": stages, **({"canary": True} if canary else {})}
        if not releases.follow(ssh.command(self.log_ins[host], "release"), wish, self._migrated):
            raise NoAnswerError(
                f"The connection to {host} has ended. The hosts finish the release, or go back. Run this job again."
            )
        for name, image in images.items():
            print(f"{name} runs {image or rights.images.get(name, 'its image')}")

    def _migrated(self) -> None:
        for host, done in ssh.ask_all(self._group("postgres"), "migrated", seconds=releases.ASK_SECONDS).items():
            if done.returncode:
                notes.print(f"       PgBouncer on {host} keeps its prepared statements: {_reason(done)}")


@contextmanager
def opened() -> Iterator[Hosts]:
    """Yield the hosts of the job's secret. It leaves the environment, so that no build gets it."""
    secret = key_secret.Secret.of(os.environ.pop(key_secret.VARIABLE, ""))
    with secret.log_ins() as log_ins:
        yield Hosts(secret, log_ins)
