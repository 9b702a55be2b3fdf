"""Those who are told by the cluster itself: functions that triggers call, and watchers of its film."""
import contextlib
import http.server
import json
import threading
import urllib.request

from accounts import ACCOUNTS, Ledger


class Functions:
    """A function for each region, at a port of this machine as Lambda's emulator has one."""

    def __init__(self, traffic, regions):
        self.ledgers = {
            region: Ledger(traffic, region, "the trigger", may_repeat=True) for region in regions}
        self.servers = {
            region: http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler(ledger))
            for region, ledger in self.ledgers.items()}

    def start(self):
        for server in self.servers.values():
            threading.Thread(target=server.serve_forever, daemon=True).start()

    def stop(self):
        for server in self.servers.values():
            server.shutdown()
            server.server_close()

    def add_triggers(self, cluster):
        for region, server in self.servers.items():
            cluster.atoll(
                "trigger", "add", ACCOUNTS, "--region", region, "--from-start",
                "--url", f"http://localhost:{server.server_port}")


def handler(ledger):
    class Handler(http.server.BaseHTTPRequestHandler):
        """Takes a batch of changes."""

        protocol_version = "HTTP/1.1"

        def do_POST(self):
            event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            for record in event["Records"]:
                ledger.read(record)
            self.send_response(200)
            self.send_header("Content-Length", "2")
            self.end_headers()
            self.wfile.write(b"{}")

        def handle(self):
            # The node that calls may be killed at any moment.
            with contextlib.suppress(ConnectionError):
                super().handle()

        def log_message(self, *_):
            """The soak's own output is enough."""

    return Handler


class Watcher(threading.Thread):
    """Looks at the live film all the time, as an open page does."""

    # A page that hears nothing for so long is dead: the film has a picture a second.
    PATIENCE_SECONDS = 60

    def __init__(self, traffic, port):
        super().__init__(daemon=True)
        self.traffic = traffic
        self.address = f"http://127.0.0.1:{port}/v1/film/live"
        self.pictures = 0

    def run(self):
        while not self.traffic.ended.is_set():
            try:
                with urllib.request.urlopen(self.address, timeout=self.PATIENCE_SECONDS) as film:
                    for line in film:
                        self.pictures += line.startswith(b"data:")
                        if self.traffic.ended.is_set():
                            return
            except OSError as error:
                if not self.traffic.ended.is_set():
                    self.traffic.violations.append(f"the dashboard's event stream failed: {error}")
                return
