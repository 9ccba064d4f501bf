"""Run the scripts of `needs.postgres.init`. They are a stranger's code, and get only the login of their database."""

from __future__ import annotations

import re
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

# Where the image of PostgreSQL has them. One script can name another.
FOLDER = "/docker-entrypoint-initdb.d"
SECONDS, SHOWN_BYTES = 300, 2000
# A user that exists only meanwhile, without a network. Of the host it sees the programs and PostgreSQL's socket.
CONFINEMENT = (
    *("DynamicUser=yes", "PrivateNetwork=yes", "PrivateIPC=yes", "PrivateDevices=yes", "ProtectProc=invisible"),
    *("TemporaryFileSystem=/dev/shm:ro", "MountAPIVFS=yes", "BindLogSockets=no", "WorkingDirectory=/tmp"),
    "BindReadOnlyPaths=/usr /bin /lib -/lib64 /etc/alternatives /run/postgresql",
    *("RestrictNamespaces=yes", "SystemCallFilter=@system-service", "MemoryMax=256M", "TasksMax=64"),
)
# Scripts name the user and the database that they have under Compose. The last options count.
PSQL = '#!/bin/sh\nexec {0}/psql "$@" -h /run/postgresql -p {1.port} -U {1.owner} -d {1.name}\n'
# The options of Bash are those of that image.
SHELL = """set -Eeo pipefail; trap 'echo "${BASH_SOURCE[0]:-$0}:$LINENO: status $?" >&2; trap - ERR' ERR; . "$0\""""


class ScriptError(Exception):
    """A script has failed."""


@dataclass(frozen=True)
class NewDatabase:
    """A database, its owner's login, and the extensions that it has."""

    name: str
    owner: str
    password: str
    extensions: Sequence[str]
    port: int

    def fill(self, scripts: Sequence[Mapping[str, str]], programs: str) -> None:
        """Run scripts with `name` and `content` in their order. `programs` is the folder of psql."""
        # Programs in /run and /tmp may not be executable.
        with tempfile.TemporaryDirectory(prefix="freehold-init-", dir="/var/lib") as private:
            folder = Path(private)
            (folder / "root").mkdir()
            (folder / "root").chmod(0o755)
            for script in scripts:
                _write(folder / "scripts" / script["name"], self._with_existing_extensions(script["content"]))
            _write(folder / "client/psql", PSQL.format(programs, self))
            # In a command line, other users of the host could read the password.
            _write(folder / "login/variables", self._variables(programs))
            for script in scripts:
                _run(folder, script["name"])

    def _with_existing_extensions(self, text: str) -> str:
        """Return a script that accepts the extensions which only a superuser could create."""
        for name in self.extensions:
            text = re.sub(
                rf'(?i)\bCREATE\s+EXTENSION\s+(?=\\?"?{re.escape(name)}(?![\w-]))', r"\g<0>IF NOT EXISTS ", text
            )
        return text

    def _variables(self, programs: str) -> str:
        variables = {
            **dict.fromkeys(("POSTGRES_DB", "PGDATABASE"), self.name),
            **dict.fromkeys(("POSTGRES_USER", "PGUSER"), self.owner),
            **dict.fromkeys(("POSTGRES_PASSWORD", "PGPASSWORD"), self.password),
            "PGHOST": "/run/postgresql",
            "PGPORT": str(self.port),
            "LANG": "C.UTF-8",
            "HOME": "/tmp",  # noqa: S108  (its own)
            "PATH": f"/client:{programs}:/usr/bin",
        }
        return "".join(f"{name}={value}\n" for name, value in variables.items())


def _write(file: Path, text: str) -> None:
    file.parent.mkdir(exist_ok=True)
    file.write_text(text, "utf-8", newline="")
    for path in (file.parent, file):
        path.chmod(0o755)


def _run(folder: Path, name: str) -> None:
    properties = (
        *CONFINEMENT,
        f"RootDirectory={folder}/root",
        f"RuntimeMaxSec={SECONDS}",
        "TimeoutStopSec=1",
        f"EnvironmentFile={folder}/login/variables",
        f"BindReadOnlyPaths={folder}/scripts:{FOLDER} {folder}/client:/client",
    )
    sql = ["/bin/sh", "/client/psql", "--no-psqlrc", "--quiet", "--output=/dev/null", "--set=ON_ERROR_STOP=1", "--file"]
    command = [
        *("systemd-run", "--collect", "--wait", "--pipe", "--expand-environment=no"),
        *(f"--property={one}" for one in properties),
        *(sql if name.endswith(".sql") else ["/bin/bash", "-c", SHELL]),
        f"{FOLDER}/{name}",
    ]
    last = b""
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as run:
        while run.stdout and (more := run.stdout.read(SHOWN_BYTES)):
            last = (last + more)[-SHOWN_BYTES:]
    if run.returncode:
        raise ScriptError(f"{name} {_reason(last.decode(errors='replace'))}")


def _reason(printed: str) -> str:
    """Return the end of a script's output, without the report of systemd-run and without control characters."""
    output, _, report = re.sub(r"\ARunning as unit.*\n", "", printed).partition("Finished with result: ")
    shown = re.sub(r"[^\n -~\xa0-\U0010ffff]", " ", output).replace(f"{FOLDER}/", "").strip()
    return f"{f'took more than {SECONDS} s' if report.startswith('timeout') else 'failed'}:\n{shown}"
