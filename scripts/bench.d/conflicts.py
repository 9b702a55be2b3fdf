"""The time of `atoll conflicts --limit 1` after a short and a long network partition.

Two regions write the same keys, so every second write loses. Each size has its own cluster, and
the repeated queries alternate between them.
"""

# The shared benchmark modules have no type annotations.
# mypy: allow-untyped-calls
import contextlib
import json
import time
from types import SimpleNamespace

from client import Connection
from cluster import BenchError, Cluster, in_parallel
from figures import Targets, median, table, text

TABLE = "conflicts"
WRITES = (35_000, 350_000)
BATCH_SIZE = 25
RATIO_MAX = 1.25
TOPOLOGY = """\
regions: [{name: us-east-1, nodes: 1}, {name: eu-west-1, nodes: 1}]
replication-factor: 1
"""


def write_keys(cluster: Cluster, region: str, keys: range) -> None:
    with Connection(cluster.nodes_of(region)[0].port, 30) as connection:
        for start in range(0, len(keys), BATCH_SIZE):
            pending = {
                TABLE: [
                    {"PutRequest": {"Item": {"pk": {"S": f"key-{key}"}, "v": {"S": region}}}}
                    for key in keys[start : start + BATCH_SIZE]
                ]
            }
            while pending:
                response = connection.call("BatchWriteItem", {"RequestItems": pending}, region)
                pending = response["UnprocessedItems"]


def cause_conflicts(cluster: Cluster, keys: range) -> None:
    cluster.atoll("fault", "partition", *cluster.regions)
    in_parallel(lambda region: write_keys(cluster, region, keys), cluster.regions)
    # The backlog can delay the probes of `heal`; draining it proves that the link works.
    cluster.run("heal", "--all")
    cluster.wait_drained(TABLE)


def time_query(cluster: Cluster, total: int) -> float:
    """Returns the command's milliseconds, and checks its result."""
    start = time.perf_counter()
    report = json.loads(cluster.atoll("conflicts", "--limit", "1", "--json"))
    elapsed = time.perf_counter() - start
    if (len(report["conflicts"]), report["total"], report["silent"]) != (1, total, []):
        raise BenchError(f"expected one of {total} conflicts, but got {report}")
    return elapsed * 1e3


def run(settings: SimpleNamespace) -> tuple[dict[str, list[float]], Targets, float]:
    start = time.monotonic()
    clusters, first = [], []
    with contextlib.ExitStack() as stack:
        for index, writes in enumerate(WRITES):
            settings.progress(f"conflicts, {writes:,} writes")
            cluster = Cluster(settings, "./conflicts.yaml")
            cluster.offset += 1_000 * index
            (cluster.directory / cluster.topology).write_text(TOPOLOGY)
            clusters.append(stack.enter_context(cluster))
            cluster.create_table(TABLE, regions=cluster.regions)
            cause_conflicts(cluster, range(writes // 2))
            first.append(time_query(cluster, writes // 2))
        rounds = [
            [time_query(cluster, writes // 2) for cluster, writes in zip(clusters, WRITES)]
            for _ in range(settings.repetitions)
        ]
    results = {"first": first, "repeated": [median(times) for times in zip(*rounds)]}
    print("atoll conflicts --limit 1, after writes during a network partition.")
    print(
        table(
            ["query", *(f"{writes:,} writes" for writes in WRITES)],
            [[name, *(text(one, "ms", 0) for one in times)] for name, times in results.items()],
        )
    )
    targets = Targets()
    for name, (few, many) in results.items():
        targets.at_most(f"{name} query, after ten times the writes", many / few, RATIO_MAX, "×", 2)
    return results, targets, time.monotonic() - start
