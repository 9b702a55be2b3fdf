"""The cost of analyzing many routed calls, and of one scenario, beside an earlier release."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import contextlib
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

HOME = pathlib.Path(__file__).resolve().parents[2]
RELEASE = "60046176"
CALLS = 105_000
# Each call has a path of its own, as calls to the items of a REST API do.
CLIENT = """
import os, socket, sys, time
port = int(os.environ["ATOLL_SERVICE_URL"].rsplit(":", 1)[1])
sockets = [socket.create_connection(("127.0.0.1", port)) for _ in range(20)]
start, end, total = map(int, sys.argv[1:])
for first in range(start, end, len(sockets)):
    for number, one in enumerate(sockets, first):
        one.sendall(b"GET /orders/%d HTTP/1.1\\r\\nHost: localhost\\r\\n\\r\\n" % number)
    for one in sockets:
        while not one.recv(4096).endswith(b"!"):
            pass
if end == total:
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
    # A step's command may take only a minute, so each makes a part of the calls.
    steps = [
        {
            "after" if start else "at": "0s",
            "run": f"{sys.executable} client.py {start} {min(start + CALLS, calls)} {calls}",
        }
        for start in range(0, calls, CALLS)
    ]
    plan = {
        "topology": "local",
        "services": {"api": {"command": "./answer response $PORT", "health": "/"}},
        "router": {"service": "api", "interval": "1s", "ttl": "1s"},
        "probe": {"url": "/", "rate": "1/s"},
        "steps": steps,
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


def measure_scenario(binary: pathlib.Path, folder: pathlib.Path) -> float:
    """Returns the processor time of all of Atoll's processes during one scenario of the shop."""
    command = [str(binary), "run", "shop/shop.yaml", "--set", "COUNTER=regional"]
    environment = {"PATH": f"{HOME}/.venv/bin:{os.environ['PATH']}", "HOME": str(folder)}
    seconds: dict[int, float] = {}
    with subprocess.Popen(
        [*command, "--scenario", "region-dead"],
        cwd=folder,
        env=environment,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    ) as process:
        while process.poll() is None:
            for path in pathlib.Path("/proc").glob("[0-9]*"):
                with contextlib.suppress(OSError):
                    if (path / "exe").samefile(binary):
                        seconds[int(path.name)] = own_seconds(int(path.name))
            time.sleep(0.1)
    if process.returncode:
        raise BenchError(f"the shop did not pass with {binary}")
    return sum(seconds.values())


def find_release(settings: SimpleNamespace, release: str = RELEASE) -> pathlib.Path:
    if settings.baseline:
        return pathlib.Path(settings.baseline).resolve()
    command = [str(HOME / "scripts/bench.d/build-baseline"), release]
    built = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    if built.returncode:
        raise BenchError("there is no binary to compare with; name one: --baseline FILE")
    return pathlib.Path(built.stdout.strip())


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    release, started = find_release(settings), time.monotonic()
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as name:
        folder = pathlib.Path(name)
        source = pathlib.Path(__file__).with_name("answer.c")
        subprocess.run(["clang", "-O2", "-o", folder / "answer", source], check=True)
        (folder / "response").write_bytes(RESPONSE + b"x" * 1023 + b"!")
        (folder / "client.py").write_text(CLIENT)
        before = measure(release, folder, CALLS)
        small, large = (measure(settings.binary, folder, n) for n in (CALLS, 10 * CALLS))
        example = [settings.binary, "example", "shop"]
        subprocess.run(example, cwd=folder, check=True, capture_output=True)
        shop = folder / "shop/shop.yaml"
        shop.write_text(shop.read_text().replace("rate: 5}", "rate: 15}"))
        old, new = (measure_scenario(binary, folder) for binary in (release, settings.binary))
    columns = [("calls", "", 0), ("seconds", "s", 2), ("total", "s", 2), ("megabytes", "MB", 0)]
    rows = [
        [label, *(text(one[key], *form) for key, *form in columns)]
        for label, one in [("release", before), ("this", small), ("this", large)]
    ]
    print(table(["binary", "calls", "analysis", "whole run", "peak memory"], rows))
    print(f"  One scenario of the shop takes {new:.1f} s, and {old:.1f} s with the release.")
    targets = Targets()
    for label, key in [("processor time", "seconds"), ("memory", "megabytes")]:
        targets.at_most(f"analysis: {label}", small[key] / before[key], 0.33, "× release", 2)
    growth = large["seconds"] / small["seconds"]
    targets.below("analysis of ten times the calls: processor time", growth, 12, "×", 1)
    targets.at_most("one scenario: processor time", new / old, 0.5, "× release", 2)
    results = {
        "sizes": [small, large],
        "release": before,
        "scenario": {"this": new, "release": old},
    }
    return results, targets, time.monotonic() - started
