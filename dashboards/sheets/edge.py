"""Edge: which host has the virtual IP, the responses to users, and which app hosts get requests."""

from grafana_foundation_sdk.models.dashboard import Dashboard, Panel

from dashboards import look
from dashboards.frame import Row, hosts, sheet, zones
from dashboards.look import Query

FIGURES = 'up{job="haproxy"}'
HERE = 'job="haproxy", zone=~"$zone", instance=~"$host"'
ASKED = 'server!~".+-unasked|local"'


def dashboard() -> Dashboard:
    """Return the dashboard."""
    return sheet(
        "edge",
        "Responses to users, which host has the virtual IP, the connections to the app hosts, and certificates.",
        [
            Row("Health", [probe(), certificate(), address(), busy(), connections()]),
            Row("Requests", [answers(), failures(), seconds(), bytes_moved()]),
            Row("WAF, limits and cache", [inspected(), limited(), cached()]),
            Row("TCP, DNS and BGP", [published(), name_servers(), routers()]),
            Row("Connections to the app hosts", [servers(), sessions(), queued(), repeated(), refused()]),
            Row("Certificates of all hosts", [certificates()]),
        ],
        [zones(FIGURES), hosts(FIGURES)],
        ["service", "slo", "hosts"],
    )


def probe() -> Panel:
    return look.number(
        "Reachable for users",
        "Test requests from the ops hosts to the addresses that users use. 1: all get an answer. 0: at least one "
        "fails.",
        Query("min(probe_success)"),
        unit=look.COUNT,
        limits=look.ONE_IS_GOOD,
    )


def certificate() -> Panel:
    return look.number(
        "Certificate expires in",
        "Time left for the certificate that users see.",
        Query("min(probe_ssl_earliest_cert_expiry) - time()"),
        unit=look.SECONDS,
        limits=look.TIME_LEFT,
    )


def certificates() -> Panel:
    return look.rows(
        "Certificates that expire first",
        "Certificates for connections between hosts, on all hosts. An alert fires 14 days before one expires.",
        Query("sort(bottomk(10, host_certificate_not_after_timestamp_seconds - time()))"),
        columns={"instance": "Host", "zone": "Zone", "certificate": "Certificate", "Value": "Expires in"},
        unit=look.SECONDS,
        limits=look.TIME_LEFT,
        width=24,
    )


def address() -> Panel:
    return look.states(
        "Host with the virtual IP",
        "Exactly one host should have it at any time.",
        Query('max by (instance) (instance:vip_held:bool{zone=~"$zone", instance=~"$host"})', "{{instance}}"),
        words=look.HOLDS,
        width=16,
    )


def busy() -> Panel:
    return look.lines(
        "HAProxy load",
        "Share of time in which HAProxy's threads are busy. At 100 % HAProxy is the bottleneck.",
        Query(f"1 - haproxy_process_idle_time_percent{{{HERE}}} / 100", "{{instance}}"),
        unit=look.RATIO,
        width=12,
        limits=look.CAPACITY,
        most=1,
        down="hosts",
    )


def connections() -> Panel:
    return look.bars(
        "Connections in use",
        "Share of the connections that HAProxy allows at its fullest port.",
        Query(f"max by (instance) (proxy:haproxy_connections_used:ratio{{{HERE}}})", "{{instance}}"),
        unit=look.RATIO,
        width=12,
    )


def answers() -> Panel:
    return look.lines(
        "Responses by status",
        "All responses to users, by status class.",
        Query(
            f'sum by (code) (rate(haproxy_frontend_http_responses_total{{{HERE}, proxy="users"}}[$__rate_interval]))',
            "{{code}}",
        ),
        unit=look.REQUESTS,
        width=12,
        stacked=True,
    )


def failures() -> Panel:
    return look.lines(
        "5xx by backend",
        "Responses with a 5xx status, from a service, or from the edge if no host could answer.",
        Query(
            f'sum by (proxy) (rate(haproxy_backend_http_responses_total{{{HERE}, code="5xx"}}[$__rate_interval]))',
            "{{proxy}}",
        ),
        unit=look.REQUESTS,
        width=12,
        down="service",
    )


def seconds() -> Panel:
    return look.lines(
        "Response time by backend",
        "Mean of the last 1024 requests of each backend, from the first byte received to the last byte sent.",
        Query(f"max by (proxy) (haproxy_backend_total_time_average_seconds{{{HERE}}})", "{{proxy}}"),
        unit=look.SECONDS,
        width=12,
        limits=look.REQUEST_SECONDS,
        down="service",
    )


def bytes_moved() -> Panel:
    return look.lines(
        "Traffic from and to users",
        "Bytes that users sent (in) and received (out).",
        Query(f'sum(rate(haproxy_frontend_bytes_in_total{{{HERE}, proxy="users"}}[$__rate_interval]))', "in"),
        Query(f'sum(rate(haproxy_frontend_bytes_out_total{{{HERE}, proxy="users"}}[$__rate_interval]))', "out"),
        unit=look.BYTES_RATE,
        width=12,
    )


def _rate(metric: str, backend: str) -> str:
    return f'sum(rate(haproxy_backend_{metric}_total{{{HERE}, proxy="{backend}"}}[$__rate_interval]))'


def inspected() -> Panel:
    return look.lines(
        "WAF",
        "Requests that passed through the rule engine, and those that it blocked. `freehold waf` shows why.",
        Query(_rate("http_responses", "waf"), "inspected"),
        Query(_rate("responses_denied", "waf"), "blocked"),
        unit=look.REQUESTS,
        is_optional=True,
    )


def limited() -> Panel:
    return look.lines(
        "Limits",
        "Requests that got a 429. New connections of banned addresses are closed before a request, and not counted.",
        Query(_rate("http_responses", "limited"), "above a limit"),
        Query(_rate("http_responses", "banned"), "banned"),
        unit=look.REQUESTS,
        is_optional=True,
    )


def cached() -> Panel:
    return look.lines(
        "Cache",
        "Requests to cached routes, and those that HAProxy's cache of one second answered. Varnish got the others.",
        Query(_rate("http_responses", "cache"), "all"),
        Query(_rate("http_cache_hits", "cache"), "answered by HAProxy"),
        unit=look.REQUESTS,
        is_optional=True,
    )


def published() -> Panel:
    return look.lines(
        "Published TCP ports",
        "Open connections to services of the kind tcp, and to published stores.",
        Query(f'sum by (proxy) (haproxy_frontend_current_sessions{{{HERE}, proxy=~".+_tcp"}})', "{{proxy}}"),
        unit=look.COUNT,
        is_optional=True,
    )


def name_servers() -> Panel:
    return look.lines(
        "Name servers that answer",
        "Edge hosts on which PowerDNS answers.",
        Query(f'sum(haproxy_server_status{{{HERE}, proxy="dns", state="UP"}})', "hosts"),
        unit=look.COUNT,
        is_optional=True,
    )


def routers() -> Panel:
    return look.lines(
        "BGP sessions",
        "Sessions of the edge hosts with their routers.",
        Query('sum(freehold_bgp_session_up{zone=~"$zone", instance=~"$host"})', "sessions"),
        unit=look.COUNT,
        is_optional=True,
    )


def servers() -> Panel:
    return look.lines(
        "App hosts that get requests",
        "Healthy hosts of each backend, as seen by the edge host that sees the fewest.",
        Query(
            f'min by (proxy) (sum by (instance, proxy) (haproxy_server_status{{{HERE}, state="UP", {ASKED}}}))',
            "{{proxy}}",
        ),
        unit=look.COUNT,
    )


def sessions() -> Panel:
    return look.lines(
        "Open requests by host",
        "Requests that each host behind the edge is working on.",
        Query(f"sum by (server) (haproxy_server_current_sessions{{{HERE}, {ASKED}}})", "{{server}}"),
        unit=look.COUNT,
        stacked=True,
    )


def queued() -> Panel:
    return look.lines(
        "Requests that wait for a host",
        "All hosts of the backend have reached their limit of requests.",
        Query(f"sum by (proxy) (haproxy_backend_current_queue{{{HERE}}})", "{{proxy}}"),
        unit=look.COUNT,
    )


def repeated() -> Panel:
    return look.lines(
        "Retries",
        "Attempts that HAProxy repeated, and how many of them went to another host.",
        Query(f"sum(rate(haproxy_backend_retry_warnings_total{{{HERE}}}[$__rate_interval]))", "repeated"),
        Query(f"sum(rate(haproxy_backend_redispatch_warnings_total{{{HERE}}}[$__rate_interval]))", "to another host"),
        unit=look.RATE,
        width=12,
    )


def refused() -> Panel:
    return look.lines(
        "Failed connections and responses",
        "Connections to app hosts that could not be opened, and responses that were interrupted.",
        Query(f"sum(rate(haproxy_backend_connection_errors_total{{{HERE}}}[$__rate_interval]))", "connections"),
        Query(f"sum(rate(haproxy_backend_response_errors_total{{{HERE}}}[$__rate_interval]))", "responses"),
        unit=look.RATE,
        width=12,
    )
