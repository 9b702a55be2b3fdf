"""Warnings for the end of pytest's report.

They are not Python warnings, which would fail a suite that runs with `-W error`.
"""

from __future__ import annotations

from typing import Any

import pytest

NO_REQUESTS = (
    "the tests sent no request to the cluster.\n"
    "  Some SDKs (JavaScript v2, Java v1, Java v2 before 2.28) ignore AWS_ENDPOINT_URL_DYNAMODB\n"
    "  and call real AWS. Pass that variable's value to the client as its endpoint."
)
OWN_CLUSTER = (
    "the tests did not use the cluster of atoll exec.\n"
    "  A topology, --atoll-no-immediate or --atoll-ttl-sweep makes pytest start its own."
)


class Notices:
    """A pytest plugin that collects warnings, also from xdist workers, and prints each once."""

    def __init__(self) -> None:
        self.warnings: list[str] = []
        # For each process that ran tests under --atoll, whether its cluster received a request.
        self.usage: list[bool] = []

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if hasattr(session.config, "workeroutput"):
            session.config.workeroutput["atoll"] = (self.warnings, self.usage)

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: Any) -> None:
        warnings, usage = getattr(node, "workeroutput", {}).get("atoll", ([], []))
        self.warnings += warnings
        self.usage += usage

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        if self.usage and not any(self.usage):
            self.warnings.append(NO_REQUESTS)
        for text in dict.fromkeys(self.warnings):
            terminalreporter.write_line(f"atoll: warning: {text}", yellow=True)
