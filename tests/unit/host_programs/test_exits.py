"""What a user reads about a container that has ended."""

import pytest

from freehold_agent.services.exits import LINES, explain

ENDED = {"MESSAGE": "svc-a@1.service: Main process exited, code=exited, status=1/FAILURE"}


def lines(container, *texts):
    return [{"CONTAINER_ID": container, "MESSAGE": text} for text in texts]


def test_it_has_only_the_last_run_and_how_that_ended():
    noise = {"MESSAGE": "conmon <nwarn>: Failed to add inotify watch"}
    many = lines("new", *map(str, range(100)))
    said = explain([*lines("old", "Connection refused"), ENDED, noise, *many, ENDED, noise])
    assert said.splitlines() == [*map(str, range(100 - LINES, 100)), ENDED["MESSAGE"]]


def test_a_line_cannot_control_the_terminal():
    assert explain(lines("a", list(b"\x1b[31mred\x1b[0m \x1b]0;title\x07\xff\n"))) == "red ]0;title\ufffd"


@pytest.mark.parametrize(
    ("entries", "cause"),
    [
        ([*lines("a", "KeyError: 'DATABASE_URL'"), ENDED], "A variable is not set"),
        (
            [*lines("a", "a"), {"MESSAGE": "Main process exited, status=127/n/a"}, {"MESSAGE": "Deactivated"}],
            "lacks the program",
        ),
        (lines("a", "exec /app: exec format error"), "another architecture"),
        ([{"MESSAGE": "Error: crun: executable file `web` not found in $PATH"}, ENDED], "lacks the program"),
        ([*lines("a", "migrated"), {"MESSAGE": "svc-a@1.service: Deactivated successfully."}], "`kind: job`"),
    ],
)
def test_it_names_the_likely_cause(entries, cause):
    assert cause in explain(entries).partition("\nLikely cause: ")[2]
