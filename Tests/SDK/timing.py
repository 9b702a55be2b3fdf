"""A pytest plugin that appends each test's wall and processor time to $ATOLL_TEST_TIMES, as CSV.

A detached cluster is no child of the test, so getrusage would miss it. The kernel's task clock is
inherited by every descendant instead. A shared fixture counts for the tests during which it runs.
"""

import csv
import ctypes
import os
import platform
import struct
import time

import pytest

PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}
ATTRIBUTES_BYTES = 128
TYPE_SOFTWARE, TASK_CLOCK = 1, 1
# Users other than root must exclude the kernel, which the task clock counts all the same.
INHERIT, EXCLUDE_KERNEL = 1 << 1, 1 << 5
CLOSE_ON_EXEC = 1 << 3


class Recorder:
    def __init__(self, path):
        self.path = os.path.abspath(path)
        attributes = ctypes.create_string_buffer(ATTRIBUTES_BYTES)
        fields = TYPE_SOFTWARE, ATTRIBUTES_BYTES, TASK_CLOCK, INHERIT | EXCLUDE_KERNEL
        struct.pack_into("IIQ24xQ", attributes, 0, *fields)
        system_call = ctypes.CDLL(None, use_errno=True).syscall
        number = PERF_EVENT_OPEN[platform.machine()]
        self.clock = system_call(number, attributes, 0, -1, -1, CLOSE_ON_EXEC)
        if self.clock < 0:
            reason = os.strerror(ctypes.get_errno())
            raise pytest.UsageError(f"ATOLL_TEST_TIMES needs perf_event_open: {reason}")

    def processor_seconds(self):
        return struct.unpack("Q", os.read(self.clock, 8))[0] / 1e9

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item):
        wall, processor = time.monotonic(), self.processor_seconds()
        result = yield
        wall, processor = time.monotonic() - wall, self.processor_seconds() - processor
        with open(self.path, "a", encoding="utf-8", newline="") as file:
            csv.writer(file).writerow([item.nodeid, f"{wall:.2f}", f"{processor:.2f}"])
        return result


def pytest_configure(config):
    if path := os.environ.get("ATOLL_TEST_TIMES"):
        config.pluginmanager.register(Recorder(path))
