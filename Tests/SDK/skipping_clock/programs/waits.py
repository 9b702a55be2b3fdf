"""Waits for 20 s in each of Python's ways, and prints the way's name."""

import asyncio
import contextlib
import multiprocessing
import os
import queue
import select
import signal
import socket
import subprocess
import sys
import threading
import time

import boto3
from botocore.config import Config
from botocore.exceptions import ReadTimeoutError

PORT = int(sys.argv[1])
CLIENT = boto3.client(
    "dynamodb",
    endpoint_url=f"http://127.0.0.1:{PORT}",
    config=Config(read_timeout=20, retries={"total_max_attempts": 1}),
)


def in_child():
    child = multiprocessing.get_context("fork").Process(target=time.sleep, args=[20])
    child.start()
    child.join()


def interrupt(*_):
    raise TimeoutError


def with_alarm(start, block):
    signal.signal(signal.SIGALRM, interrupt)
    start()
    block()


WAITS = {
    "sleep": lambda: time.sleep(20),
    "event": lambda: threading.Event().wait(20),
    "queue": lambda: queue.Queue().get(timeout=20),
    "select": lambda: select.select([], [], [], 20),
    "asyncio": lambda: asyncio.run(asyncio.sleep(20)),
    "socket": lambda: socket.create_connection(("127.0.0.1", PORT), 20).recv(1),
    "signal": lambda: signal.sigtimedwait([signal.SIGUSR1], 20),
    "alarm": lambda: with_alarm(lambda: signal.alarm(20), lambda: os.read(os.pipe()[0], 1)),
    "interval timer": lambda: with_alarm(
        lambda: signal.setitimer(signal.ITIMER_REAL, 20), lambda: time.sleep(99)
    ),
    "fork": in_child,
    "empty environment": lambda: subprocess.run(["/bin/sleep", "20"], env={}, check=True),
    "POSIX timer": lambda: subprocess.run(["timeout", "20", "sleep", "99"], check=False),
    "SDK": CLIENT.list_tables,
}

print("start", flush=True)
for name, wait in WAITS.items():
    with contextlib.suppress(TimeoutError, queue.Empty, ReadTimeoutError):
        wait()
    print(name, flush=True)
