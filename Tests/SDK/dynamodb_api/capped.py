"""A cluster whose processes have a cap on memory, and whose processor time is measured."""

import contextlib
import functools
import http.client
import json
import os
import pathlib
import resource

from conftest import Cluster, regions_text, wait_until
from rawhttp import Answer, ask

REGION = "us-east-1"
MEMORY_BYTES = 512_000_000
# A node that is busy for longer misses its heartbeats. The margin is for a loaded machine.
SECONDS_PER_REQUEST = 1.0
UNOPTIMIZED_SLOWDOWN = 40


def processor_seconds(pid):
    """The processor time of the main thread, which runs the event loop."""
    fields = pathlib.Path(f"/proc/{pid}/task/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class CappedCluster(Cluster):
    def __init__(self, text=None, options=()):
        super().__init__(text=text or regions_text(REGION), options=options)
        self.pids = self.processes()
        for pid in self.pids:
            resource.prlimit(pid, resource.RLIMIT_DATA, (MEMORY_BYTES, MEMORY_BYTES))

    @functools.cached_property
    def seconds_max(self):
        is_optimized = self.json("version")["isOptimized"]
        return SECONDS_PER_REQUEST * (1 if is_optimized else UNOPTIMIZED_SLOWDOWN)

    @contextlib.contextmanager
    def limited(self, what, share=1):
        """Fails if the block ends a process, or keeps one busy for over `share` of the limit."""
        before = [processor_seconds(pid) for pid in self.pids]
        yield
        assert self.processes() == self.pids, f"{what} ended a process\n{self.node_logs()}"
        seconds = max(processor_seconds(pid) - start for pid, start in zip(self.pids, before))
        print(f"{seconds:5.2f} s {what}")
        assert seconds < share * self.seconds_max, f"{what} took {seconds:.2f} s of processor time"

    def gateway_port(self):
        """Waits until the gateway uses the node, which a busy machine can make it give up on."""
        port = self.region_port(REGION)
        wait_until(
            lambda: ask(port, "ListTables", {}).status == 200, 60, "the gateway's health check"
        )
        return port

    def create_table(self, name, **options):
        self.gateway_port()
        return super().create_table(name, **options)

    def post(self, what, body, headers, path="/", port=None):
        """Sends one request within the limits, by default to the node's own port."""
        connection = http.client.HTTPConnection(
            "127.0.0.1", port or self.nodes()[0]["port"], timeout=120
        )
        with contextlib.closing(connection), self.limited(what):
            connection.request("POST", path, body, headers)
            response = connection.getresponse()
            return Answer(response.status, response.headers, response.read())

    def call(self, operation, body, what="", prefix="DynamoDB_20120810", headers=None, port=None):
        if not isinstance(body, bytes):
            body = json.dumps(body, separators=(",", ":")).encode()
        headers = {"X-Amz-Target": f"{prefix}.{operation}", **(headers or {})}
        return self.post(f"{operation} {what}", body, headers, port=port)

    def succeed(self, operation, body, what=""):
        answer = self.call(operation, body, what)
        assert answer.status == 200, answer.body[:500]
        return answer.json
