"""The time that a warm function adds to a call, beside a plain HTTP service."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import http.client
import json
import os
import pathlib
import signal
import statistics
import subprocess
import tempfile
import time
from types import SimpleNamespace
from typing import Any

from figures import Targets, table

# All three return the same constant. The plain service is the baseline.
FILES = {
    "app.py": "def main(event, context): return {'statusCode': 200, 'body': 'ok'}",
    "node_app.js": "exports.main = async () => ({statusCode: 200, body: 'ok'});",
    "plain.js": "require('http').createServer((_, out) => out.end('ok'))"
    ".listen(process.env.PORT, '127.0.0.1');",
}
SERVICES = {
    "plain": {"command": "exec node plain.js", "health": "/"},
    "python": {"handler": "app.main"},
    "node": {"handler": "node_app.main"},
}


def median_milliseconds(address: str, calls: int) -> float:
    connection = http.client.HTTPConnection(address.removeprefix("http://"))
    times = []
    for _ in range(calls):
        started = time.perf_counter()
        connection.request("GET", "/orders/1")
        if connection.getresponse().read() != b"ok":
            raise RuntimeError(f"{address} did not return its constant")
        times.append(time.perf_counter() - started)
    return 1000 * statistics.median(times)


def measure(folder: pathlib.Path, settings: SimpleNamespace) -> list[dict[str, float]]:
    variables = dict(line.split("=", 1) for line in (folder / "ready").read_text().splitlines())
    addresses = {name: variables[f"ATOLL_{name.upper()}_US_EAST_1_URL"] for name in SERVICES}
    return [
        {name: median_milliseconds(url, settings.calls) for name, url in addresses.items()}
        for _ in range(settings.rounds)
    ]


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    started = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as name:
        folder = pathlib.Path(name)
        after_start = "env | grep ^ATOLL_ > part && mv part ready"
        plan = {"topology": "one-region", "services": SERVICES, "after-start": after_start}
        for file, text in {**FILES, "plan.yaml": json.dumps(plan)}.items():
            (folder / file).write_text(text)
        with subprocess.Popen(
            [str(settings.binary), "run", "plan.yaml", "--hold"],
            cwd=folder,
            env=os.environ | {"ATOLL_DIR": str(folder / "clusters")},
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        ) as process:
            try:
                while not (folder / "ready").exists():
                    if process.poll() is not None:
                        raise RuntimeError("the experiment did not start; it needs Node.js")
                    time.sleep(0.1)
                rounds = measure(folder, settings)
            finally:
                process.send_signal(signal.SIGINT)
    added = {
        name: statistics.median(row[name] - row["plain"] for row in rounds) for name in SERVICES
    }
    rows = [
        [name, f"{statistics.median(row[name] for row in rounds):.2f} ms", f"{added[name]:.2f} ms"]
        for name in SERVICES
    ]
    print(table(["service", "median call", "added"], rows))
    targets = Targets()
    for name in ("python", "node"):
        targets.at_most(f"functions: a warm {name} invocation adds", added[name], 3, "ms", 2)
    return {"addedMilliseconds": added}, targets, time.monotonic() - started
