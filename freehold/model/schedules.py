"""The key `schedules` of a service: commands that run at certain times (docs/deploy/jobs.md)."""

import zoneinfo
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Annotated, Any

from freehold.model import forms
from freehold.model.cron import calendar_events
from freehold.model.section import Place, Section

MAX_SCHEDULES = 50
DEFAULT_ZONE = "UTC"
RETRIES = forms.number(0, 10)
_COMMAND = forms.list_of(forms.ANYTHING, "a list such as [python, report.py]")


@cache
def _zones() -> dict[str, str]:
    return {name.lower(): name for name in zoneinfo.available_timezones() - {"localtime"}}


class Schedule(Section, frozen=True):
    """A command that one of the service's hosts runs at certain times."""

    example = "{name: daily-report, cron: '@daily', command: [python, report.py]}"

    name: str
    """Lower-case letters, digits and hyphens. Logs and alerts show it."""
    cron: str
    """Minute, hour, day, month and weekday, or `@hourly`, `@daily`, `@weekly`, `@monthly`, `@yearly`."""
    command: Annotated[tuple[Any, ...], _COMMAND]
    """A list. For pipes or variables, start it with `sh, -c`."""
    timezone: str = DEFAULT_ZONE
    """Time zone of `cron`. Avoid the hour in which clocks change: it is left out in spring."""
    timeout_seconds: Annotated[int, forms.number(1, 7 * 86400)] = 3600
    """An attempt is stopped after this time, and has failed. At most a week."""
    retries: Annotated[int, RETRIES] = 0
    """Further attempts on the same host, at most 10. The pause doubles from 5 s up to 5 minutes."""

    @property
    def zone(self) -> str:
        """The time zone as systemd spells it, or empty if it is unknown."""
        name = self.timezone.strip().lower()
        return "UTC" if name == "utc" else _zones().get(name, "")

    @property
    def events(self) -> list[str]:
        """The values of OnCalendar."""
        return [f"{event} {self.zone}" for event in calendar_events(self.cron)]

    @classmethod
    def locate(cls, given: Mapping[str, Any], place: Place) -> Place:
        """Return a place with the name of the schedule."""
        return place.called(f"the schedule {forms.visible(given.get('name'))} of {place.owner}")

    def problems(self, place: Place, *, has_default_command: bool) -> Iterator[str]:
        """Yield a message for each reason why it cannot run. The schedule of a task can run the image's command."""
        if not self.command and not has_default_command:
            yield f"{place.at('command')} must be {_COMMAND.right} (it is [])"
        if not self.zone:
            yield f"{place.at('timezone')} must be a name such as Europe/Paris (it is {self.timezone})"
        try:
            calendar_events(self.cron)
        except ValueError as error:
            yield f"{place.at('cron')} is {self.cron}, but {error}"
