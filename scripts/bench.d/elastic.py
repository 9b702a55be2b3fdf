"""What clients feel, and what is copied, when a region grows from 3 to 6 nodes and when a partition splits.

One region, clients at the gateway. The load never stops, and nothing is tried again. Each change is
held against the quiet seconds right before it.
"""
import json
import pathlib
import tempfile
import time

from client import Connection
from cluster import BenchError, Cluster
from disk import ITEM_BYTES, fill
from failover import final_check
from figures import Targets, quantile, table, text
from load import Attempt, Load, windows

TABLE = "elastic"
TOPOLOGY = "regions: [us-east-1]\npartitions-per-table: 16\n"
KEYS = 200
# An attempt has failed after the one; after the other its 100 ms count as unavailable.
TIMEOUT = 5
SLOW = 0.2


def replicas(cluster, region):
    """The bytes of the items of each replica of the table: {(partition, node): bytes}."""
    cluster.read_state()
    return {
        (id, node): partition["bytes"]
        for id, partition in cluster.wait_led(TABLE, region).items() for node in partition["members"]}


def count_items(cluster, region, name=TABLE):
    request = {"TableName": name, "Select": "COUNT", "ConsistentRead": True}
    count = 0
    with Connection(cluster.gateway_port, 30) as connection:
        while True:
            page = connection.call("Scan", request, region)
            count += page["Count"]
            if "LastEvaluatedKey" not in page:
                return count
            request["ExclusiveStartKey"] = page["LastEvaluatedKey"]


def change(settings, cluster, region, *command):
    """Runs a command after some quiet seconds; when that was, and which replicas came and went."""
    settings.progress(f"{settings.seconds} quiet seconds, then: atoll {' '.join(command)}")
    before = replicas(cluster, region)
    quiet = time.monotonic()
    time.sleep(settings.seconds)
    start = time.monotonic()
    report = json.loads(cluster.atoll(*command, "--json", timeout=1800))
    end = time.monotonic()
    after = replicas(cluster, region)
    return {
        "quiet": quiet, "start": start, "end": end, "report": report, "seconds": end - start,
        "before": sum(before.values()),
        "gone": sum(size for replica, size in before.items() if replica not in after),
        "moved": sum(size for replica, size in after.items() if replica not in before)}


def in_time(attempt):
    """The same attempt, which has only succeeded if it was quick."""
    judged = Attempt(attempt.intended, attempt.kind)
    judged.succeeded = attempt.succeeded and attempt.done - attempt.intended <= SLOW
    return judged


def evaluate(load, change, ideal):
    def between(start, end):
        return [one for one in load.attempts if start <= one.intended < end]

    def latencies(attempts):
        return [(one.done - one.intended) * 1e3 for one in attempts]

    quiet, during = between(change["quiet"], change["start"]), between(change["start"], change["end"])
    if not quiet or not during:
        raise BenchError("no request was made while the change was under way")
    lengths = [length for _, length in windows([in_time(one) for one in during])]
    return {
        "seconds": change["seconds"], "movedBytes": change["moved"], "idealBytes": ideal,
        "worst": max(lengths, default=0.0), "total": sum(lengths), "attempts": len(during),
        "quietP99": quantile(latencies(quiet), 0.99), "p99": quantile(latencies(during), 0.99),
        "max": max(latencies(during)),
        "failed": [one.reason for one in during if not one.succeeded]}


def measure(settings, cluster):
    region = cluster.regions[0]
    cluster.create_table(TABLE)
    settings.progress(f"writing {settings.items:,} items")
    fill(cluster, settings.items, TABLE)
    keys = [f"counter-{number:04d}" for number in range(KEYS)]
    with Load(cluster.gateway_port, region, TABLE, keys, settings.rate, TIMEOUT) as load:
        # The disks are still busy with what was written.
        time.sleep(settings.seconds)
        growth = change(settings, cluster, region, "node", "add", region, "--count", "3")
        split = change(settings, cluster, region, "partition", "split", TABLE, "--partition", "1")
    results = {
        # Twice the nodes should hold half of all; of a partition that splits one half could stay.
        "3 to 6 nodes": evaluate(load, growth, growth["before"] / 2),
        "a split": evaluate(load, split, split["gone"] / 2)}
    counters = sum(counter.acknowledged > 0 for counter in load.counters.values())
    lost = final_check(cluster, region, load, TABLE)
    lost += max(0, settings.items + counters - count_items(cluster, region))
    return results, growth["report"]["change"]["moves"][0], lost, load.violations


def run(settings):
    start = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="atoll-elastic-") as name:
        topology = pathlib.Path(name) / "elastic.yaml"
        topology.write_text(TOPOLOGY)
        with Cluster(settings, str(topology)) as cluster:
            results, moves, lost, violations = measure(settings, cluster)
    print(f"Elastic: {settings.items:,} items of {ITEM_BYTES:,} bytes in 16 partitions; {settings.rate:,} "
          "attempts/s at the gateway, half writes, half strong reads, none tried again.")
    print(f"Unavailable: 100 ms bins in which over 1 % failed or took over {SLOW * 1e3:.0f} ms, gaps "
          "under 1 s merged. Moved: the items of new replicas.")
    print(table(
        ["change", "time", "moved", "ideal", "unavailable, worst", "total", "p99 quiet", "p99", "max",
         "failed"],
        [
            [name, text(one["seconds"], "s"), text(one["movedBytes"] / 1e6, "MB"),
             text(one["idealBytes"] / 1e6, "MB"), text(one["worst"], "s"), text(one["total"], "s"),
             text(one["quietP99"], "ms"), text(one["p99"], "ms"), text(one["max"], "ms", 0),
             f"{len(one['failed'])} of {one['attempts']:,}"]
            for name, one in results.items()]))
    print(f"  3 to 6 nodes: {moves['moved']} of {moves['replicas']} replicas moved, with equal shares it would be "
          f"{moves['ideal']}; {moves['bytes'] / 1e6:.1f} MB were sent for them")
    targets = Targets()
    for name, one in results.items():
        if one["failed"]:
            print(f"  {name}: failures are {', '.join(sorted(set(one['failed'])))}")
        targets.at_most(f"{name}: p99 over the quiet one", one["p99"] / one["quietP99"], 3, "×")
        targets.at_most(f"{name}: failed requests", len(one["failed"]), 0, "", 0)
    for violation in violations[:10]:
        print(f"    {violation}")
    targets.at_most("reads that went back in time", len(violations), 0, "", 0)
    targets.at_most("items and acknowledged increments lost", lost, 0, "", 0)
    measured = {"changes": results, "moves": moves, "lost": lost, "violations": violations}
    return measured, targets, time.monotonic() - start
