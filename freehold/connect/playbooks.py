"""Run playbooks with progress and a log, and ask Ansible for the variables and results of hosts."""

import json
import locale
import os
import subprocess
import sys
import zlib
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import Any

from freehold import paths
from freehold.connect import ssh
from freehold.connect.events import CALLBACK, MARK, Events, HostRecap
from freehold.errors import UserError, WrongValueError
from freehold.lab import Lab, lab_name
from freehold.state import secrets, state_folders
from freehold.terminal.progress import CommandError, Phase, phase

# Each program of ansible-core 2.22 imports DSA, which Freehold does not use, and cryptography warns about that.
KNOWN_WARNING = {"PYTHONWARNINGS": "ignore:DSA is deprecated"}
# Logs look the same, whatever the user's environment asks for.
PLAIN_OUTPUT = {
    **KNOWN_WARNING,
    "ANSIBLE_FORCE_COLOR": "0",
    "ANSIBLE_NOCOLOR": "1",
    "ANSIBLE_NOCOWS": "1",
    "ANSIBLE_STDOUT_CALLBACK": "default",
}


class InventoryError(UserError):
    """The inventory cannot be read; the text is Ansible's own."""


class NoHostError(InventoryError):
    """The inventory has no such host or group."""


def environment(**changes: str) -> dict[str, str]:
    """Return the environment for Ansible's programs: plain output, this project's configuration."""
    project = paths.project()
    settings = {**PLAIN_OUTPUT, "ANSIBLE_CONFIG": str(project / "ansible.cfg"), paths.VARIABLE: str(project)}
    if not _has_utf8_locale():
        settings["LC_ALL"] = "en_US.UTF-8" if sys.platform == "darwin" else "C.UTF-8"
    if sys.platform == "darwin":
        # Ansible forks after threads have started. macOS ends such a process when it uses a library of the system, as
        # Python does to find proxies, unless the environment names a proxy or an exception.
        settings["OBJC_DISABLE_INITIALIZE_FORK_SAFETY"] = "YES"
        if not any(name.lower().endswith("_proxy") and value for name, value in os.environ.items()):
            settings["no_proxy"] = "*"
    if roles := os.environ.get("ANSIBLE_ROLES_PATH"):
        settings["ANSIBLE_ROLES_PATH"] = f"{paths.ROLES}{os.pathsep}{roles}"
    return {**os.environ, **settings, **changes}


def _has_utf8_locale() -> bool:
    """Return whether the user's locale is installed and uses UTF-8. Ansible refuses to start otherwise."""
    before = locale.setlocale(locale.LC_ALL)
    try:
        locale.setlocale(locale.LC_ALL, "")
        return locale.nl_langinfo(locale.CODESET) == "UTF-8"
    except locale.Error:
        return False
    finally:
        locale.setlocale(locale.LC_ALL, before)


def playbook(name: str) -> str:
    """Return what ansible-playbook calls a playbook: its file in the clone, or its name in the collection elsewhere."""
    return f"ansible/{name}.yml" if paths.project() == paths.HOME else f"freehold.platform.{name.replace('/', '.')}"


def extra_variables(values: Mapping[str, object] | None) -> tuple[str, ...]:
    """Return the arguments that give a playbook these variables. Other users can see them, so they are no secrets."""
    return ("-e", json.dumps(values)) if values else ()


def run(
    name: str, inventory: str, phase: Phase, log: Path, *arguments: str, env: dict[str, str] | None = None
) -> dict[str, HostRecap]:
    """Run a playbook and return its recap by host. Raises CommandError if it fails.

    The bar's length is the number of tasks that the same playbook took the last time on this machine.
    """
    variant = f"{zlib.crc32(' '.join(one for one in arguments if '{' not in one).encode()):08x}"
    file = paths.cache_folder() / "tasks" / f"{name}.{variant}"
    phase.done, phase.total = 0, int(file.read_text()) if file.exists() else 0
    events = Events(phase)
    command = ["ansible-playbook", "-i", f"inventories/{inventory}", *arguments, playbook(name)]
    env = environment(**(env or {})) | {"ANSIBLE_STDOUT_CALLBACK": CALLBACK}
    try:
        phase.run(command, log, env=env, cwd=paths.project(), on_line=events.read, unlogged=MARK)
    except CommandError as error:
        raise CommandError(error.command, error.command_status, error.log, events.summary()) from None
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(str(events.tasks))
    phase.total, phase.text = 0, f"tasks on {len(events.hosts)} hosts"
    if name == "validate" and (warning := state_folders.warning(paths.inventory(inventory))):
        phase.announce(warning)
    return events.hosts


def play(
    inventory: str, name: str, *, variables: Mapping[str, object] | None = None, skipped_tags: Collection[str] = ()
) -> dict[str, HostRecap]:
    """Run a playbook as a phase of its own, and return its recap by host."""
    is_lab = inventory == state_folders.LAB_INVENTORY
    folder = Lab(lab_name()).state if is_lab else paths.project() / ".state" / inventory
    skipped = [f"--skip-tags={','.join(sorted(skipped_tags))}"] if skipped_tags else []
    with phase(name) as current:
        return run(name, inventory, current, folder / "log" / f"{name}.log", *skipped, *extra_variables(variables))


def ask(inventory: str, hosts: str, module: str, arguments: str) -> dict[str, dict[str, Any]]:
    """Return the result of a module on each host, including hosts that fail or cannot be reached.

    Raises InventoryError where the inventory cannot be read or has no such host.
    """
    return _answers(f"inventories/{inventory}", hosts, ["ansible", hosts, "-m", module, "-a", arguments, "--become"])


def ask_servers(hosts: list[str], user: str, module: str, arguments: str) -> dict[str, dict[str, Any]]:
    """Return what a module answers on servers that no inventory describes."""
    command = ["ansible", "all", "-u", user, "--become", "-m", module, "-a", arguments]
    return _answers(",".join([*hosts, ""]), "all", command)


def answer_of_server(host: str, user: str, name: str, *arguments: str) -> dict[str, Any]:
    """Return what the last task of a playbook returned on such a server, or the task that failed."""
    return _answers(f"{host},", "all", ["ansible-playbook", "-u", user, *arguments, playbook(name)])[host]


def variables(
    inventory: str, hosts: str, *names: str, given: Mapping[str, object] | None = None
) -> dict[str, dict[str, Any]]:
    """Return variables of hosts as a play would see them; one that is not defined is an empty text.

    `given` overrides variables of the inventory. It must have no secret, because other users can see a command line.

    Raises InventoryError if the inventory cannot be read, has no such host, or has a variable that cannot be evaluated.
    """
    asked = extra_variables({**(given or {}), "asked_hosts": hosts, "asked_names": names})
    found = answers(inventory, hosts, "internal/variables", *asked)
    for host, answer in found.items():
        if answer.get("failed"):
            raise InventoryError(f"inventories/{inventory}, {host}: {answer['msg']}")
    return {host: answer["msg"] for host, answer in found.items()}


def first(inventory: str, hosts: str, *names: str, given: Mapping[str, object] | None = None) -> dict[str, Any]:
    """Return the `variables` of the first of these hosts."""
    return next(iter(variables(inventory, hosts, *names, given=given).values()))


def state_folder(inventory: str) -> Path:
    """Return the folder in which an inventory keeps its CA, host keys and artifacts on this machine.

    Raises InventoryError if the inventory names none.
    """
    if file := secrets.file(inventory):
        return file.parent
    if not (folder := first(inventory, "all", "topology_state_dir")["topology_state_dir"]):
        raise InventoryError(
            f"inventories/{inventory}: topology_state_dir is empty. "
            "Set it in group_vars/all, as inventories/example does."
        )
    return Path(os.path.normpath(folder))


def services(inventory: str) -> dict[str, dict[str, Any]]:
    """Return the entries of the services with all their keys, by name."""
    return {one["name"]: one for one in first(inventory, "all[0]", "topology_services")["topology_services"]}


def pick(entries: Iterable[dict[str, Any]], name: str) -> dict[str, Any]:
    """Return the entry of `topology_services` that the user named."""
    if name not in (known := {one["name"]: one for one in entries}):
        raise WrongValueError("service", f"must be one of {', '.join(known)} (it is {name})")
    return known[name]


def answers(inventory: str, hosts: str, name: str, *arguments: str) -> dict[str, dict[str, Any]]:
    """Return what the last task of a playbook returned on each of its hosts, with the reason in `msg` if it failed.

    `hosts` must be the hosts of the playbook. Raises InventoryError if the inventory cannot be read or lacks them.
    """
    return _answers(f"inventories/{inventory}", hosts, ["ansible-playbook", *arguments, playbook(name)])


def log_ins(inventory: str, hosts: str) -> dict[str, list[str]]:
    """Return for each host the command that logs in to it, as Ansible does; the last word is the address."""
    return ssh.log_ins(variables(inventory, hosts, *ssh.VARIABLES))


def _answers(source: str, hosts: str, command: list[str]) -> dict[str, dict[str, Any]]:
    """Return the result of the last task on each host of an inventory's folder, or of addresses that end in a comma."""
    env = environment(ANSIBLE_STDOUT_CALLBACK="freehold.platform.answers", ANSIBLE_LOAD_CALLBACK_PLUGINS="1")
    for name in ("ANSIBLE_CALLBACKS_ENABLED", "ANSIBLE_DEBUG", "ANSIBLE_VERBOSITY"):
        env.pop(name, None)  # their lines would be mixed into the JSON
    if source.endswith(","):
        env.pop(paths.PASSWORD_FILE, None)  # `freehold init` creates the file later
    full = [command[0], "-i", source, *command[1:]]
    printed = subprocess.run(full, capture_output=True, text=True, check=False, env=env, cwd=paths.project())
    try:
        plays = json.loads(printed.stdout)["plays"]
    except json.JSONDecodeError:
        raise InventoryError(f"{source}, hosts {hosts}: {printed.stderr.strip()}") from None
    answers: dict[str, dict[str, Any]] = {}
    for play in plays:
        for task in play["tasks"]:
            answers |= {host: new for host, new in task["hosts"].items() if not answers.get(host, {}).get("failed")}
    if not answers:
        raise NoHostError(f"{source} has no host {hosts}.")
    return answers
