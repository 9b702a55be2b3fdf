"""Gives tests the project's `atoll.yaml`, and keeps them away from its development cluster."""

from __future__ import annotations

import os

import pytest

FILE_NAME = "atoll.yaml"


def find_file(config: pytest.Config) -> str | None:
    """Returns the nearest file from the current folder up to pytest's rootdir, or the rootdir's."""
    start, root = config.invocation_params.dir, config.rootpath
    folders = [folder for folder in (start, *start.parents) if folder.is_relative_to(root)]
    # Without a configuration file, the rootdir can lie below the current folder.
    for folder in folders or [root, start]:
        if (folder / FILE_NAME).is_file():
            return str(folder / FILE_NAME)
    return None


def leave_development_cluster(patch: pytest.MonkeyPatch, own_endpoint: str) -> None:
    """Removes the endpoints that `atoll env` has set, which would pass for the user's emulators."""
    inherited = os.environ.get("AWS_ENDPOINT_URL_DYNAMODB")
    if "ATOLL_CONFINED" not in os.environ or inherited == own_endpoint:
        return
    for name, value in list(os.environ.items()):
        if name.startswith("AWS_ENDPOINT_URL") and value == inherited:
            patch.delenv(name)
