"""Supports the tests that `atoll explore --emit-test` writes."""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile

import pytest

from . import explore

__tracebackhide__ = True


def assert_no_findings(
    request: pytest.FixtureRequest, test: str, *options: str, rival_test: str | None = None
) -> None:
    """Explores another test, named by its pytest ID, and fails unless the verdict is PASS."""
    if explore.VARIABLE in os.environ:
        pytest.skip("atoll explore is already running")
    with tempfile.TemporaryDirectory(prefix="pytest-atoll-") as folder:
        command = [explore.find_program(), "explore", *options, "--output", folder]
        done = subprocess.run(
            [
                *command,
                "--",
                sys.executable,
                "-m",
                "pytest",
                test,
                *([rival_test] if rival_test else []),
            ],
            cwd=request.config.rootpath,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
    if done.returncode:
        lines = [line for line in done.stdout.splitlines() if folder not in line]
        pytest.fail("\n".join(lines), pytrace=False)
