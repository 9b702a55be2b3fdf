"""Setting and clearing aimed faults through the HTTP API, and a stepped race of two regions."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

from __future__ import annotations

import collections
import json
import time
from types import SimpleNamespace
from typing import Any

from client import Connection
from cluster import BenchError, Cluster, proportional_bytes
from figures import Targets, median, quantile, table, text

EAST, WEST = "us-east-1", "eu-west-1"
TABLE = "shop"
FAULTS: dict[str, dict[str, Any]] = {
    "request": {"kind": "request", "effect": "lost-response", "table": TABLE, "nth": 1},
    "pause-replication": {"kind": "pause-replication", "a": EAST},
    "pause-replication --key": {"kind": "pause-replication", "a": EAST, "key": "pk=stock#*"},
    "pause-stream": {"kind": "pause-stream", "table": TABLE},
}
# The sources of the pending changes, then what both regions hold after each delivery.
EXPECTED = (EAST, WEST, EAST, WEST, WEST, WEST)


def api(cluster: Cluster, method: str, target: str, body: Any = None) -> Any:
    """Calls the supervisor on a new connection, as the pytest plugin does."""
    content, port = json.dumps(body) if body else "", cluster.state["controlPort"]
    head = f"{method} {target} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nx-atoll-control: 1\r\n"
    with Connection(port, 30) as connection:
        request = f"{head}Content-Length: {len(content)}\r\n\r\n{content}"
        status, _, response = connection.exchange(request.encode())
    if status != 200:
        raise BenchError(f"{method} {target}: {bytes(response).decode()}")
    return json.loads(response)


def set_and_clear(cluster: Cluster, fault: dict[str, Any], count: int) -> dict[str, list[float]]:
    """Returns the milliseconds that each injection and each heal took."""
    times: dict[str, list[float]] = {"set": [], "clear": []}
    for _ in range(count):
        start = time.monotonic()
        status = api(cluster, "POST", "/v1/faults", fault)
        middle = time.monotonic()
        api(cluster, "DELETE", f"/v1/faults/{status['id']}")
        times["set"].append((middle - start) * 1000)
        times["clear"].append((time.monotonic() - middle) * 1000)
    return times


def race(cluster: Cluster, clients: dict[str, Connection], name: str) -> tuple[str, ...]:
    """Writes one item in both regions, delivers both changes, and returns what it observed."""
    key = {"pk": {"S": name}}
    fault = api(cluster, "POST", "/v1/faults", FAULTS["pause-replication"])
    for region, client in clients.items():
        item = {**key, "by": {"S": region}}
        put = {"TableName": TABLE, "Item": item, "ConditionExpression": "attribute_not_exists(pk)"}
        client.call("PutItem", put, region)
    changes = api(cluster, "GET", "/v1/pending")["changes"]
    seen = [change["source"] for change in changes]
    for change in changes:
        api(cluster, "POST", "/v1/deliver", {"ids": [change["id"]]})
        get = {"TableName": TABLE, "Key": key, "ConsistentRead": True}
        for region, client in clients.items():
            seen.append(client.call("GetItem", get, region)["Item"]["by"]["S"])
    api(cluster, "DELETE", f"/v1/faults/{fault['id']}")
    return tuple(seen)


def races(settings: SimpleNamespace, latency: str, count: int) -> dict[str, Any]:
    times = []
    outcomes: collections.Counter[tuple[str, ...]] = collections.Counter()
    cluster = Cluster(settings, "race.yaml")
    regions = ", ".join(f"{{name: {region}, nodes: 1}}" for region in (EAST, WEST))
    (cluster.directory / "race.yaml").write_text(
        f"regions: [{regions}]\nreplication-factor: 1\nnetwork: {{latency: {latency}}}\n"
    )
    with cluster:
        cluster.create_table(TABLE, regions=cluster.regions)
        with (
            Connection(cluster.region_port(EAST)) as east,
            Connection(cluster.region_port(WEST)) as west,
        ):
            for number in range(count):
                start = time.monotonic()
                outcomes[race(cluster, {EAST: east, WEST: west}, f"user-{number}")] += 1
                times.append((time.monotonic() - start) * 1000)
    others = {" ".join(seen): count for seen, count in outcomes.items() if seen != EXPECTED}
    return {"milliseconds": times, "expected": outcomes[EXPECTED], "others": others}


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    start = time.monotonic()
    settings.progress("setting and clearing faults")
    with Cluster(settings, "three-regions") as cluster:
        cluster.create_table(TABLE, regions=cluster.regions, stream="NEW_AND_OLD_IMAGES")
        before = proportional_bytes(cluster.state["pid"])
        times = {
            name: set_and_clear(cluster, fault, settings.repetitions)
            for name, fault in FAULTS.items()
        }
        growth = proportional_bytes(cluster.state["pid"]) - before
    settings.progress(f"{settings.races:,} races")
    raced = races(settings, "none", settings.races)
    distant = races(settings, "aws", settings.races // 10)
    series = {f"{verb} {name}": each[verb] for name, each in times.items() for verb in each}
    print("Faults through the HTTP API on three-regions, and a stepped race of two nodes.")
    timed = {"race": raced["milliseconds"], "race, AWS latency": distant["milliseconds"]}
    rows = [
        [name, *(text(quantile(values, q), "ms") for q in (0.5, 0.99, 1))]
        for name, values in {**series, **timed}.items()
    ]
    print(table(["", "p50", "p99", "max"], rows))
    faults = len(FAULTS) * settings.repetitions
    print(f"  The supervisor grew by {text(growth / 1e6, 'MB')} over {faults:,} faults.")
    for seen, count in [*raced["others"].items(), *distant["others"].items()]:
        print(f"  {count} races observed: {seen}")
    targets = Targets()
    slowest = max(map(median, series.values()))
    targets.below("set or clear a request fault or a pause, slowest p50", slowest, 10, "ms")
    targets.below("race without link latency, p50", median(raced["milliseconds"]), 100, "ms")
    targets.at_least("races with the expected result", raced["expected"], settings.races, digits=0)
    results = {"milliseconds": times, "growthBytes": growth, "races": raced, "distant": distant}
    return results, targets, time.monotonic() - start
