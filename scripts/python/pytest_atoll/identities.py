"""Identifies the callers in a race, and the generated values that each of them knows."""

from __future__ import annotations

import collections
import contextlib
import itertools
import re
import sys
import threading
import uuid
from typing import Any

VALUES_MAX = 400
IDS_MAX = 24
POSSIBLE_ID = re.compile(r"[\w-]{6,64}", re.ASCII)
TEXT_LENGTH_MAX = 2_000
LIBRARIES = ("boto", "aioboto", "builtins", "logging", "unittest", "threading", "asyncio")


def current_client() -> list[int]:
    """Returns numbers for this thread and task, which grow with the time of their start."""
    client = [threading.get_native_id()]
    with contextlib.suppress(KeyError, RuntimeError):
        if task := sys.modules["asyncio"].current_task():
            number = task.get_name().removeprefix("Task-")
            client.append(int(number) if number.isdecimal() else id(task))
    return client


def possible_ids(value: Any) -> list[str]:
    """Returns the longer words with a digit in a value, without running the user's code."""
    found: dict[str, None] = {}
    queue = collections.deque([value])
    for _ in range(VALUES_MAX):
        if not queue:
            break
        value = queue.popleft()
        if type(value) in (str, uuid.UUID) or (type(value) is int and value.bit_length() < 200):
            words = POSSIBLE_ID.findall(str(value)[:TEXT_LENGTH_MAX])
            found.update((word, None) for word in words if any(map(str.isdigit, word)))
        elif type(value) in (list, tuple):
            queue.extend(value[:VALUES_MAX])
        elif type(value) is dict:
            queue.extend(itertools.islice(value.values(), VALUES_MAX))
        elif not str(type(value).__module__).startswith(LIBRARIES):
            with contextlib.suppress(AttributeError):
                queue.append(object.__getattribute__(value, "__dict__"))
    return list(found)[:IDS_MAX]
