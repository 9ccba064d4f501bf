"""Servers with only public addresses: a DNS record for each, and one certificate of a public authority for all."""

import http.client
import shlex
import socket
import ssl
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
import yaml

from freehold.lab import Lab
from freehold.lab.hosts import HostSpec
from tests.integration.servers.authority import Authority
from tests.integration.servers.controller import Controller, commands, order_command
from tests.integration.servers.provider import Profile, Provider
from tests.support import watch

NAME = "shop.example.com"
SYSTEM_AUTHORITIES = Path("/etc/ssl/certs/ca-certificates.crt")
# A server of a provider trusts public authorities without any help.
TRUST = """
    set -e
    printf %s {root} > /usr/local/share/ca-certificates/root.crt
    printf %s {api} > /usr/local/share/ca-certificates/api.crt
    update-ca-certificates
"""
RENEW = "sudo touch /var/lib/public-certificate/renew"


def records(addresses: list[str]) -> str:
    return "".join(f"{address} {NAME}\n" for address in addresses)


def connect(address: str, authority: Authority) -> http.client.HTTPConnection:
    """Return a connection that trusts only the public authority, and that does not open itself again."""
    line = http.client.HTTPConnection(NAME)
    line.auto_open = 0
    context = ssl.create_default_context(cadata=authority.root)
    line.sock = context.wrap_socket(socket.create_connection((address, 443), 30), server_hostname=NAME)
    return line


def serial(address: str, authority: Authority) -> str:
    with closing(connect(address, authority)) as line:
        assert isinstance(line.sock, ssl.SSLSocket)
        return str((line.sock.getpeercert() or {})["serialNumber"])


def check_renewal(lab: Lab, addresses: list[str], authority: Authority) -> None:
    """Show that a renewal on one server reaches all of them, and that open connections stay."""
    (old,) = {serial(address, authority) for address in addresses}
    with ExitStack() as stack:
        lines = [stack.enter_context(closing(connect(address, authority))) for address in addresses]
        lab.ssh(addresses[-1], RENEW)

        def complaints() -> list[str]:
            late = [address for address in addresses if serial(address, authority) == old]
            for line in lines:
                line.request("GET", "/v1/products")
                answer = line.getresponse()
                answer.read()
                assert (answer.status, answer.will_close) == (200, False)
            return [f"{address} has the first certificate" for address in late]

        watch.wait_for(complaints, pause=1)
    assert len({serial(address, authority) for address in addresses}) == 1


def check_strangers(provider: Provider, servers: list[HostSpec], ipv6: list[str]) -> None:
    """Show that other customers in the same network reach only SSH, the site, and the pages of operators."""
    provider.lab.up(stranger := HostSpec("stranger", f"{provider.public}.99", image="base"))
    provider.add_ipv6([stranger])
    for server, address in zip(servers * 2, [*(one.address for one in servers), *ipv6], strict=True):
        listed = provider.lab.ssh(server.address, "ss --no-header --listening --numeric --tcp")
        ports = {line.split()[3].rpartition(":")[2] for line in listed.splitlines()}
        assert {"2379", "5432"} <= ports
        attempt = f"timeout 5 bash -c ': </dev/tcp/{address}/'$port 2>/dev/null && echo $port"
        reached = provider.lab.ssh(stranger.address, f"for port in {' '.join(ports)}; do {attempt} & done; wait")
        assert set(reached.split()) == {"22", "80", "443", "7443"}


@pytest.mark.slow("ten minutes", "servers-dns")
@pytest.mark.parametrize(("provider", "servers"), [(Profile(has_private=False), 3)], indirect=True, ids=["public"])
def test_each_server_takes_orders_with_a_public_certificate(
    provider: Provider, servers: list[HostSpec], tmp_path: Path
) -> None:
    lab, addresses = provider.lab, [server.address for server in servers]
    authority = Authority(lab, NAME, addresses)
    known = {"root": f"{authority.root}\n", "api": f"{authority.api_certificate}\n"}
    script = TRUST.format_map({key: shlex.quote(text) for key, text in known.items()})
    for address in addresses:
        lab.ssh(address, f"sudo sh -c {shlex.quote(script)}")

    controller = Controller(lab, tmp_path)
    # The user comes by IPv6.
    controller.describe(ipv6 := provider.add_ipv6(servers), f"--domain {NAME} --vip dns")
    assert controller.addresses() == addresses
    directory = yaml.safe_dump({"haproxy_acme_directory": authority.directory})
    (controller.inventory / "group_vars/all/authority.yml").write_text(directory)
    for command in commands("3. Prepare the controller") + commands("4. Check the servers"):
        controller.run(command)

    # At first, the controller still finds the name at another site. /etc/hosts of this machine stays as it is.
    names, trusted = tmp_path / "hosts", tmp_path / "trusted.crt"
    names.write_text(records([authority.address]))
    trusted.write_text(f"{SYSTEM_AUTHORITIES.read_text(encoding='utf-8')}\n{authority.root}\n")
    controller.environment |= {"LD_PRELOAD": "libnss_wrapper.so", "NSS_WRAPPER_HOSTS": str(names)}
    controller.environment |= dict.fromkeys(("SSL_CERT_FILE", "CURL_CA_BUNDLE"), str(trusted))
    (install,) = commands("5. Install")
    refusal = " ".join(controller.run(f"! {install} 2>&1").split())
    assert f"{NAME} leads to {authority.address}, but the edge is at {', '.join(addresses)}." in refusal

    names.write_text(records(addresses))
    for address in addresses:
        lab.ssh(address, f"echo nameserver {authority.address} | sudo tee /etc/resolv.conf")
    order = order_command(controller.run(install))
    assert "--cacert" not in order
    watch.wait_for(controller.problems)
    for address in (*addresses, *(f"[{one}]" for one in ipv6)):
        assert controller.run(f"{order} --resolve {NAME}:443:{address}") == "202"
    assert authority.issued() == 1
    check_renewal(lab, addresses, authority)
    assert authority.issued() == 2
    check_strangers(provider, servers, ipv6)
    watch.wait_for(controller.problems)
