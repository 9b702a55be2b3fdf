"""Clients that meet a region's outage in different ways, and keep their own record of it.

    recovery_client.py STYLE        sends requests itself
    recovery_client.py STYLE PORT   serves HTTP, with one write for each request

At SIGTERM it writes record.json, with the time of every success.
"""

import contextlib
import itertools
import json
import os
import queue
import signal
import sys
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

HOME, OTHER = "us-east-1", "eu-west-1"
PAUSE = 0.02
record = {"reads": [], "writes": [], "keys": [], "calls": []}
numbers = itertools.count()


def call(region, operation, body):
    credential = f"Credential=local/20260101/{region}/dynamodb/aws4_request"
    request = urllib.request.Request(
        os.environ["AWS_ENDPOINT_URL_DYNAMODB"],
        json.dumps({"TableName": "shop", **body}).encode(),
        {
            "X-Amz-Target": f"DynamoDB_20120810.{operation}",
            "Content-Type": "application/x-amz-json-1.0",
            "Authorization": f"AWS4-HMAC-SHA256 {credential}, SignedHeaders=host, Signature=0",
        },
    )
    try:
        with urllib.request.urlopen(request, timeout=3 if operation == "Scan" else 1) as response:
            return json.load(response)
    except OSError:
        return None


def write(region):
    key = f"order-{next(numbers)}"
    if call(region, "PutItem", {"Item": {"pk": {"S": key}}}) is None:
        return False
    record["writes"].append(time.monotonic())
    record["keys"].append(key)
    return True


def read(region):
    if call(region, "GetItem", {"Key": {"pk": {"S": f"order-{next(numbers) % 50}"}}}) is None:
        return False
    record["reads"].append(time.monotonic())
    return True


def is_healthy(region):
    return call(region, "GetItem", {"Key": {"pk": {"S": "health"}}}) is not None


def background(work, *arguments):
    threading.Thread(target=work, args=arguments, daemon=True).start()


def fast_failover(request=write, pause=PAUSE, silence=0):
    region = HOME
    while True:
        if not request(region) and region == HOME:
            time.sleep(silence)
            region = OTHER
        time.sleep(pause)


def circuit_breaker():
    """Stays silent until after the fault has healed."""
    fast_failover(silence=8)


def long_backoff():
    backoff = PAUSE
    while True:
        backoff = PAUSE if write(HOME) else max(2, 2 * backoff)
        time.sleep(backoff)


def health_probe():
    def probe():
        while True:
            is_healthy(HOME)
            time.sleep(0.5)

    background(probe)
    fast_failover()


def dead_writer():
    background(fast_failover, read)
    while write(HOME):
        time.sleep(PAUSE)


def queue_and_replay():
    pending = queue.Queue()

    def replay():
        while pending.get():
            while not write(HOME):
                time.sleep(0.2)

    background(replay)
    while True:
        pending.put(True)
        time.sleep(PAUSE)


def no_failover():
    while True:
        read(HOME)
        write(HOME)
        time.sleep(PAUSE)


def sparse():
    fast_failover(pause=3)


def counter():
    """Adds to one item. It fails over after an error, and fails back as soon as it can."""
    region = HOME

    def fail_back():
        nonlocal region
        while True:
            if region == OTHER and is_healthy(HOME):
                region = HOME
            time.sleep(0.2)

    background(fail_back)
    update = {
        "Key": {"pk": {"S": "sales"}},
        "UpdateExpression": "ADD n :n",
        "ExpressionAttributeValues": {":n": {"N": "1"}},
    }
    while True:
        if call(region, "UpdateItem", update) is None:
            region = OTHER
        time.sleep(PAUSE)


def serve(port, open_for):
    """After an error, a circuit breaker rejects every request for `open_for` seconds."""
    state = {"region": HOME, "closes": 0}

    class Handler(BaseHTTPRequestHandler):
        def do_PUT(self):
            body = self.rfile.read(int(self.headers["Content-Length"])).decode()
            record["calls"].append([self.path, body, self.headers["X-Customer"]])
            is_open = time.monotonic() < state["closes"]
            is_written = not is_open and write(state["region"])
            if not is_open and not is_written and state["region"] == HOME:
                state.update(region=OTHER, closes=time.monotonic() + open_for)
            with contextlib.suppress(OSError):
                # The probe must accept this status only because it is told to.
                self.send_response(303 if is_written else 503)
                self.end_headers()

        def log_message(self, *_):
            pass

    ThreadingHTTPServer.request_queue_size = 100
    ThreadingHTTPServer(("127.0.0.1", port), Handler).serve_forever()


def count_missing():
    """Returns how many acknowledged writes the other region lacks."""
    # The writer is still running, and the Scan cannot include its later writes.
    keys = set(record["keys"])
    found = call(OTHER, "Scan", {"ConsistentRead": True})
    return found and len(keys - {item["pk"]["S"] for item in found["Items"]})


def finish(*_):
    result = {**record, "end": time.monotonic(), "missing": count_missing()}
    with open("record.json", "w") as file:
        json.dump(result, file)
    os._exit(0)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, finish)
    if len(sys.argv) > 2:
        background(serve, int(sys.argv[2]), 3 if sys.argv[1] == "circuit_breaker" else 0)
    else:
        background(globals()[sys.argv[1]])
    threading.Event().wait()
