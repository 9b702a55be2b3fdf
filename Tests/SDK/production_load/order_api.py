"""Stores each order, and lists the calls that it got in the file LEDGER.

With WORKERS, each call needs one of so many workers for 200 ms. WRITES and READS are its requests
for the order's own item. With HOT, it also writes an item that all calls share.
"""

import contextlib
import http.server
import json
import os
import pathlib
import threading
import time
import urllib.request

WORKERS = int(os.environ.get("WORKERS", "0"))
workers = threading.Semaphore(WORKERS) if WORKERS else contextlib.nullcontext()
LEDGER = pathlib.Path(os.environ["LEDGER"])


def send(operation, request):
    body = json.dumps({"TableName": "orders", **request}).encode()
    headers = {"X-Amz-Target": f"DynamoDB_20120810.{operation}"}
    url = os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
    urllib.request.urlopen(urllib.request.Request(url, body, headers), timeout=5).close()


def store(path):
    key = {"id": {"S": path}}
    for _ in range(int(os.environ.get("WRITES", "1"))):
        send("PutItem", {"Item": key})
    for _ in range(int(os.environ.get("READS", "0"))):
        send("GetItem", {"Key": key, "ConsistentRead": True})
    if os.environ.get("HOT"):
        send("PutItem", {"Item": {"id": {"S": "latest-" + os.environ["AWS_REGION"]}}})


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.reply(200)

    def do_PUT(self):
        with LEDGER.open("a") as calls:
            calls.write(self.path + "\n")
        with workers:
            end = time.monotonic() + (0.2 if WORKERS else 0)
            try:
                store(self.path)
            except OSError:
                return self.reply(503)
            time.sleep(max(0, end - time.monotonic()))
        self.reply(200)

    def reply(self, status):
        with contextlib.suppress(OSError):
            self.send_response(status)
            self.send_header("Content-Length", "0")
            self.end_headers()

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 512


Server(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
