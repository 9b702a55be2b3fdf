"""`pytest --atoll`: one cluster for a whole test suite, from before its first import."""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import urllib.request
from collections.abc import Callable

import pytest

from . import environment, like, project, sdk_models
from .atoll import Atoll
from .attached import AttachedAtoll
from .cleanup import Cleanup
from .hints import Hints
from .notices import Notices
from .redirect import Redirect
from .sdk_hooks import aws_hosts, moto_settings
from .sdk_hooks.call import Call
from .summary import Summary
from .tables import DIRECT
from .tolerated import Tolerated
from .traffic import Traffic

# The cluster's other services, such as Lambda and CloudWatch, stay with moto or LocalStack.
OTHER_ENDPOINTS = {
    f"AWS_ENDPOINT_URL_{name}" for name in environment.SERVICES if not name.startswith("DYNAMODB")
}
# In the default port layout, the global endpoint is this far above the shared endpoint.
GLOBAL_ENDPOINT_DISTANCE = 50


class Suite:
    """A pytest plugin that points this process and its children at the cluster."""

    def __init__(self, cluster: Atoll, notices: Notices, options: argparse.Namespace):
        self.cluster = cluster
        self.notices = notices
        self.options = options
        self.patch = pytest.MonkeyPatch()
        self.emulator = like.name(options)
        self.port = like.port(options)
        self.is_attached = isinstance(cluster, AttachedAtoll)
        self.is_shared = self.is_attached and "PYTEST_XDIST_WORKER" in os.environ
        # A worker cannot tell its own tables from those that other workers still use.
        self.keeps_tables = options.atoll_keep_tables or self.is_shared
        self.cleanup = Cleanup(cluster, self.patch, notices.warnings, self.emulator == like.MOTO)
        self.traffic = Traffic()
        kept_urls = options.atoll_keep_endpoint or []
        self.redirect = Redirect(cluster.endpoint, self.ports, kept_urls, self.before_request)
        # The moto accounts that the running test has used.
        self.accounts: set[str] = set()
        self.has_run_tests = False
        self.initial_requests = self.foreign_requests()

    def install(self, config: pytest.Config) -> None:
        config.add_cleanup(self.patch.undo)
        if self.is_attached:
            self.remove_other_endpoints()
        else:
            project.leave_development_cluster(self.patch, self.cluster.endpoint)
            self.prepare_children()
        self.patch.setenv("ATOLL_DIR", str(self.cluster.directory))
        # An isolated suite has the default region in its profile, where it overrides nothing.
        variables: Callable[..., dict[str, str]] = environment.variables
        for name, value in variables(self.cluster.endpoint, self.cluster.regions[0]).items():
            if name not in OTHER_ENDPOINTS:
                self.patch.setenv(name, value)
        self.redirect.install(self.patch)
        sdk_models.share(self.patch)
        config.pluginmanager.register(self, "atoll-suite")
        if not self.keeps_tables:
            config.pluginmanager.register(self.cleanup, "atoll-cleanup")
        self.install_summary(config.pluginmanager)

    def remove_other_endpoints(self) -> None:
        """Leaves other services to their mocks, although `atoll exec` has redirected them."""
        for name in {*OTHER_ENDPOINTS, aws_hosts.FALLBACK}:
            if os.environ.get(name) == os.environ.get("AWS_ENDPOINT_URL_DYNAMODB"):
                self.patch.delenv(name, raising=False)

    def prepare_children(self) -> None:
        """Sets the variables for xdist workers and for launchers of DynamoDB Local."""
        self.patch.delenv(like.EXEC_VARIABLE, raising=False)
        if self.port:
            self.patch.setenv(like.SHARED_VARIABLE, "1")
        if self.emulator == like.DYNAMODB_LOCAL:
            folder = self.cluster.directory / "stand-in"
            folder.mkdir()
            run: Callable[..., str] = self.cluster.run
            served = ["--port", str(self.port)] if self.port else []
            run("stand-in", str(folder), "--endpoint", self.cluster.endpoint, *served)
            self.patch.setenv("PATH", os.pathsep.join([str(folder), *os.get_exec_path()]))

    def install_summary(self, plugins: pytest.PytestPluginManager) -> None:
        summary = Summary()
        self.traffic.install(self.patch)
        plugins.register(summary, "atoll-summary")
        plugins.register(self.traffic, "atoll-traffic")
        hints = Hints(summary, self.traffic, self.options, self.cleanup.deleted, self.is_shared)
        plugins.register(hints, "atoll-hints")
        if self.emulator:
            port = self.cluster.state["gatewayPort"]
            tolerated = Tolerated(port, summary, self.traffic, self.is_shared)
            plugins.register(tolerated, "atoll-tolerated")

    def ports(self) -> set[int]:
        state = self.cluster.state
        listeners = [*state["regions"], *state["nodes"], *state.get("dax", [])]
        ports = {listener["port"] for listener in listeners}
        return {*ports, state["gatewayPort"] + GLOBAL_ENDPOINT_DISTANCE}

    def before_request(self, request: object, target: str) -> None:
        call = Call.of(request, target)
        self.traffic.record(call)
        if self.emulator == like.MOTO:
            self.accounts.add(moto_settings.add_headers(request))
        if call.operation == "UpdateTable":
            self.cleanup.may_have_replicas = True
        elif Call.creates_table(target):
            if self.emulator == like.MOTO:
                self.cleanup.leave_to_moto(call)
            elif not self.keeps_tables:
                self.cleanup.before_create(call)

    def pytest_runtest_logfinish(self) -> None:
        if len(self.accounts) > 1:
            self.notices.warnings.append(moto_settings.SHARED_ACCOUNTS)
        self.accounts.clear()

    def pytest_report_header(self) -> str:
        suffix = f", like {self.emulator}" if self.emulator else ""
        return f"atoll: {', '.join(self.cluster.ports)} at {self.cluster.endpoint}{suffix}"

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_call(self) -> None:
        self.has_run_tests = True

    def pytest_sessionfinish(self) -> None:
        if self.has_run_tests:
            with contextlib.suppress(OSError):
                self.notices.usage.append(self.was_used())

    def was_used(self) -> bool:
        """Whether the cluster has received a request that the plugin itself did not send."""
        return self.redirect.request_count > 0 or self.foreign_requests() != self.initial_requests

    def foreign_requests(self) -> int:
        request = urllib.request.Request(
            f"{self.cluster.endpoint}/_atoll/status", headers={"x-atoll-control": "1"}
        )
        with DIRECT.open(request, timeout=10) as response:
            routed = sum(region["requests"] for region in json.load(response)["regions"])
        return int(routed - self.cluster.tables.sent)
