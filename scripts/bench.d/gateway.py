"""Requests a second at the gateway, where SDKs connect, as ratios to nginx, ministack and moto."""

import contextlib
import dataclasses
import importlib
import pathlib
import statistics
import tempfile
import time
from types import SimpleNamespace
from typing import Any

import peers

# These modules have no type annotations.
client, cluster, figures, throughput = map(
    importlib.import_module, ["client", "cluster", "figures", "throughput"]
)

TABLE = "gateway"
SERVERS = ["atoll", "nginx", *peers.NAMES]


@dataclasses.dataclass
class Case:
    """One operation on one topology, with the ratios that it should reach."""

    name: str
    topology: str
    operation: str
    targets: dict[str, float]


CASES = [
    Case("GetItem", "one-region", "GetItem", {"nginx": 0.7, "ministack": 24}),
    Case("PutItem, three replicas", "one-region", "PutItem", {"nginx": 0.5, "ministack": 11}),
    Case("PutItem, three regions", "three-regions", "PutItem", {"nginx": 0.3, "ministack": 6}),
]


def bodies(operation: str, count: int) -> list[dict[str, Any]]:
    """Returns one request for each item; the items spread over all partitions."""
    items = [client.item_of_size(throughput.ITEM_BYTES, pk=f"key-{n:06d}") for n in range(count)]
    if operation == "PutItem":
        return [{"TableName": TABLE, "Item": item} for item in items]
    return [{"TableName": TABLE, "Key": {"pk": item["pk"]}} for item in items]


def fill(port: int, count: int) -> None:
    puts = [{"PutRequest": {"Item": body["Item"]}} for body in bodies("PutItem", count)]
    for first in range(0, count, 25):
        batch = {"RequestItems": {TABLE: puts[first : first + 25]}}
        if peers.call(port, "BatchWriteItem", batch).get("UnprocessedItems"):
            raise cluster.BenchError(f"the server on port {port} left items unprocessed")


def rate(
    settings: SimpleNamespace, server: str, port: int, script: pathlib.Path, seconds: int
) -> float:
    result = throughput.wrk(settings, script, port, seconds)
    # moto closes every connection, which wrk counts as a socket error.
    if result["refused"] or result["failures"] and server != "moto" or not result["requests"]:
        raise cluster.BenchError(f"{server} failed requests: {result}")
    if server in peers.NAMES:
        # A peer goes on with its queued requests after wrk has left, at the next server's expense.
        peers.call(port, "ListTables", {})
    return float(result["requests"] / result["microseconds"] * 1e6)


def measure(settings: SimpleNamespace, case: Case, ports: dict[str, int]) -> list[dict[str, float]]:
    """Returns each server's rate in each round."""
    requests = bodies(case.operation, settings.keys)
    with contextlib.ExitStack() as stack:
        own = stack.enter_context(cluster.Cluster(settings, case.topology))
        own.create_table(TABLE, regions=own.regions)
        fill(own.gateway_port, settings.keys)
        with client.Connection(own.gateway_port) as connection:
            request = client.encode(case.operation, requests[0], peers.REGION)
            _, head, response = connection.exchange(request)
        if case.operation == "GetItem" and b'"Item"' not in response:
            raise cluster.BenchError(f"GetItem returned no item: {response!r}")
        nginx = stack.enter_context(throughput.Nginx(head, response))
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        script = throughput.write_script(folder / "a.lua", case.operation, requests, peers.REGION)
        ports = {"atoll": own.gateway_port, "nginx": nginx.port, **ports}
        rounds = []
        for seconds in [1] + [settings.seconds] * settings.rounds:
            rates = {}
            for server, port in ports.items():
                rates[server] = rate(settings, server, port, script, seconds)
                if server == "atoll" and len(own.regions) > 1:
                    own.wait_drained(TABLE)
            rounds.append(rates)
        return rounds[1:]


def run(settings: SimpleNamespace) -> tuple[dict[str, list[dict[str, float]]], Any, float]:
    start = time.monotonic()
    peers.install()
    # These ports lie between the cluster's endpoints and its dashboard.
    ports = {name: 8070 + settings.port_offset + n for n, name in enumerate(peers.NAMES)}
    results = {}
    with contextlib.ExitStack() as stack:
        for name, port in ports.items():
            stack.enter_context(peers.serving(peers.command(name, port), port))
            peers.call(port, "CreateTable", cluster.table_definition(TABLE))
            fill(port, settings.keys)
        for case in CASES:
            settings.progress(f"gateway: {case.name}")
            results[case.name] = measure(settings, case, ports)
    rows, targets = [], figures.Targets()
    for case in CASES:
        for server in SERVERS:
            rounds = results[case.name]
            ratios = [rates["atoll"] / rates[server] for rates in rounds]
            ratio = statistics.median(ratios)
            median = figures.text(statistics.median(rates[server] for rates in rounds), "/s", 0)
            spread = f"{min(ratios):.2f} to {max(ratios):.2f}"
            rows.append([case.name, server, median, f"{ratio:.2f}", spread])
            if server in case.targets:
                name = f"gateway: {case.name}, as a ratio to {server}"
                targets.at_least(name, ratio, case.targets[server])
    print(f"{settings.keys:,} items of 1 KB on {throughput.CONNECTIONS} connections; medians.")
    print(figures.table(["", "server", "requests", "Atoll's ratio", "range"], rows))
    return results, targets, time.monotonic() - start
