"""The need `rabbitmq`."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, Any, Self

from freehold.model import forms
from freehold.model.need import Consumer, OwnNeed, Platform, Shared
from freehold.model.passwords import needs_login

DEAD = "-dead"
QUEUE = rf"(?!amq\.)[A-Za-z0-9_][A-Za-z0-9_.-]{{0,99}}(?<!{DEAD})"
_QUEUES = forms.list_of(
    forms.text(QUEUE, ""),
    f"a list of names of letters, digits and _.- that neither start with amq. nor end with {DEAD}",
)
# Queues that a program declares have no dead letters, so RabbitMQ would drop a message that is returned 20 times.
_KEEP_RETURNED = {"name": "freehold:others", "pattern": ".*", "priority": -1, "definition": {"delivery-limit": -1}}


class Rabbitmq(OwnNeed, frozen=True):
    """A virtual host, its user and queues."""

    position = 30
    noun = "virtual host"
    endpoint = "rabbitmq_proxy"
    right = ("queues", "read, write, declare")
    files = ("AMQP_URL",)
    url_variable = "AMQP_URL"
    has_host_name = True
    applied_by = ("rabbitmq", "backup")
    removed_by = ("rabbitmq", "rabbitmq")

    queues: Annotated[tuple[str, ...], _QUEUES] = ()
    """Quorum queues to create. A message that is rejected, or returned 20 times, moves to `QUEUE-dead`, and the alert
    `RabbitmqDeadLetters` fires."""

    def variables(self, service: Consumer, platform: Platform, *, one_off: bool) -> dict[str, str]:
        user = needs_login(platform.secret, "rabbitmq", self.name, platform.rotation)
        return {"AMQP_URL": f"amqps://{user}@rabbitmq.{platform.domain}:{platform.ports.get('amqps_out')}/{self.name}"}

    def status(self, reports: Mapping[str, Any]) -> str:
        for queues in reports.values():
            lengths = ", ".join(f"{name} {messages}" for name, messages in sorted(queues.items()))
            return f"virtual host {self.name}, " + (f"messages in {lengths}" if lengths else "no queues")
        return ""

    @classmethod
    def resources(cls, used: Sequence[Shared[Self]], url: str) -> dict[str, Any]:
        queues = [(one.name, *queue) for one in used for queue in cls._queues(one)]
        everything = {"configure": ".*", "write": ".*", "read": ".*"}
        return {
            "vhosts": [one.name for one in used],
            "broker_users": [{"name": one.name, "permissions": [{"vhost": one.name, **everything}]} for one in used],
            "queues": [
                {"vhost": vhost, "name": name, "leader": index // 2 + 1}
                for index, (vhost, name, _) in enumerate(queues)
            ],
            "policies": [
                {"vhost": vhost, "name": name, "pattern": f"^{re.escape(name)}$", "definition": definition}
                for vhost, name, definition in queues
            ]
            + [{"vhost": one.name, **_KEEP_RETURNED} for one in used],
        }

    @classmethod
    def _queues(cls, shared: Shared[Self]) -> Iterator[tuple[str, dict[str, Any]]]:
        """Yield the name and the policy of each queue."""
        for name in shared.items("queues"):
            yield name, _leading_to(name + DEAD) | {"delivery-limit": 20}
            # Operators can look at a dead letter any number of times.
            yield name + DEAD, {"delivery-limit": -1}
        yield from {
            name: _leading_to(service.queue) | {"message-ttl": seconds * 1000}
            for service in shared.services.values()
            for name, seconds in service.waits
        }.items()


def _leading_to(queue: str) -> dict[str, Any]:
    """Return the part of a policy that moves rejected and expired messages to a queue, without losing one."""
    return {
        "dead-letter-exchange": "",
        "dead-letter-routing-key": queue,
        "dead-letter-strategy": "at-least-once",
        "overflow": "reject-publish",
    }
