"""A complete exploration of the six pytest tests of the corpus's shop."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import tempfile
import time
from types import SimpleNamespace
from typing import Any

from cluster import BenchError
from figures import Targets, median, table, text

HOME = pathlib.Path(__file__).resolve().parents[2]
PYTEST = [str(HOME / ".venv" / "bin" / "python"), "-B", "-m", "pytest", "shop", "-k", "bug"]
OPTIONS = ["--scope", "all", "--fail-on", "read-back"]
TEST_COUNT = 6


def explore(binary: pathlib.Path, *options: str) -> dict[str, float]:
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as folder:
        start = time.monotonic()
        done = subprocess.run(
            [str(binary), "explore", "--json", *OPTIONS, *options, "--output", folder]
            + ["--", *PYTEST],
            cwd=HOME / "Tests" / "SDK" / "corpus",
            env={**os.environ, "ATOLL_DIR": folder},
            capture_output=True,
            text=True,
        )
        seconds = time.monotonic() - start
    if done.returncode != 1:
        raise BenchError(f"atoll explore exited with {done.returncode}, not 1: {done.stderr}")
    report = json.loads(done.stdout)
    failed = {test for finding in report["findings"] for test in finding["tests"]}
    if len(failed) != TEST_COUNT or report.get("problem"):
        raise BenchError(f"only these tests have findings: {sorted(failed)}\n{done.stderr}")
    return {
        "trials": report["trials"],
        "runs": report["runs"],
        "findings": len(report["findings"]),
        "seconds": seconds,
        "trialsPerSecond": report["trials"] / seconds,
    }


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    started = time.monotonic()
    if not os.path.exists(PYTEST[0]):
        subprocess.run([HOME / "scripts" / "prepare", "quick"], check=True)
    rounds = []
    for number in range(settings.repetitions):
        settings.progress(f"explore: round {number + 1} of {settings.repetitions}")
        complete = explore(settings.binary)
        without = explore(settings.binary, "--skip-effect", "race,crash")
        rounds.append({**complete, "racesRatio": complete["seconds"] / without["seconds"]})
    result = {name: median([one[name] for one in rounds]) for name in rounds[0]}
    print(
        table(
            ["trials", "runs with replays", "findings", "time", "trials/s"],
            [
                [
                    *(text(result[name], "", 0) for name in ("trials", "runs", "findings")),
                    text(result["seconds"], "s"),
                    text(result["trialsPerSecond"]),
                ]
            ],
        )
    )
    targets = Targets()
    targets.at_most("explore: six pytest tests, completely", result["seconds"], 60, "s")
    targets.at_least("explore: trials a second", result["trialsPerSecond"], 10, digits=1)
    targets.at_most(
        "explore: time with race and crash, × without", result["racesRatio"], 1.5, digits=2
    )
    return {**result, "rounds": rounds}, targets, time.monotonic() - started
