"""The readers of a proxy's settings, for any text."""

from hypothesis import given, settings
from hypothesis import strategies as st

from freehold.compose.translate.edge import directives, traefik
from freehold.compose.translate.edge.directives import Directive

QUICK = settings(derandomize=True, max_examples=100, deadline=None, database=None)
HOSTS, PATHS = ("a.org", "b.org"), ("/a", "/b")
# A rule, and the requests that it accepts.
type Meaning = tuple[str, frozenset[tuple[str, str]]]
REQUESTS = frozenset((host, path + end) for host in (*HOSTS, "c.org") for path in (*PATHS, "/c") for end in ("", "/x"))
MATCHERS: list[Meaning] = [
    *((f"Host(`{host}`)", frozenset(one for one in REQUESTS if one[0] == host)) for host in HOSTS),
    *((f"Path(`{path}`)", frozenset(one for one in REQUESTS if one[1] == path)) for path in PATHS),
    *((f'pathprefix( "{path}" )', frozenset(one for one in REQUESTS if one[1].startswith(path))) for path in PATHS),
    ("!Path(`/a`)", frozenset(one for one in REQUESTS if one[1] != "/a")),
    ("ClientIP(`10.0.0.1`)", frozenset()),
]


def joined(left: Meaning, right: Meaning, is_or: bool) -> Meaning:
    """Return both rules, joined by || or &&."""
    if is_or:
        return f"({left[0]} ||\n{right[0]})", left[1] | right[1]
    return f"({left[0]}&&{right[0]})", left[1] & right[1]


@QUICK
@given(st.recursive(st.sampled_from(MATCHERS), lambda one: st.builds(joined, one, one, st.booleans()), max_leaves=5))
def test_a_rule_of_traefik_is_followed_exactly_or_not_at_all(rule: Meaning) -> None:
    found = traefik.alternatives(rule[0])
    accepted = {
        (host, path)
        for host, path in REQUESTS
        for name, start in found
        if name in ("", host) and (start in ("", path) or (start.endswith("*") and path.startswith(start[:-1])))
    }
    assert accepted == rule[1] if found else any(sign in rule[0] for sign in ("&&", "!", "ClientIP"))


@QUICK
@given(st.lists(st.sampled_from(["Host(", "Path(", "`a`", '"', "`", ")", "(", "&&", "||", ",", " ", "\0", "\\", "\n"])))
def test_no_rule_raises(pieces: list[str]) -> None:
    assert all(host or path for host, path in traefik.alternatives("".join(pieces)))


WORDS = st.lists(st.text("a/$;{}# '", max_size=4), min_size=1, max_size=3)
TREES = st.recursive(st.builds(Directive, WORDS), lambda one: st.builds(Directive, WORDS, st.lists(one)), max_leaves=6)


@QUICK
@given(st.lists(TREES, max_size=3), st.sampled_from(["\n", "\r\n", " # a { ' ; \"\n"]), st.booleans())
def test_quotes_and_comments_hide_no_directive(trees: list[Directive], end: str, is_nginx: bool) -> None:
    def written(one: Directive) -> str:
        inner = f" {{{end}{''.join(map(written, one.inner))}}}" if one.inner else ";" * is_nginx
        return " ".join(f'"{word}"' for word in one.words) + inner + end

    assert directives.split("".join(map(written, trees)), directives.NGINX if is_nginx else directives.CADDY) == trees
