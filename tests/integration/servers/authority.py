"""Pebble as a public certificate authority, on a host of the lab, and the name servers of one name."""

import json
import shlex

from freehold.lab import Lab
from freehold.lab.hosts import HostSpec
from tests.support import watch

VALID_SECONDS = 90 * 86400
CONFIG = {
    "listenAddress": "0.0.0.0:443",
    "managementListenAddress": "0.0.0.0:15000",
    "certificate": "/srv/api.crt",
    "privateKey": "/srv/api.key",
    "httpPort": 80,
    "tlsPort": 443,
    "certificateValidityPeriod": VALID_SECONDS,
}
START = """
    set -e
    apt-get update -q
    DEBIAN_FRONTEND=noninteractive apt-get install -yq --no-install-recommends curl dnsmasq-base openssl pebble
    cd /srv
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -noenc -keyout api.key -out api.crt \\
        -subj /CN=authority -addext subjectAltName=IP:{address}
    echo {config} > pebble.json
    # The authority's name server asks nobody. That of the servers also finds their package sources.
    systemd-run --unit=resolver dnsmasq --keep-in-foreground --no-hosts --local=/{name}/ {records}
    systemd-run --unit=names dnsmasq --keep-in-foreground --port=8053 --no-resolv --no-hosts --local=/{name}/ {records}
    systemd-run --unit=authority --setenv=PEBBLE_VA_NOSLEEP=1 pebble -config /srv/pebble.json -dnsserver 127.0.0.1:8053
"""


class Authority:
    """An authority that finds a name at some addresses."""

    def __init__(self, lab: Lab, name: str, addresses: list[str]) -> None:
        self.lab = lab
        self.address = f"{lab.prefix}.200"
        self.directory = f"https://{self.address}/dir"
        lab.up(HostSpec("authority", self.address, image="base"))
        records = " ".join(f"--host-record={name},{address}" for address in addresses)
        config = shlex.quote(json.dumps({"pebble": CONFIG}))
        script = START.format(address=self.address, config=config, name=name, records=records)
        lab.ssh(self.address, f"sudo sh -c {shlex.quote(script)}")
        root = f"curl --silent --show-error --noproxy '*' --cacert /srv/api.crt https://{self.address}:15000/roots/0"
        watch.wait_for(lambda: lab.ssh(self.address, f"{root} 2>&1 > /dev/null || true").splitlines())
        self.root = lab.ssh(self.address, root)
        self.api_certificate = lab.ssh(self.address, "cat /srv/api.crt")

    def issued(self) -> int:
        """Return how many certificates it has issued."""
        return self.lab.ssh(self.address, "sudo journalctl --unit=authority --output=cat").count("Issued certificate ")
