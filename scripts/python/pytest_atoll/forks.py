"""Runs the rest of a test in copies of this process, so that trials share one setup."""

from __future__ import annotations

import contextlib
import gc
import json
import os
import random
import socket
import stat
import threading
import warnings
from typing import Any, NoReturn


def open_files() -> set[tuple[int, str]]:
    """Returns each open descriptor with what it refers to."""
    found = set()
    for name in os.listdir("/proc/self/fd"):
        with contextlib.suppress(OSError):
            found.add((int(name), os.readlink(f"/proc/self/fd/{name}")))
    return found


class Forks:
    def __init__(self, explorer_port: int):
        self.explorer_port = explorer_port
        # pytest's own files, such as those that capture output.
        self.initial_files = {target for _, target in open_files()}
        self.exiting_child = 0
        # In a child, the pipe for its result.
        self.result_pipe: int | None = None

    def share_open_files(self) -> None:
        """Allows the files that imports have opened, such as logs, which all tests share anyway."""
        self.initial_files |= {target for _, target in open_files() if target.startswith("/")}

    def is_safe(self) -> bool:
        """Whether a copy would lack no thread, and share no event loop, file or other server."""
        return threading.active_count() == 1 and all(
            target.startswith("/dev/") or self.leads_to_explorer(descriptor)
            for descriptor, target in open_files()
            if target not in self.initial_files
        )

    def leads_to_explorer(self, descriptor: int) -> bool:
        with contextlib.suppress(OSError):
            if stat.S_ISSOCK(os.fstat(descriptor).st_mode):
                with socket.socket(fileno=os.dup(descriptor)) as copy:
                    return bool(copy.getpeername()[1:2] == (self.explorer_port,))
        return False

    def fork(self) -> dict[str, Any] | None:
        """Returns None in the child. The parent waits, and returns the child's result."""
        state = random.getstate()
        reader, writer = os.pipe()
        with warnings.catch_warnings():
            # Python warns about idle native threads, such as NumPy's.
            warnings.simplefilter("ignore")
            child = os.fork()
        if child == 0:
            os.close(reader)
            # A collection would copy every page of the parent.
            gc.freeze()
            random.setstate(state)
            self.result_pipe = writer
            return None
        os.close(writer)
        with os.fdopen(reader, "rb") as pipe:
            line = pipe.readline()
        # A large process takes milliseconds to exit, during which the next trial can start.
        if self.exiting_child:
            with contextlib.suppress(ChildProcessError):
                os.waitpid(self.exiting_child, 0)
        self.exiting_child = child
        died = {"failure": {"message": "the process exited", "isRaisedByProgram": True}}
        return dict(json.loads(line)) if line else died

    def finish(self, result: dict[str, Any]) -> NoReturn:
        """Ends a child without a teardown, because the parent still needs the fixtures."""
        try:
            assert self.result_pipe is not None
            with os.fdopen(self.result_pipe, "wb") as pipe:
                pipe.write(json.dumps(result).encode() + b"\n")
        finally:
            os._exit(0)
