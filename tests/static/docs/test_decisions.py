"""The decisions of the platform and of the order service share one sequence of numbers."""

from collections import Counter
from pathlib import Path

from freehold.dev.testing import tracked


def test_each_number_is_used_once() -> None:
    numbers = Counter(Path(name).name[:4] for name in tracked("*docs/decisions/0*.md"))
    assert {"0011", "0017"} <= set(numbers)
    assert [number for number, count in numbers.items() if count > 1] == []
