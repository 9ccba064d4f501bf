"""Only Compose reads YAML and files of variables, so each of its spellings and settings works."""

import re
import resource
from pathlib import Path

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from freehold.compose import report
from freehold.compose.read import outline, parser
from freehold.deploy import sources
from freehold.errors import UserError
from tests.unit.compose.test_compose_grants import printed_grants
from tests.unit.compose.test_compose_reading import WEB, planned, variables

TEXTS = st.text("ab -.#:'\"\t\n\r\x85\u2028", max_size=12)
VALUES = st.recursive(TEXTS, lambda inner: st.lists(inner, max_size=2), max_leaves=3)


@pytest.mark.parametrize(
    "text",
    [
        f"x-shared: &shop.defaults\n  environment: {{A: $S}}\n{WEB}    <<: *shop.defaults",
        f"x-shared: &a+b/1 $S\n{WEB}    environment:\n      A: *a+b/1",
        f'x-note: "it\\\'s"\n{WEB}    environment: [A=$S]',
        f"x-note: !Ref other\n{WEB}    environment: [A=$S]",
        f"# first\n%YAML 1.1\n---\n{WEB}    environment: [A=$S]\n...\n",
        f"{WEB}    environment: [B]\n--- # second\nservices: {{web: {{environment: !override [A=$S]}}}}",
        f"{WEB}    environment:\n      A: >-\n        $S\n\n# last",
    ],
)
def test_each_spelling_that_compose_reads_gets_a_plan(tmp_path: Path, text: str) -> None:
    assert variables(planned(tmp_path, {"compose.yaml": text}, S="a")) == {"A": "a"}


@settings(derandomize=True, max_examples=60, deadline=None, database=None)
@given(
    st.lists(st.dictionaries(TEXTS, VALUES, min_size=1, max_size=2), min_size=1, max_size=3),
    st.sampled_from([None, "|", ">", "'"]),
    st.sampled_from(["\n", "\r\n", "\r"]),
)
def test_documents_keep_their_meaning_as_extensions(found: list[object], style: str | None, end: str) -> None:
    text = yaml.safe_dump_all(found, default_style=style, line_break=end, allow_unicode=True, width=10)
    wrapped = yaml.load(outline.as_extensions(text), yaml.CSafeLoader)
    assert all(re.fullmatch(r"x-\d+", key) for key in wrapped)
    assert outline.documents(wrapped) == list(yaml.load_all(text, yaml.CSafeLoader))


def test_a_bomb_of_merge_keys_gets_little_time(tmp_path: Path) -> None:
    lines = [f"x-{n + 1}: &a{n + 1} {{<<: [{', '.join([f'*a{n}'] * 9)}]}}\n" for n in range(11)]
    text = f"x-0: &a0 {{k: v}}\n{''.join(lines)}{WEB}    environment: {{<<: *a11}}"
    before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime
    with pytest.raises(UserError, match="too large"):
        planned(tmp_path, {"compose.yaml": text})
    # The kernel ends Compose by this count, on a machine of any speed.
    assert resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime - before < parser.MAX_CPU_SECONDS / 4


def test_a_large_file_with_many_aliases_is_read(tmp_path: Path) -> None:
    shared = "".join(f"  NAME_{number}: value\n" for number in range(200))
    services = "".join(f"  s{number}: {{image: a, environment: {{<<: *e, A: b}}}}\n" for number in range(60))
    (file := tmp_path / "compose.yaml").write_text(f"x-e: &e\n{shared}services:\n{services}")
    (found,) = parser.Parser(tmp_path, {}).written(file)
    assert [len(one["environment"]) for one in found["services"].values()] == [201] * 60


def test_compose_env_files_replace_dotenv(tmp_path: Path) -> None:
    files = {
        "compose.yaml": f"{WEB}    environment: [A=$A, B=$B, C=$C]",
        ".env": "A=dotenv\nC=dotenv",
        "a.env": "A=a\nB=a",
        "b.env": "B=${A:?}b",
    }
    plan = planned(tmp_path, files, COMPOSE_ENV_FILES="a.env,b.env")
    assert variables(plan) == {"A": "a", "B": "ab", "C": ""}
    assert "a.env,b.env instead of .env" in report.text(plan)
    assert variables(planned(tmp_path, {}, COMPOSE_DISABLE_ENV_FILE="true")) == {"A": "", "B": "", "C": ""}
    with pytest.raises(UserError, match=r"missing\.env does not exist"):
        planned(tmp_path, {}, COMPOSE_ENV_FILES="missing.env")


def test_compose_env_files_outside_the_project_need_a_grant(tmp_path: Path) -> None:
    (tmp_path / "shop").mkdir()
    plan = planned(tmp_path / "shop", {"compose.yaml": WEB, "../a.env": "'"}, COMPOSE_ENV_FILES="../a.env")
    assert printed_grants(plan) == [{"project": "shop", "path": "../a.env"}]


def test_a_job_accepts_the_checksums_of_an_earlier_version_and_sees_a_new_tag(tmp_path: Path) -> None:
    text = f"x-a: &a {{init: true}}\n{WEB}    <<: *a\n    ports: [80]\n    environment: {{A: $A, B: }}\n"
    (file := tmp_path / "compose.yaml").write_text(text)
    parts = {
        "services.web": "",
        "name": "ec287f87e2944fc8",
        "services.web.ports": "045935f6c1e70bc5",
        "services.web.environment": "41124a467e6cacbc",
        "services.web.init": "5c62b130a5e7d4a1",
    }
    note = {"files": [file.name], "parts": {file.name: parts}, "copied": {}}
    assert sources.changes(note, tmp_path) == []
    file.write_text(f"{text}    volumes: !reset []\n")
    assert sources.changes(note, tmp_path) == ["compose.yaml: !reset or !override"]
