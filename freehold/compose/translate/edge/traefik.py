"""The known settings of Traefik. Its command, variables, files and labels all have the same names."""

import ast
import re
import tomllib
from collections.abc import Iterator, Mapping
from itertools import islice

import yaml

from freehold.compose.read.service import Service
from freehold.compose.translate.edge.proxy_files import Files
from freehold.compose.translate.edge.routing import FORWARDED, HEADERS, REDIRECT, Routing
from freehold.model.forms import is_true

type Settings = dict[str, str]
# Routers, services and middlewares, by their kind and NAME@PROVIDER. One from labels has the service with these.
type Parts = dict[tuple[str, str], tuple[Service | None, Settings]]

MAX_SETTINGS = 5000
_CONSTRAINT = r"Label\(`([\w.-]+)`, ?`([\w.-]+)`\)"
# Each is a pattern for NAME=VALUE. Except where the code reads them, they do not decide who gets an answer.
_GLOBAL = (
    r"(log|accesslog|api|ping|metrics|tracing|global|certificatesresolvers|serverstransport|configfile)[.=].*|"
    r"providers\.(docker(\.(exposedbydefault|network|endpoint|watch))?|file\.(filename|directory|watch))=.*|"
    rf"providers\.docker\.constraints={_CONSTRAINT}|"
    r"entrypoints\.[^.]+\.(address|asdefault|http3|transport|forwardedheaders|http\.redirections)[.=].*|"
    r"entrypoints\.[^.]+\.http\.tls(\.certresolver|\.domains[^=]*)?=.*|"
    r"tls\.(certificates|stores|options\.[^.]+\.(minversion|ciphersuites|curvepreferences|snistrict))[.=].*"
)
_LABEL = r"(enable|docker\.network)=.*"
_ROUTER = r"(rule|entrypoints|service|middlewares|tls|tls\.certresolver|tls\.domains[^=]*)=.*"
_SERVICE = (
    r"loadbalancer\.(server\.port=[0-9]{1,5}|server\.scheme=http|servers\.0\.url=.*|passhostheader=(?i:true)|"
    r"(healthcheck|responseforwarding)\..*)"
)
_MIDDLEWARE = (
    r"(compress|retry|buffering)[.=].*|redirectscheme\.(scheme=https|permanent=.*|port=443)|"
    r"headers\.(sts\w+|forcestsheader|ssl\w+|framedeny|customframeoptionsvalue|browserxssfilter|contenttypenosniff|"
    rf"\w+policy|accesscontrol\w+|addvaryheader|hostsproxyheaders|customresponseheaders\.[^=]+|"
    rf"customrequestheaders\.({FORWARDED}))=.*|"
    # Only between host names: a redirect of one path can hide it.
    r"redirectregex\.(regex=\^?https?\??:\\?/\\?/(?=.*www|[\w\\.-]+/)[^/]*(/?\(\.[*+]\))?\$?|replacement=.*|permanent=.*)"
)
# Nothing else shows who reaches the entry points of a Traefik outside the file.
_USUAL = {"web": ":80", "http": ":80", "websecure": ":443", "https": ":443"}


def read(routing: Routing, files: Files | None) -> None:
    """Add the routers in its files, and in the labels of all services."""
    settings = _settings(routing, files) if files else {}
    parts: Parts = {}
    routing.unknown += _unknown(_take(parts, None, settings), _GLOBAL)
    for one, given in routing.labels().items():
        labels = {name.lower(): value for name, value in given.items()}
        if _is_watched(labels, settings):
            own = {name[8:]: value for name, value in labels.items() if name.startswith("traefik.")}
            if unknown := _unknown(_take(parts, one, own), _LABEL):
                routing.add((one, 0), [""], "/*", ["80", "443"], [f"traefik.{name}" for name in unknown])
    for (kind, _), (owner, router) in parts.items():
        if kind == "routers" and (owner or any(name.startswith("providers.file.") for name in settings)):
            _route(routing, router, owner, parts, settings)


def _unknown(settings: Mapping[str, str], known: str) -> list[str]:
    return [name for name, value in settings.items() if not re.fullmatch(known, f"{name}={value}", re.DOTALL)]


def _take(parts: Parts, owner: Service | None, settings: Settings) -> Settings:
    """Add routers, services and middlewares. Return the other settings, and those that contradict earlier ones."""
    rest = {}
    for key, value in settings.items():
        if found := re.fullmatch(r"http\.(routers|services|middlewares)\.([^.]+)\.(.+)", key):
            first, part = parts.setdefault((found[1], f"{found[2]}@{'docker' if owner else 'file'}"), (owner, {}))
            if part.setdefault(found[3], value) == value and (first is owner or found[1] == "middlewares"):
                continue
        rest[key] = value
    return rest


def _flat(value: object, key: str = "") -> Iterator[tuple[str, str]]:
    if isinstance(value, list) and all(isinstance(one, str) for one in value):
        value = ",".join(value)
    if value and isinstance(value, dict | list):
        for name, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _flat(item, f"{key}.{name}")
    elif key:
        yield key[1:].lower(), str(value)


def _settings(routing: Routing, files: Files) -> Settings:
    """Return what its command, its variables and its files say."""
    service, settings = files.service, dict[str, str]()

    def add(name: str, value: str) -> None:
        routing.unknown += [name] * (settings.setdefault(name, value) != value)

    def load(pattern: str) -> bool:
        texts = files.read(pattern)
        for text in texts:
            try:
                # This loader builds only texts.
                content = tomllib.loads(text) if pattern.endswith("toml") else yaml.load(text, yaml.BaseLoader)  # noqa: S506
                pairs = list(islice(_flat(content), MAX_SETTINGS))
            except yaml.YAMLError, ValueError, RecursionError:
                pairs = [(pattern, "")]
            for pair in pairs + [(pattern, "")] * (len(pairs) == MAX_SETTINGS):
                add(*pair)
        return bool(texts)

    command = " ".join(service.words("entrypoint") + service.words("command")).removeprefix("traefik")
    for flag in filter(None, re.split(r"(?:^| )--", command.strip())):
        name, *value = re.split("[= ]", flag.strip(), maxsplit=1)
        add(name.lower() if re.fullmatch(r"[\w.\[\]-]+", name) else "command", "".join(value) or "true")
    for name, text in service.environment.items():
        if re.match("(?i)TRAEFIK_(ENTRYPOINTS|PROVIDERS|EXPERIMENTAL|CORE)_", name):
            add(name[8:].lower().replace("_", "."), text)
    ends = ("toml", "yaml", "yml")
    if "configfile" in settings:
        routing.unknown += ["configfile"] * (not load(settings["configfile"]))
    else:
        any(load(f"{folder}/traefik.{end}") for folder in ("/etc/traefik", "") for end in ends)
    folder, file = (settings.get(f"providers.file.{key}", "").rstrip("/") for key in ("directory", "filename"))
    patterns = [f"{folder}/**/*.{end}" for end in ends] if folder else [file] * bool(file)
    routing.unknown += ["providers.file"] * (bool(patterns) and not sum(map(load, patterns)))
    return settings


def _is_watched(labels: Settings, settings: Settings) -> bool:
    """Return whether Traefik uses the labels of a service."""
    providers = {name.split(".")[1] for name in settings if name.startswith("providers.")}
    wanted = re.fullmatch(_CONSTRAINT, settings.get("providers.docker.constraints", ""))
    is_enabled = labels.get("traefik.enable", settings.get("providers.docker.exposedbydefault", "true"))
    is_chosen = not wanted or labels.get(wanted[1].lower()) == wanted[2]
    return is_true(is_enabled) and is_chosen and providers != {"file"}


def _names(text: str) -> list[str]:
    return re.findall(r"[^\s,]+", text.lower())


def _route(routing: Routing, router: Settings, owner: Service | None, parts: Parts, settings: Settings) -> None:
    def part(kind: str, name: str) -> tuple[Service | None, Settings]:
        return parts.get((kind, name if "@" in name else f"{name}@{'docker' if owner else 'file'}"), (None, {}))

    unknown, kinds = _unknown(router, _ROUTER), set[str]()
    for name in _names(router.get("middlewares", "")):
        middleware = part("middlewares", name)[1]
        unknown += _unknown(middleware, _MIDDLEWARE)[:1] if middleware else [name]
        kinds |= (own := {key.partition(".")[0] for key in middleware})
        routing.notes += [HEADERS] * ("headers" in own) + [REDIRECT.format(name)] * ("redirectregex" in own)
    listeners, lacking = _listeners(router, settings if routing.proxy else None)
    if "redirectscheme" in kinds and not any(key.startswith("tls") for key in router):  # plain HTTP gets no answer
        listeners = [one for one in listeners if one.endswith(":443")]
    name = router.get("service", "").lower()
    if name in ("api@internal", "dashboard@internal") or ("redirectscheme" in kinds and not listeners + lacking):
        return
    own_services = [one for (kind, _), one in parts.items() if kind == "services" and one[0] is owner]
    service, balancer = part("services", name) if name else own_services[0] if own_services else (owner, {})
    port = re.match("[0-9]{0,5}", balancer.get("loadbalancer.server.port", ""))
    target = (service, int(port[0] or 0)) if service and port else None
    if not (target := target or routing.target(balancer.get("loadbalancer.servers.0.url", "").removesuffix("/"))):
        routing.unknown.append(f"service {name}")
        return
    matched = alternatives(router.get("rule", ""))
    unknown += _unknown(balancer, _SERVICE) + lacking + ["rule"] * (not matched)
    guessed = re.findall(r"(?i)\bHost\(.([\w.-]+)", router.get("rule", "")) or [""]
    for host, path in matched or [(host, "") for host in guessed]:
        routing.add(target, [host], path or "/*", listeners + [":443"] * bool(lacking), unknown)


def _listeners(router: Settings, settings: Settings | None) -> tuple[list[str], list[str]]:
    """Return the addresses on which a router answers, and the entry points that are not known."""

    def of(key: str) -> Settings:
        pattern = rf"entrypoints\.([^.]+)\.{key}"
        return {one[1]: value for name, value in (settings or {}).items() if (one := re.fullmatch(pattern, name))}

    addresses = _USUAL if settings is None else of("address") or {"http": ":80"}
    defaults = [name for name, value in of("asdefault").items() if is_true(value)]
    names = _names(router.get("entrypoints", "")) or defaults or [*addresses]
    serving = [name for name in names if name in addresses and name not in of(r"http\.redirections\..*")]
    return [addresses[name] for name in serving], [f"entrypoints={name}" for name in names if name not in addresses]


def alternatives(rule: str) -> list[tuple[str, str]]:
    """Return the host names and paths of a rule that has only Host, Path and PathPrefix. Otherwise return nothing."""

    def of(node: ast.expr) -> list[tuple[str, str]]:
        match node:
            case ast.BoolOp(ast.Or(), values):
                return [pair for one in values for pair in of(one)]
            case ast.BoolOp(ast.And(), [left, right]):
                pairs = [(one, other) for one in of(left) for other in of(right)]
                if not any((one[0] and other[0]) or (one[1] and other[1]) for one, other in pairs):
                    return [(one[0] or other[0], one[1] or other[1]) for one, other in pairs]
            case ast.Call(ast.Name(name), texts, []) if name.lower() in ("host", "path", "pathprefix"):
                given = [one.value for one in texts if isinstance(one, ast.Constant) and isinstance(one.value, str)]
                if given and all(given) and len(given) == len(texts):
                    end = "*" * (name.lower() == "pathprefix")
                    return [(one, "") if name.lower() == "host" else ("", one + end) for one in given]
        raise ValueError(rule)

    if not re.fullmatch(r'(?:\s|[(),]|&&|\|\||[A-Za-z]++\(|`[^`"\\*]*`|"[^`"\\*]*"){1,300}', rule):
        return []
    try:
        text = rule.replace("`", '"').replace("&&", " and ").replace("||", " or ")
        return of(ast.parse(f"({text})", mode="eval").body)
    except SyntaxError, ValueError:
        return []
