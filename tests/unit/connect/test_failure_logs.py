"""The log that an error names stays as it is."""

from pathlib import Path

import pytest

from freehold.terminal.progress import KEPT_FAILURES, CommandError, Phase


def failure(log: Path, text: str, **more) -> Path:
    with pytest.raises(CommandError) as caught:
        Phase("site").run(["sh", "-c", 'echo "$0"; exit 1', text], log, **more)
    return Path(str(caught.value).rpartition("full output: ")[2])


def test_no_other_run_changes_it(tmp_path: Path) -> None:
    """Neither a later one, nor one at the same time."""
    log = tmp_path / "site.log"
    named = failure(log, "first", on_line=lambda _: Phase("site").run(["echo", "at the same time"], log))
    failure(log, "second")
    Phase("site").run(["echo", "undone"], log)
    assert (named.read_text("utf-8"), log.read_text("utf-8")) == ("first\n", "undone\n")


def test_only_the_oldest_of_the_same_step_are_deleted(tmp_path: Path) -> None:
    other = failure(tmp_path / "my_site.log", "other")
    named = [failure(tmp_path / "site.log", str(number)) for number in range(KEPT_FAILURES + 3)]
    assert set(other.parent.iterdir()) == {other, *named[3:]}
