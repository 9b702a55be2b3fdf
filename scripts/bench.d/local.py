"""`atoll local` beside ministack and moto: startup time, memory and the life cycle of a table."""

import importlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from types import SimpleNamespace
from typing import Any

# These modules have no type annotations.
client, cluster, figures = map(importlib.import_module, ["client", "cluster", "figures"])

VENV = pathlib.Path(__file__).resolve().parents[2] / ".build" / "bench-local"
PACKAGES = ["ministack==1.5.33", "moto[dynamodb]==5.2.7", "flask==3.1.3", "flask-cors==6.0.5"]
REGION = "us-east-1"
COLUMNS = {"startMs": "first response, ms", "pssMB": "PSS, MB", "cycleMs": "cycle, ms"}


def install() -> None:
    if not VENV.exists():
        subprocess.run([sys.executable, "-m", "venv", VENV], check=True)
    subprocess.run([VENV / "bin" / "pip", "install", "--quiet", *PACKAGES], check=True)


def pss_bytes(pid: int) -> int:
    """Returns the proportional set size of a process and all its descendants."""
    process = pathlib.Path(f"/proc/{pid}")
    words = (process / "smaps_rollup").read_text().split()
    children = [
        int(child) for file in process.glob("task/*/children") for child in file.read_text().split()
    ]
    return int(words[words.index("Pss:") + 1]) * 1024 + sum(map(pss_bytes, children))


def call(port: int, operation: str, body: dict[str, Any]) -> Any:
    """Uses one connection per request for every server, because moto keeps none open."""
    with client.Connection(port, timeout=60) as connection:
        return connection.call(operation, body, REGION)


def responds(port: int) -> bool:
    try:
        call(port, "ListTables", {})
    except ConnectionError:
        return False
    return True


def cycle_ms(port: int, table: str) -> float:
    item = {"pk": {"S": table}}
    start = time.monotonic()
    call(port, "CreateTable", cluster.table_definition(table))
    call(port, "PutItem", {"TableName": table, "Item": item})
    if call(port, "GetItem", {"TableName": table, "Key": item}).get("Item") != item:
        raise cluster.BenchError("GetItem did not return the item")
    call(port, "DeleteTable", {"TableName": table})
    return (time.monotonic() - start) * 1000


def measure(command: list[str], port: int, cycles: int) -> dict[str, float]:
    with tempfile.TemporaryDirectory() as folder:
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": folder,
            "TMPDIR": folder,
            "AWS_EC2_METADATA_DISABLED": "true",
            # For ministack, which otherwise listens on all addresses and removes containers.
            "GATEWAY_PORT": str(port),
            "BIND_HOST": "127.0.0.1",
            "SFTP_ENABLED": "0",
            "IOT_MTLS_ENABLED": "0",
            "DOCKER_HOST": f"unix://{folder}/no-docker",
        }
        log = pathlib.Path(folder, "log")
        start = time.monotonic()
        with log.open("w") as output:
            process = subprocess.Popen(
                command, cwd=folder, env=environment, stdout=output, stderr=output
            )
        try:
            cluster.wait_until(
                lambda: process.poll() is not None or responds(port), 60, command[0], pause=0.002
            )
            start_ms = (time.monotonic() - start) * 1000
            if process.poll() is not None:
                raise cluster.BenchError(f"{command[0]} exited: {log.read_text()[-2000:]}")
            cycle = statistics.median(cycle_ms(port, f"table-{n}") for n in range(cycles))
            return {"startMs": start_ms, "pssMB": pss_bytes(process.pid) / 1e6, "cycleMs": cycle}
        finally:
            process.terminate()
            process.wait()


def run(settings: SimpleNamespace) -> tuple[dict[str, dict[str, float]], Any, float]:
    start = time.monotonic()
    install()
    port = 8000 + settings.port_offset
    commands = {
        "atoll": [str(settings.binary), "local", "-inMemory", "-sharedDb", "-port", str(port)],
        "ministack": [str(VENV / "bin" / "ministack")],
        "moto": [str(VENV / "bin" / "moto_server"), "-H", "127.0.0.1", "-p", str(port)],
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
    for name in ("ministack", "moto"):
        ratio = own["cycleMs"] / results[name]["cycleMs"]
        targets.below(f"atoll local: table cycle as a ratio to {name}", ratio, 1, digits=2)
    return results, targets, time.monotonic() - start
