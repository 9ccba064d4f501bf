"""Each text of a Compose file is refused by its key, or reaches the inventory and the plan as text.

tests/static/inventory/test_texts.py follows each key of an entry from there to the files of the hosts.
"""

import re
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible._internal._templating._engine import TemplateEngine
from ansible.parsing.dataloader import DataLoader

from freehold.compose import record, report
from freehold.compose.inventory import Inventory
from freehold.compose.plan import make
from freehold.compose.read import document
from freehold.compose.translate import extension, keys
from freehold.errors import UserError
from freehold.model.services import text_problems
from tests.support.texts import ENDS, ENTRIES, MARK, WHOLE, key_of, places, spoiled

GRANTS = [{"project": "shop", "secret": "key"}, {"project": "shop", "egress": "10.0.3.7:3306"}]
HOSTS = Inventory({"app": 1, "volumes": 1}, grants=GRANTS)
# In the long form that Compose prints.
PLAIN = yaml.safe_load("""
volumes: {data: {name: shop-data}}
configs: {motd: {content: a}}
secrets: {token: {file: a.env}}
services:
  db:
    image: postgres:17
    volumes: [{type: bind, source: /etc/localtime, target: /etc/localtime}]
    x-freehold: {connections: "5"}
  web:
    image: app
    build: {context: ., dockerfile: Dockerfile, args: {A: a}, target: a, network: host, pull: "no", no_cache: "no"}
    platform: linux/amd64
    pull_policy: always
    ports: [{target: "80", published: "80", protocol: tcp, host_ip: 0.0.0.0}]
    expose: ["80"]
    environment: {LEVEL: info, API_KEY: a}
    env_file: [{path: a.env}]
    healthcheck: {test: [CMD, curl, "http://localhost/up"]}
    depends_on: {db: {condition: service_started}}
    links: ["db:database"]
    volumes: [{type: volume, source: data, target: /data}]
    tmpfs: [/run]
    command: [serve]
    entrypoint: [env, nice]
    profiles: [a]
    scale: "1"
    mem_limit: 64m
    cpus: "1"
    stop_grace_period: 1s
    deploy:
      replicas: "1"
      mode: replicated
      labels: {a: b}
      restart_policy: {condition: any}
      resources: {limits: {cpus: "1", memory: 64m}, reservations: {cpus: "1"}}
    read_only: "true"
    cap_drop: [all]
    cap_add: [CHOWN]
    user: "1:1"
    working_dir: /srv
    init: "true"
    shm_size: 64m
    extra_hosts: [erp=192.0.2.7]
    stop_signal: SIGINT
    configs: [{source: motd, target: /etc/motd, mode: "0440"}]
    secrets: [{source: token}]
    networks: {default: {aliases: [site]}}
    hostname: shop
    volumes_from: [db]
    restart: always
    x-freehold: {singleton: "true", replace: "false", calls: {self: web}}
    labels: {traefik.http.routers.a.rule: "Host(`a.example.com`) && PathPrefix(`/a`)"}
""")


def _extended(entry: dict[str, Any]) -> dict[str, Any]:
    """Return a file whose `x-freehold` has the keys of an entry."""
    given = {key: value for key, value in entry.items() if key in (*extension.REPLACING, *extension.COMBINED)}
    given |= {"name": "shop-web", "skip": "false", "secrets": ["key"], "pre_deploy_secrets": ["key"]}
    given["needs"] = {
        kind: need | {"name": "shop-web"} for kind, need in given.get("needs", {}).items() if "name" in need
    }
    texts = yaml.load(yaml.safe_dump(given), yaml.BaseLoader)  # noqa: S506  (this loader builds only texts)
    return {"services": {"web": {"image": "app", "x-freehold": texts}}}


FILES = {"plain": PLAIN, **{one["name"]: _extended(one) for one in ENTRIES if one["name"] in ("web", "tcp")}}


def test_every_key_is_tried() -> None:
    tried = [key_of(place[2:]) for content in FILES.values() for place in places(content) if place[1:2] == ("web",)]
    for key in (*keys.MAPPED.split(), *(f"x-freehold.{one}" for one in (*extension.REPLACING, *extension.COMBINED))):
        assert any(f"{one}.".startswith(f"{key}.") for one in tried), key


@pytest.mark.parametrize("name", FILES)
def test_each_text_is_refused_or_stays_text(tmp_path: Path, name: str) -> None:
    (tmp_path / "Dockerfile").touch()
    (tmp_path / "a.env").touch()
    (tmp_path / "compose.yaml").write_text("name: shop", "utf-8")
    empty = document.read([tmp_path], {"COMPOSE_PROFILES": "a"}, HOSTS)

    def planned(content: dict[str, Any]) -> tuple[str, list[dict[str, Any]]]:
        try:
            plan = make(replace(empty, content=content), HOSTS)
        except UserError as error:
            return f"  STOP {error}", []
        return report.text(plan), [one.entry for one in plan.applications] if plan.is_possible else []

    valid = FILES[name]
    assert planned(valid)[1], planned(valid)[0]
    usual = planned(valid)[1][0]
    accepted: list[dict[str, Any]] = []
    for place in places(valid):
        for text in (*ENDS, *WHOLE, "\n"):
            for is_name in (False, True) if place[-1] == "LEVEL" else (False,):
                printed, found = planned(spoiled(valid, place, text, is_name=is_name))
                assert not re.search(f"[\r\n]{MARK}", printed), printed
                assert not [problem for entry in found for problem in text_problems(entry)]
                # What Compose calls by another name than the entry does.
                other = {"healthcheck": "health", "settings": "environment", "links": "depends_on"}
                other |= {
                    "configs": "file",
                    "secrets": "file",
                    "labels": "route",
                    "networks": "calls",
                    "hostname": "calls",
                }
                words = [word for key in place if key not in ("services", "web") for word in (key, other.get(str(key)))]
                stops = " ".join(re.findall(r"(?s)STOP(.*?)(?:\n  \w|\Z)", printed + "\n")).lower()
                assert found or any(str(word) in stops for word in words if isinstance(word, str)), (place, printed)
                changed = {key: value for entry in found for key, value in entry.items() if value != usual.get(key)}
                accepted += [changed] if re.search("[{#]", text) else []

    file, loader = tmp_path / "compose.yml", DataLoader()
    with record.changed(file, "shop", accepted, {}):
        loaded = loader.load_from_file(str(file), trusted_as_template=True)
    assert TemplateEngine(loader).template(loaded[record.VARIABLE]) == {"shop": accepted}
