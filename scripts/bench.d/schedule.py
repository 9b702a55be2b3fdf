"""How closely 20 overlapping faults keep their schedule, as seen from outside the supervisor.

Every fault repeats, and is active for all but 100 ms of its period. The benchmark polls the
affected process around each planned start and end. Link faults and a kill run as background load,
because no request shows their effect within a millisecond.
"""

import importlib
import json
import pathlib
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from types import SimpleNamespace
from typing import Any

# These modules have no type annotations.
client, cluster, figures = map(importlib.import_module, ["client", "cluster", "figures"])

US, EU, AP = REGIONS = "us-east-1", "eu-west-1", "ap-northeast-1"
PERIOD_MS, DURATION_MS = 4000, 3900
# Polling begins this long before a change is due, so that an early change is measured too.
LEAD_SECONDS = 0.025
BACKGROUND: list[dict[str, Any]] = [
    {"kind": "slow", "a": US, "b": EU, "latencyUs": 2_000_000},
    {"kind": "slow", "a": EU, "b": AP, "lossPpm": 50_000},
    {"kind": "partition", "a": US, "b": AP},
    {"kind": "kill", "target": f"{AP}-c"},
]

Request = dict[str, Any]
IsActive = Callable[[], bool]


def status(port: int) -> Any:
    with client.Connection(port) as connection:
        return connection.get("/_atoll/status")


def returns_errors(port: int) -> bool:
    with client.Connection(port) as connection:
        return bool(connection.exchange(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")[0] != 200)


def is_skewed(port: int) -> bool:
    return bool(status(port)["clock"]["offsetNs"])


def is_paused(port: int, target: str) -> bool:
    return target in status(port)["pausedReplication"]


def is_frozen(pid: int) -> bool:
    return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "T"


def observed_faults(running: Any) -> list[tuple[Request, IsActive]]:
    nodes = {node.name: node for node in running.nodes}
    faults: list[tuple[Request, IsActive]] = []
    request: Request
    for region in REGIONS:
        request = {"kind": "endpoint", "region": region, "shape": "errors"}
        faults.append((request, partial(returns_errors, running.region_port(region))))
        for name in (f"{region}-a", f"{region}-b"):
            request = {"kind": "clock", "target": name, "offsetNs": -50_000_000}
            faults.append((request, partial(is_skewed, nodes[name].port)))
    for source, target in [(US, EU), (EU, US), (EU, AP), (AP, EU), (AP, US)]:
        request = {"kind": "pause-replication", "a": source, "b": target, "oneWay": True}
        faults.append((request, partial(is_paused, nodes[f"{source}-a"].port, target)))
    for name in (f"{US}-c", f"{EU}-c"):
        faults.append(({"kind": "freeze", "target": name}, partial(is_frozen, nodes[name].pid)))
    return faults


def inject(port: int, request: Request) -> None:
    url, body = f"http://127.0.0.1:{port}/v1/faults", json.dumps(request).encode()
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    direct.open(urllib.request.Request(url, body, {"x-atoll-control": "1"}), timeout=60).close()


def error_ms(due: float, is_active: IsActive, expected: bool) -> float:
    """Returns the time between a planned change and the first response that shows it."""
    time.sleep(max(0, due - LEAD_SECONDS - time.monotonic()))
    while is_active() != expected:
        if time.monotonic() > due + 2:
            raise cluster.BenchError("a start or an end was not seen within 2 s")
        time.sleep(0.001)
    return abs(time.monotonic() - due) * 1000


def measure(running: Any, rounds: int) -> dict[str, list[float]]:
    faults: list[tuple[Request, IsActive | None]] = [*observed_faults(running)]
    faults += [(request, None) for request in BACKGROUND]
    origin = time.monotonic() + 1
    schedule = {"forMs": DURATION_MS, "everyMs": PERIOD_MS, "count": rounds}
    changes: list[tuple[float, IsActive, bool]] = []
    errors: dict[str, list[float]] = {"start": [], "end": []}
    with ThreadPoolExecutor(len(faults)) as pool:
        responses = []
        for position, (request, is_active) in enumerate(faults):
            first = origin + position * PERIOD_MS / len(faults) / 1000
            request = {**request, **schedule, "atNs": int(first * 1e9)}
            responses.append(pool.submit(inject, running.state["controlPort"], request))
            if is_active is None:
                continue
            for start in (first + number * PERIOD_MS / 1000 for number in range(rounds)):
                changes += [
                    (start, is_active, True),
                    (start + DURATION_MS / 1000, is_active, False),
                ]
        for due, observe, expected in sorted(changes, key=lambda change: change[0]):
            errors["start" if expected else "end"].append(error_ms(due, observe, expected))
        for response in responses:
            response.result()
    return errors


def run(settings: SimpleNamespace) -> tuple[dict[str, list[float]], Any, float]:
    began = time.monotonic()
    with cluster.Cluster(settings, "three-regions") as running:
        running.create_table("schedule", regions=[EU, AP])
        errors = measure(running, settings.rounds)
    print("Fault schedule: distance from the planned time in ms, with 20 overlapping faults.")
    rows = [
        [name, str(len(values)), *(f"{figures.quantile(values, q):.1f}" for q in (0.5, 0.99, 1))]
        for name, values in errors.items()
    ]
    print(figures.table(["change", "count", "p50", "p99", "max"], rows))
    targets = figures.Targets()
    for name, values in errors.items():
        targets.at_most(f"fault {name} against plan, p99", figures.quantile(values, 0.99), 20, "ms")
    return errors, targets, time.monotonic() - began
