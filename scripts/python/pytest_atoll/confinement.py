"""Keeps the tests that use the cluster away from AWS."""

from __future__ import annotations

import os
import pathlib
import shutil
import tempfile
from collections.abc import Iterator

import pytest

from . import credentials
from .program import AtollError
from .sdk_hooks import aws_hosts

NO_CLUSTER = (
    "a fixture called AWS before the cluster had started. Make it request the fixture atoll, "
    "or pass --atoll-keep-credentials to use AWS."
)


class Confinement:
    """A pytest plugin that replaces the credentials and redirects botocore, until `leave`."""

    def __init__(self) -> None:
        # The cluster's endpoint, while it runs.
        self.endpoint: str | None = None
        self.directory: pathlib.Path | None = None
        self.depth = 0
        self.patch = pytest.MonkeyPatch()
        # The previous and the new value of each variable.
        self.changes: dict[str, tuple[str | None, str | None]] = {}

    def enter(self) -> None:
        """Calls nest."""
        if self.depth == 0:
            self.directory = self.directory or pathlib.Path(
                tempfile.mkdtemp(prefix="pytest-atoll-")
            )
            for name, value in credentials.dummy_variables(self.directory).items():
                self.changes[name] = (os.environ.get(name), value)
                set_variable(name, value)
            aws_hosts.redirect(self.patch.setattr, self.require_endpoint)
        self.depth += 1

    def leave(self, to_depth: int | None = None) -> None:
        """Undoes the last `enter`, or all since the depth was `to_depth`."""
        self.depth = max(self.depth - 1, 0) if to_depth is None else to_depth
        if self.depth > 0:
            return
        self.patch.undo()
        # A fixture of a wider scope may have set its own value, which later tests rely on.
        for name, (previous, value) in self.changes.items():
            if os.environ.get(name) == value:
                set_variable(name, previous)
        self.changes.clear()

    def close(self) -> None:
        self.leave(to_depth=0)
        if self.directory:
            shutil.rmtree(self.directory, ignore_errors=True)

    def require_endpoint(self) -> str:
        if self.endpoint is None:
            raise AtollError(NO_CLUSTER)
        return self.endpoint

    @pytest.hookimpl(hookwrapper=True)
    def pytest_fixture_setup(self, request: pytest.FixtureRequest) -> Iterator[None]:
        """A fixture that has created a table in the cluster must not delete one on AWS.

        Its teardown can follow a test that does not use the cluster. Finalizers run in reverse.
        """
        is_confined = self.depth > 0
        if is_confined:
            request.addfinalizer(self.leave)
        yield
        if is_confined:
            request.addfinalizer(self.enter)


def set_variable(name: str, value: str | None) -> None:
    if value is None:
        os.environ.pop(name, None)
    else:
        os.environ[name] = value
