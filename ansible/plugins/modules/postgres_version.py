#!/usr/bin/python
"""The steps on one host that move PostgreSQL's data to another major version."""

from __future__ import annotations

import json
import os
import re
import shutil
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent import files
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import succeeds
from ansible_collections.freehold.platform.plugins.module_utils.postgres_sessions import OPTIONS

DOCUMENTATION = r"""
module: postgres_version
short_description: Find the major version of PostgreSQL's data, or change it
description:
  - C(looked) only returns what this host has. C(matched) also fails if that does not fit C(version).
  - C(checked) fails unless the host has room for a second copy of the data. On the primary, it also converts the
    schemas of the running server as a trial.
  - C(converted) copies the data of the stopped primary into a folder of C(version).
  - C(set_aside) gives the data folder of a stopped standby another name. From then on the change counts as unfinished.
  - C(switched) makes the converted copy the only data of a new cluster. Until its last step, the old primary can start
    again, and the standbys then copy it.
  - With C(abandon), these two take the data from before the last change instead of a converted copy.
  - C(tuned) updates extensions and statistics on the new primary.
  - C(finished) records that the change is complete, and deletes what failed attempts have left.
options:
  state:
    type: str
    choices: [looked, matched, checked, converted, set_aside, switched, tuned, finished]
    required: true
  version: {description: The major version of the inventory., type: int, required: true}
  is_primary: {description: Whether this host has the primary., type: bool, default: false}
  abandon: {description: Whether to return to the data that C(version) had., type: bool, default: false}
  keep: {description: Whether to keep the old data. Otherwise it is deleted., type: bool, default: true}
  port: {description: Port of the running server., type: int, default: 5432}
  initdb: {description: Options of initdb, as in Patroni's own configuration., type: list, elements: raw, default: []}
  trusted:
    description: Databases that are converted although this runs their owners' code as superuser.
    type: list
    elements: str
    default: []
"""

RETURN = r"""
configured: {description: "The version in Patroni's configuration, or 0.", type: int, returned: always}
data: {description: "The version of the data in its folder, or 0.", type: int, returned: always}
is_ready: {description: Whether the folder of C(version) has data., type: bool, returned: always}
earlier: {description: "Data from before a change: 2 for that of a primary, 1 of a standby, or 0.", type: int}
megabytes: {description: Size of all databases., type: int, returned: after C(tuned)}
unfinished: {description: "The version that an interrupted change leads to, or 0.", type: int, returned: always}
"""

HOME = Path("/var/lib/postgresql")
UNFINISHED = HOME / "upgrade-unfinished"
PATRONI = Path("/etc/freehold/patroni/patroni.yml")
CONVERT = "/usr/local/lib/freehold/postgresql-convert"
KEPT = "before-upgrade-"
AS_POSTGRES = ("runuser", "--user=postgres", "--")
# The owners of databases can change their schemas after the check for their code. So the trial has no rights.
SANDBOX = (
    *("User=nobody", "PrivateNetwork=yes", "PrivateTmp=yes", "PrivateDevices=yes", "NoNewPrivileges=yes"),
    *("ProtectSystem=strict", "ProtectHome=yes", "ProtectProc=invisible", "TemporaryFileSystem=/run:ro /var:ro"),
)
SPARE_BYTES = 1 << 30
HOW_TO = "docs/operate/hosts.md#change-the-major-version-of-postgresql"
OUTDATED_EXTENSIONS = r"""
  SELECT format('ALTER EXTENSION %I UPDATE', name) FROM pg_available_extensions
  WHERE installed_version <> default_version \gexec
"""


def _folder(version: int, name: str = "main") -> Path:
    return HOME / str(version) / name


def _number(file: Path) -> int:
    return int(file.read_text(encoding="ascii").strip() or 0) if file.exists() else 0


class Host:
    """The data of this host."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._version: int = module.params["version"]
        self._patroni = PATRONI.read_text(encoding="utf-8") if PATRONI.exists() else ""
        found = re.search(rf"data_dir: {HOME}/(\d+)/", self._patroni)
        self._configured = int(found[1]) if found else 0

    def looked(self) -> dict[str, Any]:
        """Return what this host has."""
        earlier = self._earlier()
        return {
            "configured": self._configured,
            "data": _number(_folder(self._configured) / "PG_VERSION"),
            "is_ready": _number(_folder(self._version) / "PG_VERSION") == self._version,
            "earlier": 0 if not earlier else 1 if (earlier / "standby.signal").exists() else 2,
            "unfinished": _number(UNFINISHED),
        }

    def matched(self) -> None:
        """Raise OSError if Patroni would start on another folder than the one with the data."""
        found = self.looked()
        # Without data on any host, Patroni would create an empty cluster.
        if found["unfinished"] and not found["unfinished"] == found["data"] == self._version:
            raise OSError(
                f"The change to PostgreSQL {found['unfinished']} has not ended. Run `freehold upgrade-postgres` "
                f"({HOW_TO})."
            )
        if found["data"] not in (0, self._version):
            raise OSError(
                f"topology_postgres_version must be {found['data']}, which this host has (it is {self._version}). To "
                f"change the version of the databases, run `freehold upgrade-postgres` ({HOW_TO})."
            )

    def checked(self) -> None:
        """Raise OSError unless this host can take the other version."""
        old, new = _folder(self._configured), _folder(self._version)
        self._stop_conversions()
        self._run("install", "--directory", "--owner=postgres", "--group=postgres", "--mode=0755", new.parent)
        if old.is_mount() or old.is_symlink():
            raise OSError(f"{old} must be a plain folder, because it is renamed. Mount {HOME} instead.")
        if (stale := _folder(self._version, "next")).exists():
            shutil.rmtree(stale)
        # du fails if the running server deletes a file meanwhile, and still prints the sum.
        size = int(self._module.run_command(["du", "--summarize", "--bytes", str(old)])[1].split()[0])
        needed, free = size * 11 // 10 + SPARE_BYTES, shutil.disk_usage(new.parent).free
        if free < needed:
            raise OSError(f"The new version needs {needed >> 20} MB in {new.parent}, but {free >> 20} MB are free.")
        if self._module.params["is_primary"]:
            self._convert("schemas", "User=postgres")
            schemas = _folder(self._version, "next/trial").read_bytes()
            shutil.rmtree(_folder(self._version, "next"))
            self._convert("trial", *SANDBOX, stdin=schemas)

    def converted(self) -> None:
        """Copy the data. If Patroni starts meanwhile, systemd first ends the conversion with all its servers."""
        self._must_be_stopped()
        self._convert("data", "User=postgres", "Conflicts=patroni.service", "Before=patroni.service")

    def set_aside(self) -> None:
        """Record the change, and rename the data folder unless this host has the primary."""
        self._must_be_stopped()
        files.replace(UNFINISHED, str(self._version))
        # Only an interrupted change can have left the first one.
        self._keep(self._version)
        if self._module.params["abandon"] or not self._module.params["is_primary"]:
            self._keep(self._configured)

    def switched(self) -> None:
        """Remove the cluster from etcd, because the copy has another identifier, and rename the folders."""
        self._must_be_stopped()
        scope, name = (re.findall(f"^{key}: (.*)", self._patroni, re.MULTILINE)[0] for key in ("scope", "name"))
        self._run("patronictl", "--config-file", PATRONI, "remove", scope, stdin=f"{scope}\nYes I am aware\n{name}")
        data = (self._module.params["abandon"] and self._earlier()) or _folder(self._version, "next")
        (data / "standby.signal").unlink(missing_ok=True)
        data.rename(_folder(self._version))
        if self._configured != self._version:
            self._keep(self._configured)

    def tuned(self) -> dict[str, int]:
        """Update the extensions, compute the statistics that the conversion leaves out, and return the size."""
        programs, port = f"/usr/lib/postgresql/{self._version}/bin", self._module.params["port"]
        user = [*AS_POSTGRES, "env", f"PGPORT={port}", f"PGOPTIONS={OPTIONS}"]
        psql = [f"{programs}/psql", "--no-psqlrc", "--tuples-only", "--no-align", "--set=ON_ERROR_STOP=1"]
        names = self._run(*user, *psql, stdin="SELECT json_agg(datname) FROM pg_database WHERE datallowconn")
        for name in json.loads(names):
            self._run(*user, f"PGDATABASE={name}", *psql, stdin=OUTDATED_EXTENSIONS)
        self._run(*user, f"{programs}/vacuumdb", "--all", "--analyze-only")
        size = self._run(*user, *psql, stdin="SELECT sum(pg_database_size(oid)) FROM pg_database")
        return {"megabytes": int(size) >> 20}

    def finished(self) -> None:
        """Remove the record, and copies that never became the data."""
        self._stop_conversions()
        for folder in HOME.glob("*/next"):
            shutil.rmtree(folder)
        UNFINISHED.unlink(missing_ok=True)

    def _earlier(self) -> Path | None:
        return max(_folder(self._version).parent.glob(f"{KEPT}*"), default=None)

    def _keep(self, version: int) -> None:
        if (folder := _folder(version)).exists():
            kept = folder.rename(_folder(version, KEPT + time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())))
            self._run("sync", HOME, *HOME.glob("[0-9]*"))
            if not self._module.params["keep"]:
                shutil.rmtree(kept)

    def _must_be_stopped(self) -> None:
        """Raise OSError if the old version may take writes, as after a reboot."""
        status = [f"/usr/lib/postgresql/{self._configured}/bin/pg_ctl", "status", "-D", str(_folder(self._configured))]
        if succeeds("systemctl", "is-active", "patroni.service") or succeeds(*AS_POSTGRES, *status, cwd="/"):
            raise OSError(f"PostgreSQL {self._configured} still runs on this host.")

    def _stop_conversions(self) -> None:
        """End those whose playbook was interrupted."""
        self._run("systemctl", "stop", "freehold-convert-*.service")

    def _convert(self, step: str, *properties: str, stdin: bytes | None = None) -> None:
        options = [
            f"--{one}" if isinstance(one, str) else "--{}={}".format(*next(iter(one.items())))
            for one in self._module.params["initdb"]
        ]
        self._run(
            *("systemd-run", f"--unit=freehold-convert-{step}", "--quiet", "--collect"),
            *(
                f"--setenv=PGOPTIONS={OPTIONS}",
                f"--setenv=TRUSTED_DATABASES={','.join(self._module.params['trusted'])}",
            ),
            *("--wait", "--pipe", "--service-type=oneshot", *(f"--property={one}" for one in properties)),
            *(CONVERT, step, self._configured, self._version, self._module.params["port"], *options),
            stdin=stdin,
        )

    def _run(self, *command: object, stdin: str | bytes | None = None) -> str:
        words = list(map(str, command))
        code, out, err = self._module.run_command(
            words, data=stdin, binary_data=isinstance(stdin, bytes), cwd="/", expand_user_and_vars=False
        )
        if code:
            # The reason is at the end.
            lines = [line for line in (out + err).splitlines() if line.strip() and not line.endswith("  ok")]
            name = "The conversion" if CONVERT in words else os.path.basename(words[0])
            raise OSError("\n".join([f"{name} failed:", *lines[-15:]]))
        return str(out)


STATES: dict[str, Callable[[Host], dict[str, Any] | None]] = {
    "looked": Host.looked,
    "matched": Host.matched,
    "checked": Host.checked,
    "converted": Host.converted,
    "set_aside": Host.set_aside,
    "switched": Host.switched,
    "tuned": Host.tuned,
    "finished": Host.finished,
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": list(STATES), "required": True},
            "version": {"type": "int", "required": True},
            "is_primary": {"type": "bool", "default": False},
            "abandon": {"type": "bool", "default": False},
            "keep": {"type": "bool", "default": True},
            "port": {"type": "int", "default": 5432},
            "initdb": {"type": "list", "elements": "raw", "default": []},
            "trusted": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    host, changes = Host(module), module.params["state"] not in ("looked", "matched")
    try:
        result = None if changes and module.check_mode else STATES[module.params["state"]](host)
    except OSError as error:
        module.fail_json(msg=str(error))
    module.exit_json(changed=changes, **(host.looked() | (result or {})))


if __name__ == "__main__":
    main()
