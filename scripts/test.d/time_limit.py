"""Runs a command, and stops its whole process tree at a time limit.

    time_limit.py SECONDS LOG COMMAND...

The exit status is 0, 1 or UNFINISHED. A stopped command counts as failed if LOG already shows a
failed test. Clusters start sessions of their own, so a signal to a process group would miss them.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import time
from collections import defaultdict
from pathlib import Path

UNFINISHED = 124
# Swift Testing and Tests/Tiers/sdk_tiers.py report each failure with this character.
FAILURE_MARK = "✘"
CLEANUP_SECONDS = 15.0
POLL_SECONDS = 0.05
PR_SET_CHILD_SUBREAPER = 36


def descendants() -> list[int]:
    children = defaultdict(list)
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            parent = Path("/proc", name, "stat").read_bytes().rpartition(b")")[2].split()[1]
            children[int(parent)].append(int(name))
    found = [os.getpid()]
    for pid in found:
        found.extend(children.pop(pid, []))
    return found[1:]


def reap() -> dict[int, int]:
    """Returns the wait status of each child that has exited, including adopted orphans."""
    statuses = {}
    with contextlib.suppress(ChildProcessError):
        while (child := os.waitpid(-1, os.WNOHANG))[0]:
            statuses[child[0]] = child[1]
    return statuses


def send(number: int, pids: list[int]) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.kill(pid, number)


def stop_descendants() -> None:
    """Interrupts every descendant so that fixtures can clean up, then kills those that remain."""
    send(signal.SIGINT, descendants())
    kill_time = time.monotonic() + CLEANUP_SECONDS
    # A process that is blocked in the kernel can outlast SIGKILL.
    while (pids := descendants()) and time.monotonic() < kill_time + CLEANUP_SECONDS:
        if time.monotonic() >= kill_time:
            send(signal.SIGKILL, pids)
        time.sleep(POLL_SECONDS)
        reap()


def main(seconds: str, log: str, *command: str) -> int:
    # Orphans become children of this process, so they stay in its tree.
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "cannot adopt orphaned processes")
    signals: list[int] = []
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda received, _: signals.append(received))
    deadline = time.monotonic() + float(seconds)
    process = subprocess.Popen(command)
    while not signals and time.monotonic() < deadline:
        if (status := reap().get(process.pid)) is not None:
            return 0 if status == 0 else 1
        time.sleep(POLL_SECONDS)
    # Read the log first, because stopping a cluster makes its tests fail.
    has_failed = FAILURE_MARK.encode() in Path(log).read_bytes()
    stop_descendants()
    return 1 if has_failed else UNFINISHED


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
