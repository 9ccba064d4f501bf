"""The keys of a service that describe its program."""

import re
from typing import Any

from freehold.compose.read.service import Service
from freehold.compose.translate.settings import COMMANDS

LOCAL_URL = re.compile(
    r"(?:http://|(?<![\w/.-]))(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1\])(?::([0-9]{1,5}))?(/[^\s'\"`|;&)#\\]*)?"
)


def commands_and_limits(service: Service) -> dict[str, Any]:
    """Return the commands, the limits and `drain_seconds`, as far as the file has them."""
    limits = service.fields.below("deploy").below("resources").below("limits")
    keys: dict[str, Any] = {
        **{key: service.words(key) for key in COMMANDS},
        "memory_mb": limits.mebibytes("memory") or service.fields.mebibytes("mem_limit"),
        "cpus": limits.number("cpus") or service.fields.number("cpus"),
    }
    if service.fields.text("stop_grace_period"):
        keys["drain_seconds"] = max(1, service.fields.seconds("stop_grace_period"))
    if service.holder("entrypoint").values.get("entrypoint") in ("", [], [""]):
        keys["entrypoint"] = ["env"]  # an empty list would keep that of the image
    return {key: value for key, value in keys.items() if value}


def count(service: Service) -> int:
    """Return the number of containers that Compose would start."""
    whole = ("[0-9]{1,6}", "a whole number")
    return int(service.fields.below("deploy").text("replicas", *whole) or service.fields.text("scale", *whole) or 1)


def checked(service: Service) -> tuple[int, str]:
    """Return the port and the path that the health check requests. The port is 0 if it does something else."""
    check = service.fields.below("healthcheck")
    test = " ".join(check.texts("test"))
    test = re.sub(r"\$\{?(\w*PORT)\b\}?", lambda name: service.environment.get(name[1], name[0]), test)
    found = LOCAL_URL.search(re.sub(r"--noproxy[ =]\S+", "", test))
    if check.flag("disable") or not found or not re.search("curl|wget|http://", test) or re.search("[$?]", found[0]):
        return 0, ""
    return int(found[1] or 80), found[2] or "/"
