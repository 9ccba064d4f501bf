"""The key `waf` of a service: its web application firewall (docs/deploy/protection.md#waf)."""

import re
from collections.abc import Iterator, Mapping
from typing import Annotated, Any

from freehold.model import forms
from freehold.model.section import Place, Section, parse

_MODES = ("off", "report", "block")
_MODE = forms.one_of(*_MODES)
_RULE = "[0-9]{6}"
_FIELD = r"[A-Za-z0-9_*\[\]-]+(\.[A-Za-z0-9_*\[\]-]+)*"
# These count the findings of the others. Without them, nothing would be blocked.
_FRAME_RULES = ("901", "949")
_PARTS = {"header": "REQUEST_HEADERS", "cookie": "REQUEST_COOKIES"}


def _mode(value: object) -> object:
    """Return a mode. YAML reads `off` as false."""
    return "off" if value is False else _MODE.read(value)


class Waf(Section, frozen=True):
    """A web application firewall for the routes of a service."""

    mode: Annotated[object, _MODE.but(read=_mode, is_required=True, schema={"enum": [*_MODES, False]})] = "off"
    """`off`, `report` or `block`. `waf: block` is short for `waf: {mode: block}`."""
    openapi: Annotated[str, forms.STRIPPED.or_empty()] = ""
    """The service's OpenAPI document, as a full path or relative to the inventory's folder."""
    ignore: Annotated[tuple[Any, ...], forms.some(forms.STRIPPED, "").or_empty(())] = ()
    """Fields that are not inspected, and numbers of rules that do not apply."""

    def check(self, place: Place) -> Iterator[str]:
        """Yield a message for each item of `ignore` that is neither a field nor a rule that can be left out."""
        for one in self.ignore:
            if not re.fullmatch(_FIELD, one) or (re.fullmatch(_RULE, one) and one.startswith(_FRAME_RULES)):
                yield f"{place.at('ignore')} must have fields such as json.text or rules such as 942100 (it has {one})"

    def for_roles(self, service: str) -> dict[str, Any]:
        """Return it as the templates of HAProxy and ModSecurity print it."""
        rules = [one for one in self.ignore if re.fullmatch(_RULE, one)]
        targets = [_target(one) for one in self.ignore if one not in rules]
        return {"service": service, "mode": self.mode, "openapi": self.openapi, "rules": rules, "targets": targets}


def read_waf(given: object, place: Place) -> Waf | None:
    """Return the WAF of a service. A single word is its mode."""
    return parse(Waf, given if isinstance(given, Mapping) else {"mode": given or "off"}, place)


def _target(field: str) -> str:
    """Return ModSecurity's variable for a field as `freehold waf report` names it."""
    place, _, name = field.partition(".")
    collection, name = (_PARTS[place.lower()], name) if name and place.lower() in _PARTS else ("ARGS", field)
    # ModSecurity's parser ends such an expression at some signs, and nginx reads backslashes.
    pattern = "".join({"*": "[^.]*", ".": "[.]", "[": "[[]", "]": "[]]"}.get(sign, sign) for sign in name)
    return f"{collection}:/^{pattern}$/"
