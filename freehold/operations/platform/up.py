"""`up`: build a running system from any starting point, one phase after the other.

Each phase looks first whether its work is done, so that an interrupted run goes on where it stopped.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cache, cached_property, partial
from pathlib import Path
from typing import Any

from freehold import files, paths, prerequisites
from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.images.image_names import ARCHITECTURES
from freehold.lab import Lab, lab_name
from freehold.model.components import COMPONENTS
from freehold.model.forms import is_true
from freehold.operations.platform import changed_images, converge, site_name
from freehold.operations.platform.broken import Broken
from freehold.running.site_proxy import avoids_proxy, private_address
from freehold.sample import image_bases, shop
from freehold.state import converged, secrets
from freehold.state.state_folders import LAB_INVENTORY, VAGRANT_INVENTORY
from freehold.terminal.background import ahead
from freehold.terminal.hints import hint
from freehold.terminal.progress import Phase, console, phase

# A new Prometheus needs some time until it has evaluated its rules.
HEALTHY_SECONDS = 300
# How `status` begins this problem.
FAILED_SCHEDULE = "the schedule "
ARCHITECTURE = "topology_architecture"


@dataclass
class Run:
    """The inventory of one run, and the results for its report."""

    inventory: str
    started: float
    lab: Lab = field(default_factory=lambda: Lab(lab_name()))
    recovers: bool = False
    as_of: int = 0
    from_cache: bool = True
    phases: list[dict[str, str | float]] = field(default_factory=list)
    skipped: list[dict[str, str]] = field(default_factory=list)
    hosts: list[str] = field(default_factory=list)
    deploys: list[changed_images.Deploy] = field(default_factory=list)
    broken: Broken = field(default_factory=Broken)

    @property
    def is_lab(self) -> bool:
        """Return whether this command creates the hosts. Other inventories name existing servers."""
        return self.inventory == LAB_INVENTORY

    @property
    def has_local_secrets(self) -> bool:
        """Return whether secrets and images are made on this machine for this environment alone."""
        return secrets.file(self.inventory) is not None

    @cached_property
    def has_shop(self) -> bool:
        """Return whether the inventory runs the sample shop."""
        services = playbooks.first(self.inventory, "app", "services")["services"]
        # The inventory is validated later, with better messages.
        return any(isinstance(one, dict) and one.get("name") in shop.ORDER_SERVICES for one in services or [])

    @cached_property
    def shop_services(self) -> list[str]:
        """Return the services that run the shop's image."""
        found = playbooks.first(self.inventory, "app[0]", "topology_services")
        return [one["name"] for one in found["topology_services"] if one["name"] in shop.SERVICES]

    @property
    def deploys_shop(self) -> bool:
        """Return whether each new image of the shop is deployed. In production, that is the operator's decision."""
        return self.has_local_secrets and self.has_shop

    @cached_property
    def state(self) -> Path:
        """Return the state folder."""
        return playbooks.state_folder(self.inventory)

    def log(self, name: str) -> Path:
        """Return where a phase's output goes."""
        return self.state / "log" / f"{name}.log"

    def play(self, name: str, current: Phase, **variables: object) -> list[str]:
        """Run a playbook with the log of the phase, and return its hosts. False and empty variables are left out."""
        given = playbooks.extra_variables({key: value for key, value in variables.items() if value})
        return sorted(playbooks.run(name, self.inventory, current, self.log(current.name.replace(" ", "-")), *given))

    def phase(self, name: str, work: Callable[[Run, Phase], object]) -> None:
        """Run one phase and record its duration."""
        with phase(name) as current:
            work(self, current)
        self.phases.append({"name": name, "seconds": round(current.seconds, 1)})


def _prerequisites(run: Run, current: Phase) -> None:
    needed = prerequisites.LAB if run.is_lab else prerequisites.SERVERS
    if run.inventory == VAGRANT_INVENTORY:
        needed = {**needed, "vagrant": "vagrant"}
    installed = prerequisites.ensure(needed, current, run.log("prerequisites"))
    current.text = f"installed {', '.join(installed)}" if installed else "complete"


def _base_image(run: Run, current: Phase) -> None:
    if run.lab.prepare():
        run.from_cache = False
    current.text = f"network {run.lab.prefix}.0/24"


def _golden_images(run: Run, current: Phase) -> None:
    built = [host for host in run.play("image", current) if host.startswith("build-")]
    if built:
        run.from_cache = False
    current.text = f"built {', '.join(host.removeprefix('build-') for host in built)}" if built else "up to date"


def _secrets(run: Run, current: Phase) -> None:
    made = secrets.generate(run.state / "secrets.yml")
    current.text = f"{len(made)} new" if made else "complete"


def _service_image(run: Run, current: Phase) -> None:
    if not run.has_local_secrets and not run.has_shop:
        current.text = "not needed: the inventory has no order service"
        return
    command = [sys.executable, "-m", "freehold.sample.app_image", "build", str(run.state)]
    machine = "" if run.is_lab else playbooks.first(run.inventory, "app", ARCHITECTURE)[ARCHITECTURE]
    # The inventory is validated later, with a message about any other CPU.
    if machine in ARCHITECTURES and (base := image_bases.published_for(machine)):
        command += [f"--base={base}", f"--machine={machine}"]
    else:
        prerequisites.ensure(prerequisites.IMAGE, current, run.log("prerequisites"))
    current.run(command, run.log("service-image"), cwd=paths.project())
    current.text = run.log("service-image").read_text().strip().rpartition("\n")[2]


def _artifacts(run: Run, current: Phase) -> None:
    def show(line: str) -> None:
        if re.match(r"\S+: ", line):  # the name of a file, and how far it is
            current.text = line

    folder = run.state / "artifacts"
    hosts = {} if run.is_lab else playbooks.variables(run.inventory, "all", ARCHITECTURE, "group_names")
    groups = {"logs", *(group for one in COMPONENTS.values() if one.is_download for group in one.groups)}
    machines = sorted({one[ARCHITECTURE] for one in hosts.values() if groups & {*one["group_names"]}})
    command = [sys.executable, "-m", "freehold.artifacts", str(folder), *machines]
    current.run(command, run.log("artifacts"), cwd=paths.project(), on_line=show)
    current.text = run.log("artifacts").read_text().strip().rpartition("\n")[2]
    skipped = files.read_json(folder / "skipped.json")
    run.skipped += [{"name": name, "reason": reason} for name, reason in skipped.items()]


def _machines(run: Run, current: Phase) -> None:
    env = {**os.environ, "FREEHOLD_PREPARED": "1"}
    current.run(["vagrant", "up"], run.log("hosts"), env=env, cwd=paths.project() / "vagrant")


def _site(run: Run, current: Phase) -> None:
    deployed = run.state / "deployed.json"
    if run.deploys_shop and not deployed.exists():
        # Recorded before the services get their first image, so that an interrupted run still knows which one it was.
        shutil.copyfile(run.state / "images.json", deployed)
    # Until the deploy: an image may not know the settings of the next one.
    deploying = [*run.shop_services] if run.deploys_shop and _has_new_image(run) else []
    run.deploys = [] if run.recovers else changed_images.due(run.inventory)
    deploying += [name for deploy in run.deploys for name in deploy.services]
    recovery = {"recover": run.recovers, "recover_as_of": run.as_of}
    with run.broken.noted() as variables:
        run.hosts = run.play("site", current, service_deploying=deploying, **recovery, **variables)


def _has_new_image(run: Run) -> bool:
    """Return whether an image of the shop was built after the last deploy."""
    return files.read_json(run.state / "images.json") != files.read_json(run.state / "deployed.json")


def _deploy(run: Run, current: Phase) -> None:
    """Deploy the images that were built since the last deploy: site.yml only gives services their first image."""
    if not _has_new_image(run):
        current.text = "nothing new"
        return
    built, archive = files.read_json(run.state / "images.json"), run.state / "artifacts" / f"{shop.IMAGE}.tar"
    run.play("deploy", current, service=",".join(run.shop_services), image=built[shop.IMAGE], archive=str(archive))
    files.replace(run.state / "deployed.json", json.dumps(built) + "\n")


def _smoke(run: Run, current: Phase) -> None:
    # These are meant for other tests: the user's own, or a topic of `make test-full` that runs this command.
    env = {name: value for name, value in os.environ.items() if not name.startswith(("PYTEST_", "FREEHOLD_PART"))}
    env |= {"FREEHOLD_INVENTORY": run.inventory, paths.VARIABLE: str(paths.project())}
    command = ["pytest", "--quiet", "-p", "no:cacheprovider", "tests/smoke"]
    current.run(command, run.log("smoke"), env=env, cwd=paths.SOURCES)


def _problems(inventory: str) -> list[str]:
    command = [sys.executable, "-m", "freehold", "status", "--json", "--inventory", inventory]
    done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=paths.project())
    return json.loads(done.stdout)["problems"] if done.stdout else [done.stderr.strip()]


def _healthy(run: Run, current: Phase) -> None:
    """Wait until `freehold status` finds nothing wrong. This stands in for test orders where there is no shop."""
    until = time.monotonic() + HEALTHY_SECONDS
    # A schedule that has failed stays so until its next run.
    while wrong := [one for one in _problems(run.inventory) if not one.startswith(FAILED_SCHEDULE)]:
        if time.monotonic() > until:
            raise UserError("\n".join(f"wrong: {one}" for one in wrong))
        current.text = wrong[0]
    current.text = ""


def _test_site(run: Run, current: Phase) -> None:
    """Test the site as users reach it. On new servers, its name often leads to the previous site, or nowhere."""
    try:
        (_smoke if run.has_shop else _healthy)(run, current)
    except UserError as error:
        doubt = site_name.doubt(playbooks.variables(run.inventory, "edge", *site_name.VARIABLES))
        if not doubt:
            raise
        raise UserError(
            f"{error}\n\nEverything is installed, but its test failed. {doubt} Check the DNS record, then run "
            f"`{hint('up', inventory=run.inventory)}` again. With haproxy_acme, the certificate follows by itself."
        ) from error


def _prepare(run: Run) -> None:
    run.phase("prerequisites", _prerequisites)
    # The images are built one after the other, because each may ask for the password of sudo.
    with ahead(partial(_artifacts, run)) as wait_for_artifacts:
        if run.is_lab:
            run.phase("base image", _base_image)
        if run.has_local_secrets:
            run.phase("secrets", _secrets)
        run.phase("service image", _service_image)
        run.phase("validate", lambda _, current: run.play("validate", current))
        run.phase("artifacts", lambda _, current: wait_for_artifacts(current))


def prepare(inventory: str) -> None:
    """Build the files that the hosts download, and check the inventory. No host has to exist."""
    _prepare(Run(inventory, time.time()))


def up(inventory: str, *, recover: bool = False, as_of: int = 0) -> None:
    """Build or finish the system of an inventory, test it, and print how to use it.

    With `recover`, empty hosts get their data from the off-site storage of the backups, `as_of` a time if it is not 0.
    """
    started = float(os.environ.get("FREEHOLD_STARTED") or time.time())
    run = Run(inventory, started, recovers=recover, as_of=as_of)
    # The environment was made before this program could run.
    run.phases.append({"name": "environment", "seconds": round(time.time() - started, 1)})
    _prepare(run)
    if run.is_lab:
        run.phase("golden images", _golden_images)
        run.phase("hosts", lambda _, current: run.play("lab", current))
    else:
        if inventory == VAGRANT_INVENTORY:
            run.phase("hosts", _machines)
        run.phase("preflight", lambda _, current: run.play("preflight", current, recover=recover))
    checksum = converged.checksum(inventory)
    converged.note(inventory, "")
    run.phase("site", _site)
    if run.deploys_shop:
        run.phase("deploy", _deploy)
    converge.deploy_changed(inventory, run.deploys, run.broken, checksum)
    run.broken.report()
    run.phase("smoke", _test_site)
    seconds = round(time.time() - started, 1)
    _report(run, seconds)
    _print_summary(run, seconds)


def _report(run: Run, seconds: float) -> None:
    report = {
        "from_cache": run.from_cache,
        "seconds": seconds,
        "phases": run.phases,
        "hosts": len(run.hosts),
        "skipped": run.skipped,
    }
    files.replace(paths.project() / "build" / "up.json", json.dumps(report, indent=2) + "\n")


@cache
def _edge(inventory: str) -> dict[str, Any]:
    """Return how users reach the system."""
    names = ("topology_url", "haproxy_certificate", "haproxy_acme", "address", "ansible_host")
    return playbooks.first(inventory, "edge", *names)


def _is_hidden(inventory: str) -> bool:
    """Return whether the site has a private address, and this machine reaches the edge hosts by other addresses."""
    edge = _edge(inventory)
    return edge["ansible_host"] not in ("", edge["address"]) and bool(private_address(inventory, edge["topology_url"]))


def order_command(inventory: str, authority: Path) -> str:
    """Return the line that sends an order to the system."""
    found = _edge(inventory)
    is_public = found["haproxy_certificate"] or is_true(found["haproxy_acme"])
    trusted = "" if is_public else f"--cacert {shlex.quote(str(paths.short(authority)))} "
    direct = "--noproxy '*' " if avoids_proxy(found["topology_url"]) else ""
    if _is_hidden(inventory):
        host = f"[{found['ansible_host']}]" if ":" in found["ansible_host"] else found["ansible_host"]
        direct += f"--connect-to {shlex.quote(f'::{host}:')} "
    token = hint("token", inventory=inventory)
    return (
        f"curl {direct}{trusted}{found['topology_url']}{shop.ORDER_PATH}"
        ' -H "Idempotency-Key: $(date +%s)-$RANDOM" -H "Authorization: Bearer '
        f'$({token})"'
        f' -H "Content-Type: application/json" -d {shlex.quote(shop.ORDER)}'
    )


def _print_summary(run: Run, seconds: float) -> None:
    state = paths.short(run.state)
    next_ones = [
        hint("status", inventory=run.inventory),
        *([hint("test")] if paths.project() == paths.HOME else []),
        hint("ssh", run.hosts[0], inventory=run.inventory),
        hint("down" if run.is_lab else "converge", inventory=run.inventory),
    ]
    lines = [
        "",
        f"Freehold is running on {len(run.hosts)} host{'s' * (len(run.hosts) != 1)}. This took {seconds:.0f} s.",
        "",
        f"{'Open the shop:' if run.has_shop else 'Your site:':<20} {_edge(run.inventory)['topology_url']}",
    ]
    if _is_hidden(run.inventory):
        lines += [f"{'':<20} This address is private. Only machines in the servers' network reach it."]
    if run.has_shop:
        lines += ["", "Send an order:", f"  {order_command(run.inventory, run.state / 'pki' / 'ca.crt')}"]
    if len(run.hosts) == 1:
        lines += ["", "There is no failover, because everything is on one host."]
    lines += ["", f"CA certificate:      {state}/pki/ca.crt"]
    lines += [f"Secrets:             {state}/secrets.yml"] if run.has_local_secrets else []
    lines += [f"Skipped:             {skip['name']}: {skip['reason']}" for skip in run.skipped]
    lines += ["", f"Next: {'   '.join(next_ones)}"]
    console.print("\n".join(lines))
