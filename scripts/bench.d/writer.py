"""An open-loop writer: a process of its own that sends encoded requests at a fixed rate.

Reads one JSON object from standard input, writes one to standard output. The schedule is absolute:
a late request is sent at once and counted from its intended start. Requests are pipelined over a few
connections, so that a slow answer delays no other request's start.
"""
import collections
import gc
import json
import re
import select
import socket
import sys
import time

from client import encode, item_of_size
from figures import quantile

# The status and the body's length, from the head of a response.
HEAD = re.compile(
    rb"HTTP/1\.1 (\d{3})[^\r]*(?:\r\n[^\r]+)*?\r\n(?i:content-length): *(\d+)")
# A larger read makes Python map and unmap memory on every call.
READ_BYTES = 32_768


class Pipe:
    """One connection, and the intended starts of its requests in flight."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), 5)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.setblocking(False)
        self.descriptor = self.socket.fileno()
        self.unsent = bytearray()
        self.received = b""
        self.intended: collections.deque[float] = collections.deque()

    def flush(self) -> bool:
        """Sends what the socket accepts, and returns whether bytes remain."""
        try:
            del self.unsent[: self.socket.send(self.unsent)]
        except BlockingIOError:
            pass
        return bool(self.unsent)

    def read(self, latencies: list[float]) -> int:
        """Records the latency of each complete response, and returns the number of errors."""
        try:
            chunk = self.socket.recv(READ_BYTES)
        except BlockingIOError:
            return 0
        if not chunk:
            raise ConnectionError("a node closed the connection")
        now = time.monotonic()
        data = self.received + chunk
        start = errors = 0
        while (end := data.find(b"\r\n\r\n", start)) >= 0:
            head = HEAD.match(data, start, end)
            if not head:
                raise OSError("a response without Content-Length")
            end += 4 + int(head[2])
            if end > len(data):
                break
            start = end
            errors += head[1] != b"200"
            latencies.append(now - self.intended.popleft())
        self.received = data[start:]
        return errors


def encoded(job):
    """Requests for each port: different items, of keys whose partitions that node leads."""
    plans = []
    for port, keys in job["ports"]:
        templates = []
        for key in keys[: job["itemsPerPort"]]:
            item = item_of_size(job["itemBytes"], pk=key, sk=f"{job['region']}-######")
            body = {"TableName": job["table"], "Item": item}
            templates.append(encode("PutItem", body, job["region"]))
        plans.append((port, [
            templates[number % len(keys)].replace(b"######", b"%06d" % number)
            for number in range(job["itemsPerPort"])]))
    return plans


def main():
    job = json.load(sys.stdin)
    plans = encoded(job)
    pipes = [[Pipe(port) for _ in range(job["connectionsPerPort"])] for port, _ in plans]
    by_descriptor = {pipe.descriptor: pipe for group in pipes for pipe in group}
    gc.collect()
    gc.freeze()
    gc.disable()
    period = 1 / job["rate"]
    total = int(job["seconds"] * job["rate"])
    start = time.monotonic()
    sent = refused = late = 0
    latencies = []
    # Descriptors with requests in flight, and those with unsent bytes: `select` gets only these.
    reading, writing = set(), set()
    deadline = start + job["seconds"] + 30
    while len(latencies) < total:
        now = time.monotonic()
        if now > deadline:
            break
        while sent < total and (intended := start + sent * period) <= now:
            turn, group = divmod(sent, len(plans))
            requests = plans[group][1]
            pipe = pipes[group][turn % len(pipes[group])]
            pipe.unsent += requests[turn % len(requests)]
            pipe.intended.append(intended)
            reading.add(pipe.descriptor)
            writing.add(pipe.descriptor)
            late = max(late, now - intended)
            sent += 1
        if writing:
            writing = {one for one in writing if by_descriptor[one].flush()}
        rest = start + sent * period - time.monotonic() if sent < total else 0.05
        for descriptor in select.select(reading, writing, (), max(0.0, rest))[0]:
            pipe = by_descriptor[descriptor]
            refused += pipe.read(latencies)
            if not pipe.intended:
                reading.remove(descriptor)
    answered = len(latencies)
    elapsed = time.monotonic() - start
    json.dump({
        "sent": sent, "answered": answered, "refused": refused, "elapsed": elapsed,
        "achieved": (answered - refused) / elapsed, "latenessMax": late,
        "p50": quantile(latencies, 0.5), "p99": quantile(latencies, 0.99),
    }, sys.stdout)


if __name__ == "__main__":
    main()
