"""Saving three-regions as a snapshot, and putting it back to that until every region serves."""
import json
import time

from client import Connection
from cluster import BenchError, Cluster, in_parallel
from disk import fill
from figures import Targets, median, table, text

TABLE = "seeded"


def use(cluster, region):
    """A strong read and a write, without a second try: what the next test would do."""
    key = {"pk": {"S": "since-" + region}}
    with Connection(cluster.region_port(region), 10) as connection:
        request = {"TableName": TABLE, "Key": key, "ConsistentRead": True}
        if "Item" in connection.call("GetItem", request, region):
            raise BenchError(f"{region} has kept what was written since the snapshot")
        connection.call("PutItem", {"TableName": TABLE, "Item": key}, region)


def measure(settings, items):
    with Cluster(settings, "three-regions") as cluster:
        cluster.create_table(TABLE, regions=cluster.regions)
        fill(cluster, items, TABLE)
        cluster.atoll("diff", "--wait", "100s")
        saved = json.loads(cluster.atoll("snapshot", "save", "seed", "--json", timeout=600))
        resets = []
        for _ in range(settings.repetitions):
            begin = time.monotonic()
            cluster.atoll("snapshot", "load", "seed")
            in_parallel(lambda region: use(cluster, region), cluster.regions)
            resets.append(time.monotonic() - begin)
    return {
        "items": items, "bytes": saved["bytes"], "save": saved["tookNs"] / 1e9,
        "stoodStill": saved["stoodStillNs"] / 1e9, "resets": resets}


def run(settings):
    start = time.monotonic()
    runs = []
    for items in settings.sizes:
        settings.progress(f"a snapshot of {items:,} items")
        runs.append(measure(settings, items))
    print("Snapshots of three-regions with one global table of 1 KB items, nine copies of each.")
    print(table(
        ["items", "file", "save", "nodes stood still", "reset, p50", "reset, max"],
        [[f"{one['items']:,}", text(one["bytes"] / 1e6, "MB"), text(one["save"], "s", 2),
          text(one["stoodStill"], "s", 2), text(median(one["resets"]), "s", 2),
          text(max(one["resets"]), "s", 2)] for one in runs]))
    targets = Targets()
    targets.at_most(f"reset to {runs[0]['items']:,} items, to a read and a put in every region, p50",
                    median(runs[0]["resets"]), 1, "s", 2)
    return {"runs": runs}, targets, time.monotonic() - start
