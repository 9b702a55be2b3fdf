"""What the measurement of outages adds to `atoll load`, beside a release that measures none."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import contextlib
import json
import time
from types import SimpleNamespace
from typing import Any

from analysis import find_release
from cluster import BenchError, Cluster, cpu_seconds
from figures import Targets, table, text
from optimization import RELEASE

RATE = 1000
# A partition moves no client, so both binaries send the same requests.
PHASES = {"without a fault": [], "during an outage": ["fault", "partition", "us-east-1", "rest"]}


def processor_seconds(cluster: Cluster) -> dict[str, float]:
    nodes = sum(cpu_seconds(node.pid) for node in cluster.nodes)
    others = {"supervisor": cluster.state["pid"], "gateway": cluster.state["gatewayPid"]}
    return {"nodes": nodes, **{name: cpu_seconds(pid) for name, pid in others.items()}}


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    release, started = find_release(settings, RELEASE), time.monotonic()
    other = SimpleNamespace(binary=release, port_offset=settings.port_offset + 500)
    results: dict[str, dict[str, dict[str, float]]] = {}
    # A virtual machine's speed drifts, so both clusters run at the same time.
    with contextlib.ExitStack() as stack:
        clusters = {
            label: stack.enter_context(Cluster(own, "three-regions"))
            for label, own in [("release", other), ("this", settings)]
        }
        for cluster in clusters.values():
            cluster.atoll("load", "--rate", str(RATE))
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
        if not json.loads(clusters["this"].atoll("load", "status", "--json"))["outages"]:
            raise BenchError("the binary measured no outage")
    rows = [
        [phase, label, *(text(share, "%", 1) for share in shares.values())]
        for phase, by_label in results.items()
        for label, shares in by_label.items()
    ]
    print(table(["share of a core", "binary", "nodes", "supervisor", "gateway"], rows))
    targets = Targets()
    for phase, by_label in results.items():
        added = sum(by_label["this"].values()) - sum(by_label["release"].values())
        targets.below(f"measuring {RATE:,} requests/s {phase}", added, 5, "% of a core", 1)
    return results, targets, time.monotonic() - started
