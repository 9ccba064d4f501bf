"""Docker Compose reads the files: several of them, their variables, and in each spelling."""

import os
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

import pytest

from freehold.compose import record, report
from freehold.compose.inventory import Inventory
from freehold.compose.plan import Plan, make
from freehold.compose.read import document
from freehold.compose.translate import settings
from freehold.errors import UserError
from tests.unit.compose.test_compose_grants import deployed, printed_grants

HOSTS = Inventory({"app": 1, "volumes": 1})
WEB = "name: shop\nservices:\n  web:\n    image: app\n"
BOMB = "x-0: &a0 []\n" + "".join(f"x-{n + 1}: &a{n + 1} [*a{n}, *a{n}, *a{n}]\n" for n in range(25))
BASE = {"compose.yaml": f"{WEB}    environment: {{DEBUG: base}}"}
OVERRIDE = {**BASE, "compose.override.yaml": "services: {web: {environment: {DEBUG: override}}}"}
PROD = {**OVERRIDE, "prod.yaml": "services: {web: {environment: {DEBUG: prod}}}"}
COMPOSE_FILE = {**PROD, ".env": "COMPOSE_FILE=compose.yaml:prod.yaml"}

Files = Mapping[str, str | bytes]


def planned(folder: Path, files: Files, *names: str, inventory: Inventory = HOSTS, **shell: str) -> Plan:
    """Write files, and return the plan for those with these names, or for the folder."""
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(text.encode() if isinstance(text, str) else text)
    return make(document.read([folder / name for name in names] or [folder], shell, inventory), inventory)


def variables(plan: Plan) -> dict[str, str]:
    """Return the variables of the service web."""
    assert plan.is_possible, report.text(plan)
    web = next(one for one in plan.applications if one.key == "web")
    return settings.variables(web.entry)


def released(plan: Plan) -> Inventory:
    """Return the inventory after a deploy by 0.1.0, which recorded no files."""
    return replace(deployed(plan, HOSTS), owners={})


@pytest.mark.parametrize(
    ("files", "names", "shell", "wanted"),
    [
        (OVERRIDE, (), {}, "override"),
        (OVERRIDE, ("compose.yaml",), {}, "base"),
        (PROD, ("compose.yaml", "prod.yaml"), {}, "prod"),
        (COMPOSE_FILE, (), {}, "prod"),
        (COMPOSE_FILE, ("compose.yaml",), {}, "base"),
        (COMPOSE_FILE, (), {"COMPOSE_FILE": "compose.yaml"}, "base"),
        (PROD, (), {"COMPOSE_FILE": "compose.yaml;prod.yaml", "COMPOSE_PATH_SEPARATOR": ";"}, "prod"),
        ({".env": "COMPOSE_FILE=a/b.yml", "a/b.yml": f"{WEB}    env_file: c", "a/c": "DEBUG=c"}, (), {}, "c"),
        ({"docker-compose.yml": BASE["compose.yaml"], "docker-compose.yaml": WEB}, (), {}, "base"),
    ],
)
def test_files_are_chosen_and_merged(
    tmp_path: Path, files: Files, names: tuple[str, ...], shell: dict[str, str], wanted: str
) -> None:
    assert variables(planned(tmp_path, files, *names, inventory=HOSTS, **shell)) == {"DEBUG": wanted}


def test_extends_and_include_with_their_own_folders_and_variables(tmp_path: Path) -> None:
    files = {
        "compose.yaml": "name: shop\ninclude: ['${PART}/compose.yaml']",
        ".env": "PART=part\nA=top",
        "part/.env": "A=part\nB=part\nBASE=../base",
        "part/compose.yaml": "services: {web: {extends: {file: '${BASE}/a.yaml', service: a}, environment: [B=$B]}}",
        "base/a.yaml": "services: {a: {build: ., env_file: c.env, environment: {A: $A, D: plain}}}",
        "base/c.env": "C=file",
        "base/Containerfile": "",
    }
    plan = planned(tmp_path, files)
    assert variables(plan) == {"A": "top", "B": "part", "C": "file", "D": "plain"}
    assert plan.applications[0].source.context == tmp_path / "base"


def test_profiles_and_the_files_of_services_that_are_left_out(tmp_path: Path) -> None:
    others = "  a: {image: a, profiles: [a]}\n  b: {image: b, profiles: [b], env_file: missing.env}"
    plan = planned(tmp_path, {"compose.yaml": WEB + others, ".env": "COMPOSE_PROFILES=a"})
    assert (plan.is_possible, [one.key for one in plan.applications]) == (True, ["a", "web"])
    assert "b: left out" in report.text(plan)


@pytest.mark.parametrize(
    ("web", "files", "wanted"),
    [
        ("env_file: [a, b]", {"a": "SITE=x", "b": "LINK=https://${SITE}/"}, {"SITE": "x", "LINK": "https://x/"}),
        ("env_file: a", {"a": 'A=x#y\nB=x #y\nC="a\\$b"\nD = x'}, {"A": "x#y", "B": "x", "C": "a$b", "D": "x"}),
        ("env_file: a\n    environment: [A]", {"a": "A=file"}, {}),
        ("env_file: [{path: a, format: raw}]", {"a": "A='$B'"}, {"A": "'$B'"}),
        ("env_file: [{path: a, required: false}]", {}, {}),
        ("environment: {A: 0644, B: yes, C: 22:22}", {}, {"A": "420", "B": "yes", "C": "22:22"}),
        ("environment: {A: $$a, B: '${N:-${S}}', S: }", {".env": "S=file"}, {"A": "$a", "B": "$s", "S": "$s"}),
        ("environment: {A: $COMPOSE_PROJECT_NAME}\t# after a tab", {}, {"A": "shop"}),
        ("environment: &e {A: a}\n  b: {image: b, environment: &e {A: b}}", {}, {"A": "a"}),
        ("environment: ['Logging:Level=Debug', 2FA=on]", {}, {"Logging:Level": "Debug", "2FA": "on"}),
        ("x-freehold: {settings: [S, N, 'A=${S}']}", {}, {"S": "$s", "A": "$s"}),
    ],
)
def test_values_are_those_of_compose(tmp_path: Path, web: str, files: Files, wanted: dict[str, str]) -> None:
    assert variables(planned(tmp_path, {"compose.yaml": f"{WEB}    {web}", **files}, S="$s")) == wanted


@pytest.mark.parametrize(
    ("files", "project"),
    [
        ({"compose.yaml": "name: My.Shop"}, "my-shop"),
        ({"compose.yaml": "name: $A", ".env": "A=My Shop"}, "my-shop"),
        ({"compose.yaml": "name: ${COMPOSE_PROJECT_NAME:-shop}"}, "shop"),
        ({"compose.yaml": "name: a", ".env": "COMPOSE_PROJECT_NAME=My_Shop"}, "my-shop"),
        ({"compose.yaml": "name: a", "compose.override.yml": "name: b"}, "b"),
    ],
)
def test_the_name_of_the_project(tmp_path: Path, files: Files, project: str) -> None:
    assert planned(tmp_path, files).project == project


@pytest.mark.parametrize("end", ["\n", "\r\n"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_other_spellings(tmp_path: Path, encoding: str, end: str) -> None:
    text = f"{WEB}    env_file: a\n    environment:\n      A: ä$B\n      S:\n"
    others = {".env": "B=ö\n", "a": "C=ü\nT\n"}
    files = {name: one.replace("\n", end).encode(encoding.replace("16", "8")) for name, one in others.items()}
    plan = planned(tmp_path, files | {"compose.yaml": text.replace("\n", end).encode(encoding)}, S="s", T="t")
    assert variables(plan) == {"A": "äö", "C": "ü", "S": "s", "T": "t"}


@pytest.mark.parametrize(
    ("name", "text", "message"),
    [
        ("compose.yaml", "", "empty compose file"),
        ("compose.yaml", "a: hunter2: b", "line 1: invalid YAML"),
        ("compose.yaml", "a: hunter2ä".encode("latin-1"), "UTF-8"),
        ("compose.yaml", "name: a\nname: b", "line 2: .*already defined"),
        ("compose.yaml", f"{WEB}    enviroment: [A=hunter2]", "services.web .*'enviroment' not allowed"),
        ("compose.yaml", f"{WEB}    user: hunter2${{", "services.web.user: write a variable as"),
        ("compose.yaml", f"{WEB}    user: ${{A:?}}", "variable A is missing"),
        ("compose.yaml", f"{WEB}    ports: [$TOKEN]", r"\$\{TOKEN\}"),
        ("compose.yaml", f'{WEB}    user: "a\\0"', "null character"),
        ("compose.yaml", "x-a: &a [*a]", "cycle"),
        ("compose.yaml", "include: [compose.yaml]", "cycle"),
        ("compose.yaml", "include: [missing.yaml]", "missing.yaml"),
        ("compose.yaml", "!!binary aW5jbHVkZQ==: [a.yaml]", "a.yaml does not exist"),
        ("compose.yaml", "a: b\nc: *hunter2", "line 2: invalid YAML"),
        ("compose.yaml", "a: !!int hunter2", "invalid YAML"),
        pytest.param("compose.yaml", f"x-a: {'[' * 5000}{']' * 5000}", "too large", id="depth"),
        ("compose.yaml", "include: [{path: a, project_directory: 0o10}]", "only texts"),
        ("compose.yaml", "include: [./~/a.yaml]", "without `~`"),
        pytest.param("compose.yaml", BOMB, "too large|excessive", id="aliases"),
        pytest.param("compose.yaml", "#" * 2**21, "too large", id="size"),
        pytest.param(".env", "A=a\n" + "A=$A$A\n" * 40, "too large", id="variables"),
        (".env", "\nA='hunter2", r"\.env, line 2: write NAME=value"),
        (".env", "hunter2!", r"\.env, line 1: write NAME=value"),
        (".env", "A=hunter2${", "write a variable as"),
        (".env", "A=hunter2".encode("utf-16"), r"\.env must be a text in UTF-8"),
        (".env", "COMPOSE_FILE=missing.yaml", "missing.yaml"),
    ],
)
def test_a_wrong_file_is_refused_without_its_text(tmp_path: Path, name: str, text: str | bytes, message: str) -> None:
    with pytest.raises(UserError, match=message) as error:
        planned(tmp_path, {"compose.yaml": WEB, name: text}, TOKEN="hunter2")  # noqa: S106
    assert "hunter2" not in str(error.value).replace(str(tmp_path), "")


def test_compose_gets_only_the_variables_of_the_shell_that_the_plan_lists(tmp_path: Path) -> None:
    files = {"compose.yaml": f"{WEB}    environment: [A=$A, B, '${{N:-C}}', D=$$D, E=$UNSET]"}
    plan = planned(tmp_path, files, A="a", B="b", C="c", D="d")
    assert variables(plan) == {"A": "a", "B": "b", "D": "$D", "E": ""}
    assert "variables of your shell: A, B.\n" in report.text(plan)
    assert "nor your shell sets them: UNSET.\n" in report.text(plan)


@pytest.mark.parametrize(
    "files",
    [
        {"compose.yaml": "include: [../outside]"},
        {"compose.yaml": "include: [{path: [part/a.yaml, ../outside]}]"},
        {"compose.yaml": "include: [{path: part/a.yaml, env_file: ../outside}]"},
        {"compose.yaml": "include: [part/a.yaml]", "part/a.yaml": "include: [../../outside]"},
        {"compose.yaml": "include: [part/a.yaml]", "part/a.yaml": "include: [$A]", "part/.env": "A=../../outside"},
        {"compose.yaml": "include: ['${A:-../outside}']"},
        {"compose.yaml": "include: [link]"},
        {"compose.yaml": "x-a: &a {include: [../outside]}\n<<: *a"},
        {"compose.yaml": "!!binary aW5jbHVkZQ==: [../outside]"},
        {"compose.yaml": "x-a: &a.b [../outside]\n--- {include: *a.b}"},
        {"compose.yaml": "include: [{path: part/a.yaml, env_file: ../outside, project_directory: !reset b}]"},
        {"compose.yaml": "x-a: b\rinclude: [../outside]"},
        {"compose.yaml": "x-a: b\u2028include: [../outside]"},
        {"compose.yaml": "services: {}\n---\ninclude: [../outside]"},
        {"compose.yaml": "services: {web: {extends: {file: ../outside, service: a}}}"},
        {
            "compose.yaml": "services: {web: {extends: {file: part/a.yaml, service: a}}}",
            "part/a.yaml": "services: {a: {extends: {file: ../../outside, service: a}}}",
        },
        {"compose.yaml": "services: {web: {image: a, label_file: ../outside}}"},
        {"compose.yaml": "services: {web: {image: a, env_file: ../outside}}"},
        {"compose.yaml": "include: [part/a.yaml]", "part/a.yaml": "services: {a: {image: a, env_file: ../link}}"},
        {"compose.yaml": "", "compose.override.yaml": "include: [../outside]"},
        {"compose.yaml": "", ".env": "COMPOSE_FILE=compose.yaml:../outside"},
    ],
)
def test_a_file_outside_the_project_is_not_read_without_a_grant(tmp_path: Path, files: dict[str, str]) -> None:
    """No parser accepts this file, so an error shows that it was read."""
    (tmp_path / "outside").write_bytes(b"\xff hunter2")
    (folder := tmp_path / "shop").mkdir()
    (folder / "link").symlink_to("../outside")
    files = {"part/a.yaml": "services: {}", **files}
    lines = printed_grants(planned(folder, files))
    assert lines == [{"project": "shop", "path": "../outside"}]
    with pytest.raises(UserError, match=r"(outside|link) must be a text in UTF-8"):
        planned(folder, files, inventory=replace(HOSTS, grants=lines))


def test_the_variables_of_an_included_project_can_be_outside_too(tmp_path: Path) -> None:
    files = {"compose.yaml": "include: [{path: a.yaml, project_directory: ..}]", "a.yaml": WEB, "../.env": "'"}
    (tmp_path / "shop").mkdir()
    assert printed_grants(planned(tmp_path / "shop", files)) == [{"project": "shop", "path": "../.env"}]


def test_paths_that_compose_could_resolve_differently_are_refused(tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to(tmp_path.parent)
    with pytest.raises(UserError, match="after a symbolic link"):
        planned(tmp_path, {"compose.yaml": "include: [link/../a.yaml]"})
    deep = {"compose.yaml": "include: [a]", "a": "include: [b]", "b": "include: [{path: c, env_file: d}]"}
    with pytest.raises(UserError, match="nested too deeply"):
        planned(tmp_path, deep)


@pytest.mark.parametrize("key", ["env_file: pipe", "label_file: pipe", "extends: {file: pipe, service: a}"])
def test_a_pipe_is_not_opened(tmp_path: Path, key: str) -> None:
    os.mkfifo(tmp_path / "pipe")
    with pytest.raises(UserError, match="is not a file"):
        planned(tmp_path, {"compose.yaml": f"{WEB}    {key}"})


def test_the_grant_of_another_project_does_not_count(tmp_path: Path) -> None:
    (tmp_path / "shop").mkdir()
    files = {"compose.yaml": "include: [../a.yaml]", "../a.yaml": WEB}
    for project, is_possible in (("blog", False), ("shop", True)):
        inventory = replace(HOSTS, grants=[{"project": project, "path": "../a.yaml"}])
        assert planned(tmp_path / "shop", files, inventory=inventory).is_possible == is_possible


def test_the_inventory_is_not_included(tmp_path: Path) -> None:
    files = {"compose.yaml": "name: shop\ninclude: [state/secrets.yml]", "state/secrets.yml": "hunter2: a"}
    plan = planned(tmp_path, files, inventory=replace(HOSTS, folders=[tmp_path / "state"]))
    assert "include: state/secrets.yml is in a folder with the platform's secrets" in report.text(plan)


@pytest.mark.parametrize("address", ["https://example.invalid/a.git", "git@example.invalid:a.git", "oci://a.invalid/a"])
@pytest.mark.parametrize("text", ["include: ['%s']", "services: {web: {extends: {file: '%s', service: a}}}"])
def test_remote_files_are_refused(tmp_path: Path, text: str, address: str) -> None:
    with pytest.raises(UserError, match="must name a file on this machine"):
        planned(tmp_path, {"compose.yaml": text % address})


def test_the_first_deploy_asks_about_the_override_file_and_later_ones_keep_the_answer(tmp_path: Path) -> None:
    first = planned(tmp_path, OVERRIDE)
    assert "--compose compose.yaml" in "".join(first.questions)
    again = planned(tmp_path, OVERRIDE, inventory=deployed(first, HOSTS))
    assert (variables(again), again.questions) == ({"DEBUG": "override"}, [])
    alone = planned(tmp_path, OVERRIDE, "compose.yaml")
    for inventory in (deployed(alone, HOSTS), released(alone)):
        plan = planned(tmp_path, {**BASE, "compose.override.yaml": "unknown: key"}, inventory=inventory)
        assert (variables(plan), plan.questions) == ({"DEBUG": "base"}, [])
        assert "compose.override.yaml is not read" in report.text(plan)


def test_other_files_than_in_the_last_deploy_must_be_named(tmp_path: Path) -> None:
    before = released(planned(tmp_path, BASE))
    plan = planned(tmp_path, COMPOSE_FILE, inventory=before)
    assert "STOP      The last deploy read only the main file" in report.text(plan)
    after = deployed(planned(tmp_path, COMPOSE_FILE, "compose.yaml", "prod.yaml", inventory=before), before)
    assert variables(planned(tmp_path, COMPOSE_FILE, inventory=after)) == {"DEBUG": "prod"}
    assert "STOP      The last deploy also read prod.yaml" in report.text(
        planned(tmp_path, {".env": ""}, inventory=after)
    )
    file = tmp_path / "record.yml"
    with record.changed(file, "shop", [], {}, after.owners["shop"]):
        assert record.owners(file)["shop"].files == ["prod.yaml"]


def test_a_deploy_asks_before_it_leaves_a_volume_behind(tmp_path: Path) -> None:
    text = f"{WEB}    volumes: ['files:/a']\nvolumes: {{files: {{name: '%s_files'}}}}"
    new = {"compose.yaml": text % "${COMPOSE_PROJECT_NAME}"}
    assert planned(tmp_path, new).applications[0].entry["volumes"] == ["shop-files:/a"]
    before = replace(HOSTS, projects={"shop": [{"name": "shop-web", "volumes": ["files:/a"]}]})
    assert "Run without the volume files" in "".join(planned(tmp_path, new, inventory=before).questions)
    assert not planned(tmp_path, {"compose.yaml": text % ""}, inventory=before).questions
