"""How long `atoll run --all-orders` takes for a journey of three calls, including its start."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from cluster import BenchError
from figures import Targets, table, text

ROOT = Path(__file__).resolve().parents[2]
SERVER = {
    "tables": [{"name": "users", "key": "id"}],
    "services": {"api": f"python3 {ROOT}/scripts/examples/signup/api.py"},
    "customers": {"journey": ["POST /users/{n}", "POST /users/x{shared}", "GET /users/x{shared}"]},
}
FUNCTIONS = {
    "services": {"api": {"template": f"{ROOT}/Tests/SDK/applications/functions/mailer.yaml"}},
    "template-parameters": {"Mails": "all"},
    "outside": {"mail": {}},
    "customers": {"journey": ["POST /orders/{n}", "POST /orders/{n}/paid", "GET /orders/{n}"]},
}
# Both applications are flawed, so the time includes the confirmation of a finding.
CASES: list[tuple[str, dict[str, Any], int]] = [
    ("a Python server", SERVER, 15),
    ("functions with a stream", FUNCTIONS, 40),
]


def measure(binary: str, plan: dict[str, Any]) -> tuple[float, int]:
    """Returns the seconds of one run, and its number of trials."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "app.yaml").write_text(
            json.dumps(plan | {"regions": ["us-east-1", "eu-west-1"]})
        )
        path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        start = time.monotonic()
        done = subprocess.run(
            [binary, "run", "app.yaml", "--all-orders", "--json"],
            cwd=folder,
            env={**os.environ, "PATH": path, "ATOLL_DIR": folder},
            capture_output=True,
            text=True,
            check=False,
        )
        seconds = time.monotonic() - start
    if done.returncode != 1:
        raise BenchError(f"the run found no flaw: {done.stderr[-500:]}")
    return seconds, len(json.loads(done.stdout)["trials"])


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    started, targets = time.monotonic(), Targets()
    results: dict[str, dict[str, float]] = {}
    for name, plan, limit in CASES:
        settings.progress(name)
        runs = [measure(str(settings.binary), plan) for _ in range(settings.repetitions)]
        median = statistics.median(seconds for seconds, _ in runs)
        results[name] = {"seconds": median, "trials": runs[0][1]}
        targets.below(f"all orders of three calls to {name}", median, limit, "s", 1)
    rows = [
        [name, str(one["trials"]), text(one["seconds"], "s", 1)] for name, one in results.items()
    ]
    print(table(["application", "trials", "median"], rows))
    return results, targets, time.monotonic() - started
