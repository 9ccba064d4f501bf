"""On a busy host, RabbitMQ's command-line programs can miss a broker that runs."""

import pytest

from freehold.connect import playbooks
from tests.support.site import Site

REFUSE_ONCE = """
table inet refuse_once {
  chain output {
    type filter hook output priority 0;
    oif lo tcp dport 25672 tcp flags == syn limit rate 1/hour burst 1 packets counter reject with tcp reset
  }
}
"""


@pytest.mark.slow("half a minute", "crashes")
def test_a_missed_connection_does_not_end_the_run(site: Site) -> None:
    """In a rotation of secrets, that would leave the brokers with different cookies."""
    host = site.groups["rabbitmq"][-1]
    site.ask(host, "sudo nft --file -", REFUSE_ONCE)
    try:
        answers = playbooks.ask(site.inventory, host, "freehold.platform.rabbitmq_node", f"state=reloaded name={host}")
        assert "counter packets 1 " in site.ask(host, "sudo nft list table inet refuse_once")
    finally:
        site.ask(host, "sudo nft delete table inet refuse_once")
    assert answers[host]["changed"], answers
