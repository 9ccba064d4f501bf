"""The work of a later phase runs in the background, and ends with the command that started it."""

import os
import socket
import subprocess
import sys
from pathlib import Path
from queue import Queue

import pytest

from freehold.terminal.background import ahead
from freehold.terminal.progress import CommandError, Phase

PATIENCE_SECONDS = 120


def test_work_starts_before_its_phase_which_then_shows_its_text() -> None:
    """The phase waits for the rest of the work."""
    started, result = Queue[bool](), Queue[str]()

    def work(current: Phase) -> None:
        started.put(item=True)
        current.text = result.get(timeout=PATIENCE_SECONDS)

    shown = Phase("later")
    with ahead(work) as finish:
        assert started.get(timeout=PATIENCE_SECONDS)
        result.put("complete")
        finish(shown)
    assert shown.text == "complete"


def test_a_failure_is_raised_in_the_phase_that_waits(tmp_path: Path) -> None:
    """It has the command's own words."""
    with (
        ahead(lambda current: current.run(["sh", "-c", "echo no source; exit 1"], tmp_path / "log")) as finish,
        pytest.raises(CommandError, match="no source"),
    ):
        finish(Phase("later"))


def test_an_earlier_failure_ends_the_work_and_no_other_phase(tmp_path: Path) -> None:
    """Nobody should wait for a download to learn about a mistake in the inventory."""
    lines = Queue[str]()
    slow = [sys.executable, "-uc", f"import time; print('started'); time.sleep({PATIENCE_SECONDS}); print('finished')"]

    with (
        pytest.raises(ValueError, match="started"),
        ahead(lambda current: current.run(slow, tmp_path / "log", on_line=lines.put)),
    ):
        raise ValueError(lines.get(timeout=PATIENCE_SECONDS))
    Phase("other").run(["echo", "other"], tmp_path / "log", on_line=lines.put)
    assert lines.get_nowait() == "other"


def test_a_terminated_download_leaves_nothing_in_the_cache(tmp_path: Path) -> None:
    """Each attempt has its own temporary folder, so their remains would add up."""
    with socket.create_server(("127.0.0.1", 0)) as mirror:
        mirror.settimeout(PATIENCE_SECONDS)
        address = f"http://127.0.0.1:{mirror.getsockname()[1]}"
        env = {**os.environ, "FREEHOLD_CACHE": str(tmp_path), "FREEHOLD_ARTIFACTS": address, "no_proxy": "127.0.0.1"}
        command = [sys.executable, "-m", "freehold.artifacts", str(tmp_path / "links")]
        with subprocess.Popen(command, env=env) as fetching, mirror.accept()[0]:
            begun = list(tmp_path.glob("artifacts/*/*"))
            fetching.terminate()
            assert fetching.wait(PATIENCE_SECONDS)
    assert begun
    assert list(tmp_path.glob("artifacts/*/*")) == []
