"""Calls to a service through an experiment's router, beside direct calls to the same copy."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any

from cluster import BenchError, wait_until
from figures import Targets, median, table, text
from throughput import CONNECTIONS, SCRIPT, wrk

RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 1024\r\n\r\n"
HOLD = "echo $ATOLL_API_US_EAST_1_URL $ATOLL_SERVICE_URL > new; mv new urls; exec sleep 86400"
PLAN = {
    "topology": "local",
    "services": {"api": {"command": "./answer response $PORT", "health": "/"}},
    "router": {"service": "api", "interval": "1s", "ttl": "1s"},
    "customers": {"count": 1000},
    "probe": {"url": "/", "rate": "1/s"},
    "steps": [{"at": "0s", "run": HOLD}],
    "expect": ["availability > 99%"],
}


@contextlib.contextmanager
def serving(binary: pathlib.Path, folder: pathlib.Path) -> Iterator[dict[str, int]]:
    """Runs the experiment, and yields the ports of the copy and the router."""
    source = pathlib.Path(__file__).with_name("answer.c")
    subprocess.run(["clang", "-O2", "-o", folder / "answer", source], check=True)
    (folder / "response").write_bytes(RESPONSE + b"x" * 1024)
    (folder / "e.yaml").write_text(json.dumps(PLAN))
    environment = {**os.environ, "ATOLL_DIR": str(folder / "atoll")}
    with open(folder / "log", "w") as log:
        process = subprocess.Popen(
            [binary, "run", "e.yaml"], cwd=folder, env=environment, stdout=log, stderr=log
        )
    try:
        urls = folder / "urls"
        wait_until(lambda: urls.exists() or process.poll() is not None, 60, "the router's start")
        if process.poll() is not None:
            raise BenchError(f"atoll run exited: {(folder / 'log').read_text()}")
        direct, routed = (int(url.rsplit(":", 1)[1]) for url in urls.read_text().split())
        yield {"direct": direct, "routed": routed}
    finally:
        process.terminate()
        process.wait()


def measure(script: pathlib.Path, port: int, seconds: int) -> dict[str, float]:
    """Returns the latency on one connection, in milliseconds, and the rate on many."""
    one, many = (
        wrk(SimpleNamespace(pin=False, connections=count), script, port, seconds)
        for count in (1, CONNECTIONS)
    )
    for result in (one, many):
        if result["failures"] or result["refused"] or not result["requests"]:
            raise BenchError(f"calls to port {port} failed: {result}")
    rate = many["requests"] / many["microseconds"] * 1e6
    return {"p50": one["p50"] / 1e3, "p99": one["p99"] / 1e3, "rate": rate}


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    started, rounds = time.monotonic(), []
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as folder:
        script = pathlib.Path(folder) / "calls.lua"
        headers = 'Host = "localhost", Accept = "*/*", ["Content-Type"] = "text/plain"'
        script.write_text(SCRIPT.format(headers=headers, body='"order"', rotation="", check=""))
        with serving(settings.binary, script.parent) as ports:
            for number in range(settings.rounds):
                settings.progress(f"router: round {number + 1} of {settings.rounds}")
                rounds.append({way: measure(script, ports[way], settings.seconds) for way in ports})
    columns = [("p50", "ms", 3), ("p99", "ms", 3), ("rate", "/s", 0)]
    rows = [
        [way, *(text(median([one[way][key] for one in rounds]), *form) for key, *form in columns)]
        for way in ports
    ]
    print(table(["", "p50", "p99", f"calls on {CONNECTIONS} connections"], rows))
    targets = Targets()
    added = median([one["routed"]["p50"] - one["direct"]["p50"] for one in rounds])
    targets.below("router: added latency at the median", added, 1, "ms", 3)
    rate = median([one["routed"]["rate"] for one in rounds])
    targets.at_least("router: calls", rate, 5000, "/s", 0)
    return {"rounds": rounds}, targets, time.monotonic() - started
