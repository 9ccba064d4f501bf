"""Send events to the command that runs the playbook. freehold/connect/events.py reads them."""

import json

from ansible.utils.display import Display

from ansible import constants
from freehold.connect.events import CALLBACK, MARK


def send(kind: str, **data: object) -> None:
    """Write an event as one line, unless a person runs ansible-playbook directly."""
    if constants.DEFAULT_STDOUT_CALLBACK == CALLBACK:
        Display().display(MARK + json.dumps({"kind": kind, **data}), screen_only=True)


def announce(text: str, *, stderr: bool = True) -> None:
    """Print a line that the user must see, also if a command writes all other output to a log."""
    Display().display(text, color="yellow", stderr=stderr)
    send("notice", text=text)
