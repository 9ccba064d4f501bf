"""The key `start_check` of a service: what a new container must pass (docs/reference/services.md)."""

from collections.abc import Iterator
from typing import Annotated

from freehold.model import forms
from freehold.model.section import Place, Section

TIMEOUT_SECONDS = 30
_COMMAND = forms.list_of(forms.text(r"[^\0]*", ""), "a list of texts such as [pg_isready, -q]").but(is_shown=False)


class Check(Section, frozen=True):
    """What runs in each new container of a replica, until it succeeds once."""

    example = "{command: [pg_isready, -q]}"

    command: Annotated[tuple[str, ...], _COMMAND] = ()
    """A list. For pipes or variables, start it with `sh, -c`."""
    of_image: bool = False
    """Instead of `command`, the `HEALTHCHECK` of the image, if it has one."""
    listens: bool = False
    """Whether the container must first listen on a port that others can reach. The image of a database does so only
    after it has set up a new volume. That may take an hour, whatever `start_seconds` says."""
    timeout_seconds: Annotated[int, forms.number(1, 86400)] = TIMEOUT_SECONDS
    """An attempt is killed after this time."""
    required: bool = True
    """With `false`, the command runs, but the replica does not wait for it."""

    def check(self, place: Place) -> Iterator[str]:
        """Yield a message unless it is clear what to check."""
        sources = sum(map(bool, (self.command, self.of_image)))
        if sources > 1 or not (sources or self.listens):
            yield f"{place} must have either `command` or `of_image`, or only `listens`"
