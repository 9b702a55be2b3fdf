"""The search of all orders of a demo file, beside playing one order on a real cluster."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import json
import pathlib
import subprocess
import tempfile
import time
from types import SimpleNamespace
from typing import Any

from figures import Targets, table

ADD = "UPDATE data SET n = n + {n} WHERE id = '%s'"
# Both clients run the same three statements, with different numbers.
PROGRAMS = {
    "read, write, read": ["SELECT * FROM data", ADD % "a", "SELECT * FROM data"],
    "one counter": [ADD % "a"] * 3,
    "three counters": [ADD % key for key in "abc"],
    "one counter, returned": [ADD % "a" + " RETURNING ALL NEW *"] * 3,
}
# In three regions, each of three clients runs two of those statements.
REGIONS = ["us-east-1", "eu-west-1", "ap-northeast-1"]
SECONDS_MAX = {2: 5, 3: 10}


def measure(binary: pathlib.Path, statements: list[str], *options: str) -> tuple[float, Any]:
    regions = REGIONS[: 6 // len(statements)]
    calls = [(region, text) for region in regions for text in statements]
    demo = {
        "regions": regions,
        "tables": [{"name": "data", "key": "id"}],
        "setup": [f"INSERT INTO data VALUE {{'id': '{key}', 'n': 0}}" for key in "abc"],
        "steps": [{"in": at, "sql": text.format(n=2**i)} for i, (at, text) in enumerate(calls)],
    }
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as folder:
        path = pathlib.Path(folder, "demo.yaml")
        path.write_text(json.dumps(demo))
        started = time.monotonic()
        # An incomplete search prints its outcomes too, and exits with 1.
        command = [str(binary), "demo", str(path), "--json", *options]
        output = subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout
        return time.monotonic() - started, json.loads(output)


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    times, rows, targets = {}, [], Targets()
    for count, limit in SECONDS_MAX.items():
        slowest = 0.0
        for title, program in PROGRAMS.items():
            name, statements = f"{title}; {count} regions", program[: 6 // count]
            settings.progress(f"orders: {name}")
            played, _ = measure(settings.binary, statements)
            times[name], found = measure(settings.binary, statements, "--all-orders")
            counts = [str(found["states"]), str(len(found["outcomes"]))]
            counts[1] += "" if found["complete"] else ", incomplete"
            rows.append([name, *counts, f"{times[name]:.2f} s", f"{times[name] / played:.1f}"])
            slowest = max(slowest, times[name])
        targets.at_most(f"orders: six statements in {count} regions", slowest, limit, "s", 2)
    print(table(["program", "states", "outcomes", "search", "relative to one real run"], rows))
    return {"seconds": times}, targets, sum(times.values())
