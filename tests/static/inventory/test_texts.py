"""Each value of an entry of `services` is refused by its key, or stays text in every file. One run, no host.

The product's filters judge each key with each text. One run of Ansible then checks and renders all that they accept.
"""

import copy
import json
import re
import shlex
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.freehold.platform.plugins.filter import edge, needs, services, waf_operations

from freehold.model import images
from freehold.model.schema import json_schema
from freehold.model.service import Service
from freehold.model.services import read_services
from freehold.state import secrets
from freehold.state.secret_versions import GIVEN, Secret
from tests import ROOT
from tests.static.inventory.conftest import Inventory, run_playbook
from tests.support.texts import ENDS, ENTRIES, MARK, WHOLE, Place, key_of, places, spoiled

IMAGE = "registry.example.com/app:1"
EXTERNAL = {
    "database": {"host": "192.0.2.200", "database": "d", "user": "u", "password": "p"},
    "files": {"url": "https://s3.example.com", "bucket": "b", "access_key": "a", "secret_key": "s"},
    "mail": {"host": "192.0.2.201", "sender": "a@example.com"},
}
WRONG = {
    "name": "wrong",
    "image": IMAGE,
    "port": 80,
    "health": "/up\n",
    "metrics": "/metrics\n  http-request deny",
    "pre_deploy": ["migrate", ";", "true"],
}
# The model does not describe what these keys contain.
RAW = {"settings": ["LEVEL"], "aliases": ["postgres"], "extra_hosts": ["erp"], "calls": ["api"]}
# The roles that write files from entries, by a host that has them.
FILES: dict[str, dict[str, object]] = {
    "app1": {
        "service": "{{ __service_tree.files + __service_volume_files + __service_agent_files }}",
        "host_proxy": "{{ __host_proxy_files }}",
        "firewall": [{"src": "freehold.nft.j2", "dest": "firewall.nft"}],
    },
    "edge1": {
        "haproxy": [{"src": "haproxy.cfg.j2", "dest": "haproxy.cfg"}],
        "waf": "{{ __waf_files }}",
        "edge_cache": "{{ __edge_cache_files }}",
    },
    "ops1": {"prometheus": "{{ __prometheus_files }}", "autoscaler": "{{ __autoscaler_files }}"},
}


def _keys(schema: Mapping[str, Any], above: str = "") -> Iterator[str]:
    for name, option in schema["properties"].items():
        key, item = above + name, option.get("items", option)
        yield from (f"{key}.{one}" for one in RAW.get(key, ()))
        if "properties" in item:
            yield from _keys(item, f"{key}.")
        elif key not in RAW:
            yield key


def test_every_key_is_tried() -> None:
    assert set(_keys(json_schema(Service))) == {key_of(place) for entry in ENTRIES for place in places(entry)}


def test_every_role_that_reads_entries_is_rendered() -> None:
    files = (file for folder in ("vars", "templates", "tasks") for file in ROOT.glob(f"roles/*/{folder}/*.*"))
    readers = {file.parts[-3] for file in files if "topology_services" in file.read_text("utf-8")}
    assert readers - {role for roles in FILES.values() for role in roles} <= {"base", "registry", "topology"}


def problems(given: dict[str, Any]) -> list[str]:
    """Return what the filters of the roles' rules say about an entry."""
    entry = {"image": IMAGE, **given}
    full = services.complete_services([entry], {})[0]
    wafs = [waf_operations.with_shapes(one, str(ROOT)) for one in edge.wafs([full])]
    return [
        *(problem.message for problem in read_services([entry])[1]),
        *([] if images.is_usable(full["image"]) else ["`image`"]),
        *needs.all_needs([entry], "https://example.com", EXTERNAL)["problems"],
        *edge.edge_tcp([entry], {}, [], {})["problems"],
        *(text for one in wafs for text in one["problems"]),
    ]


def _changes(entry: dict[str, Any]) -> list[tuple[Place, bool]]:
    """Return each value, and each name that users choose."""
    found = list(places(entry))
    return [(one, False) for one in found] + [(one, True) for one in found if one[0] == "settings"]


@pytest.mark.parametrize("entry", ENTRIES, ids=[one["name"] for one in ENTRIES])
def test_a_refusal_names_the_key(entry: dict[str, Any]) -> None:
    assert problems(entry) == []
    for place, is_name in _changes(entry):
        key = place[0] if place[0] in RAW else key_of(place).rpartition(".")[2]
        for text in (*ENDS, *WHOLE, "\n"):
            found = problems(spoiled(entry, place, text, is_name=is_name))
            assert not found or any(re.search(rf"[`.]{key}`", one) for one in found), (place, text, found)


def accepted(entry: dict[str, Any], text: str, *, unless: str | None = None) -> dict[str, Any]:
    """Return the entry with the text at each place that accepts it, except those that also accept `unless`."""
    result = entry
    for place, is_name in _changes(entry):
        refused = [
            bool(problems(spoiled(entry, place, one, is_name=is_name))) if one else True for one in (text, unless)
        ]
        if refused == [False, True]:
            result = spoiled(result, place, text, is_name=is_name)
    return result


def _numbered(entry: dict[str, Any], number: int) -> dict[str, Any]:
    """Return a copy that can be in one inventory with the others."""
    result = {"image": IMAGE, **copy.deepcopy(entry), "name": f"{entry['name']}{number}", "number": number}
    for route in result.get("routes", []):
        route["host"] = f"n{number}.{route['host']}"
    if "init" in (database := result.get("needs", {}).get("postgres", {})):
        database["name"] += str(number)
        database["database"] += str(number)
    if "publish" in result:
        result["publish"]["port"] = 10000 + number
    return result


def _variants() -> dict[str, list[dict[str, Any]]]:
    valid = [_numbered(entry, number) for number, entry in enumerate(ENTRIES, 1)]
    pairs = enumerate(((entry, text) for entry in ENTRIES for text in (*ENDS, *WHOLE)), 10)
    odd = [(one := _numbered(entry, number), accepted(one, text)) for number, (entry, text) in pairs]
    return {
        "valid": valid,
        # Keys that may have several lines are among the odd ones.
        "ended": [accepted(entry, "\n", unless=f"\n{MARK}") for entry in valid],
        "odd": [changed for one, changed in odd if changed != one],
    }


def _plays(variant: str, folder: Path, names: list[str]) -> Iterator[dict[str, Any]]:
    common = {"connection": "local", "gather_facts": False, "become": False}
    shared = ("topology_entries", "topology_services", "topology_needs", "topology_tcp")
    yield common | {
        "hosts": list(FILES),
        "vars": {"services": f"{{{{ variants.{variant} }}}}"},
        "roles": ["topology"],
        "tasks": [{"set_fact": {f"once_{name}": f"{{{{ {name} }}}}" for name in shared}, "run_once": True}],
    }
    for host, roles in FILES.items():
        tasks: list[dict[str, Any]] = []
        for role, files in roles.items():
            check = {"name": role, "tasks_from": "preflight", "rolespec_validate": False}
            where = {"templates": f"{ROOT}/roles/{role}/templates", "dest": f"{folder}/{variant}-{role}.json"}
            tasks += [
                {"import_role": check, "when": variant == "odd"},
                {"rendered_files": {"files": files, **where}, "vars": {"role_path": f"{ROOT}/roles/{role}"}},
            ]
        recorded = {"images": dict.fromkeys(names, f"app@sha256:{'0' * 64}")}
        variables = {name: f"{{{{ once_{name} }}}}" for name in shared} | {"__service_recorded": recorded}
        yield common | {"hosts": host, "vars": variables, "tasks": tasks}


@pytest.fixture(scope="module")
def rendered(tmp_path_factory: pytest.TempPathFactory) -> dict[str, dict[str, str]]:
    """Return the text of each file, by variant and by role and name. The roles' own rules accept the odd entries."""
    folder, variants = tmp_path_factory.mktemp("texts"), _variants()
    inventory = Inventory(folder)
    inventory.hosts["volumes"] = {"hosts": {"app1": {}}}
    inventory.everywhere["external"] = EXTERNAL
    (folder / "action_plugins").symlink_to(Path(__file__).with_name("actions"))
    version = [Secret(1, GIVEN, "", "", "value").stored()]
    stored = {
        entry["name"]: {one["secret"]: version for one in entry.get("files", []) if "secret" in one}
        for entries in variants.values()
        for entry in entries
    }
    given = {"variants": variants, "wrong": WRONG, "memory_mb": 10**6, "service_secrets": stored}
    (folder / "variants.yml").write_text(secrets.as_yaml(given), "utf-8")
    plays = [play for name, entries in variants.items() for play in _plays(name, folder, [e["name"] for e in entries])]
    check = {"freehold.platform.preflight": {"roles": ["service"], "variables": {"services": ["{{ wrong }}"]}}}
    plays.append({"hosts": "app2", "gather_facts": False, "tasks": [check]})
    (folder / "play.yml").write_text(yaml.safe_dump(plays), "utf-8")
    _, failures = run_playbook(str(folder / "play.yml"), inventory.write(), "-e", f"@{folder}/variants.yml")
    refusal = "".join(failures.pop("app2", []))
    assert not failures
    return {"wrong": {"refusal": refusal}} | {
        variant: {
            f"{role}:{name}": text
            for roles in FILES.values()
            for role in roles
            for name, text in json.loads((folder / f"{variant}-{role}.json").read_bytes()).items()
        }
        for variant in variants
    }


def _texts(value: object) -> Iterator[str]:
    if isinstance(value, dict | list):
        for item in [*value, *value.values()] if isinstance(value, dict) else value:
            yield from _texts(item)
    else:
        yield str(value)


def _haproxy(line: str) -> list[str]:
    """Return the words of a line. It must have nothing that HAProxy would replace."""
    assert not re.search(r"[\"'\\#]", line), line
    assert line.split(maxsplit=1)[0] in ("acl", "http-request", "http-check", "use_backend", "lua-load"), line
    assert not re.search(r"(set-path|set-header|set-var-fmt\S*|-lf) .*%" + MARK, line), line
    return line.split()


def _quadlet(line: str) -> list[str]:
    """Return the words that the container gets."""
    found = re.fullmatch(r"(?:Exec|PodmanArgs)=(.*)", line)
    assert found, line
    assert not re.search("[%$]", re.sub(r"%%|\$\$", "", line)), line
    words = [json.loads(word) for word in re.findall(r'"(?:\\.|[^"\\])*"|\S+', found[1])]
    assert ";" not in words, line
    return [word.replace("%%", "%").replace("$$", "$") for word in words]


def _variable(line: str) -> list[str]:
    """Return name and value as Podman reads them."""
    found = re.fullmatch(r"([^#\s=][^\s=]*)=([^\r]*)", line)
    assert found, line
    return [found[1], found[2]]


def read(name: str, text: str) -> list[str]:
    """Return the texts that a program reads in a file, as far as they can come from an odd value."""
    if name.endswith(".json"):
        return list(_texts(json.loads(text)))
    if name.endswith(".yml"):
        return list(_texts(yaml.safe_load(text)))
    lines = [line for line in text.split("\n") if re.search(f'(?i){MARK}|";"', line)]
    reader = {".cfg": _haproxy, ".container": _quadlet, ".env": _variable}.get(Path(name).suffix)
    assert reader or not lines, f"{name} has {shlex.join(lines)}. Refuse the value, or add a reader for this file"
    return [word for line in lines if reader for word in reader(line)]


def test_what_is_accepted_stays_text(rendered: dict[str, dict[str, str]]) -> None:
    arrived: dict[str, set[str]] = {}
    for name, text in rendered["odd"].items():
        for word in (one.lower() for one in read(name, text) if MARK in one.lower()):
            whole = {one for one in (*ENDS, *WHOLE) if one in word}
            assert whole, f"{name} has {word!r}"
            arrived.setdefault(Path(name).suffix, set()).update(whole)
    assert arrived[".container"] == arrived[".json"] == arrived[".yml"] == {*ENDS, *WHOLE} - {";"}
    assert arrived[".env"] == {one for one in ENDS if one[0] not in "\r\n"}
    assert arrived[".cfg"] == {one for one in ENDS if one[0] in "%${"}


def test_the_role_refuses_the_rest(rendered: dict[str, dict[str, str]]) -> None:
    for key in ("health", "metrics", "pre_deploy"):
        assert f"`{key}` of wrong must be" in rendered["wrong"]["refusal"]


def test_a_line_break_at_the_end_is_refused_or_dropped(rendered: dict[str, dict[str, str]]) -> None:
    assert rendered["ended"] == rendered["valid"]


def test_paths_with_a_query_keep_working(rendered: dict[str, dict[str, str]]) -> None:
    proxy = next(text for name, text in rendered["valid"].items() if re.fullmatch(r"host_proxy:.*\.cfg", name))
    assert " uri /up?full=1 " in proxy
    assert " uri /up?full=1 " in rendered["valid"]["haproxy:haproxy.cfg"]
    assert " /metrics?format=prometheus\n" in proxy
