"""Links and anchors work in the installed package, which has only two top pages and docs/."""

import re

import pytest

from manual.test_pages import DOCS, PAGES, README
from manual.test_pages_commands import BLOCK

CHANGELOG = README.with_name("CHANGELOG.md")


def links(text):
    """The relative link targets of a page, outside code."""
    prose = re.sub(r"`[^`]*`", "", BLOCK.sub("", text))
    return [link for link in re.findall(r"\]\(([^)\s]+)\)", prose) if "://" not in link]


def anchors(page):
    """The anchors that GitHub derives from a page's headings."""
    headings = re.findall(r"^#+ (.+)", BLOCK.sub("", page.read_text()), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def problem(page, link):
    path, _, anchor = link.partition("#")
    target = (page.parent / path if path else page).resolve()
    if not target.exists():
        return "no such file"
    # The README says that this link needs a clone.
    if (page, link) == (README, "Sources/README.md"):
        return None
    if target not in (README.resolve(), CHANGELOG.resolve()) and not target.is_relative_to(
        DOCS.resolve()
    ):
        return "not in the package"
    if anchor and anchor not in anchors(target):
        return "no such heading"
    return None


def test_every_link_works():
    broken = [
        f"{page.relative_to(README.parent)}: {link}: {reason}"
        for page in [*PAGES, CHANGELOG]
        for link in links(page.read_text())
        if (reason := problem(page, link))
    ]
    assert not broken, "\n".join(broken)


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("[a](docs/absent.md)", "no such file"),
        ("[`a`](Package.swift)", "not in the package"),
        ("[a](docs/README.md#absent)", "no such heading"),
        ("[a](#absent)", "no such heading"),
    ],
)
def test_a_broken_link_is_found(text, reason):
    assert [problem(README, link) for link in links(text)] == [reason]


def test_the_index_has_every_page():
    index = DOCS / "README.md"
    listed = {DOCS / link.partition("#")[0] for link in links(index.read_text())}
    assert listed == set(PAGES) - {README, index}


def test_user_pages_need_no_sources():
    """The wheel has no Sources or Tests. The compatibility page also addresses contributors."""
    pages = [page for page in PAGES if "internals" not in page.parts]
    # The README says that its link to the map of the sources needs a clone.
    pattern = r"\b(Sources|Tests)/(?!README\.md\) in your clone)"
    pointing = {page.stem for page in pages if re.search(pattern, page.read_text())}
    assert pointing <= {"compatibility"}
