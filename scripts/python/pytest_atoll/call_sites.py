"""Finds the lines of the user's code that make a request."""

from __future__ import annotations

import contextlib
import functools
import inspect
import os
import pathlib
import re
import sys
from collections.abc import Iterator
from types import FrameType
from typing import Any, NamedTuple

import pytest

from .thread_pools import waiting_threads

PROGRAM, TEST_HELPER, TEST_FUNCTION = range(3)
INSTALLED = {"site-packages", "dist-packages"}
TEST_FOLDERS = {"test", "tests"}
OWN_FOLDER = pathlib.Path(__file__).parent
STANDARD_LIBRARY = pathlib.Path(os.__file__).parent
# pytest runs these methods of unittest as part of the test itself.
FIXTURE_METHODS = {"setUp", "tearDown", "asyncSetUp", "asyncTearDown", "doCleanups"}
THREAD_POOL = "concurrent/futures/thread.py"
CALLERS_MAX = 12
REQUEST_MEMBERS = {"TableName", "Item", "Key", "RequestItems", "TransactItems", "Statement"}
REQUEST_MEMBERS |= {"KeyConditionExpression", "FilterExpression", "UpdateExpression"}
# The names that client libraries give to the types of these parts of a request.
EXPRESSION_TYPES = {
    "update": re.compile(r"(Update|Set|Add|Remove|Delete)(Action|Expression)$"),
    "condition": re.compile(r"^Condition(Base)?$"),
    "return-values": re.compile(r"^ReturnValues$"),
}


class Stack(NamedTuple):
    """The user's frames that lead to a request, innermost first, all of one level."""

    frames: list[FrameType]
    level: int
    # The line of the test function that is executing; 0 outside it.
    statement: int


class CallSites:
    """Tells the program under test from its tests and from libraries."""

    def __init__(self, root: pathlib.Path, directory: pathlib.Path):
        self.root = root
        self.directory = directory
        self.test_files: set[str] = set()
        self.test_code: Any = None
        self.test_name = ""
        self.levels: dict[str, int | None] = {}

    def begin(self, item: pytest.Item) -> None:
        function = getattr(item, "function", None)
        self.test_code = getattr(inspect.unwrap(function), "__code__", None) if function else None
        # A decorator without functools.wraps hides the test's code.
        self.test_name = getattr(item, "originalname", "")

    def stack(self) -> Stack | None:
        """Returns None if no code of the user is running."""
        found: list[tuple[FrameType, int]] = []
        statement, is_fixture = 0, False
        for frame in running_frames():
            code = frame.f_code
            is_fixture |= code.co_name in FIXTURE_METHODS
            if code is self.test_code or code.co_name == self.test_name:
                found.append((frame, TEST_FUNCTION))
                statement = frame.f_lineno or 0
                break
            if (level := self.level(code.co_filename)) is not None:
                found.append((frame, level))
        if not found:
            return None
        # A test's spy or callback can sit between the program and the SDK.
        lowest = min(level for _, level in found)
        frames = [frame for frame, level in found if level == lowest]
        return Stack(frames, TEST_FUNCTION if is_fixture else lowest, statement)

    def describe(self, stack: Stack) -> dict[str, Any]:
        """Returns the members of the header that CallSite.swift reads."""
        frames = stack.frames[: CALLERS_MAX + 1]
        places = [
            {
                "file": os.path.relpath(frame.f_code.co_filename, self.directory),
                "line": frame.f_lineno or 0,
                "function": frame.f_code.co_name,
            }
            for frame in frames
        ]
        forwarders = [index for index, frame in enumerate(frames[:-1]) if forwards(frame)]
        return {
            **places[0],
            "level": stack.level,
            "statement": stack.statement,
            "callers": places[1:],
            "helperCount": max(forwarders, default=-1) + 1,
            "testExpressions": sorted(expressions_in(arguments(stack.frames[-1]))),
        }

    def is_in_program(self, files: list[pathlib.Path]) -> bool:
        """Whether the innermost of the user's files in a traceback belongs to the program."""
        levels = [level for file in files if (level := self.level(str(file))) is not None]
        return levels[-1:] == [PROGRAM]

    def level(self, file: str) -> int | None:
        """Returns None for a file that is not the user's."""
        if file in self.test_files:
            return TEST_HELPER
        if file not in self.levels:
            self.levels[file] = self.classify(pathlib.Path(file))
        return self.levels[file]

    def classify(self, path: pathlib.Path) -> int | None:
        if path.suffix != ".py" or INSTALLED & set(path.parts) or OWN_FOLDER in path.parents:
            return None
        if STANDARD_LIBRARY in path.parents:
            return None
        if any(str(path.relative_to(folder)) in installed_files(folder) for folder in path.parents):
            return None
        folders = path.relative_to(self.root).parts if self.root in path.parents else ()
        is_test = path.name == "conftest.py" or TEST_FOLDERS & set(folders)
        return TEST_HELPER if is_test else PROGRAM


@functools.lru_cache(maxsize=1024)
def installed_files(folder: pathlib.Path) -> set[str]:
    """Returns the relative paths of the libraries' files that `pip install --target` put there."""
    files: set[str] = set()
    with contextlib.suppress(OSError):
        for record in folder.glob("*.dist-info/RECORD"):
            # A package that did not come from an index can be the user's own.
            if record.is_file() and not record.with_name("direct_url.json").exists():
                lines = record.read_text(encoding="utf-8", errors="replace").splitlines()
                files.update(line.partition(",")[0] for line in lines)
    return files


def running_frames() -> Iterator[FrameType]:
    """Yields this thread's frames, and in a thread pool then those of the thread that waits.

    Other threads run beside the test, whose position would differ from run to run.
    """
    frame, waiting = inspect.currentframe(), waiting_threads()
    while frame is not None:
        yield frame
        if frame.f_code.co_name == "_worker" and frame.f_code.co_filename.endswith(THREAD_POOL):
            frame = sys._current_frames().get(next(waiting, 0))
        else:
            frame = frame.f_back


def arguments(frame: FrameType) -> list[Any]:
    code = frame.f_code
    count = code.co_argcount + code.co_kwonlyargcount
    count += bool(code.co_flags & inspect.CO_VARARGS) + bool(code.co_flags & inspect.CO_VARKEYWORDS)
    values = frame.f_locals
    return [values.get(name) for name in code.co_varnames[:count] if name not in ("self", "cls")]


def given_values(frame: FrameType) -> list[Any]:
    return [*arguments(frame), frame.f_locals.get("self")]


def forwards(frame: FrameType) -> bool:
    """Whether a function only passes on a request that its caller has built; S3 has "Key" too."""
    return any(
        type(value) is dict
        and not REQUEST_MEMBERS.isdisjoint(value)
        and type(value.get("Key")) is not str
        for value in arguments(frame)
    )


def expressions_in(value: Any, depth: int = 3) -> set[str]:
    """Returns the parts of a request for which a value holds a client library's objects."""
    found = set(expressions_of(tuple(kind.__name__ for kind in type(value).__mro__)))
    if hasattr(type(value), "__dataclass_fields__"):
        value = list(getattr(value, "__dict__", {}).values())
    if depth == 0 or type(value) not in (list, tuple):
        return found
    return found.union(*(expressions_in(element, depth - 1) for element in value[:25]))


@functools.lru_cache(maxsize=1024)
def expressions_of(type_names: tuple[str, ...]) -> list[str]:
    return [part for part, name in EXPRESSION_TYPES.items() if any(map(name.search, type_names))]
