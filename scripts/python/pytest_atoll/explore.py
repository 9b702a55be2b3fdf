"""Reruns single tests for `atoll explore`, and adds the call site to each DynamoDB request.

The command passes a URL in ATOLL_EXPLORE. The plugin posts the collected tests and each result
there, and each response names the tests to run next. TestProgram.swift is the other side.
"""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import time
import types
import urllib.parse
from collections.abc import Callable, Generator
from http.client import HTTPConnection
from typing import Any

import pytest
from _pytest.runner import runtestprotocol

from . import like, program
from .call_sites import CallSites
from .moto_resets import DeferredReset
from .redirect import Redirect
from .suite import OTHER_ENDPOINTS

VARIABLE = "ATOLL_EXPLORE"
FLAG = "--atoll-explore"
MESSAGE_LENGTH_MAX = 500

find_program: Callable[[], str] = program.find


def start_command(emulator: str | None = None) -> int:
    """Runs this pytest command line again under `atoll explore`, and returns its exit status."""
    # Python 3.9 does not have the interpreter's own arguments.
    words = getattr(sys, "orig_argv", [sys.executable, "-m", "pytest", *sys.argv[1:]])
    command = [sys.executable, *(word for word in words[1:] if word != FLAG)]
    options = ["--like", emulator] if emulator else []
    with subprocess.Popen([find_program(), "explore", *options, "--", *command]) as process:
        while True:
            try:
                return process.wait()
            except KeyboardInterrupt:
                # The command got the signal too, and reports what it has found.
                continue


def install(config: pytest.Config, arguments: list[str], kept_urls: list[str]) -> None:
    """Sends DynamoDB requests to the explorer, before conftest.py can create a client."""
    url = urllib.parse.urlsplit(os.environ[VARIABLE])
    endpoint = f"http://{url.netloc}"
    patch = pytest.MonkeyPatch()
    config.add_cleanup(patch.undo)
    # A pytest that a test starts is part of that test.
    patch.setenv(VARIABLE, endpoint)
    for name in OTHER_ENDPOINTS:
        patch.delenv(name, raising=False)
    sites = CallSites(config.rootpath, config.invocation_params.dir)
    Redirect(endpoint, set, kept_urls, sites.attach).install(patch)
    if os.environ.get(like.VARIABLE) == like.MOTO:
        resets = DeferredReset(endpoint, patch)
        Redirect(endpoint, set, kept_urls, resets.before_request).install(patch)
    skip_backoff(patch)
    # Without a path, the explorer starts the whole command for each trial.
    if url.path:
        if config.pluginmanager.hasplugin("xdist"):
            arguments.insert(arguments.index("--") if "--" in arguments else len(arguments), "-n0")
        config.pluginmanager.register(Worker(url, sites), "atoll-explore")


def skip_backoff(patch: pytest.MonkeyPatch) -> None:
    """Makes botocore retry at once. Its random backoff can be zero too, but is up to a second."""
    with contextlib.suppress(ImportError):
        from botocore import endpoint

        clock = types.SimpleNamespace(**{**vars(time), "sleep": lambda seconds: None})
        patch.setattr(endpoint, "time", clock, raising=False)


class Worker:
    """A pytest plugin that replaces the main loop."""

    def __init__(self, url: urllib.parse.SplitResult, sites: CallSites):
        self.connection = HTTPConnection(url.netloc)
        self.path = url.path
        self.sites = sites
        self.result: dict[str, Any] = {}

    def post(self, message: dict[str, Any]) -> list[str]:
        self.connection.request("POST", self.path, json.dumps(message).encode())
        tests: list[str] = json.load(self.connection.getresponse())
        return tests

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool | None:
        if session.testsfailed or session.config.option.collectonly:
            return None
        # Rendering a traceback takes longer than most trials.
        session.config.option.tbstyle = "no"
        self.sites.test_files = {str(item.path) for item in session.items}
        own = [
            item.nodeid for item in session.items if "atoll" in getattr(item, "fixturenames", ())
        ]
        items = {item.nodeid: item for item in session.items if item.nodeid not in own}
        names = self.post({"tests": list(items), "unsupported": own})
        while names:
            missing = [name for name in names if name not in items]
            self.result = {"failure": failure("a new process collected other tests")}
            chosen = [] if missing else [items[name] for name in names]
            variables, directory = dict(os.environ), os.getcwd()
            for item, following in zip(chosen, [*chosen[1:], None]):
                self.result = {}
                self.sites.begin(item)
                # Without a following test, fixtures of every scope are torn down.
                item.ihook.pytest_runtest_protocol(item=item, nextitem=following)
                item._report_sections.clear()
            # A test that a fault has cut short may not have undone its changes.
            os.environ.clear()
            os.environ.update(variables)
            os.chdir(directory)
            names = self.post(self.result)
        self.connection.close()
        return True

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self, item: pytest.Item, nextitem: pytest.Item | None) -> bool:
        """Keeps the trials out of pytest's reports and its list of last failures."""
        runtestprotocol(item, log=False, nextitem=nextitem)
        return True

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_setup(self) -> Generator[None, None, None]:
        self.post({"phase": "setup"})
        yield

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_call(self) -> Generator[None, None, None]:
        self.post({"phase": "call"})
        yield
        self.post({"phase": "teardown"})

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, call: pytest.CallInfo[None]) -> Generator[None, Any, None]:
        report = (yield).get_result()
        if report.skipped:
            self.result["isSkipped"] = True
        # The test has had its say by the teardown, which may trip over what a fault left behind.
        if not report.failed or report.when == "teardown":
            return
        if call.excinfo is None:
            self.result["failure"] = failure(str(report.longrepr))
            return
        error = call.excinfo.value
        files = [pathlib.Path(entry.path) for entry in call.excinfo.traceback]
        is_own = not isinstance(error, (AssertionError, pytest.fail.Exception))
        text = str(error)
        if not text.startswith("assert "):
            text = f"{type(error).__name__}: {text}".removesuffix(": ")
        self.result["failure"] = failure(text, is_own and self.sites.is_in_program(files))


def failure(text: str, is_raised_by_program: bool = False) -> dict[str, Any]:
    line = text.strip().partition("\n")[0][:MESSAGE_LENGTH_MAX]
    message = line.encode(errors="replace").decode()
    return {"message": message, "isRaisedByProgram": is_raised_by_program}
