"""A flawed service: each copy sells and mails a seat once, and the first read misses it."""

import http.server
import json
import os
import urllib.request
import uuid

from api import count

first_calls = {}


class Handler(http.server.BaseHTTPRequestHandler):
    def is_first(self):
        return first_calls.setdefault((self.command, self.path), self) is self

    def respond(self, status):
        self.send_response(status)
        self.send_header("Location", self.path)
        self.end_headers()

    def do_GET(self):
        self.respond(404 if self.path != "/health" and self.is_first() else 200)

    def do_POST(self):
        if not self.is_first():
            return self.respond(409)
        count(self.path)
        mail = {"seat": self.path, "key": str(uuid.uuid4())}
        urllib.request.urlopen(os.environ["ATOLL_MAIL_URL"], json.dumps(mail).encode()).close()
        return self.respond(201)


http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
