"""A service that stores drafts. $WRITES names what else writes: health checks or readers."""

import http.server
import os
import time

import boto3

WRITES = os.environ.get("WRITES")
db = boto3.client("dynamodb")


def put(key, text):
    db.put_item(TableName="shop", Item={"pk": {"S": key}, "text": {"S": text}})


def get(key):
    item = db.get_item(TableName="shop", Key={"pk": {"S": key}}, ConsistentRead=True).get("Item")
    return item["text"]["S"] if item else ""


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        _, action, key, text = (self.path + "//").split("/")[:4]
        if action == "save":
            put(f"draft#{key}", text)
        elif action == "append":
            put(f"draft#{key}", get(f"draft#{key}") + text)
        elif action == "show":
            text = get(f"draft#{key}")
        if (action, WRITES) in [("health", "checks"), ("show", "readers")]:
            put(f"seen#{key}" if key else "ping", str(time.time()))
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    do_POST = do_GET


http.server.ThreadingHTTPServer.request_queue_size = 128
http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
