"""What a strong table costs: latency against the table of round trips, puts a second, a lost region.

`three-regions`, clients at the regions' ports. The first region makes the table, and so leads it.
"""
import itertools
import os
import signal
import time

from client import Connection, ServiceError, item_of_size
from cluster import BenchError, Cluster, has_replica, in_parallel, wait_until
from figures import Targets, median, table, text

ITEM_BYTES = 1024
CLIENTS = 128
# Of a lost region's neighbours: so many clients each, on items of all partitions.
WATCHERS = 8


def create_strong(cluster, name):
    home, *others = cluster.regions
    cluster.create_table(name)
    with Connection(cluster.region_port(home), 30) as connection:
        connection.call("UpdateTable", {
            "TableName": name, "MultiRegionConsistency": "STRONG",
            "ReplicaUpdates": [{"Create": {"RegionName": region}} for region in others]}, home)
        wait_until(lambda: all(has_replica(connection, name, home, region) for region in others),
                   60, f"the replicas of {name}")


def put(name, key):
    return "PutItem", {"TableName": name, "Item": item_of_size(ITEM_BYTES, pk=key)}


def get(name, key):
    return "GetItem", {"TableName": name, "Key": {"pk": {"S": key}}, "ConsistentRead": True}


def predicted(cluster):
    """Seconds by region: from the leader to its nearest neighbour and back, and the way to the leader."""
    delays = cluster.links()
    leader, *others = cluster.regions
    trips = {region: delays[leader, region] + delays[region, leader] for region in others}
    return {region: min(trips.values()) + trips.get(region, 0) for region in cluster.regions}


def latency(cluster, region, name, request, count):
    """The median of one client's requests, one after the other, each for an item of its own."""
    times = []
    with Connection(cluster.region_port(region)) as connection:
        for number in range(count):
            start = time.monotonic()
            connection.call(*request(name, f"{region}-{number}"), region)
            times.append(time.monotonic() - start)
    return median(times)


def keep_putting(cluster, region, name, client, until):
    """One client's puts until a time: (start, end) of those that were served, and how many were not."""
    served, failures = [], 0
    with Connection(cluster.region_port(region)) as connection:
        for number in itertools.count():
            start = time.monotonic()
            if start >= until:
                return served, failures
            try:
                connection.call(*put(name, f"{region}-{client}-{number % 16}"), region)
                served.append((start, time.monotonic()))
            except (ServiceError, OSError):
                failures += 1
                time.sleep(0.02)


def throughput(cluster, name, seconds):
    """Puts a second in the first region, and the processor time that all nodes take for one."""
    before, start = cluster.node_cpu_seconds(), time.monotonic()
    results = in_parallel(
        lambda client: keep_putting(cluster, cluster.regions[0], name, client, start + seconds),
        range(CLIENTS))
    count = sum(len(served) for served, _ in results)
    if not count:
        raise BenchError(f"no put to {name} was served")
    return {
        "perSecond": count / (time.monotonic() - start),
        "cpuSeconds": (cluster.node_cpu_seconds() - before) / count,
        "failures": sum(failures for _, failures in results)}


def lose_leader(cluster, name, seconds=8):
    """By region: from `kill -9` of all of the leader's region until its last client is served again.

    That is the end of the longest wait between two answers; None where a client never was.
    """
    leader, *others = cluster.regions
    victims = [node.pid for node in cluster.nodes_of(leader)]
    clients = [(region, number) for region in others for number in range(WATCHERS)]
    until = time.monotonic() + 1 + seconds

    def work(client):
        if client:
            return keep_putting(cluster, client[0], name, client[1], until)
        time.sleep(1)
        killed = time.monotonic()
        for pid in victims:
            os.kill(pid, signal.SIGKILL)
        return killed

    killed, *results = in_parallel(work, [None] + clients)
    found = {region: {"waits": [], "failures": 0} for region in others}
    for (region, _), (served, failures) in zip(clients, results):
        ends = [killed] + [end for _, end in served if end > killed]
        is_back = any(start > killed for start, _ in served)
        pauses = [(later - earlier, later - killed) for earlier, later in zip(ends, ends[1:])]
        found[region]["waits"].append(max(pauses)[1] if is_back else None)
        found[region]["failures"] += failures
    return {
        region: {"seconds": None if None in one["waits"] else max(one["waits"]),
                 "failures": one["failures"]}
        for region, one in found.items()}


def latencies(settings, cluster):
    """Rows by region and operation; regions ask at the same time."""
    expected = predicted(cluster)
    rows = []
    for request, operation in ((put, "PutItem"), (get, "strong GetItem")):
        settings.progress(f"strong: {operation} in every region")
        eventual, strong = (
            in_parallel(lambda region, name=name, request=request: latency(
                cluster, region, name, request, settings.requests), cluster.regions)
            for name in ("eventual", "strong"))
        rows += [
            {"operation": operation, "region": region, "eventual": fast, "strong": slow,
             "predicted": expected[region], "ratio": slow / expected[region]}
            for region, fast, slow in zip(cluster.regions, eventual, strong)]
    return rows


def run(settings):
    start = time.monotonic()
    with Cluster(settings, "three-regions") as cluster:
        cluster.create_table("eventual", regions=cluster.regions)
        create_strong(cluster, "strong")
        leader = cluster.regions[0]
        rows = latencies(settings, cluster)
        settings.progress(f"strong: puts of {CLIENTS} clients")
        puts = {name: throughput(cluster, name, settings.seconds) for name in ("strong", "eventual")}
        cluster.wait_drained("eventual")
        settings.progress(f"strong: {leader} dies")
        loss = lose_leader(cluster, "strong")
    print(f"Strong tables: three-regions, led by {leader}, items of 1 KB; p50 of {settings.requests} "
          "requests, one after the other.")
    print(table(["", "eventual", "strong", "round trips", "ratio"], [
        [f"{row['operation']} in {row['region']}",
         *(text(row[key] * 1e3, "ms") for key in ("eventual", "strong", "predicted")),
         text(row["ratio"], "", 2)] for row in rows]))
    print(f"\nPuts of {CLIENTS} clients in {leader}, each with one under way: on a strong table they wait for "
          "the round trip.")
    print(table(["table", "puts/s", "CPU of all nodes a put", "failed"], [
        [name, text(one["perSecond"], "", 0), text(one["cpuSeconds"] * 1e6, "µs", 0), one["failures"]]
        for name, one in puts.items()]))
    print(f"\nAfter kill -9 of all nodes of {leader}:")
    print(table(["region", "all served again after", "failed"], [
        [region, "never" if one["seconds"] is None else text(one["seconds"], "s", 2), one["failures"]]
        for region, one in loss.items()]))
    ratios, waits = [row["ratio"] for row in rows], [one["seconds"] for one in loss.values()]
    targets = Targets()
    targets.at_most("strong latency over what the round trips say, worst", max(ratios), 1.15, "×", 2)
    targets.below("without service when the leader's region dies",
                  float("inf") if None in waits else max(waits), 4, "s")
    return {"latencies": rows, "puts": puts, "loss": loss}, targets, time.monotonic() - start
