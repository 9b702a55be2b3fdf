"""Connects pytest to `atoll explore`, which passes its URL in ATOLL_EXPLORE."""

from __future__ import annotations

import os
import subprocess
import sys
import urllib.parse
from collections.abc import Callable
from typing import Any

import pytest

from . import like, program, sdk_models, thread_pools
from .call_sites import CallSites
from .client_hooks import ClientHooks
from .redirect import Redirect
from .sdk_hooks import aws_hosts, moto_settings
from .sdk_hooks.moto_resets import DeferredReset
from .suite import OTHER_ENDPOINTS
from .worker import Worker

VARIABLE = "ATOLL_EXPLORE"
FLAG = "--atoll-explore"

find_program: Callable[[], str] = program.find


class LikeMoto(DeferredReset):
    """A pytest plugin that passes moto's resets and settings on to the explorer."""

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self) -> None:
        """The explorer has deleted the tables of the previous run."""
        self.forget_tables()

    def before_request(self, request: Any, target: str) -> None:
        moto_settings.add_headers(request)
        super().before_request(request, target)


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
    if os.environ.get(aws_hosts.FALLBACK) == endpoint:
        patch.delenv(aws_hosts.FALLBACK)
    aws_hosts.redirect(patch.setattr, lambda: endpoint)
    hooks = ClientHooks(CallSites(config.rootpath, config.invocation_params.dir), patch)
    Redirect(endpoint, set, kept_urls, hooks.attach).install(patch)
    if os.environ.get(like.VARIABLE) == like.MOTO:
        resets = LikeMoto(endpoint, patch.setattr)
        Redirect(endpoint, set, kept_urls, resets.before_request).install(patch)
        if url.path:
            config.pluginmanager.register(resets, "atoll-resets")
    hooks.hook_botocore(endpoint)
    sdk_models.share(patch)
    thread_pools.install(patch)
    # Without a path, the explorer starts the whole command for each trial.
    if url.path:
        if config.pluginmanager.hasplugin("xdist"):
            arguments.insert(arguments.index("--") if "--" in arguments else len(arguments), "-n0")
        config.pluginmanager.register(Worker(url, hooks), "atoll-explore")
