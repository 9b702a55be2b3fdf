"""What the measurement of the clients' own traffic costs, beside a release that measures none."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import contextlib
import json
import statistics
import time
from types import SimpleNamespace
from typing import Any

import gateway
import throughput
from analysis import find_release
from cluster import BenchError, Cluster, cpu_seconds
from figures import Targets, table, text
from load import Load

RELEASE = "f07cdfcd8"
RATE = 1000
REGION = "us-east-1"
KEYS = 1000
# A partition fails no request, so both binaries serve the same ones.
PHASES = {"without a fault": [], "during an outage": ["fault", "partition", REGION, "rest"]}
PEAK_OPERATIONS = ("GetItem", "PutItem")
# Short turns let both binaries meet the same drift of a virtual machine's speed.
PEAK_TURN_SECONDS = 1


def processor_seconds(cluster: Cluster) -> dict[str, float]:
    nodes = sum(cpu_seconds(node.pid) for node in cluster.nodes)
    others = {"supervisor": cluster.state["pid"], "gateway": cluster.state["gatewayPid"]}
    return {"nodes": nodes, **{name: cpu_seconds(pid) for name, pid in others.items()}}


def start_clusters(
    binaries: dict[str, SimpleNamespace], topology: str, stack: contextlib.ExitStack
) -> dict[str, Cluster]:
    clusters = {
        label: stack.enter_context(Cluster(own, topology)) for label, own in binaries.items()
    }
    for cluster in clusters.values():
        cluster.create_table(gateway.TABLE, regions=cluster.regions)
    return clusters


def measure_shares(
    settings: SimpleNamespace, binaries: dict[str, SimpleNamespace]
) -> dict[str, dict[str, dict[str, float]]]:
    """Returns each kind of process's percentage of a core, by phase and binary."""
    results = {}
    # A virtual machine's speed drifts, so both clusters run at the same time.
    with contextlib.ExitStack() as stack:
        clusters = start_clusters(binaries, "three-regions", stack)
        keys = [f"key-{number}" for number in range(KEYS)]
        for cluster in clusters.values():
            stack.enter_context(Load(cluster.gateway_port, REGION, gateway.TABLE, keys, RATE, 5))
        time.sleep(10)
        for phase, command in PHASES.items():
            settings.progress(phase)
            before = {label: processor_seconds(cluster) for label, cluster in clusters.items()}
            start = time.monotonic()
            for cluster in clusters.values() if command else []:
                cluster.atoll(*command)
            time.sleep(settings.seconds)
            results[phase] = {
                label: {
                    name: (seconds - before[label][name]) / (time.monotonic() - start) * 100
                    for name, seconds in processor_seconds(cluster).items()
                }
                for label, cluster in clusters.items()
            }
        outages = json.loads(clusters["this"].atoll("load", "status", "--json"))["outages"]
        if not outages or not outages[-1]["requests"]:
            raise BenchError("the binary measured no outage")
    return results


def measure_peaks(
    settings: SimpleNamespace, binaries: dict[str, SimpleNamespace]
) -> dict[str, float]:
    """Returns the median ratio of this binary's peak rate to the release's, by operation."""
    ratios = {}
    wrk = SimpleNamespace(pin=False)
    with contextlib.ExitStack() as stack:
        clusters = start_clusters(binaries, "one-region", stack)
        for cluster in clusters.values():
            gateway.fill(cluster.gateway_port, KEYS)
        for operation in PEAK_OPERATIONS:
            settings.progress(operation)
            bodies = gateway.bodies(operation, KEYS)
            path = clusters["this"].directory / "requests.lua"
            script = throughput.write_script(path, operation, bodies, REGION)
            rounds = []
            for number in range(settings.seconds):
                rates = {
                    label: gateway.rate(
                        wrk, "atoll", clusters[label].gateway_port, script, PEAK_TURN_SECONDS
                    )
                    for label in sorted(clusters, reverse=number % 2 == 1)
                }
                rounds.append(rates["this"] / rates["release"])
            ratios[operation] = statistics.median(rounds)
    return ratios


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    release, started = find_release(settings, RELEASE), time.monotonic()
    other = SimpleNamespace(binary=release, port_offset=settings.port_offset + 500)
    binaries = {"release": other, "this": settings}
    shares, peaks = measure_shares(settings, binaries), measure_peaks(settings, binaries)
    rows = [
        [phase, label, *(text(share, "%", 1) for share in by_process.values())]
        for phase, by_label in shares.items()
        for label, by_process in by_label.items()
    ]
    print(table(["share of a core", "binary", "nodes", "supervisor", "gateway"], rows))
    targets = Targets()
    for phase, by_label in shares.items():
        added = sum(by_label["this"].values()) - sum(by_label["release"].values())
        targets.below(f"measuring {RATE:,} requests/s {phase}", added, 5, "% of a core", 1)
    for operation, ratio in peaks.items():
        targets.at_least(f"peak rate of {operation}", ratio, 0.97, "× release", 3)
    return {"shares": shares, "peaks": peaks}, targets, time.monotonic() - started
