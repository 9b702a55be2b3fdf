"""A pytest plugin that puts the tests' experiments on the skipping clock.

That clock advances by processor time, so a busy or stalled machine cannot change a verdict. A test
whose subject is real time has the mark `real_time`.
"""

import contextlib
import fcntl
import os
import re
import tempfile
import time
from pathlib import Path

import pytest

# With these options, a run has another clock or cannot have the skipping one.
OWN_CLOCK = {"--clock", "--simulate", "--seeds", "--both", "--hold", "--keep", "--cluster"}
# A run that never waits takes a whole core. One more than the cores keeps them busy, and any more
# would only starve the tests in real time.
SLOTS = len(os.sched_getaffinity(0)) + 1
current = {"is_real_time": False}


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    current["is_real_time"] = item.get_closest_marker("real_time") is not None


@contextlib.contextmanager
def processor_slot():
    """Waits for one of the slots that all workers share."""
    folder = Path(tempfile.gettempdir(), f"atoll-test-slots-{os.getuid()}")
    folder.mkdir(exist_ok=True)
    while True:
        for number in range(SLOTS):
            with (folder / str(number)).open("w") as slot:
                try:
                    fcntl.flock(slot, fcntl.LOCK_EX | fcntl.LOCK_NB)
                except BlockingIOError:
                    continue
                yield
                return
        time.sleep(0.05)


@contextlib.contextmanager
def clock_options(text="", arguments=()):
    """Gives the options of `atoll run` for a file's text and the test's own arguments."""
    has_clock = re.search(r"""\bclock["']?:""", text)
    if current["is_real_time"] or OWN_CLOCK.intersection(arguments):
        yield []
        return
    with processor_slot():
        yield [] if has_clock or "--all-orders" in arguments else ["--clock", "skip"]
