"""`atoll local` beside ministack and moto: startup time, memory and the life cycle of a table."""

import importlib
import pathlib
import statistics
import time
from types import SimpleNamespace
from typing import Any

import peers

# These modules have no type annotations.
cluster, figures = map(importlib.import_module, ["cluster", "figures"])

COLUMNS = {"startMs": "first response, ms", "pssMB": "PSS, MB", "cycleMs": "cycle, ms"}


def pss_bytes(pid: int) -> int:
    """Returns the proportional set size of a process and all its descendants."""
    process = pathlib.Path(f"/proc/{pid}")
    words = (process / "smaps_rollup").read_text().split()
    children = [
        int(child) for file in process.glob("task/*/children") for child in file.read_text().split()
    ]
    return int(words[words.index("Pss:") + 1]) * 1024 + sum(map(pss_bytes, children))


def cycle_ms(port: int, table: str) -> float:
    item = {"pk": {"S": table}}
    start = time.monotonic()
    peers.call(port, "CreateTable", cluster.table_definition(table))
    peers.call(port, "PutItem", {"TableName": table, "Item": item})
    if peers.call(port, "GetItem", {"TableName": table, "Key": item}).get("Item") != item:
        raise cluster.BenchError("GetItem did not return the item")
    peers.call(port, "DeleteTable", {"TableName": table})
    return (time.monotonic() - start) * 1000


def measure(command: list[str], port: int, cycles: int) -> dict[str, float]:
    with peers.serving(command, port) as (pid, start_ms):
        cycle = statistics.median(cycle_ms(port, f"table-{n}") for n in range(cycles))
        return {"startMs": start_ms, "pssMB": pss_bytes(pid) / 1e6, "cycleMs": cycle}


def churn_ratio(command: list[str], port: int) -> float:
    """Returns the median of the slowest 250 of 2,000 table cycles over that of the first 250."""
    with peers.serving(command, port):
        blocks = [statistics.median(cycle_ms(port, "churn") for _ in range(250)) for _ in range(8)]
    return max(blocks) / blocks[0]


def run(settings: SimpleNamespace) -> tuple[dict[str, dict[str, float]], Any, float]:
    start = time.monotonic()
    peers.install()
    port = 8000 + settings.port_offset
    commands = {
        "atoll": [str(settings.binary), "local", "-inMemory", "-sharedDb", "-port", str(port)],
        **{name: peers.command(name, port) for name in peers.NAMES},
    }
    rounds = []
    for number in range(settings.repetitions + 1):
        settings.progress(f"local: round {number}" if number else "local: warm-up")
        rounds.append(
            {name: measure(command, port, settings.tables) for name, command in commands.items()}
        )
    results = {
        name: {key: statistics.median(one[name][key] for one in rounds[1:]) for key in COLUMNS}
        for name in commands
    }
    rows = [[name, *(f"{row[key]:.1f}" for key in COLUMNS)] for name, row in results.items()]
    print(figures.table(["server", *COLUMNS.values()], rows))
    own = results["atoll"]
    targets = figures.Targets()
    targets.at_most("atoll local: first response", own["startMs"], 150, "ms")
    targets.at_most("atoll local: memory (PSS)", own["pssMB"], 50, "MB")
    for name in peers.NAMES:
        ratio = own["cycleMs"] / results[name]["cycleMs"]
        targets.below(f"atoll local: table cycle as a ratio to {name}", ratio, 1, digits=2)
    churn = churn_ratio(commands["atoll"], port)
    targets.at_most("atoll local: slowdown over 2,000 table cycles", churn, 1.5, digits=2)
    return results, targets, time.monotonic() - start
