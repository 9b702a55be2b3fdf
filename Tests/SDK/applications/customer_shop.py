"""A service, and a client that keeps a ledger of its calls: `customer_shop.py [new|reuse]`."""

import http.client
import http.server
import itertools
import os
import sys
import time
import urllib.request

import boto3
from botocore.config import Config


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        status = 200
        try:
            self.work()
        except Exception:
            status = 503
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_POST = do_GET

    def work(self):
        region = os.environ["AWS_REGION"]
        if self.path == "/health":
            db.get_item(TableName="shop", Key={"pk": {"S": "health"}})
        elif "FORWARD" in os.environ and region != "eu-west-1":
            urllib.request.urlopen(os.environ["FORWARD"] + self.path, b"", 0.8).close()
        else:
            time.sleep(float(os.environ.get("DELAY", 0)))
            db.update_item(
                TableName="shop",
                Key={"pk": {"S": self.path}},
                UpdateExpression="ADD n :n",
                ExpressionAttributeValues={":n": {"N": "1"}},
            )


def call_forever(reuses):
    link = http.client.HTTPConnection(os.environ["ATOLL_SERVICE_URL"].split("/")[2])
    with open("ledger", "w", buffering=1) as ledger:
        for number in itertools.count(1000):
            start = time.monotonic()
            link.request("POST", f"/orders/{number}")
            port = link.sock.getsockname()[1]
            response = link.getresponse()
            response.read()
            print(start, port, response.headers["X-Atoll-Region"], response.status, file=ledger)
            if not reuses:
                link.close()
            time.sleep(max(0, start + 0.1 - time.monotonic()))


if len(sys.argv) > 1:
    call_forever(sys.argv[1] == "reuse")
db = boto3.client("dynamodb", config=Config(retries={"total_max_attempts": 1}, read_timeout=1))
http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
