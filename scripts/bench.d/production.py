"""How long a run under production's load takes: a storm, its headroom, and a long simulation."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import os
import subprocess
import tempfile
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from cluster import BenchError
from figures import Targets, table

ROOT = Path(__file__).resolve().parents[2]
ROUTING = "policy: latency, interval: 1s, threshold: 2, ttl: 1s"
FILES = {
    "service.yaml": f"""
regions: [us-east-1, eu-west-1]
clock: skip
tables: [{{name: orders, key: id}}]
production: 1200/s
services: {{api: {{command: python3 api.py, health: /health, capacity: 1000/s}}}}
router: {{service: api, {ROUTING}}}
customers: {{journey: [{{call: "PUT /orders/{{n}}", retries: 3}}]}}
steps: [{{at: 3s, fault: region-down us-east-1 --for 20s}}]
expect: [rto < 10s]
""",
    "load.yaml": f"""
regions: [us-east-1, eu-west-1]
production: 10000/s
global-endpoint: {{{ROUTING}}}
load: {{us-east-1: 10/s, eu-west-1: 10/s, reads: 80%, capacity: 8000/s, retries: 3}}
steps: [{{at: 3s, fault: region-down us-east-1 --shape refuse --for 10m}}]
expect: [rto < 10s]
""",
    "api.py": """
import http.server, os, boto3
client = boto3.client("dynamodb")
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
    def do_PUT(self):
        client.put_item(TableName="orders", Item={"id": {"S": self.path}})
        self.do_GET()
http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
""",
}
# Each case has its arguments, and its target in seconds.
CASES = {
    "a storm of a Python service": (["service.yaml"], 15),
    "its headroom": (["service.yaml", "--headroom"], 60),
    "a simulated storm of ten minutes": (["load.yaml", "--simulate"], 3),
}


def measure(binary: Path, arguments: list[str]) -> float:
    """Returns the seconds of a command, which must find the storm."""
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as name:
        for file, text in FILES.items():
            (Path(name) / file).write_text(text)
        start = time.monotonic()
        done = subprocess.run(
            [str(binary), "run", *arguments, "--json"],
            cwd=name,
            env={"PATH": f"{ROOT}/.venv/bin:{os.environ['PATH']}", "HOME": name},
            capture_output=True,
            text=True,
            check=False,
        )
        seconds = time.monotonic() - start
    if done.returncode != 1 or "retry-storm" not in done.stdout:
        raise BenchError(f"the run showed no storm: {done.stderr[-1000:]}")
    return seconds


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    started, targets, times = time.monotonic(), Targets(), {}
    for name, (arguments, limit) in CASES.items():
        settings.progress(f"production: {name}")
        times[name] = measure(settings.binary, arguments)
        targets.at_most(f"production: {name}", times[name], limit, "s", 1)
    print(table(["run", "time"], [[name, f"{seconds:.1f} s"] for name, seconds in times.items()]))
    return {"seconds": times}, targets, time.monotonic() - started
