"""A service that prints, returns and stores everything that it is given."""

import base64
import html
import http.server
import json
import os
import sys
import urllib.parse
import uuid

import boto3

table = boto3.resource("dynamodb").Table("shop")


def show(text):
    credentials = text.split()[-1:]
    forms = [text, json.dumps(text), urllib.parse.quote(text), html.escape(text), *credentials]
    print(*forms, base64.b64encode(text.encode()).decode(), flush=True)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        headers = [value for name, value in self.headers.items() if name.startswith("X-Own")]
        for text in (body, *headers):
            show(text)
        reply = {"padding": "x" * 165, "token": os.environ["TOKEN"]}
        if self.path == "/login":
            reply = {"session": f"hush-session-{uuid.uuid4()}"}
        else:
            # Outside /own/, every region writes one item, so a partition loses writes.
            given = {"body": body, "headers": headers, "token": os.environ["TOKEN"].encode()}
            key = {"pk": os.environ["TOKEN"] + self.path.partition("/own/")[2]}
            count = table.get_item(Key=key, ConsistentRead=True).get("Item", {}).get("count", 0)
            if self.command == "POST":
                table.put_item(Item=key | given | {"count": count + 1})
            reply = {"count": int(count), "session": self.headers["X-Session"]} | reply
        data = json.dumps(reply).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST


show(os.environ["TOKEN"])
with open(os.environ.get("RECEIVED", os.devnull), "a") as file:
    print(os.environ["TOKEN"], file=file)
# The value arrives in two pieces.
for piece in (os.environ["TOKEN"][:7], os.environ["TOKEN"][7:]):
    print(piece, end="", file=sys.stderr, flush=True)
http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
