"""Debian's HAProxy with the rendered files of an edge host, app hosts and an ops host. This needs no lab."""

import json
import os
import shutil
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from typing import IO, Any

import yaml

from freehold import artifacts, paths
from freehold.lab import Lab, cgroups, images, lab_name
from freehold.lab.podman import podman
from tests import ROOT
from tests.static.inventory.conftest import Inventory, run_playbook
from tests.support import watch

# All addresses are on loopback. One host proxy plays both app hosts, and another both ops hosts.
EDGE, APP, OPS, CLIENT, NETWORKS = "127.0.0.17", "127.0.0.65", "127.0.0.33", "127.0.0.200", "127.89"
SITE, PORT = "shop.example.com", 8000
OPERATORS = f"{SITE}:7443"
PLATFORM = {"identity": [8080, 9000], "grafana": [3000], "logs": [4180]}
STORES = ("victorialogs", "jaeger")
# Host, role, its template, and the name of the result.
FILES = (
    ("ops1", "host_proxy", "haproxy.cfg", "ops1.cfg"),
    ("app1", "host_proxy", "haproxy.cfg", "app1.cfg"),
    ("edge1", "haproxy", "haproxy.cfg", "edge.cfg"),
)
OF_STORES = (
    ("ops1", "grafana", "datasources.yml", "datasources.yml"),
    ("ops1", "jaeger", "jaeger.yaml", "jaeger.yaml"),
    ("ops1", "victorialogs", "victorialogs.service", "victorialogs.service"),
)
# With `three_hosts`, these have a host proxy and replicas each, and the edge has its cache.
THREE = {"edge1": (EDGE, "127.90"), "app1": (APP, NETWORKS), "app2": ("127.0.0.66", "127.91")}
OF_THREE = (
    ("edge1", "host_proxy", "haproxy.cfg", "edge1.cfg"),
    ("app2", "host_proxy", "haproxy.cfg", "app2.cfg"),
    ("edge1", "edge_cache", "cache.vcl", "cache.vcl"),
    ("edge1", "edge_cache", "edge-cache.service", "edge-cache.service"),
)
OF_WAF = (("edge1", "waf", "nginx.conf", "nginx.conf"), ("edge1", "waf", "rules.conf", "rules.conf"))
PACKAGES = (
    *("haproxy", "openssl", "python3", "varnish", "varnish-modules", "nftables", "python3-grpcio"),
    *("python3-websockets", "nginx", "libnginx-mod-http-modsecurity", "modsecurity-crs", "curl"),
)


@dataclass(frozen=True)
class Answer:
    """What a client got."""

    status: int
    text: str
    headers: dict[str, str]

    @property
    def location(self) -> str:
        """Return where a redirect leads."""
        return self.headers.get("location", "")

    def said(self, key: str) -> Any:  # noqa: ANN401
        """Return a field of a replica's answer."""
        return json.loads(self.text)[key]

    @property
    def reached(self) -> str | int:
        """Return the name of the program that answered, or the status of a refusal."""
        return str(json.loads(self.text)["reached"]) if self.status == HTTPStatus.OK else self.status

    @property
    def seen(self) -> dict[str, str]:
        """Return the headers that the program got."""
        return dict(json.loads(self.text)["headers"])


def request(
    path: str,
    headers: Mapping[str, str] | None = None,
    *,
    method: str = "GET",
    body: str = "",
    to: tuple[str, int] = (EDGE, 443),
    source: str = CLIENT,
) -> dict[str, Any]:
    """Return a request, by default one for the site at the edge."""
    made = {"address": to[0], "port": to[1], "source": source, "method": method, "path": path, "body": body}
    return made | {"headers": {"Host": SITE, **(headers or {})}}


@dataclass(frozen=True)
class Proxies:
    """The running container."""

    folder: Path
    requests: IO[str]
    answers: IO[str]

    def _ask(self, *words: object) -> Any:  # noqa: ANN401
        print(json.dumps(words), file=self.requests, flush=True)
        line = self.answers.readline()
        assert line, "the container has ended"
        return json.loads(line)

    def send(self, path: str, headers: Mapping[str, str] | None = None, **more: Any) -> Answer:  # noqa: ANN401
        """Return the answer to a `request`."""
        return self.send_all([request(path, headers, **more)])[0]

    def send_all(self, requests: list[dict[str, Any]], pause: float = 0) -> list[Answer]:
        """Return the answers to requests that start some seconds after each other."""
        return [Answer(**one) for one in self._ask("send_all", requests, pause)]

    def at_once(self, *calls: Sequence[object]) -> list[Any]:
        """Return the results of clients of ordinary.py. A call is the name of one, and its arguments."""
        return list(self._ask("at_once", calls))

    def tell(self, command: str, host: str = "") -> str:
        """Return what the edge answers to a command, or the proxy of a host."""
        return str(self._ask("tell", f"/run/host-proxy/{host}.sock" if host else "/run/haproxy/admin.sock", command))

    def add_addresses(self, *addresses: str) -> None:
        """Give the container more addresses."""
        self._ask("add_addresses", addresses)

    def log(self) -> list[str]:
        """Return the lines of the edge's log, with the heads of syslog."""
        return list(self._ask("log"))

    def until_served(self, path: str, to: tuple[str, int] = (EDGE, 443), host: str = SITE) -> None:
        """Wait until a path gives no error."""

        def problems() -> list[str]:
            answer = self.send(path, {"Host": host}, to=to)
            return [] if 0 < answer.status < HTTPStatus.BAD_REQUEST else [f"{path}: {answer}"]

        watch.wait_for(problems, pause=0.5)


def _render(folder: Path, variables: Mapping[str, Any], *, three_hosts: bool) -> None:
    inventory = Inventory(folder)
    for name in (*STORES, "grafana", "oauth2_proxy", "victoriametrics-logs-datasource"):
        (folder / "state/artifacts" / artifacts.described()[name].file).touch()
    inventory.hosts["app"]["hosts"]["app2"]["address"] = APP
    inventory.hosts["ops"]["hosts"]["ops2"]["address"] = OPS
    inventory.everywhere |= {"lab_prefix": "127.0.0", "topology_service_network_prefix": NETWORKS}
    inventory.everywhere |= {"topology_url": f"https://{SITE}", "sample_shop_enabled": False, **variables}
    for host, (address, networks) in THREE.items() if three_hosts else ():
        own = {"address": address, "topology_service_network_prefix": networks}
        inventory.hosts["app"]["hosts"][host] = inventory.hosts["app"]["hosts"].get(host, {}) | own
    of_waf = OF_WAF if any("waf" in one for one in variables["services"]) else ()
    plays = [
        {
            "hosts": host,
            "connection": "local",
            "gather_facts": False,
            "tasks": [
                # This loads the variables of the role, and changes nothing.
                {"ansible.builtin.import_role": {"name": role, "tasks_from": "preflight"}, "when": False},
                {
                    "ansible.builtin.template": {
                        "src": f"{ROOT}/roles/{role}/templates/{template}.j2",
                        "dest": str(folder / name),
                    }
                },
            ],
        }
        for host, role, template, name in (*FILES, *of_waf, *(OF_THREE if three_hosts else OF_STORES))
    ]
    (folder / "play.yml").write_text(yaml.safe_dump(plays))
    assert run_playbook(str(folder / "play.yml"), inventory.write()) == (0, {})
    for file in folder.glob("*.cfg"):
        file.write_text(file.read_text().replace("/run/host-proxy/admin.sock", f"/run/host-proxy/{file.stem}.sock"))


def _command(unit: Path) -> list[str]:
    """Return the words of a unit's command."""
    lines = unit.read_text().replace("\\\n", "").splitlines()
    (words,) = (line.removeprefix("ExecStart=").split() for line in lines if line.startswith("ExecStart="))
    return words


def _plan(folder: Path, services: list[dict[str, Any]], *, three_hosts: bool) -> dict[str, Any]:
    """Return what proxies_program.py starts."""
    problems = yaml.safe_load((ROOT / "roles/haproxy/vars/main.yml").read_text())["__haproxy_errors"]
    empty = ["canaries.map", "overloads.map", *(f"problems/{problem['status']}.json" for problem in problems)]
    listeners = [
        (kind, service["name"] + f":{port}" * (port != PORT), host, f"{THREE[host][1]}.{service['number']}.11", port)
        for service in services
        for host in (THREE if three_hosts else ["app1"])
        for port, kind in {PORT: "http", **service.get("others", {})}.items()
    ]
    plan = {
        "names": [f"{host}.freehold.internal" for host in ("edge1", "app1", "app2", "ops1", "ops2")],
        "empty_files": [f"/etc/haproxy/{name}" for name in empty],
        "echoes": [(name, "ops1", "127.0.0.1", port) for name, ports in PLATFORM.items() for port in ports]
        + [place for kind, *place in listeners if kind == "http"],
        "others": [(kind, address, port) for kind, _, _, address, port in listeners if kind != "http"],
        "proxies": sorted((file.name for file in folder.glob("*.cfg")), key=lambda name: name == "edge.cfg"),
        "stores": {},
        "varnish": [],
    }
    if three_hosts:
        places = {"/etc/freehold/edge-cache.vcl": "/given/cache.vcl"}
        words = _command(folder / "edge-cache.service")
        return plan | {"varnish": [places.get(word, word).replace("/cache/edge-cache", "/tmp") for word in words]}  # noqa: S108
    options = _command(folder / "victorialogs.service")[1:]
    return plan | {"stores": {"victorialogs": options, "jaeger": ["--config=/given/jaeger.yaml"]}}


@contextmanager
def running(
    folder: Path, services: list[dict[str, Any]], *, three_hosts: bool = False, **variables: object
) -> Iterator[Proxies]:
    """Run the proxies of an inventory with these services and variables.

    A service's `others` has the kind of server for each further port: http, grpc or websockets.
    """
    entries = [{"number": number, "image": "", "port": PORT, **one} for number, one in enumerate(services, 1)]
    listed = [{key: one[key] for key in one if key != "others"} for one in entries]
    _render(folder, {"services": listed, **variables}, three_hosts=three_hosts)
    (folder / "plan.json").write_text(json.dumps(_plan(folder, entries, three_hosts=three_hosts)))
    for file in ("roles/host_proxy/files/hold.lua", "roles/haproxy/files/overload.lua"):
        shutil.copy(ROOT / file, folder)
    for file in ("proxies_program.py", "replica.py", "ordinary.py"):
        shutil.copy(Path(__file__).with_name(file), folder)
    image = images.derive("haproxy", images.install_script(*PACKAGES))
    name = f"freehold-proxies-{os.getpid()}-{folder.name}"
    command = [
        *([] if os.geteuid() == 0 else ["sudo"]),
        *("env", f"CONTAINERS_CONF={paths.cache_folder() / 'containers.conf'}", "podman", "run", "--interactive"),
        # HAProxy needs the first capability for `transparent`, and nft the second.
        *(f"--name={name}", "--network=none", "--cap-add=NET_RAW,NET_ADMIN", f"--volume={folder}:/given:ro"),
        *(f"--volume={artifacts.obtain(store)}:/opt/{store}:ro" for store in STORES),
        *cgroups.placing(Lab(lab_name())),
        *(image, "python3", "/given/proxies_program.py"),
    ]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdin
        assert process.stdout
        try:
            proxies = Proxies(folder, process.stdin, process.stdout)
            operators = str(variables.get("topology_operators_url", OPERATORS)).removeprefix("https://")
            for path in ("/grafana/", "/select/vmui/"):
                proxies.until_served(path, host=operators)
            for path in ("/auth/resources/", "/"):
                proxies.until_served(path)
            yield proxies
        finally:
            podman("rm", "--force", "--ignore", "--time=0", name)
