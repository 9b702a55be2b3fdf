"""Lets botocore's sessions share the parsed data files that a DynamoDB client needs.

Many suites create a session for each test, and moto 4 forces them to. Parsing these files again
then takes longer than the test's requests.
"""

from __future__ import annotations

import os
from typing import Any

import pytest

SHARED_NAMES = ("endpoints", "dynamodb")


def share(patch: pytest.MonkeyPatch) -> None:
    try:
        from botocore.loaders import JSONFileLoader, Loader
    except ImportError:
        return
    # A suite's own models, from AWS_DATA_PATH, may change between tests.
    prefixes = tuple(os.path.join(Loader.BUILTIN_DATA_PATH, name) for name in SHARED_NAMES)
    original = JSONFileLoader.load_file
    parsed: dict[str, Any] = {}

    def load_file(loader: Any, file_path: str) -> Any:
        if not str(file_path).startswith(prefixes):
            return original(loader, file_path)
        if parsed.get(file_path) is None:
            parsed[file_path] = original(loader, file_path)
        return parsed[file_path]

    patch.setattr(JSONFileLoader, "load_file", load_file)
