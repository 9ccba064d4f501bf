"""`make bench` with the WAF, the cache, the name server and BGP on."""

import json

import pytest

from freehold.dev.checks import BUILD
from tests.load.bench import LOW_RATE
from tests.support.commands import freehold
from tests.support.needs import converge, variables_file
from tests.support.site import Site
from tests.system.edge.test_cost import PARTS

pytestmark = pytest.mark.slow("five minutes", "edge")

LONG_SECONDS = 1800


def is_limit(name: str) -> bool:
    return name.endswith(("_per_source", "_ban_after"))


@pytest.fixture
def usual_limits(site: Site, variables: dict[str, object]) -> None:
    """Replace the low limits by the defaults. The tests that need them have run."""
    others = {name: value for name, value in variables.items() if not is_limit(name)}
    variables_file(site).write_text(json.dumps(others), "utf-8")
    converge()


@pytest.mark.usefixtures("usual_limits")
def test_no_request_of_the_benchmark_fails_or_needs_the_rule_engine(mixed_rate: float) -> None:
    """One inspection costs about as much as a whole request, so even those of the orders alone would show."""
    # The requests that measure `mixed_rate` cost about a quarter less than those of the benchmark.
    rate = min(LOW_RATE, round(0.7 * mixed_rate))
    print(freehold("bench", "--quick", f"--rate={rate}", seconds=LONG_SECONDS))
    result = json.loads((BUILD / "bench.json").read_text("utf-8"))
    (found,) = (level["platform"] for level in result["levels"])
    assert (found["failed"], result["faults"]) == (0, [])
    assert set(PARTS) <= set(found["cpu_ms_by_part"])
    # Each change of a price is inspected.
    inspected = found["prices"]["changes"] / found["requests"]
    assert found["cpu_ms_by_part"]["waf"] < found["cpu_ms"] * (1 / 50 + 2 * inspected)
