"""Servers outside the platform, which the variable `external` describes (docs/reference/services.md)."""

import ipaddress
from collections.abc import Mapping
from typing import Annotated, Any, ClassVar, Self
from urllib.parse import quote

import msgspec

from freehold.model import forms
from freehold.model.section import Section, keys

HOST_PATTERN = r"[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?"


def _network(text: object) -> ipaddress.IPv4Network:
    return ipaddress.IPv4Network(str(text), strict=False)


def _is_address(host: str) -> bool:
    try:
        return bool(_network(host))
    except ValueError:
        return False


Line = Annotated[str, forms.text(r"[^\r\n\0]+", "one line of text")]
Host = Annotated[str, forms.text(HOST_PATTERN, "a name or an IPv4 address, without a port")]
Port = Annotated[int, forms.number(1, 65535, "a number from 1 to 65535")]
_NETWORKS = forms.list_of(
    forms.Form(lambda text: str(_network(text)), ""), "a list of IPv4 networks such as [10.0.3.0/24]"
)
_PEM = forms.text(r"(?s).*-----BEGIN CERTIFICATE-----.+", "the text of a certificate in PEM")


class Server(Section, frozen=True, kw_only=True):
    """An entry of `external`. A kind of need that can use one adds its own keys in a subclass."""

    # Keys that are only of use together.
    pairs: ClassVar[tuple[tuple[str, str], ...]] = ()

    networks: Annotated[tuple[str, ...], _NETWORKS] = ()
    """IPv4 networks that contain the server. Set it if its name resolves to a private address."""
    ca: Annotated[str, _PEM] = ""
    """Certificates in PEM that the service must trust for this server."""

    def address(self) -> tuple[list[str], int]:
        """Return the hosts and the port that services connect to."""
        raise NotImplementedError

    def variables(self, need: Any, *, one_off: bool) -> dict[str, str]:  # noqa: ANN401  (each server has its own kind)
        """Return the environment variables of a replica, or of a one-off command such as `pre_deploy`."""
        raise NotImplementedError

    def way(self) -> dict[str, Any]:
        """Return the `port` and `networks` to open in the firewall. With `internet`, also all public addresses."""
        hosts, port = self.address()
        found = map(_network, [*self.networks, *filter(_is_address, hosts)])
        return {
            "port": port,
            "networks": list(map(str, ipaddress.collapse_addresses(found))),
            "internet": not self.networks and not all(map(_is_address, hosts)),
        }

    @classmethod
    def read(cls, entry: Mapping[str, Any], name: str, kind: str) -> tuple[Self, list[str]]:
        """Return a server, and a message for each wrong key. No message shows a value, which may be a secret."""
        place, known, problems = f"external.{name}", keys(cls), []
        values: dict[str, Any] = {key: "" for key, one in known.items() if one.default is msgspec.NODEFAULT}
        # A value from a file or a vault often ends with a line break.
        given = {
            key: value if isinstance(value, Mapping | list | bool | None) else str(value).strip("\r\n")
            for key, value in entry.items()
        }
        # An empty text instead of `networks` is refused, or it would open the port to all public addresses.
        present = {key for key, value in given.items() if value is not None and (value != "" or key == "networks")}
        required = [*values, *(key for pair in cls.pairs if present.intersection(pair) for key in pair)]
        for key, value in given.items():
            if key not in known:
                problems.append(f"`{place}` can have {', '.join(known)} for `needs.{kind}` (it has {key})")
            elif key in present and isinstance(form := known[key].form, forms.Form):
                try:
                    values[key] = form.read(value)
                except TypeError, ValueError:
                    problems.append(f"`{place}.{key}` must be {form.right}")
        if missing := [key for key in dict.fromkeys(required) if key not in present]:
            problems.append(f"`{place}` lacks {', '.join(missing)}")
        return cls(**values), problems


def login(user: str, password: str) -> str:
    """Return the part of a URL before its host."""
    return f"{quote(user, safe='')}:{quote(password, safe='')}@" if user else ""
