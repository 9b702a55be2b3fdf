"""The processor time and the memory that `atoll run` needs to analyze many routed calls."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from types import SimpleNamespace
from typing import Any

from cluster import BenchError, wait_until
from figures import Targets, table, text
from router import RESPONSE

CALLS = 105_000
# Each call has a path of its own, as calls to the items of a REST API do.
CLIENT = """
import os, socket, sys, time
port = int(os.environ["ATOLL_SERVICE_URL"].rsplit(":", 1)[1])
sockets = [socket.create_connection(("127.0.0.1", port)) for _ in range(20)]
for first in range(0, int(sys.argv[1]), len(sockets)):
    for number, one in enumerate(sockets, first):
        one.sendall(b"GET /orders/%d HTTP/1.1\\r\\nHost: localhost\\r\\n\\r\\n" % number)
    for one in sockets:
        while not one.recv(4096).endswith(b"!"):
            pass
open("done", "w").close()
"""


def own_seconds(pid: int) -> float:
    """Returns the processor time of a process without its children, even after its exit."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_megabytes(pid: int) -> float:
    """Returns the peak resident memory of a process; zero after its exit."""
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    return max((int(line.split()[1]) / 1024 for line in lines if "VmHWM" in line), default=0)


def measure(binary: pathlib.Path, folder: pathlib.Path, calls: int) -> dict[str, float]:
    """Returns the processor time from the last call to the exit, and the peak memory."""
    plan = {
        "topology": "local",
        "services": {"api": {"command": "./answer response $PORT", "health": "/"}},
        "router": {"service": "api", "interval": "1s", "ttl": "1s"},
        "probe": {"url": "/", "rate": "1/s"},
        "steps": [{"at": "0s", "run": f"{sys.executable} client.py {calls}"}],
        "expect": ["availability > 99%"],
    }
    (folder / "e.yaml").write_text(json.dumps(plan))
    (folder / "done").unlink(missing_ok=True)
    environment = {**os.environ, "ATOLL_DIR": str(folder / "atoll")}
    with (
        open(folder / "log", "w") as log,
        subprocess.Popen(
            [binary, "run", "e.yaml"], cwd=folder, env=environment, stdout=log, stderr=log
        ) as process,
    ):

        def has_exited() -> bool:
            return bool(os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT))

        wait_until(lambda: (folder / "done").exists() or has_exited(), 900, "the last call")
        before, peak = own_seconds(process.pid), 0.0
        while not has_exited():
            peak = max(peak, peak_megabytes(process.pid))
            time.sleep(0.02)
        total = own_seconds(process.pid)
    if not (folder / "done").exists():
        raise BenchError(f"atoll run ended early: {(folder / 'log').read_text()}")
    return {"calls": calls, "seconds": total - before, "total": total, "megabytes": peak}


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    started = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as name:
        folder = pathlib.Path(name)
        source = pathlib.Path(__file__).with_name("answer.c")
        subprocess.run(["clang", "-O2", "-o", folder / "answer", source], check=True)
        (folder / "response").write_bytes(RESPONSE + b"x" * 1023 + b"!")
        (folder / "client.py").write_text(CLIENT)
        small, large = (measure(settings.binary, folder, n) for n in (CALLS, 10 * CALLS))
    columns = [("calls", "", 0), ("seconds", "s", 2), ("total", "s", 2), ("megabytes", "MB", 0)]
    rows = [[text(one[key], *form) for key, *form in columns] for one in (small, large)]
    print(table(["calls", "analysis", "whole run", "peak memory"], rows))
    targets = Targets()
    targets.below("analysis of 105,000 calls: processor time", small["seconds"], 4, "s", 2)
    targets.below("analysis of 105,000 calls: memory", small["megabytes"], 65, "MB", 0)
    growth = large["seconds"] / small["seconds"]
    targets.below("analysis of ten times the calls: processor time", growth, 12, "×", 1)
    return {"sizes": [small, large]}, targets, time.monotonic() - started
