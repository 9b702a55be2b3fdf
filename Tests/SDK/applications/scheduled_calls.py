"""Calls the router on a schedule: `scheduled_calls.py "POST /orders/{n} 0.1" ...`."""

import contextlib
import itertools
import os
import sys
import threading
import time
import urllib.request


def call(method, path, number):
    url = os.environ["ATOLL_SERVICE_URL"] + path.format(n=number)
    with contextlib.suppress(OSError):
        urllib.request.urlopen(url, b'{"n": %d}' % number if method == "POST" else None).read()


def repeat(method, path, interval):
    for number in itertools.count(1000):
        threading.Thread(target=call, args=(method, path, number)).start()
        time.sleep(float(interval))


for argument in sys.argv[1:]:
    threading.Thread(target=repeat, args=argument.split()).start()
threading.Event().wait()
