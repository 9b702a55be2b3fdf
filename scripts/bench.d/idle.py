"""What an idle default cluster and 500 idle tables cost, and how fast tables come and go."""
import pathlib
import time
from typing import Any

from client import Connection
from cluster import (
    Cluster, cpu_seconds, is_active, is_gone, proportional_bytes, table_definition, wait_until)
from figures import Targets, quantile, table, text


def settle(cluster, seconds=30):
    """Waits until the nodes' processor time of two seconds in a row differs by little."""
    deadline = time.monotonic() + seconds
    last = None
    while time.monotonic() < deadline:
        used = sum(sample(cluster, 1).values())
        if last is not None and abs(used - last) < 0.5:
            return
        last = used


def sample(cluster, seconds):
    """Processor use of each node over some seconds, in percent of one core."""
    nodes = cluster.nodes
    before = {node.name: cpu_seconds(node.pid) for node in nodes}
    start = time.monotonic()
    time.sleep(seconds)
    elapsed = time.monotonic() - start
    return {
        node.name: (cpu_seconds(node.pid) - before[node.name]) / elapsed * 100 for node in nodes}


def observe(cluster, seconds):
    """Processor use and memory of each node at rest."""
    settle(cluster)
    used = sample(cluster, seconds)
    return {
        node.name: {"cpu": used[node.name], "pss": proportional_bytes(node.pid)}
        for node in cluster.nodes}


def wake_ups(pid: int) -> int:
    """How often the threads of a process have blocked, each time to be woken again."""
    return sum(
        int(line.split()[1])
        for path in pathlib.Path(f"/proc/{pid}/task").glob("*/status")
        for line in path.read_text().splitlines() if line.startswith("voluntary_ctxt_switches"))


def idle_use(kinds: dict[str, list[int]], seconds: float) -> dict[str, dict[str, float]]:
    """Percent of a core, wake-ups a second and PSS, by kind of process and in total."""
    def counters() -> dict[str, tuple[float, int]]:
        return {kind: (sum(map(cpu_seconds, pids)), sum(map(wake_ups, pids)))
                for kind, pids in kinds.items() if pids}

    start, before = time.monotonic(), counters()
    time.sleep(seconds)
    elapsed, after = time.monotonic() - start, counters()
    use = {
        kind: {
            "cpu": 100 * (cpu - before[kind][0]) / elapsed,
            "wakeUps": (count - before[kind][1]) / elapsed,
            "pss": sum(map(proportional_bytes, kinds[kind])),
        }
        for kind, (cpu, count) in after.items()}
    use["total"] = {key: sum(one[key] for one in use.values()) for key in ("cpu", "wakeUps", "pss")}
    return use


def use_table(clusters: dict[str, dict[str, dict[str, float]]]) -> str:
    """The results of `idle_use` for several clusters, by name."""
    return str(table(["idle", "processes", "CPU", "wake-ups/s", "memory"], [
        [name, kind, text(use["cpu"], "%", 2), text(use["wakeUps"], digits=0),
         text(use["pss"] / 1e6, "MB")]
        for name, kinds in clusters.items() for kind, use in kinds.items()]))


def default_cluster(settings: Any) -> dict[str, dict[str, float]]:
    """Measures every process of an idle three-regions that has a global table."""
    with Cluster(settings, "three-regions") as cluster:
        cluster.create_table("global", regions=cluster.regions)
        with Connection(cluster.gateway_port) as connection:
            item = {"TableName": "global", "Item": {"pk": {"S": "one"}}}
            connection.call("PutItem", item, cluster.regions[0])
        cluster.wait_drained("global")
        settle(cluster)
        return idle_use({
            "supervisor": [cluster.process.pid], "gateway": [cluster.state["gatewayPid"]],
            "nodes": [node.pid for node in cluster.nodes],
        }, settings.seconds)


def timed(connection, region, operation, body, is_done):
    """Milliseconds from sending a request until its effect is seen."""
    start = time.monotonic()
    connection.call(operation, body, region)
    wait_until(is_done, 30, f"{operation} {body['TableName']}", pause=0.001)
    return (time.monotonic() - start) * 1e3


def run(settings):
    start = time.monotonic()
    settings.progress("idle: the default cluster with a global table")
    default = default_cluster(settings)
    print(use_table({"three-regions": default}))
    names = [f"idle-{number:03d}" for number in range(settings.tables)]
    with Cluster(settings, "one-region") as cluster:
        region = cluster.regions[0]
        settings.progress("idle: without tables")
        before = observe(cluster, settings.seconds)
        with Connection(cluster.region_port(region), 30) as connection:
            settings.progress(f"idle: creating {len(names)} tables")
            created = [
                timed(connection, region, "CreateTable", table_definition(name),
                      lambda name=name: is_active(connection, name, region))
                for name in names]
            cluster.wait_led(names[-1], region)
            settings.progress(f"idle: with {len(names)} tables")
            after = observe(cluster, settings.seconds)
            settings.progress("idle: deleting them")
            deleted = [
                timed(connection, region, "DeleteTable", {"TableName": name},
                      lambda name=name: is_gone(connection, name, region))
                for name in names]
        statuses = cluster.statuses(region)
        groups = {name: status["groups"]["total"] for name, status in statuses.items()}
    rows = [
        [
            name, text(before[name]["cpu"], "%", 2), text(after[name]["cpu"], "%", 2),
            text(before[name]["pss"] / 1e6, "MB"), text(after[name]["pss"] / 1e6, "MB"),
            text((after[name]["pss"] - before[name]["pss"]) / 1e6, "MB"),
        ]
        for name in before
    ]
    print(f"{len(names)} idle tables in one-region; processor use over {settings.seconds} s.")
    print(table(["node", "CPU before", "CPU after", "memory before", "after", "added"], rows))
    print(table(["", "p50", "p99", "max"], [
        [name, *(text(value, "ms") for value in (
            quantile(values, 0.5), quantile(values, 0.99), max(values)))]
        for name, values in (("CreateTable to ACTIVE", created), ("DeleteTable to gone", deleted))
    ]))
    total = {key: sum(one["cpu"] for one in state.values())
             for key, state in (("before", before), ("after", after))}
    added = max(after[name]["pss"] - before[name]["pss"] for name in before) / 1e6
    targets = Targets()
    targets.at_most("idle default cluster, all processes", default["total"]["cpu"], 2, "% of a core", 2)
    targets.below(f"CPU added by {len(names)} idle tables, all nodes",
                  total["after"] - total["before"], 3, "% of a core", 2)
    targets.below(f"memory added by {len(names)} idle tables, worst node", added, 60, "MB")
    targets.below("CreateTable to ACTIVE, p99", quantile(created, 0.99), 200, "ms")
    targets.below("DeleteTable to gone, p99", quantile(deleted, 0.99), 200, "ms")
    results = {
        "before": before, "after": after, "createMs": created, "deleteMs": deleted,
        "groupsAtEnd": groups, "defaultCluster": default,
    }
    return results, targets, time.monotonic() - start
