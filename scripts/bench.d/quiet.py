"""The processor time of an idle cluster with `replication: aws`, as a ratio to a release's."""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls

import contextlib
import statistics
import time
from types import SimpleNamespace
from typing import Any

from analysis import find_release
from client import Connection
from cluster import Cluster
from figures import Targets
from idle import idle_use, use_table
from optimization import RELEASE

# Nodes slow their heartbeats two seconds after their last work.
SETTLE_SECONDS = 5


def start(stack: contextlib.ExitStack, binary: object, port_offset: int) -> dict[str, list[int]]:
    """Starts a cluster, replicates one item, and returns the process IDs by kind."""
    cluster = Cluster(SimpleNamespace(binary=binary, port_offset=port_offset), "three-regions")
    cluster.options = ["--replication", "aws"]
    stack.enter_context(cluster)
    cluster.create_table("global", regions=cluster.regions)
    with Connection(cluster.gateway_port) as connection:
        item = {"TableName": "global", "Item": {"pk": {"S": "one"}}}
        connection.call("PutItem", item, cluster.regions[0])
    cluster.wait_drained("global")
    return {
        "supervisor": [cluster.state["pid"]],
        "gateway": [cluster.state["gatewayPid"]],
        "nodes": [node.pid for node in cluster.nodes],
    }


def run(settings: SimpleNamespace) -> tuple[dict[str, Any], Targets, float]:
    release, started = find_release(settings, RELEASE), time.monotonic()
    rounds = []
    # Two clusters at once would share their wake-ups, so the binaries take turns.
    for number in range(settings.rounds):
        settings.progress(f"quiet: round {number + 1} of {settings.rounds}")
        uses = {}
        for label, binary in [("release", release), ("this", settings.binary)]:
            with contextlib.ExitStack() as stack:
                processes = start(stack, binary, settings.port_offset)
                time.sleep(SETTLE_SECONDS)
                uses[label] = idle_use(processes, settings.seconds)
        print(use_table(uses))
        rounds.append(uses)
    ratios = [uses["this"]["total"]["cpu"] / uses["release"]["total"]["cpu"] for uses in rounds]
    targets = Targets()
    name = f"processor time of an idle cluster with replication: aws, beside {RELEASE}"
    targets.at_most(name, statistics.median(ratios), 0.4, "×", 2)
    return {"rounds": rounds, "ratios": ratios}, targets, time.monotonic() - started
