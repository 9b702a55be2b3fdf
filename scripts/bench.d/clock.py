"""How much faster `atoll run --clock skip` is, and whether its results are those of real time."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import json
import os
import subprocess
import tempfile
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NamedTuple

from cluster import BenchError
from figures import Targets, table

ROOT = Path(__file__).resolve().parents[2]
ROUTER = "interval: 30s, threshold: 3, ttl: 60s"
LIGHT = f"""
regions: [us-east-1, eu-west-1]
replication: aws
tables: [{{name: orders, key: pk}}]
services: {{api: {{command: node api.cjs, health: /health}}}}
router: {{service: api, {ROUTER}}}
probe: {{url: "/orders/{{n}}", method: PUT, rate: 1}}
expect: [rto < 180s, lost = 0]
"""
LIGHT_SERVICE = """
const http = require("http");
const options = {method: "POST", headers: {"X-Amz-Target": "DynamoDB_20120810.PutItem"}};
http.createServer((request, response) => {
  if (request.method === "GET") return response.end();
  const end = (status) => response.writeHead(status).end();
  http.request(process.env.AWS_ENDPOINT_URL_DYNAMODB, options)
    .on("response", (put) => end(put.resume().statusCode))
    .on("error", () => end(503))
    .end(JSON.stringify({TableName: "orders", Item: {pk: {S: request.url}}}));
}).listen(process.env.PORT, "127.0.0.1");
"""
SOUND = ["--set", "COUNTER=regional"]
# The shop's probe makes five calls a second.
CALL_SECONDS = 0.2


class Run(NamedTuple):
    report: dict[str, Any]
    seconds: float
    peak_megabytes: float


def measure(binary: Path, file: str, options: list[str], clock: str = "skip") -> Run:
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as name:
        folder = Path(name)
        subprocess.run([binary, "example", "shop"], cwd=folder, check=True, capture_output=True)
        shop = (folder / "shop/shop.yaml").read_text()
        shop = shop.replace("interval: 1s, threshold: 2, ttl: 1s", ROUTER)
        (folder / "shop/production.yaml").write_text(shop.replace("rto < 8s", "rto < 180s"))
        (folder / "light.yaml").write_text(LIGHT)
        (folder / "api.cjs").write_text(LIGHT_SERVICE)
        command = [str(binary), "run", file, "--output", "out", "--clock", clock]
        start = time.monotonic()
        with (folder / "log").open("w") as log:
            child = subprocess.Popen(
                command + options,
                cwd=folder,
                env={"PATH": f"{ROOT}/.venv/bin:{os.environ['PATH']}", "HOME": name},
                stdout=log,
                stderr=log,
            )
            usage = os.wait4(child.pid, 0)[2]
        seconds, path = time.monotonic() - start, folder / "out/report.json"
        report = json.loads(path.read_text()) if path.exists() else {}
        runs = [run for row in report.get("rows", []) for run in row["runs"]] or [report]
        if any(run.get("clock") != clock for run in runs):
            raise BenchError(f"a run left its clock: {(folder / 'log').read_text()[-1000:]}")
    return Run(report, seconds, usage.ru_maxrss / 1024)


def read_rto(row: dict[str, Any]) -> float:
    """Returns a row's RTO, or the lower bound if it is a range."""
    rto = row["runs"][0]["rto"]
    return float((rto["min"] if isinstance(rto, dict) else rto) or 0)


def find_differences(real: dict[str, Any], skipped: dict[str, Any]) -> list[str]:
    """Returns the rows whose verdicts differ, or whose RTOs differ by over 2 % and one call."""
    found = []
    for one, other in zip(real["rows"], skipped["rows"], strict=True):
        rtos = [read_rto(row) for row in (one, other)]
        if one["verdict"] != other["verdict"] or (
            abs(rtos[0] - rtos[1]) > 0.02 * rtos[0] + CALL_SECONDS
        ):
            found.append(f"{one['scenario']}: {one['verdict']}, {other['verdict']}; RTOs {rtos}")
    return found


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    started, targets, binary = time.monotonic(), Targets(), settings.binary
    dead, standard = ["--scenario", "region-dead"], ["--scenarios", "standard"]
    cases = {
        "a light service": ("light.yaml", dead),
        "the shop": ("shop/production.yaml", SOUND + dead),
        "an hour's outage": ("light.yaml", [*dead, "--set", "outage=1h"]),
    }
    runs, speeds = {}, {}
    for name, (file, options) in list(cases.items())[: 3 if settings.complete else 2]:
        settings.progress(f"clock: {name}")
        runs[name] = measure(binary, file, options)
        speeds[name] = runs[name].report["end"] / runs[name].seconds
    rows = [
        [name, f"{one.seconds:.0f} s", f"{speeds[name]:.1f}", f"{one.peak_megabytes:.0f} MB"]
        for name, one in runs.items()
    ]
    print(table(["run", "time", "× real time", "largest process"], rows))
    targets.at_least("clock: a light service, × real time", speeds["a light service"], 20, "", 1)
    targets.at_least("clock: the shop, × real time", speeds["the shop"], 7, "", 1)
    if settings.complete:
        targets.at_most("clock: an hour's outage", runs["an hour's outage"].seconds, 180, "s", 0)
        settings.progress("clock: the standard scenarios")
        seconds = measure(binary, "shop/production.yaml", SOUND + standard).seconds
        targets.at_most("clock: the standard scenarios", seconds, 360, "s", 0)
        for name, options in {"sound": SOUND + standard, "flawed": standard}.items():
            settings.progress(f"clock: the {name} shop on both clocks")
            real, skipped = (
                measure(binary, "shop/shop.yaml", options, clock).report
                for clock in ("real", "skip")
            )
            differences = find_differences(real, skipped)
            print("".join(f"  {line}\n" for line in differences), end="")
            targets.at_most(
                f"clock: rows of the {name} shop that differ", len(differences), 0, "", 0
            )
    return {"speeds": speeds}, targets, time.monotonic() - started
