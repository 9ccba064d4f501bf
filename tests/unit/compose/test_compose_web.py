"""Which services of a new project get routes, and what becomes of a bundled proxy."""

from dataclasses import replace

import pytest

from freehold.compose.read.service import Declared
from tests.unit.compose.projects import DOMAIN, HOSTS, Shop, entries, routes, said

WEB = "web: {image: app, ports: ['8000:8000']}"
APPS = "web: {image: app}, api: {image: api}"
TRAEFIK = "proxy: {image: traefik, ports: ['80:80'], volumes: ['/var/run/docker.sock:/var/run/docker.sock']}"
TLS = "ports: ['80:80', '443:443']"
CADDYFILE = "environment: [SITE=a.example.org], volumes: ['./conf:/etc/caddy/Caddyfile']"
CADDY = f"{APPS}, proxy: {{image: caddy, {TLS}, {CADDYFILE}}}"
NGINX = f"{APPS}, proxy: {{image: nginx, {TLS}, volumes: ['./conf:/etc/nginx/conf.d/a.conf']}}"
PORTAL = f"{APPS}, proxy: {{image: https-portal, {TLS}, environment: {{DOMAINS: 'HOST -> http://web:81'}}}}"
PROVIDER = "command: --providers.file.filename=/a.yml, volumes: ['./conf:/a.yml']"
FILE = f"{APPS}, proxy: {{image: traefik, {TLS}, {PROVIDER}}}"


def labelled(key: str, rule: str, *more: str) -> str:
    """Return a service with a router of Traefik."""
    labels = [f"routers.{key}.rule={rule}", f"services.{key}.loadbalancer.server.port=81", *more]
    return f"{key}: {{image: {key}, labels: {[f'traefik.http.{one}' for one in labels]}}}"


@pytest.mark.parametrize(
    ("services", "wanted"),
    [
        (WEB, ["/ web:8000"]),
        ("sync: {image: app, ports: [22000, 22000/udp, 8384]}", ["/ sync:8384"]),
        ("web: {image: app, ports: ['127.0.0.1:80:3000']}, worker: {image: app}", ["/ web:3000"]),
        ("git: {image: app, ports: ['222:22', '9443:9443', '3000:3000', '53:53/udp']}", ["/ git:3000"]),
        (
            f"{WEB}, adminer: {{image: adminer, ports: ['80:8080']}}, mail: {{image: axllent/mailpit, ports: [8025]}}",
            ["/ web:8000"],
        ),
        (f"{WEB}, front: {{image: nginx, ports: ['80:80']}}", ["/ front:80"]),
        ("backend: {image: a, ports: ['80:80']}, frontend: {image: b, ports: [3000]}", ["/ frontend:3000"]),
        ("shop-api: {image: a, ports: ['80:80']}, shop: {image: b, ports: [3000]}", ["/ shop:3000"]),
        ("a: {image: a, ports: [81]}, b: {image: b, ports: [82], depends_on: [a]}", ["/ b:82"]),
        ("app: {image: app, expose: [81]}, worker: {image: app}, s: {image: meilisearch, ports: [7700]}", ["/ app:81"]),
        (f"{WEB}, ws: {{image: b, ports: [81], x-freehold: {{routes: [{{path: /ws}}]}}}}", ["/ web:8000", "/ws ws:81"]),
        (f"{WEB}, b: {{image: b, ports: [81], x-freehold: {{routes: [{{path: /}}]}}}}", ["/ b:81"]),
    ],
)
def test_the_domain_leads_to_the_web_application(shop: Shop, services: str, wanted: list[str]) -> None:
    plan = shop.plan(services, domain=DOMAIN)
    assert (routes(plan), plan.questions) == ([DOMAIN + one for one in wanted], [])
    assert {route["profile"] for one in entries(plan).values() for route in one["routes"]} == {"standard"}


def test_the_plan_names_the_ports_that_stay_closed(shop: Shop) -> None:
    plan = shop.plan("web: {image: app, ports: [80, 53, 53/udp, 67/udp]}")
    assert "53/tcp+udp, 67/udp is not public" in said(plan, "note")


def test_a_route_can_have_a_wildcard(shop: Shop) -> None:
    plan = shop.plan("web: {image: app, ports: [81], x-freehold: {routes: [{host: '*.example.com'}]}}")
    assert routes(plan) == ["*.example.com/ web:81"]


def test_later_deploys_keep_the_domain_and_the_service(shop: Shop) -> None:
    shop.deploy(first := shop.plan("a: {image: a, ports: [81]}, b: {image: b, ports: [82]}", domain=DOMAIN))
    assert "Is a the service that users open?" in said(first, "question")
    assert "[b] ports: only the project reaches 82" in said(first, "note")
    assert routes(shop.plan(f"a: {{image: a, ports: [81]}}, {WEB}")) == [f"{DOMAIN}/ a:81"]


def test_without_a_domain_only_an_open_port_becomes_public(shop: Shop) -> None:
    assert routes(shop.plan(WEB)) == ["/ web:8000"]
    local = shop.plan("web: {image: app, ports: ['127.0.0.1:80:80']}")
    assert (routes(local), "give `--domain" in said(local, "note")) == ([], True)
    wildcard = "web: {image: app, ports: [80], x-freehold: {routes: [{host: '*.example.com'}]}}"
    assert routes(shop.plan(wildcard)) == ["*.example.com/ web:80"]


def test_the_sample_shop_is_no_dead_end(shop: Shop) -> None:
    shop.inventory = replace(HOSTS, services=[{"name": "orders-api", "routes": [{"path": "/"}]}], site="example.com")
    stops = said(shop.plan(WEB), "STOP")
    assert ("--domain" in stops, "#turn-it-off" in stops) == (True, True)
    assert shop.plan(WEB, domain=DOMAIN).is_possible
    assert "#turn-it-off" in said(shop.plan(WEB, domain="example.com"), "STOP")


@pytest.mark.parametrize("is_on", [True, False])
def test_the_plan_names_the_line_that_a_certificate_needs(shop: Shop, is_on: bool) -> None:
    shop.inventory = replace(HOSTS, edge={"topology_url": "https://example.com", "haproxy_acme_routes": is_on})
    assert ("haproxy_acme_routes: true" in said(shop.plan(WEB, domain=DOMAIN), "note")) != is_on


def test_the_image_gives_the_port_that_the_file_lacks(shop: Shop) -> None:
    shop.declared = {"web": Declared(ports=(22, 8067, 8065))}
    assert routes(shop.plan("web: {image: app}", domain=DOMAIN)) == [f"{DOMAIN}/ web:8065"]
    shop.declared = {"web": Declared()}
    assert "neither the file nor the image" in said(shop.plan("web: {image: app}", domain=DOMAIN), "STOP")


@pytest.mark.parametrize(
    ("before", "after", "note"),
    [
        ("SITE_URL=http://localhost:81/a", "https://DOMAIN/a", "get the host name"),
        ("LINKS=http://127.0.0.1:81,http://a.org", "https://DOMAIN,http://a.org", "get the host name"),
        ("EVENTS=ws://localhost:81/a", "wss://DOMAIN/a", "get the host name"),
        ("SHOP_URL=https://localhost/", "https://DOMAIN/", "get the host name"),
        ("SITES_DOMAIN=localhost:81", "DOMAIN", "get the host name"),
        ("SERVER_URL=http://localhost:83", "https://api.DOMAIN", "get the host name"),
        ("ALLOWED_HOSTS=localhost", "localhost,api.DOMAIN,DOMAIN", "get the host name"),
        ("ALLOWED_HOSTS=localhost [::1]", "localhost [::1] api.DOMAIN DOMAIN", "get the host name"),
        ("NEXTCLOUD_TRUSTED_DOMAINS=a", "a api.DOMAIN DOMAIN", "get the host name"),
        ("BASE_URL=http://localhost:82", "", "instead of localhost: BASE_URL"),
        ("SHOP_HOST__NAME=localhost", "", "instead of localhost: SHOP_HOST__NAME"),
        ("PING=http://localhost:83/a", "", "instead of localhost: PING"),
        ("UPLOADS=http://localhost:84", "", "UPLOADS: browsers cannot reach files"),
        ("APP_URL=https://wiki.example.org", "", "instead of an example: APP_URL"),
        ("SITE_SCHEME=http", "", "HTTPS. Change these if they are about that: SITE_SCHEME"),
        ("DJANGO_DEBUG=0", "", "CSRF_TRUSTED_ORIGINS"),
        ("SEARCH_URL=http://localhost:85", "", ""),
        ("INTERNAL_APP_URL=http://localhost:83", "", ""),
        ("EMAIL_DOMAIN=localhost", "", ""),
        ("DB_HOST=localhost", "", ""),
    ],
)
def test_variables_with_the_own_address_follow_the_domain(shop: Shop, before: str, after: str, note: str) -> None:
    shop.write({"a.env": before})
    plan = shop.plan(
        f"api: {{image: app, ports: ['83:83'], env_file: a.env, x-freehold: {{routes: [{{host: api.{DOMAIN}}}]}}}},"
        "front: {image: nginx, ports: ['81:80']}, files: {image: minio, ports: ['84:9000']}",
        domain=DOMAIN,
    )
    name, _, value = before.partition("=")
    assert plan.applications[0].environment[name] == (after.replace("DOMAIN", DOMAIN) or value)
    notes = said(plan, "note")
    assert note in notes if note else name not in notes


def test_a_service_behind_the_bundled_proxy_accepts_the_domain(shop: Shop) -> None:
    services = "app: {image: app, environment: [ALLOWED_HOSTS=localhost]}, nginx: {image: nginx, ports: ['81:80']}"
    assert shop.entries(services, domain=DOMAIN)["app"]["settings"] == {"ALLOWED_HOSTS": f"localhost,{DOMAIN}"}


def test_a_bundled_caddy_keeps_serving_plain_http(shop: Shop) -> None:
    services = "proxy: {image: caddy, ports: ['80:80'], environment: ['SITE_URL=http://localhost']}"
    assert shop.entries(services, domain=DOMAIN)["proxy"]["settings"] == {"SITE_URL": f"http://{DOMAIN}"}


def test_variables_follow_the_host_names_of_a_proxy(shop: Shop) -> None:
    variables = "environment: ['HOOK=https://a.org/in', SHOP_HOST=a.org, 'FROM=me@a.org', SMTP_HOST=a.org]"
    web = labelled("web", "Host(`a.org`)").replace("image:", f"{variables}, image:")
    assert shop.entries(web, domain=DOMAIN)["web"]["settings"] == {
        "HOOK": f"https://{DOMAIN}/in",
        "SHOP_HOST": DOMAIN,
        "FROM": "me@a.org",
        "SMTP_HOST": "a.org",
    }


def test_an_address_that_a_build_gets_is_reported(shop: Shop) -> None:
    shop.write({"Dockerfile": "FROM a"})
    plan = shop.plan("web: {build: {args: ['VITE_API=http://localhost:81']}, ports: ['81:80']}", domain=DOMAIN)
    assert "instead of localhost: VITE_API in build.args" in said(plan, "note")


@pytest.mark.parametrize(
    ("services", "conf", "wanted"),
    [
        (
            f"{TRAEFIK}, {labelled('web', 'Host(`localhost`)')}, {labelled('adminer', 'Host(`db.localhost`)')},"
            + labelled("api", "Host(`api.localhost`) && PathPrefix(`/v1`)"),
            "",
            [f"api.{DOMAIN}/v1 api:81", f"{DOMAIN}/ web:81"],
        ),
        (labelled("web", f"Host(`www.{DOMAIN}`)"), "", [f"www.{DOMAIN}/ web:81"]),
        (
            "web: {image: a, labels: {caddy: a.example.org, caddy.reverse_proxy: '{{upstreams 81}}'}}",
            "",
            [f"{DOMAIN}/ web:81"],
        ),
        (
            (
                "web: {image: a, environment: [VIRTUAL_HOST=a.example.org, VIRTUAL_PORT=81]},"
                "proxy: {image: nginxproxy/nginx-proxy, ports: [80]}, acme: {image: nginxproxy/acme-companion}"
            ),
            "",
            [f"{DOMAIN}/ web:81"],
        ),
        (
            CADDY,
            "{\n email a@a.org\n}\n{$SITE} {\nhandle /api/* {\nreverse_proxy api:81\n}\nreverse_proxy web:82\n}",
            [f"{DOMAIN}/ web:82", f"{DOMAIN}/api/ api:81"],
        ),
        (
            f"web: {{image: a}}, proxy: {{image: caddy, {TLS}, command: caddy reverse-proxy --from a.org --to web:81}}",
            "",
            [f"{DOMAIN}/ web:81"],
        ),
        (
            NGINX,
            "upstream app { server web:81; }\nserver {\nssl_certificate a;\nlocation / { proxy_pass http://app; } }",
            [f"{DOMAIN}/ web:81"],
        ),
        (NGINX, "server {\nlisten 443 ssl;\nlocation / { proxy_pass http://web:81; } }", [f"{DOMAIN}/ web:81"]),
        (
            f"web: {{image: a, ports: ['127.0.0.1:82:81']}}, proxy: {{image: caddy, network_mode: host, {CADDYFILE}}}",
            "http://localhost\nreverse_proxy localhost:82",
            [f"{DOMAIN}/ web:81"],
        ),
        (PORTAL.replace("HOST", "a.org"), "", [f"{DOMAIN}/ web:81"]),
        (
            FILE,
            (
                "http:\n routers:\n  a: {rule: 'Host(`a.org`)', service: s}\n"
                " services: {s: {loadBalancer: {servers: [{url: 'http://web:81'}]}}}"
            ),
            [f"{DOMAIN}/ web:81"],
        ),
    ],
)
def test_the_edge_replaces_a_proxy(shop: Shop, services: str, conf: str, wanted: list[str]) -> None:
    shop.write({"conf": conf})
    plan = shop.plan(services, domain=DOMAIN)
    assert routes(plan) == wanted
    assert not entries(plan).keys() & {"proxy", "acme"}


@pytest.mark.parametrize(
    ("services", "conf"),
    [(NGINX, "server { location / { proxy_pass http://web; } }"), (CADDY, ":80 {\nfile_server\n}")],
)
def test_a_proxy_with_plain_http_runs(shop: Shop, services: str, conf: str) -> None:
    shop.write({"conf": conf})
    assert routes(shop.plan(services, domain=DOMAIN)) == [f"{DOMAIN}/ proxy:80"]


@pytest.mark.parametrize(
    ("services", "conf", "reason"),
    [
        (
            labelled(
                "web", "Host(`a.org`)", "routers.web.middlewares=headers", "middlewares.headers.basicauth.users=a"
            ),
            "",
            "`basicauth.users`",
        ),
        (labelled("web", "Host(`a.org`) && ClientIP(`10.0.0.0/8`)"), "", "`rule`"),
        (CADDY, "a.org {\nbasic_auth {\na b\n}\nreverse_proxy web:81\n}", "`basic_auth`"),
        (CADDY, "a.org {\nhandle_path /a/* {\nreverse_proxy web:81\n}\n}", "`handle_path`"),
        (CADDY, "a.org {\nfile_server\nreverse_proxy /a web:81\n}", "`file_server`"),
        (NGINX, "server {\nssl_certificate a;\nlocation /a/ { proxy_pass http://web/; } }", "`proxy_pass`"),
        (NGINX, "server {\nssl_certificate a;\nlocation / { deny all; proxy_pass http://web; } }", "`deny`"),
        (CADDY, "a.org {\nrespond /metrics 403\nreverse_proxy web:81\n}", "`respond`"),
        (PORTAL.replace("HOST", "me:word@a.org"), "", "`DOMAINS`"),
        (f"{APPS}, proxy: {{image: linuxserver/swag, {TLS}}}", "", "`image`"),
        (f"web: {{image: a, expose: [81]}}, proxy: {{image: caddy, {TLS}, depends_on: [web]}}", "", "finds no route"),
        (FILE, "[http.routers]", "finds no route"),
    ],
)
def test_a_proxy_that_does_more_stops_the_deploy(shop: Shop, services: str, conf: str, reason: str) -> None:
    shop.write({"conf": conf})
    stops = said(shop.plan(services, domain=DOMAIN), "STOP")
    assert (reason in stops, "x-freehold" in stops) == (True, True), stops
