"""Prints what AWS would have rejected, and the known differences that may explain failures."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import Any

import pytest

GROUPS_MAX = 20
TESTS_MAX = 3
TEXT_LENGTH_MAX = 400


class Summary:
    """A pytest plugin that groups tests by reason, also across xdist workers."""

    def __init__(self) -> None:
        self.request_counts: Counter[str] = Counter()
        # The IDs of the tests for each reason, and for each hint.
        self.tolerated: dict[str, set[str]] = {}
        self.hints: dict[str, set[str]] = {}
        self.has_workers = False

    def add_tolerated(self, text: str, test: str | None, count: int) -> None:
        self.request_counts[text] += count
        self.tolerated.setdefault(text, set()).update([test] if test else [])

    def add_hint(self, text: str, test: str) -> None:
        self.hints.setdefault(text, set()).add(test)

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodeready(self) -> None:
        self.has_workers = True

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if hasattr(session.config, "workeroutput"):
            output = (dict(self.request_counts), self.tolerated, self.hints)
            session.config.workeroutput["atoll-summary"] = output

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: Any) -> None:
        output = getattr(node, "workeroutput", {}).pop("atoll-summary", ({}, {}, {}))
        counts, tolerated, hints = output
        self.request_counts.update(counts)
        for own, received in ((self.tolerated, tolerated), (self.hints, hints)):
            for text, tests in received.items():
                own.setdefault(text, set()).update(tests)

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        counted = {
            f"{count} x {text}": self.tolerated[text]
            for text, count in self.request_counts.most_common()
        }
        for title, groups in (
            ("requests that AWS would have rejected", counted),
            ("known differences that may explain failures", self.hints),
        ):
            if groups:
                terminalreporter.section(f"atoll: {title}", yellow=True)
                for line in lines(groups, terminalreporter.verbosity >= 2):
                    terminalreporter.write_line(printable(line))


def lines(groups: dict[str, set[str]], is_complete: bool) -> Iterator[str]:
    texts = list(groups)[: None if is_complete else GROUPS_MAX]
    for text in texts:
        yield text
        tests = sorted(groups[text])[: None if is_complete else TESTS_MAX]
        yield from (f"    {test}" for test in tests)
        if rest := len(groups[text]) - len(tests):
            yield f"    and {rest} more (-vv lists all tests)"
    if rest := len(groups) - len(texts):
        yield f"and {rest} more (-vv lists all reasons)"


def printable(line: str) -> str:
    """Shortens a line and escapes control characters, because a reason quotes the request."""
    text = "".join(c if c.isprintable() else repr(c)[1:-1] for c in line[:TEXT_LENGTH_MAX])
    return f"{text}..." if len(line) > TEXT_LENGTH_MAX else text
