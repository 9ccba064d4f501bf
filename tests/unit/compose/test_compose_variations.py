"""Files that differ a little from the usual ones."""

import cProfile
import pstats

import pytest

from freehold.compose.plan import make
from freehold.compose.read import document
from freehold.compose.read.service import Declared
from tests.unit.compose.projects import DOMAIN, HOSTS, Shop, routes, said


@pytest.mark.parametrize("given", ["ports: ['443:443']", "expose: [8081]"])
def test_a_port_that_only_the_health_check_uses_stays_private(shop: Shop, given: str) -> None:
    shop.declared = {"web": Declared(ports=(8081,))}
    plan = shop.plan(
        f"web: {{image: app, {given}, healthcheck: {{test: 'curl localhost:2019/config'}}}}", domain=DOMAIN
    )
    assert routes(plan) == [f"{DOMAIN}/ web:8081"]


@pytest.mark.parametrize(
    "network", ["internal: true", "driver_opts: {com.docker.network.bridge.host_binding_ipv4: 127.0.0.1}"]
)
def test_a_port_that_its_network_keeps_on_the_host_stays_private(shop: Shop, network: str) -> None:
    assert not routes(shop.plan("web: {image: app, ports: ['8080:80']}", f"networks: {{default: {{{network}}}}}"))


def test_a_default_network_that_is_internal_reaches_nothing(shop: Shop) -> None:
    assert shop.entries("web: {image: app}", "networks: {default: {internal: true}}")["web"]["egress"] == []


def test_the_plan_asks_about_a_local_port_next_to_an_open_one(shop: Shop) -> None:
    plan = shop.plan("vpn: {image: app, ports: ['127.0.0.1:8080:80', '51820:51820/udp']}", domain=DOMAIN)
    assert "Make vpn public?" in said(plan, "question")


@pytest.mark.parametrize(
    ("lender", "is_shared"),
    [("volumes: ['files:/a']", True), ("volumes: [/a]", False), ("volumes_from: [other]", False), ("", False)],
)
def test_volumes_from_shares_the_files_or_stops(shop: Shop, lender: str, is_shared: bool) -> None:
    plan = shop.plan(
        f"web: {{image: a, volumes_from: [app]}}, app: {{image: b, {lender}}}, other: {{image: c, volumes: ['cc:/c']}}"
    )
    assert ("[web] volumes_from" not in said(plan, "STOP")) == is_shared


def test_a_folder_without_latin_letters_becomes_a_volume(shop: Shop) -> None:
    (volume,) = shop.entries("web: {image: app, volumes: ['./データ:/data']}")["web"]["volumes"]
    assert volume.startswith("shop-")


@pytest.mark.parametrize("given", ["privileged: true", "volumes: ['/proc:/host']"])
def test_a_service_that_needs_the_host_can_be_left_out(shop: Shop, given: str) -> None:
    assert "`x-freehold: {skip: true}`" in said(shop.plan(f"web: {{image: app, {given}}}"), "STOP")


def test_twice_the_services_take_at_most_four_times_the_work(shop: Shop) -> None:
    """Each service calls each other one, so the entries themselves grow with the square."""

    def calls(count: int) -> int:
        services = "".join(
            f"s{n + 1}: {{image: a, depends_on: [s{n}], x-freehold: {{kind: {'worker' if n % 3 else 'job'}}}}},"
            for n in range(count)
        )
        shop.write({"compose.yaml": f"services: {{{services} s0: {{image: mariadb}}}}"})
        files = document.read([shop.folder], {}, HOSTS)
        with cProfile.Profile() as profile:
            make(files, HOSTS)
        return pstats.Stats(profile).total_calls  # type: ignore[attr-defined,no-any-return]

    assert calls(24) < 4 * calls(12)
