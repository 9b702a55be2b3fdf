"""A shop with the flaw that $FLAW names. Its file `ledger` lists the orders that it dropped."""

import contextlib
import http.server
import json
import os
import threading
import time
import urllib.parse
import uuid

import boto3
from botocore.config import Config

FLAW = os.environ.get("FLAW")
# Every order's ID has the characters that URLs, JSON, pages and placeholders treat specially.
ID_PREFIX = '../a b?&#%"\\<img src=x>{n}é/'
db = boto3.client("dynamodb", config=Config(retries={"total_max_attempts": 1}, read_timeout=1))


def put(key, value, **options):
    db.put_item(TableName="shop", Item={"pk": {"S": key}, "v": {"S": value}}, **options)


def get(key):
    item = db.get_item(TableName="shop", Key={"pk": {"S": key}}, ConsistentRead=True).get("Item")
    return (200, {"value": item["v"]["S"]}) if item else (404, {})


def put_or_drop(key, value):
    try:
        put(key, value)
    except Exception:
        with open("ledger", "a") as ledger:
            print(value, file=ledger)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self.body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}")
        _, route, *rest = map(urllib.parse.unquote, self.path.split("/"))
        try:
            status, result = getattr(self, route)(*rest)
        except db.exceptions.ConditionalCheckFailedException:
            status, result = 409, {}
        except Exception as error:
            status, result = 503, str(error)
        text = json.dumps(result).encode()
        self.send_response(status)
        if route == "login":
            self.send_header("Set-Cookie", "user=ann; Path=/")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_POST = do_GET

    def health(self):
        if FLAW == "writing-health":
            put("health#" + os.environ["AWS_REGION"], "ok")
        return 200, FLAW == "static-health" or get("health")

    def login(self):
        return 200, {"token": "a\r\nX-Admin: 1" if FLAW == "bad-token" else ID_PREFIX}

    def whoami(self):
        is_known = self.headers["Cookie"] == "user=ann" and self.body["token"] == ID_PREFIX
        return 200 if is_known else 401, {}

    def orders(self, key=None):
        if self.command == "GET":
            if FLAW == "standby-limits" and os.environ["AWS_REGION"] == "eu-west-1":
                return 429, {}
            return get(key)
        item = key or self.body["item"]
        if FLAW == "write-behind":
            threading.Timer(0.05, put_or_drop, [ID_PREFIX + item, item]).start()
        elif FLAW == "buffers":
            buffer.append(item)
        elif FLAW != "standby-skips" or os.environ["AWS_REGION"] == "us-east-1":
            (put_or_drop if FLAW == "swallows" else put)(ID_PREFIX + item, item)
        return 201, {"id": ID_PREFIX + item}

    def seats(self, seat):
        if self.command == "GET":
            return get(seat)
        return 201, put(seat, self.body["name"], ConditionExpression="attribute_not_exists(pk)")

    def users(self, user):
        if uuid.UUID(user).version != 4 or str(uuid.UUID(user)) != user:
            return 422, {}
        return 201, put(user, "new", ConditionExpression="attribute_not_exists(pk)")

    def digits(self, number):
        return (201, put(number, "tea")) if len(number) == 1 else (422, {})

    def graphql(self):
        key = f"order#{self.body['n']}"
        return 200, get(key) if self.body["n"] % 5 else put(key, "tea")

    def sold(self):
        db.execute_statement(Statement="UPDATE shop SET n = n + 1 WHERE pk = 'sold'")
        return 200, {}

    def report(self):
        return 200, time.sleep(1.5)

    def poll(self):
        return 200, time.sleep(4)

    def events(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.end_headers()
        while True:
            self.wfile.write(b"data: tick\n\n")
            time.sleep(0.3)


def flush_until_failure():
    while True:
        time.sleep(0.5)
        get("health")
        while buffer:
            put(buffer.pop(), "tea")


buffer = []
if FLAW == "buffers":
    threading.Thread(target=flush_until_failure).start()
if FLAW == "own-table":
    with open("shop.json") as table, contextlib.suppress(db.exceptions.ResourceInUseException):
        boto3.client("dynamodb").create_table(**json.load(table))
    db.get_waiter("table_exists").wait(TableName="shop", WaiterConfig={"Delay": 1})
http.server.ThreadingHTTPServer.request_queue_size = 128
http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
