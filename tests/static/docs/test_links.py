"""Every link and every path of a page that a text names leads somewhere."""

import re
from pathlib import Path

import pytest

from freehold.dev.testing import tracked
from tests import ROOT

PAGES = [ROOT / name for name in tracked("*.md")]
CODE_BLOCK = re.compile(r"^```.*?^```", re.DOTALL | re.MULTILINE)
LINK = re.compile(r"\]\(([^)\s]+)\)")
# In code: messages and comments send people to pages.
NAMED = re.compile(r"\b(?:app/)?docs/[\w/-]+\.md\b")
# Files as users copied them, which name the pages of that time.


def anchors(page: Path) -> set[str]:
    """Return the anchors that a reader's browser finds on a page: one a heading."""
    found: set[str] = set()
    for heading in re.findall(r"^#{1,6} (.*)$", CODE_BLOCK.sub("", page.read_text(encoding="utf-8")), re.MULTILINE):
        words = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading).strip().lower()
        anchor = re.sub(r"[^\w\- ]", "", words).replace(" ", "-")
        copies = sum(1 for other in found if re.fullmatch(rf"{re.escape(anchor)}(-\d+)?", other))
        found.add(f"{anchor}-{copies}" if copies else anchor)
    return found


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_links_lead_somewhere(page: Path) -> None:
    broken = []
    for link in LINK.findall(CODE_BLOCK.sub("", page.read_text(encoding="utf-8"))):
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if re.match(r"[a-z]+:", link):
            continue
        if not target.exists() or (anchor and target.suffix == ".md" and anchor not in anchors(target)):
            broken.append(link)
    assert broken == []


def test_pages_that_are_named_exist() -> None:
    missing = {}
    for name in tracked():
        file = ROOT / name
        if file.suffix in (".md", ".png", ".svg") or file.is_symlink():
            continue
        gone = [page for page in NAMED.findall(file.read_text(encoding="utf-8")) if not (ROOT / page).exists()]
        if gone:
            missing[name] = gone
    assert missing == {}
