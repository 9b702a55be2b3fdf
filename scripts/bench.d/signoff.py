"""How soon `atoll test` shows a finding, how long it takes, and how much memory it needs."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import json
import os
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from cluster import BenchError
from figures import Targets, table
from trials import ROOT, SERVER

# The router has Route 53's timings by default.
PLAN = SERVER | {
    "regions": ["us-east-1", "eu-west-1"],
    "router": "api",
    "customers": {
        "regions": "all",
        "journey": [
            "POST /users/{n}",
            "POST /users/x{shared}",
            {"call": "GET /users/x{shared}", "recheck": True},
        ],
    },
}
SAMPLE_SECONDS = 2


def megabytes_in(folder: str) -> float:
    """Returns the proportional memory of the processes that work in a folder."""
    kilobytes = 0
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if (process / "cwd").readlink().is_relative_to(folder):
                kilobytes += int((process / "smaps_rollup").read_text().split("Pss:")[1].split()[0])
        except (OSError, IndexError):
            continue
    return kilobytes / 1024


def measure(binary: Path, folder: str) -> dict[str, float]:
    Path(folder, "atoll.yaml").write_text(json.dumps(PLAN))
    start, samples, has_ended = time.monotonic(), [0.0], threading.Event()

    def sample() -> None:
        while not has_ended.wait(SAMPLE_SECONDS):
            samples.append(megabytes_in(folder))

    threading.Thread(target=sample, daemon=True).start()
    with subprocess.Popen(
        [str(binary), "test"],
        cwd=folder,
        env={"PATH": f"{ROOT}/.venv/bin:{os.environ['PATH']}", "HOME": folder},
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
    ) as test:
        lines = [(time.monotonic() - start, line) for line in test.stderr or []]
    has_ended.set()
    findings = [seconds for seconds, line in lines if line.startswith("  FAIL")]
    if test.returncode != 1 or not findings:
        raise BenchError(f"the test found no flaw: {lines[-5:]}")
    return {"first": findings[0], "whole": time.monotonic() - start, "megabytes": max(samples)}


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    settings.progress("atoll test")
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as folder:
        result = measure(settings.binary, folder)
    targets = Targets()
    targets.at_most("atoll test: the first finding", result["first"], 20, "s", 1)
    targets.below("atoll test: the whole test", result["whole"], 240, "s", 0)
    targets.below("atoll test: memory", result["megabytes"], 2048, "MB", 0)
    cells = [
        f"{result['first']:.1f} s",
        f"{result['whole']:.0f} s",
        f"{result['megabytes']:.0f} MB",
    ]
    print(table(["first finding", "whole test", "peak memory"], [cells]))
    return result, targets, result["whole"]
