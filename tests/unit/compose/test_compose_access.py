"""Nothing becomes public that Compose kept private, and only a proxy whose settings are all known is replaced."""

import re
from collections.abc import Mapping
from dataclasses import replace

import pytest

from freehold.compose.plan import Plan
from tests.unit.compose.projects import DOMAIN, HOSTS, Shop, entries, routes, said

APPS = "web: {image: app}, api: {image: api}"
TLS = "ports: ['80:80', '443:443']"
SOCKET = "'/var/run/docker.sock:/var/run/docker.sock'"
CADDY = f"{APPS}, proxy: {{image: caddy, {TLS}, volumes: ['./conf:/etc/caddy/Caddyfile', '/data']}}"
NGINX = f"{APPS}, proxy: {{image: nginx, {TLS}, volumes: ['./conf:/etc/nginx/conf.d/a.conf']}}"
PLAIN = NGINX.replace(TLS, "ports: ['80:80']")
VIRTUAL = "web: {image: a, environment: [VIRTUAL_HOST=a.org, VIRTUAL_PORT=81]}"
NGINX_PROXY = f"{VIRTUAL}, proxy: {{image: nginxproxy/nginx-proxy, {TLS}, volumes: [{SOCKET}]}}"
TO_WEB = "location / { proxy_pass http://web:81; }"
WEB = [f"{DOMAIN}/ web:81"]


def routed(key: str = "web", *more: str, rule: str = f"Host(`{DOMAIN}`)") -> str:
    """Return a service with a router of Traefik. ~ stands for the start of that router's labels."""
    labels = [f"~rule={rule}", f"traefik.http.services.{key}.loadbalancer.server.port=81", *more]
    return f"{key}: {{image: {key}, labels: {[one.replace('~', f'traefik.http.routers.{key}.') for one in labels]}}}"


def traefik(*flags: str, ports: str = "'80:80', '443:443', '127.0.0.1:8444:8444'", mount: str = "") -> str:
    """Return Traefik with the entry points plain, secure and tunnel."""
    points = [f"--entryPoints.{one}" for one in ("plain.address=:80", "secure.address=:443", "tunnel.address=:8444")]
    command = ["--providers.docker", *points, *flags]
    return f"proxy: {{image: traefik, command: {command}, ports: [{ports}], volumes: [{SOCKET}, {mount}]}}"


def server(inner: str) -> str:
    """Return a server of nginx with TLS."""
    return f"server {{\n listen 443 ssl;\n ssl_certificate a;\n {inner}\n}}"


def stops(plan: Plan) -> str:
    """Return what stops a plan."""
    return "\n".join([*plan.problems, *(text for one in plan.services for text in one.problems)])


def notes(plan: Plan) -> str:
    """Return the notes of all services."""
    return "\n".join([*plan.notes, *(text for one in plan.services for text in one.notes)])


def deployed(shop: Shop, key: str) -> None:
    """Record a deploy in which a service had the domain."""
    shop.deploy(shop.plan(f"{key}: {{image: a, ports: [81]}}", domain=DOMAIN))


OFFICE = f"Host(`office.{DOMAIN}`)"
KIND = "traefik.http.middlewares.m"
TO_HTTPS = ("~middlewares=m", f"{KIND}.redirectscheme.scheme=https")


@pytest.mark.parametrize(
    ("labels", "flags"),
    [
        (["~entrypoints=tunnel"], []),
        (["~EntryPoints= Tunnel "], []),
        (["~entrypoints=vpn"], ["--entrypoints.vpn.address", ":9000"]),
        (["~entrypoints=vpn"], ["--entrypoints.vpn.address=10.8.0.1:443"]),
        ([], ["--entrypoints.tunnel.asDefault=true"]),
        (["~entrypoints=plain,tunnel"], ["--entrypoints.plain.http.redirections.entrypoint.to=secure"]),
        (["~entrypoints=plain,tunnel", *TO_HTTPS], []),
        ([], ["--providers.docker.exposedByDefault=False"]),
        (["traefik.enable=False"], []),
        (["traefik.enable=true"], ["--providers.docker.constraints=Label(`zone`, `public`)"]),
    ],
)
def test_what_traefik_keeps_private_gets_no_route(shop: Shop, labels: list[str], flags: list[str]) -> None:
    web = routed("web", "~entrypoints=secure", "traefik.enable=true", "zone=public")
    plan = shop.plan(f"{web}, {routed('office', *labels, rule=OFFICE)}, {traefik(*flags)}", domain=DOMAIN)
    assert routes(plan) == WEB


@pytest.mark.parametrize(
    ("services", "conf"),
    [
        (f"{routed('web', '~entrypoints=tunnel')}, api: {{image: api}}, {traefik()}", ""),
        (f"{routed()}, {traefik(ports='')}", ""),
        (f"{routed().replace('image:', 'networks: [back], image:')}, {traefik()}", ""),
        (CADDY.replace("'443:443'", "'127.0.0.1:443:443'"), "a.org\nreverse_proxy web:81"),
        (NGINX, server(TO_WEB).replace("443", "127.0.0.1:443")),
        (NGINX_PROXY.replace(TLS, "ports: ['10.8.0.1:80:80']"), ""),
    ],
)
def test_no_guess_publishes_what_is_behind_a_private_proxy(shop: Shop, services: str, conf: str) -> None:
    shop.write({"conf": conf})
    plan = shop.plan(services, "networks: {back: {}}", domain=DOMAIN)
    assert (plan.is_possible, [one.key for one in plan.applications if one.entry["routes"]]) == (False, [])
    assert "Its proxy does not offer it to everybody" in notes(plan)


@pytest.mark.parametrize(
    ("services", "files", "setting"),
    [
        (routed("web", "~entrypoints=vpn"), {}, "vpn"),
        (routed("web", "~tls.options=mtls@file"), {}, "tls.options"),
        (routed("web", "~middlewares=auth-headers@file"), {}, "auth-headers@file"),
        (routed("web", "~middlewares=https-redirect"), {}, "https-redirect"),
        (routed("web", "~middlewares=m@file", f"{KIND}.compress=true"), {}, "m@file"),
        (routed("web", "~middlewares=m", f"{KIND}.plugin.header-check.name=a"), {}, "plugin"),
        (routed("web", "~middlewares=m", f"{KIND}.headers.customRequestHeaders.X-User="), {}, "x-user"),
        (routed("web", "~middlewares=m", f"{KIND}.redirectregex.regex=^https://www.a.org/admin"), {}, "redirectregex"),
        (routed("web", "traefik.frontend.auth.basic=a"), {}, "traefik.frontend.auth.basic"),
        (routed(rule="Host(`a.org`) && !PathPrefix(`/admin`)"), {}, "rule"),
        (routed(rule="Host(`a.org`) && PathPrefix(`/{id:[0-9]+}`)"), {}, "path"),
        (f"{routed('web', '~entrypoints=tunnel')}, {traefik(ports='8444:8444')}", {}, "port 8444"),
        (f"{routed()}, {traefik('--entrypoints.secure.http.middlewares=a@file')}", {}, "http.middlewares"),
        (
            f"{routed()}, {routed('adminer', '~service=web', '~middlewares=login')}, {traefik()}",
            {},
            "login",
        ),
        (
            f"{routed()}, {traefik('--providers.file.directory=/d', mount='./d:/d')}",
            {"d/tls.toml": "[tls.options.default.clientAuth]\ncaFiles = ['a']"},
            "clientauth",
        ),
        (f"{routed()}, {traefik('--providers.file.directory=/data', mount='/data')}", {}, "providers.file"),
        (f"{routed()}, {traefik(mount='/etc/traefik')}", {}, "/etc/traefik"),
        (
            f"{routed()}, "
            + traefik().replace("image:", "environment: {TRAEFIK_ENTRYPOINTS_SECURE_HTTP_MIDDLEWARES: a}, image:"),
            {},
            "http.middlewares",
        ),
        (f"{routed()}, {traefik().replace('image: traefik', 'image: acme/door')}", {}, "image"),
        (
            f"{routed()}, {traefik().replace('image: traefik', 'build: .')}",
            {"Dockerfile": "FROM traefik\nENV TRAEFIK_ENTRYPOINTS_SECURE_HTTP_MIDDLEWARES=a"},
            "ENV",
        ),
        (NGINX_PROXY.replace(SOCKET, f"{SOCKET}, './logins:/etc/nginx/htpasswd'"), {"logins/a.org": "a"}, "htpasswd"),
        (NGINX_PROXY.replace(SOCKET, f"{SOCKET}, '/srv/logins:/etc/nginx/htpasswd'"), {}, "htpasswd"),
        (NGINX_PROXY.replace(SOCKET, f"{SOCKET}, './c:/etc/nginx/certs'"), {"c/a.org.ca.crt": "a"}, "a.org.ca.crt"),
        (NGINX_PROXY.replace(SOCKET, f"{SOCKET}, './v:/etc/nginx/vhost.d'"), {"v/a.org": "deny all;"}, "deny"),
        (NGINX_PROXY.replace(SOCKET, f"{SOCKET}, '/srv/sites:/etc/nginx/vhost.d'"), {}, "vhost.d"),
        (NGINX_PROXY.replace("=81", "=81, NETWORK_ACCESS=internal"), {}, "NETWORK_ACCESS"),
        (
            (
                f"{VIRTUAL}, gen: {{image: docker-gen}}, "
                "proxy: {image: nginx, ports: [80], volumes: [/etc/nginx/conf.d, './logins:/etc/nginx/htpasswd']}"
            ),
            {"logins/a.org": "a"},
            "image",
        ),
        (VIRTUAL.replace("=81", "=81, VIRTUAL_DEST=/"), {}, "VIRTUAL_DEST"),
        (
            NGINX_PROXY.replace("image: nginxproxy/nginx-proxy", "build: ."),
            {"Dockerfile": "FROM nginxproxy/nginx-proxy\ncopy logins /etc/nginx/htpasswd", "logins/a.org": "a"},
            "htpasswd",
        ),
        (
            "web: {image: a, labels: {caddy: a.org, caddy.import: auth, caddy.reverse_proxy: '{{upstreams 81}}'}}",
            {},
            "import",
        ),
        (NGINX, {"conf": server(f"{TO_WEB} location /a {{ internal; proxy_pass http://api:81; }}")}, "internal"),
        (NGINX, {"conf": server(f"{TO_WEB} location /admin {{ }}")}, "location"),
        (NGINX, {"conf": server(f"{TO_WEB} location ~ ^/a {{ proxy_pass http://api:81; }}")}, "location"),
        (NGINX, {"conf": server(f"{TO_WEB} include /etc/ssl/*.conf;")}, "include"),
        (NGINX, {"conf": server(f"{TO_WEB} add_header A '#'; auth_basic\r\n a;")}, "auth_basic"),
        (NGINX, {"conf": server(f"{TO_WEB} if ($http_key != a) {{ return 302 /; }}")}, "if"),
        (NGINX, {"conf": server(f"{TO_WEB} proxy_set_header Remote-User '';")}, "proxy_set_header"),
        (NGINX, {"conf": server(f"{TO_WEB} location /a {{ proxy_pass https://a.org; }}")}, "proxy_pass"),
        (NGINX.replace("image: nginx", "image: acme/front"), {"conf": server(TO_WEB)}, "image"),
        (NGINX.replace("image: nginx", "image: nginx, command: [/start]"), {"conf": server(TO_WEB)}, "command"),
        (CADDY, {"conf": "a.org {\nbind 10.8.0.1\nreverse_proxy web:81\n}"}, "bind"),
        (CADDY, {"conf": "(a) {\nauthorize with b\n}\na.org {\nimport a\nreverse_proxy web:81\n}"}, "authorize"),
        (CADDY, {"conf": "a.org {\nhandle /admin* {\n}\nhandle {\nreverse_proxy web:81\n}\n}"}, "handle"),
        (CADDY, {"conf": "a.org {\n@in header Key a\nreverse_proxy @in web:81\n}"}, "reverse_proxy"),
        (CADDY, {"conf": "a.org {\nreverse_proxy web:81 {\nrewrite /public{uri}\n}\n}"}, "rewrite"),
        (CADDY, {"conf": "import Caddyfile\nimport Caddyfile\na.org {\nreverse_proxy web:81\n}"}, "import"),
    ],
)
def test_an_unknown_setting_stops_the_deploy(shop: Shop, services: str, files: Mapping[str, str], setting: str) -> None:
    shop.write(files)
    found = stops(shop.plan(services, domain=DOMAIN))
    assert (bool(re.search(rf"`[^`]*{re.escape(setting)}[^`]*`", found)), "x-freehold" in found) == (True, True), found


CERTBOT = """
map $http_upgrade $connection_upgrade { default upgrade; '' close; }
server {
    listen 80; listen [::]:80;
    server_name a.org www.a.org;
    location /.well-known/acme-challenge/ { root /var/www/certbot; }
    location / { return 301 https://$host$request_uri; }
}
server
{
    listen 443 ssl http2;  # no deny here
    server_name a.org www.a.org localhost;
    ssl_certificate /etc/letsencrypt/live/a.org/fullchain.pem;
    include /etc/letsencrypt/options-ssl-nginx.conf;
    add_header Strict-Transport-Security "max-age=1; preload" always;
    client_max_body_size 0;
    location ~ /v[0-9]+/socket$ { proxy_set_header Upgrade $http_upgrade; proxy_pass http://web:81; }
    location / {
        proxy_pass
            "http://web:81/";
        proxy_set_header host $host;
    }
}
"""
STATIC = """
entryPoints: {plain: {address: ':80', http: {redirections: {entryPoint: {to: secure}}}}, secure: {address: ':443'}}
certificatesResolvers: {a: {acme: {email: a@a.org}}}
providers: {file: {filename: /etc/traefik/traefik.yml, watch: true}}
http:
  routers: {a: {rule: 'Host(`a.org`)', entryPoints: [secure], middlewares: [m], service: s, tls: {}}}
  middlewares: {m: {headers: {hostsProxyHeaders: [X-Token]}}}
  services: {s: {loadBalancer: {servers: [{url: 'http://web:81'}]}}}
"""


@pytest.mark.parametrize(
    ("services", "files", "wanted"),
    [
        (NGINX, {"conf": CERTBOT}, [*WEB, f"www.{DOMAIN}/ web:81"]),
        (NGINX, {"conf": CERTBOT.replace("\n", "\r\n")}, [*WEB, f"www.{DOMAIN}/ web:81"]),
        (
            NGINX.replace("conf.d/a.conf']", "templates'], environment: [TO=web]"),
            {"conf/a.conf.template": server(TO_WEB.replace("web", "${TO}")), "conf/old": server("deny all;")},
            WEB,
        ),
        (
            CADDY.replace("/Caddyfile", ""),
            {
                "conf/Caddyfile": "{\r\n\temail a@a.org\r\n}\r\na.org {\r\n\timport parts/*\r\n}\r\n",
                "conf/parts/a": 'header {\n A "b {c}; #"\n}\nreverse_proxy http://web:81 {\n flush_interval -1\n}',
            },
            WEB,
        ),
        (
            f"{APPS}, proxy: {{build: ., {TLS}, volumes: [/etc/traefik/acme]}}",
            {"Dockerfile": "FROM traefik\nRUN mkdir /a \\\n && touch /a/b\nCOPY traefik.yml /etc/traefik"}
            | {"traefik.yml": STATIC},
            WEB,
        ),
        (f"{routed('web', *TO_HTTPS, '~tls.certresolver=a')}, {traefik('--api', '--log.level=INFO')}", {}, WEB),
        (
            f"{routed('web', '~middlewares=m@file')}, {traefik('--providers.file.directory=/d/', mount='./d:/d')}",
            {"d/a.yaml": "http: {middlewares: {m: {compress: {}}}}"},
            WEB,
        ),
        (routed("web", "~entrypoints=web, websecure"), {}, WEB),
        ("web: {image: a, labels: {caddy: a.org, caddy.reverse_proxy: '{{upstreams}}'}}", {}, [f"{DOMAIN}/ web:80"]),
        (
            NGINX_PROXY.replace(SOCKET, f"{SOCKET}, /etc/nginx/certs, /etc/nginx/vhost.d, './a:/etc/nginx/conf.d'"),
            {"a/size.conf": "client_max_body_size 1G;"},
            WEB,
        ),
        (
            (
                "web: {image: a, labels: ['caddy_0=a.org', 'caddy_0.1_handle=/a/*', 'caddy_0.encode=gzip',"
                "'caddy_0.1_handle.0_reverse_proxy={{ upstreams http 81 }}']},"
                f"proxy: {{image: caddy-docker-proxy, {TLS}, labels: [caddy.email=a@a.org], volumes: [{SOCKET}]}}"
            ),
            {},
            [f"{DOMAIN}/a/ web:81"],
        ),
    ],
)
def test_common_settings_are_known(shop: Shop, services: str, files: Mapping[str, str], wanted: list[str]) -> None:
    shop.write(files)
    plan = shop.plan(services, domain=DOMAIN)
    assert (routes(plan), "proxy" in entries(plan)) == (wanted, False)


@pytest.mark.parametrize(
    ("services", "conf"),
    [
        (routed(rule="Host(`a.org`) && Path(`/hook`)"), ""),
        (CADDY, "a.org\nreverse_proxy /hook web:81"),
        (NGINX, server(TO_WEB.replace("location /", "location = /hook"))),
    ],
)
def test_a_single_path_opens_nothing_below_it(shop: Shop, services: str, conf: str) -> None:
    shop.write({"conf": conf})
    found = shop.entries(services, domain=DOMAIN)["web"]["routes"]
    assert [(one["path"], one.get("exact")) for one in found] == [("/hook", True)]


def test_each_alternative_of_a_rule_keeps_its_own_path(shop: Shop) -> None:
    rule = f"Host(`api.{DOMAIN}`) || (Host(`{DOMAIN}`) && PathPrefix(`/api`))"
    assert routes(shop.plan(routed(rule=rule), domain=DOMAIN)) == [f"api.{DOMAIN}/ web:81", f"{DOMAIN}/api web:81"]


def test_a_redirect_between_names_is_reported(shop: Shop) -> None:
    labels = (f"{KIND}.redirectregex.regex=^https://www.(.*)", f"{KIND}.redirectregex.replacement=https://$$1")
    plan = shop.plan(routed("web", "~middlewares=m", *labels), domain=DOMAIN)
    assert (routes(plan), bool(re.search(r"`m`.*`haproxy_redirects`", notes(plan)))) == (WEB, True)


def test_the_printed_lines_confirm_the_routes(shop: Shop) -> None:
    site = "a.org {\nbasic_auth {\nme hunter2\n}\nreverse_proxy web:81\nreverse_proxy /v1/* api:82\n}"
    shop.write({"conf": f"{site}\nb.a.org {{\nreverse_proxy /hook web:83\n}}"})
    services = CADDY.replace("image: app", "image: app, environment: ['SITE_URL=https://a.org']")
    for one in shop.plan(services, domain=DOMAIN).services:
        line = re.findall(r"`(x-freehold: [^`]*)`", one.problems[0])[0]
        services = services.replace(f"{one.key}: {{", f"{one.key}: {{{line}, ")
    plan = shop.plan(services, domain=DOMAIN)
    assert routes(plan) == [f"b.{DOMAIN}/hook web:83", *WEB, f"{DOMAIN}/v1/ api:82"]
    assert plan.applications[-1].environment["SITE_URL"] == f"https://{DOMAIN}"


def test_leaving_the_proxy_out_confirms_no_route(shop: Shop) -> None:
    proxy = traefik("--entrypoints.secure.http.middlewares=a").replace("image:", "x-freehold: {skip: true}, image:")
    assert "http.middlewares" in stops(shop.plan(f"{routed()}, {proxy}", domain=DOMAIN))


@pytest.mark.parametrize(
    "services",
    [
        f"{routed('web', '~entrypoints=tunnel')}, {routed('api', rule=OFFICE)}, {traefik()}",
        routed("web", "~tls.options=mtls@file"),
        "web: {image: a, ports: ['127.0.0.1:81:81']}, app: {image: b, expose: [82]}",
        f"{APPS}, proxy: {{image: https-portal, {TLS}}}",
    ],
)
def test_a_deployed_route_is_neither_kept_nor_removed_unasked(shop: Shop, services: str) -> None:
    deployed(shop, "web")
    line = re.findall(r"`(x-freehold: [^`]*)`", shop.plan(services).services[-1].problems[0])[0]
    assert f"host: {DOMAIN}" in line
    confirmed = services.replace("web: {", f"web: {{{line}, ").replace("portal,", "portal, x-freehold: {skip: true},")
    assert WEB[0] in routes(shop.plan(confirmed))


def test_a_proxy_that_is_left_out_needs_none_of_its_files(shop: Shop) -> None:
    proxy = traefik().replace("image:", "x-freehold: {skip: true}, env_file: missing, secrets: [a], image:")
    assert routes(shop.plan(f"{routed()}, {proxy}", "secrets: {a: {file: ../a}}", domain=DOMAIN)) == WEB


def test_a_service_that_the_proxy_ignores_is_not_chosen(shop: Shop) -> None:
    plan = shop.plan(f"{routed('web', 'traefik.enable=false')}, {routed('adminer')}, {traefik()}", domain=DOMAIN)
    assert "No service is known to answer HTTP" in stops(plan)


def test_a_route_can_move_to_another_service(shop: Shop) -> None:
    deployed(shop, "api")
    assert routes(shop.plan("api: {image: a}, web: {image: a, x-freehold: {port: 81, routes: [{path: /}]}}")) == WEB


LOCAL = "reports: {image: metabase, ports: ['127.0.0.1:80:3000']}"


@pytest.mark.parametrize(
    "services",
    [
        f"{LOCAL}, app: {{image: a, expose: [8000]}}",
        f"{LOCAL}, app: {{image: a}}",
        f"{LOCAL}, app: {{image: a, ports: ['[::1]:81:81']}}",
        f"{LOCAL}, app: {{image: a, x-freehold: {{port: 81, routes: [{{path: /a}}]}}}}",
        f"{LOCAL.replace('reports', 'web')}, app: {{image: a, expose: [8000]}}",
        "app: {image: a, ports: ['443:443', '127.0.0.1:81:81']}",
    ],
)
def test_a_local_port_does_not_win_the_domain(shop: Shop, services: str) -> None:
    assert "only on one address" in stops(shop.plan(services, domain=DOMAIN))


def test_a_local_port_gets_the_domain_if_nothing_else_can(shop: Shop) -> None:
    plan = shop.plan(f"{LOCAL}, worker: {{image: a}}, base: {{image: metabase}}, db: {{image: mysql}}", domain=DOMAIN)
    assert (routes(plan), said(plan, "question").count("public")) == ([f"{DOMAIN}/ reports:3000"], 0)
    assert routes(shop.plan(f"{LOCAL}, web: {{image: a, ports: [81]}}", domain=DOMAIN)) == WEB


@pytest.mark.parametrize(
    ("services", "key"),
    [
        (f"{LOCAL}, web: {{image: a, ports: ['127.0.0.1:81:81']}}", "web"),
        ("shop: {image: a, ports: ['127.0.0.1:81:81']}, mail: {image: b}", "shop"),
        ("proxy: {image: a, ports: ['127.0.0.1:81:81'], depends_on: [app]}, app: {image: b, expose: [82]}", "proxy"),
    ],
)
def test_the_plan_asks_about_the_local_port_of_a_likely_front(shop: Shop, services: str, key: str) -> None:
    plan = shop.plan(services, domain=DOMAIN)
    assert (routes(plan), f"Make {key} public?" in plan.questions[0]) == ([f"{DOMAIN}/ {key}:81"], True)


def test_the_domain_does_not_bypass_an_unknown_gateway(shop: Shop) -> None:
    plan = shop.plan("door: {image: a, ports: ['443:443']}, web: {image: b, expose: [81]}", domain=DOMAIN)
    assert (entries(plan)["web"]["routes"], "Does door answer plain HTTP" in plan.questions[0]) == ([], True)


INSIDE = "location /admin { allow 10.0.0.0/8; deny all; }"
TRUST = "set_real_ip_from 10.0.0.0/8; real_ip_header X-Forwarded-For;"
BUILT = "proxy: {build: ., ports: ['80:80']}"
PLAIN_CADDY = CADDY.replace(TLS, "ports: ['80:80']")
PRIVATE_RANGES = "{\nservers {\ntrusted_proxies static private_ranges\n}\n}\n"


@pytest.mark.parametrize(
    ("services", "files"),
    [
        (PLAIN, {"conf": f"server {{ {INSIDE} }}"}),
        (PLAIN, {"conf": "server { deny\r\n\t2001:db8::1; }"}),
        (PLAIN, {"conf": "geo $inside { 10.0.0.0/8 1; }"}),
        (PLAIN, {"conf": "server { if ($remote_addr !~ ^10) { return 403; } }"}),
        (PLAIN, {"conf": "limit_req_zone $binary_remote_addr zone=a:1m rate=1r/s;"}),
        (PLAIN, {"conf": f"{TRUST.replace('10.0.0.0/8', '172.16.0.0/12')} server {{ {INSIDE} }}"}),
        (PLAIN, {"conf": f"{TRUST.replace('X-Forwarded-For', 'CF-Connecting-IP')} server {{ {INSIDE} }}"}),
        (PLAIN, {"conf": f"server {{ {TRUST} }} server {{ {INSIDE} }}"}),
        (PLAIN, {"conf": f"# {TRUST}\nserver {{ {INSIDE} }}"}),
        (PLAIN.replace("image: nginx", "image: acme/front, x-freehold: {routes: [{path: /}]}"), {"conf": INSIDE}),
        (PLAIN_CADDY, {"conf": PRIVATE_RANGES + ":80 {\n@out not remote_ip private_ranges\nabort @out\n}"}),
        (PLAIN_CADDY, {"conf": ":80 {\n@out not client_ip private_ranges\nabort @out\n}"}),
        (PLAIN.replace("nginx/conf.d/a.conf", "haproxy/haproxy.cfg"), {"conf": "acl inside src 10.0.0.0/8"}),
        (PLAIN.replace("/etc/nginx/conf.d/a.conf", "/var/www/.htaccess"), {"conf": "require IP 10"}),
        (BUILT, {"Dockerfile": "FROM nginx\nCOPY site /etc/nginx/conf.d/a.conf", "site": INSIDE}),
        (BUILT, {"Dockerfile": 'FROM a\nADD ["etc/", "/etc/"]', "etc/nginx/sites-enabled/a": INSIDE}),
        (BUILT, {"Dockerfile": "FROM nginx\nCOPY ${STAGE}.conf /etc/nginx/conf.d/", "live.conf": INSIDE}),
        (BUILT, {"Dockerfile": "FROM a\nCOPY . /a\nFROM nginx\nCOPY --from=0 /a/b/c /etc/nginx/", "b/c": INSIDE}),
        (BUILT, {"Dockerfile": "FROM a\nCOPY . .\nRUN a && cp b/c /etc/nginx/nginx.conf", "b/c": INSIDE}),
        (BUILT, {"Dockerfile": "FROM a\nCOPY . /a\nCMD nginx -c /a/b.conf", "b.conf": INSIDE}),
        (BUILT, {"Dockerfile": f"FROM nginx\nRUN echo '{INSIDE}' > /etc/nginx/conf.d/a.conf"}),
    ],
)
def test_a_rule_on_addresses_stops_a_proxy_that_cannot_see_them(
    shop: Shop, services: str, files: Mapping[str, str]
) -> None:
    shop.write(files)
    assert "same private address" in stops(shop.plan(services, domain=DOMAIN))


@pytest.mark.parametrize(
    ("services", "files"),
    [
        (PLAIN, {"conf": f"{TRUST} server {{ {INSIDE} }}"}),
        (PLAIN, {"conf": f"server {{ {TRUST} {INSIDE} }}"}),
        (PLAIN, {"conf": "location /status { allow 127.0.0.1; allow ::1; deny all; } # allow 10.0.0.0/8;"}),
        (PLAIN, {"conf": "log_format a '$remote_addr'; proxy_set_header X-Real-IP $remote_addr; auth_basic a;"}),
        (PLAIN_CADDY, {"conf": PRIVATE_RANGES + ":80 {\n@out not client_ip private_ranges\nabort @out\n}"}),
        (PLAIN_CADDY, {"conf": ":80 {\nreverse_proxy web:81 {\nheader_up X-Real-IP {remote_host}\n}\n}"}),
        (BUILT, {"Dockerfile": "FROM nginx\nRUN echo 'proxy_set_header X-Real-IP $remote_addr;' > /etc/nginx/a.conf"}),
        (BUILT, {"Dockerfile": "FROM python\nCOPY . .", "for-the-host/nginx.conf": INSIDE}),
    ],
)
def test_other_plain_proxies_run_as_they_are(shop: Shop, services: str, files: Mapping[str, str]) -> None:
    shop.write(files)
    assert routes(shop.plan(services, domain=DOMAIN)) == [f"{DOMAIN}/ proxy:80"]


def test_a_proxy_must_trust_the_network_of_this_platform(shop: Shop) -> None:
    shop.inventory = replace(HOSTS, edge={"topology_service_network_prefix": "172.30"})
    shop.write({"conf": f"{TRUST} server {{ {INSIDE} }}"})
    assert "set_real_ip_from 172.30.0.0/16;" in stops(shop.plan(PLAIN))


@pytest.mark.parametrize("image", ["image: dunglas/frankenphp", "build: ."])
def test_frankenphp_serves_plain_http(shop: Shop, image: str) -> None:
    shop.write({"Dockerfile": "FROM dunglas/frankenphp:1 AS first\nFROM debian"})
    plan = shop.plan(f"php: {{{image}, {TLS}, environment: ['SERVER_NAME=a.org, php:80']}}", domain=DOMAIN)
    assert (plan.applications[0].environment, plan.questions) == ({"SERVER_NAME": ":80"}, [])


def test_the_plan_asks_about_a_service_with_its_own_https(shop: Shop) -> None:
    plan = shop.plan(f"web: {{image: a, {TLS}}}", domain=DOMAIN)
    assert "without a redirect to HTTPS?" in plan.questions[0]


def test_switches_for_https_are_named(shop: Shop) -> None:
    variables = "A_DOMAIN=localhost, A_USE_SSL=false, A_USESSL=Off, A_URL_ADDPORT=true, DB_SSL=false, SMTP_TLS=0"
    plan = shop.plan(f"web: {{image: a, ports: [81], environment: [{variables}]}}", domain=DOMAIN)
    named = re.findall(r"about that: (.*)\.", notes(plan))[0]
    assert set(named.split(", ")) == {"A_URL_ADDPORT", "A_USESSL", "A_USE_SSL"}


def test_a_database_editor_is_a_tool(shop: Shop) -> None:
    studio = "studio: {image: a, command: [npx, prisma, studio], ports: ['80:5555']}"
    plan = shop.plan(f"{studio}, web: {{image: a, ports: [81], environment: ['A=http://localhost:80']}}", domain=DOMAIN)
    assert (routes(plan), "may have no login" in notes(plan), "routes" in notes(plan)) == (WEB, True, False)
