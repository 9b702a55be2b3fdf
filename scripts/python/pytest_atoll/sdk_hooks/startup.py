"""Prepares a Python process that Atoll has started, without importing botocore or moto for it."""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Callable
from typing import Any

from . import default_region


def install() -> None:
    if "ATOLL_CONFINED" in os.environ and (cluster := os.environ.get("AWS_ENDPOINT_URL_DYNAMODB")):
        keep_off_aws(cluster)
    if endpoint := os.environ.get("ATOLL_HOOKS_ENDPOINT"):
        follow_moto(endpoint)


def keep_off_aws(cluster: str) -> None:
    def hook_botocore() -> None:
        # A background process may outlive the cluster's folder.
        with contextlib.suppress(ImportError):
            from . import aws_hosts

            aws_hosts.redirect(setattr, lambda: cluster)

    def leave_other_services_to_moto() -> None:
        """moto mocks only requests for AWS's hosts. The other hook stops those that it lets by."""
        if os.environ.get("AWS_ENDPOINT_URL") == cluster:
            del os.environ["AWS_ENDPOINT_URL"]

    after_import("botocore.endpoint", hook_botocore)
    after_import("moto", leave_other_services_to_moto)


def follow_moto(endpoint: str) -> None:
    # `atoll exec` reports a failed command that never got here.
    with contextlib.suppress(OSError):
        os.mkdir(os.path.join(os.path.dirname(__file__), "loaded"))
    default_region.install()
    gateway = os.environ.get("ATOLL_HOOKS_GATEWAY", endpoint)
    is_explored = "ATOLL_EXPLORE" in os.environ

    def hook_botocore() -> None:
        # A background process may outlive the cluster's folder.
        with contextlib.suppress(ImportError):
            from .any_runner import AnyRunner

            AnyRunner(endpoint, gateway, is_explored).install()

    # The plugin patches this module too, and must redirect a request before the hooks see it.
    after_import("botocore.endpoint", hook_botocore)
    after_import("botocore.session", default_region.RegionlessClients.install)


def after_import(name: str, action: Callable[[], None]) -> None:
    if name in sys.modules:
        action()
    else:
        sys.meta_path.insert(0, AfterImport(name, action))


class AfterImport:
    """An import finder that calls a function once a module has been executed."""

    def __init__(self, name: str, action: Callable[[], None]):
        self.name = name
        self.action = action
        self.is_searching = False

    def find_spec(self, name: str, path: Any, target: Any = None) -> Any:
        if name != self.name or self.is_searching:
            return None
        from importlib.util import find_spec

        self.is_searching = True
        try:
            spec: Any = find_spec(name)
        finally:
            self.is_searching = False
        if execute := spec and getattr(spec.loader, "exec_module", None):

            def exec_module(module: Any) -> None:
                execute(module)
                # The modules of a zip file share their loader.
                if module.__name__ == name:
                    self.action()

            spec.loader.exec_module = exec_module
        return spec
