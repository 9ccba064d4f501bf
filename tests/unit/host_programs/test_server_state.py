"""What an HAProxy remembers of its servers in a reload."""

from freehold_agent.host.server_state import kept

CONFIG = """
backend web
    server a 192.0.2.1:9443 check
    server b unix@/host-proxy.sock check
backend uploads
    server a 192.0.2.1:9443 track web/a
peers edge
    server a 192.0.2.1:8407
"""


def row(proxy: str, server: str, port: int) -> str:
    return f"25 {proxy} 1 {server} - 0 0 1 1 205 17 2 0 6 0 0 0 - {port} - 0 0 - - 0\n"


def test_only_servers_with_a_state_of_their_own_stay_and_get_their_new_port() -> None:
    rows = [row("web", "a", 8443), row("web", "b", 0), row("web", "gone", 8443), row("uploads", "a", 8443)]
    assert kept("".join(["1\n# be_id\n", *rows]), CONFIG) == f"1\n{row('web', 'a', 9443)}{row('web', 'b', 0)}"
