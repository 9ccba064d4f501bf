"""A container with the backup program and Debian's rclone, pgBackRest and PostgreSQL. It reaches only the storage."""

import json
import os
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import jinja2

from freehold.lab import images
from freehold.lab.podman import podman
from tests import ROOT
from tests.integration.s3_storage import SECRET, Storage
from tests.support import agent, plugins

ROLE, CONFIG = ROOT / "roles/backup", "/etc/freehold/backup"
PROGRAMS, DATA = "/usr/lib/postgresql/17/bin", "/var/lib/postgresql/17/main"
PACKAGES = (
    *("ca-certificates", "curl", "etcd-client", "pgbackrest", "postgresql-17", "rclone", "socat", "zstd"),
    *("pgbouncer", "python3-psycopg2"),
)
# The buckets of the platform are on the same server as the off-site storage.
OWN_BUCKETS = ("backups", "pictures")


class Host:
    """A data host that also has a registry."""

    def __init__(self, name: str) -> None:
        self.name = name

    def run(self, script: str, data: str = "") -> str:
        """Return the output of a script; raise LabError if it fails."""
        return podman("exec", "--interactive", self.name, "sh", "-ec", script, data=data).strip()

    def ask(self, command: str) -> Any:  # noqa: ANN401
        """Return the answer of the backup program."""
        return json.loads(self.run(f"freehold-backup {command}"))

    def call(self, statement: str) -> str:
        """Run a statement with the modules of the backup program."""
        program = f"from freehold_agent.backup import files, host, repository; {statement}"
        return self.run(f"PYTHONPATH=/opt python3 -B -c {shlex.quote(program)}")

    def sql(self, statement: str, port: int = 5432) -> str:
        """Return the answer of PostgreSQL."""
        return self.run(f"cd /; runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1 --port={port}", statement)

    def start_database(self) -> None:
        """Start PostgreSQL, which archives to the off-site storage. Create its data folder if there is none."""
        archive = f"pgbackrest --config={CONFIG}/offsite.conf --stanza=main archive-push %p"
        self.run(f"""
            cd /; install -d -o postgres {Path(DATA).parent}
            if [ ! -d {DATA} ]; then
                runuser -u postgres -- {PROGRAMS}/initdb --no-sync {DATA}
                printf "archive_mode = on\\narchive_command = '%s'\\n" '{archive}' >>{DATA}/postgresql.conf
            fi
            runuser -u postgres -- {PROGRAMS}/pg_ctl start --log=/tmp/postgresql.log --pgdata={DATA}
        """)

    def configure(self, storage: Storage, offsite: dict[str, str]) -> None:
        """Write what the role writes."""
        own = storage.place() | {"url": f"{storage.url}/backups", "access_key": "backups:freehold"}
        places = plugins.load("filter/backup_places").backup_places({"buckets": own, "offsite": offsite}, CONFIG)
        variables = {
            "ansible_managed": "",
            "__backup_places": places,
            "__backup_buckets": ["pictures"],
            "__backup_key": "key",
            "__backup_data_dir": DATA,
            "backup_keep_days": 14,
            "topology_bucket_keys": {"pictures": SECRET},
            "topology_ports": {"postgres": 5432},
        }
        templates = jinja2.Environment(loader=jinja2.FileSystemLoader(ROLE / "templates"), trim_blocks=True)  # noqa: S701  (no HTML)
        templates.filters["combine"] = lambda one, other: one | other
        settings = {"host": "node1", "key": "key", "places": ["offsite"], "servers": places["servers"], "port": 5432}
        settings |= {"buckets": ["pictures"], "keep_days": 14, "full_days": 7, "data_dir": DATA, "bin_dir": PROGRAMS}
        settings |= {"pooler_port": 6432}
        files = {file["dest"]: file["content"] for file in places["files"]} | {
            f"{CONFIG}/settings.json": json.dumps(settings),
            f"{CONFIG}/rclone.conf": templates.get_template("rclone.conf.j2").render(variables),
            f"{CONFIG}/offsite.conf": templates.get_template("pgbackrest.conf.j2").render(variables, only="offsite"),
            f"{CONFIG}/pg_hba.conf": "local all postgres peer\n",
        }
        self.run("\n".join(f"printf %s {shlex.quote(text)} >{name}" for name, text in files.items()))


@contextmanager
def started(storage: Storage) -> Iterator[Host]:
    """Start a host without a network. The storage's port on its loopback leads to the storage's socket."""
    image = images.derive("backup", images.install_script(*PACKAGES))
    host = Host(f"freehold-backup-{os.getpid()}-{os.urandom(3).hex()}")
    volumes = (
        f"{ROOT}/freehold_agent:/opt/freehold_agent:ro",
        f"{agent.installed('backup.program')}:/usr/local/sbin/freehold-backup:ro",
        f"{storage.certificate.parent}:/srv/storage",
    )
    options = ("--detach", "--network=none", "--systemd=always", *(f"--volume={volume}" for volume in volumes))
    try:
        podman("run", f"--name={host.name}", *options, image, "/sbin/init")
        host.run(f"""
            mkdir -p {CONFIG} /var/lib/freehold-backup /var/lib/docker-registry
            useradd --system docker-registry
            timeout 60 sh -c 'until [ -d /run/postgresql ] && systemctl is-active -q basic.target; do sleep 0.2; done'
            systemd-run --quiet socat TCP-LISTEN:{storage.url.rpartition(":")[2]},fork,nodelay UNIX:/srv/storage/s3
        """)
        host.configure(storage, storage.place())
        yield host
    finally:
        podman("rm", "--force", "--ignore", "--time=0", host.name)
