"""What items cost on disk in three regions, and how soon nodes that were killed serve again."""
import os
import pathlib
import signal
import tempfile
import time

from client import Connection, ServiceError, item_of_size
from cluster import HOME, Cluster, wait_until
from figures import Targets, table, text

ITEM_BYTES = 1024
BATCH = 25
TABLE = "disk"
COPIES = 9
# Bytes on disk for each byte of an item's copy: 2.2 GB for nine copies of 200,000 items.
RATIO_MAX = 2.2e9 / (200_000 * ITEM_BYTES * COPIES)


def used(directory):
    """Bytes that the files of a directory take on disk."""
    total = 0
    for path, _, names in os.walk(directory):
        for name in names:
            try:
                total += os.stat(pathlib.Path(path) / name).st_blocks * 512
            except FileNotFoundError:
                pass
    return total


def parts(cluster):
    """Bytes of all nodes' items and journals."""
    found = {"items": 0, "journals": 0}
    for path in cluster.directory.rglob("identity"):
        found["items"] += used(path.parent / "db")
        found["journals"] += used(path.parent / "journal")
    return found


def fill(cluster, items, name=TABLE):
    region = cluster.regions[0]
    with Connection(cluster.region_port(region), 30) as connection:
        for first in range(0, items, BATCH):
            left = [
                {"PutRequest": {"Item": item_of_size(ITEM_BYTES, pk=f"item-{number:08d}")}}
                for number in range(first, min(items, first + BATCH))]
            while left:
                try:
                    answer = connection.call(
                        "BatchWriteItem", {"RequestItems": {name: left}}, region)
                except ServiceError:
                    # As SDKs do: to put the same items again changes nothing.
                    continue
                left = answer["UnprocessedItems"].get(name, [])


def restart(cluster):
    """Kills every node at once; seconds until a strong read is answered in each region."""
    for node in cluster.nodes:
        os.kill(node.pid, signal.SIGKILL)
    start = time.monotonic()
    # Whoever kills a node wants to see it dead: it is started when asked for.
    cluster.atoll("heal", "--all")
    request = {"TableName": TABLE, "Key": {"pk": {"S": "item-00000000"}}, "ConsistentRead": True}

    def serves(region):
        try:
            with Connection(cluster.region_port(region), 1) as connection:
                return "Item" in connection.call("GetItem", request, region)
        except Exception:
            return False

    for region in cluster.regions:
        wait_until(lambda region=region: serves(region), 60, f"a read in {region}", pause=0.02)
    return time.monotonic() - start


def run(settings):
    start = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="atoll-bench-") as name:
        topology = pathlib.Path(name) / "topology.yaml"
        # Global tables have streams, which are their logs; here they keep next to nothing.
        topology.write_text(
            (HOME / "topologies" / "three-regions.yaml").read_text()
            + "\nshard-age: 1s\nstream-retention: 1s\nstream-limit: 8388608\n")
        return measure(settings, str(topology), start)


def measure(settings, topology, start):
    with Cluster(settings, topology) as cluster:
        cluster.create_table(TABLE, regions=cluster.regions)
        settings.progress(f"disk: {settings.items:,} items")
        fill(cluster, settings.items)
        cluster.wait_drained(TABLE, 300)
        # Nodes that rest put on disk what they have in memory, and then cut their logs short.
        time.sleep(35)
        found = parts(cluster)
        settings.progress("disk: killing all nodes")
        back = restart(cluster)
    raw = settings.items * ITEM_BYTES * COPIES
    total = sum(found.values())
    print(f"{settings.items:,} items of 1 KB in three regions: nine copies, {raw / 1e9:.2f} GB.")
    print(table(["", "on disk", "a byte of a copy"], [
        [name, text(size / 1e9, "GB", 2), text(size / raw, "", 2)]
        for name, size in [*found.items(), ("all", total)]]))
    print(f"After kill -9 of all nodes every region served again within {back:.2f} s.")
    targets = Targets()
    targets.at_most("on disk for each byte of a copy", total / raw, round(RATIO_MAX, 2), "", 2)
    results = {"items": settings.items, "bytes": found, "restartSeconds": back}
    return results, targets, time.monotonic() - start
