"""The key `task` of a service with `kind: task`, which runs a new container for each event (docs/deploy/jobs.md)."""

import re
from collections.abc import Iterator
from typing import Annotated, Any

from freehold.model import forms
from freehold.model.needs.rabbitmq import DEAD, QUEUE
from freehold.model.schedules import DEFAULT_ZONE, RETRIES, Schedule
from freehold.model.section import Place, Section, keys

# The host proxy waits five minutes for a response.
MAX_REQUEST_SECONDS = 240
# For a free container, its removal, and the way back.
SPARE_SECONDS = 15
PAUSES_SECONDS = (5, 30, 300)
# The only replica of a task on each host is its runner, which decides these keys of the service.
RUNNER: dict[str, Any] = {"port": 9107, "health": "/ready", "metrics": "/metrics", "scaling": None}
WITHOUT_EFFECT = (*RUNNER, "replicas", "drain_seconds", "hang_seconds")
RUNNER_MB = 32

_Stripped = Annotated[str, forms.STRIPPED]


class Task(Section, frozen=True):
    """What starts a task, and the limits of its runs."""

    example = "{queue: uploads}"

    queue: _Stripped = ""
    """Run for each message of this queue. It is created as a [need](../reference/services.md#needs)."""
    cron: _Stripped = ""
    """Run at these times, as a [schedule](../deploy/jobs.md#run-a-command-on-a-schedule) with the name
    `cron`."""
    timezone: _Stripped = DEFAULT_ZONE
    """Time zone of `cron`."""
    timeout_seconds: Annotated[int, forms.number(1, 900)] = 30
    """A run is killed after this time, which includes its start. At most 900, or 240 with `routes`."""
    concurrency: Annotated[int, forms.number(1, 16)] = 2
    """Runs for requests and messages at the same time **on each host**, at most 16. If it is 2 or more, messages leave
    one place for `routes`."""
    retries: Annotated[int, RETRIES] = 3
    """Further attempts for a message or a time, at most 10."""
    warm: Annotated[int, forms.number(0, 16)] = 0
    """[Containers that wait for an event](#start-sooner) on each host."""

    @property
    def has_valid_queue(self) -> bool:
        """Whether it has a queue that the broker can create."""
        return re.fullmatch(QUEUE, self.queue) is not None

    @property
    def longest_seconds(self) -> int:
        """How long an event can take, from its arrival to its answer."""
        return self.timeout_seconds + SPARE_SECONDS

    @property
    def waits(self) -> tuple[tuple[str, int], ...]:
        """For each retry, the queue in which a message waits, and for how many seconds."""
        pauses = (PAUSES_SECONDS[min(retry, len(PAUSES_SECONDS) - 1)] for retry in range(self.retries))
        return tuple((f"{self.queue}:wait-{seconds}s", seconds) for seconds in pauses if self.queue)

    def schedules(self, command: tuple[object, ...]) -> tuple[Schedule, ...]:
        """Return the schedule for `cron`, if it has that key."""
        times = (self.timezone, self.timeout_seconds, self.retries)
        return (Schedule("cron", self.cron, command, *times, given=tuple(keys(Schedule))),) if self.cron else ()

    def conflicts(self, place: Place, *, has_routes: bool) -> Iterator[str]:
        """Yield a message for each key that does not fit the events that start the task."""
        if not (self.queue or self.cron or has_routes):
            yield f"nothing starts the task {place.owner}: give it `routes`, `task.queue` or `task.cron`"
        elif self.warm and not (self.queue or has_routes):
            yield f"{place.at('warm')} has no effect on `task.cron`: remove it"
        if self.warm > self.concurrency:
            yield f"{place.at('warm')} must be at most its concurrency, {self.concurrency} (it is {self.warm})"
        if has_routes and self.timeout_seconds > MAX_REQUEST_SECONDS:
            yield (
                f"{place.at('timeout_seconds')} must be at most {MAX_REQUEST_SECONDS} with `routes` "
                f"(it is {self.timeout_seconds})"
            )
        if self.queue and not self.has_valid_queue:
            yield (
                f"{place.at('queue')} must be one name of letters, digits and _.- that neither starts with amq. nor "
                f"ends with {DEAD} (it is {self.queue})"
            )
