"""Backups, restores, exports and imports of a large table, and what continuous backups cost a put.

One region of three nodes, clients at the gateway. Each speed is held against what a client would do
without the feature, on the same cluster: BatchWriteItem for a way in, a Scan for a way out.
"""
import json
import os
import pathlib
import random
import re
import tempfile
import time

from client import Connection, encode
from cluster import BenchError, Cluster, in_parallel, table_definition, wait_until
from disk import used
from elastic import count_items
from figures import Targets, median, quantile, table, text
from load import Load
from streams import TABLE as PUT_TABLE
from streams import clusters, leader_of, puts, ratios, rest
from throughput import Target, run_once, write_script

TABLE = "large"
BUCKET = "bench"
ITEM_BYTES = 200
FILES = 8
# Of the reference: so many items, by so many clients.
SAMPLE = 50_000
WRITERS = 8
COUNTERS = 200
QUIET = 1.5
PATIENCE = 1800


def item_texts(numbers):
    """Items as JSON; their data are random hexadecimal digits, which compress to a half."""
    chance = random.Random(numbers.start)
    digits = ITEM_BYTES - len("pk") - len("item-00000000") - len("data")
    for number in numbers:
        data = chance.randbytes(digits // 2 + 1).hex()[:digits]
        yield f'{{"pk":{{"S":"item-{number:08d}"}},"data":{{"S":"{data}"}}}}'


def expect(what, found, wanted):
    if found != wanted:
        raise BenchError(f"{what} has {found:,} items, not {wanted:,}")


class Region:
    """The one region of a cluster, asked as an SDK would."""

    def __init__(self, cluster):
        self.cluster, self.name = cluster, cluster.regions[0]
        self.home = cluster.directory / cluster.name

    def connection(self):
        return Connection(self.cluster.gateway_port, 60)

    def call(self, operation, **body):
        with self.connection() as connection:
            return connection.call(operation, body, self.name)

    def finish(self, describe, status, done):
        """Waits until a description's status is neither of those of work under way."""
        def ended():
            description = describe()
            return description[status] not in ("CREATING", "IN_PROGRESS") and description

        description = wait_until(ended, PATIENCE, status, pause=0.02)
        if description[status] != done:
            raise BenchError(f"{status} is {description[status]}: {description.get('FailureMessage')}")
        return description

    def keep_every_moment(self, name):
        self.call("UpdateContinuousBackups", TableName=name,
                  PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
        wait_until(lambda: "EarliestRestorableDateTime" in self.call(
            "DescribeContinuousBackups", TableName=name)["ContinuousBackupsDescription"][
                "PointInTimeRecoveryDescription"], 120, "the first copy", pause=0.05)

    def timed(self, work):
        """(what it gives, seconds), begun when the nodes have written down what came before."""
        rest(self.cluster)
        start = time.monotonic()
        return work(), time.monotonic() - start


# Ways in and out: each gives items a second

def batch_writes(region, items):
    region.cluster.create_table("batches")
    requests = []
    for first in range(0, items, 25):
        batch = [{"PutRequest": {"Item": json.loads(item)}}
                 for item in item_texts(range(first, min(items, first + 25)))]
        requests.append(encode("BatchWriteItem", {"RequestItems": {"batches": batch}}, region.name))

    def write(share):
        with region.connection() as connection:
            for request in share:
                status, _, answer = connection.exchange(request)
                if status != 200 or json.loads(answer)["UnprocessedItems"]:
                    raise BenchError(f"a batch was not written whole: {answer[:200]}")

    _, seconds = region.timed(lambda: in_parallel(write, [requests[n::WRITERS] for n in range(WRITERS)]))
    return items / seconds


def import_table(region, items):
    folder = region.home / "buckets" / BUCKET / "in"
    folder.mkdir(parents=True)
    for part in range(FILES):
        numbers = range(items * part // FILES, items * (part + 1) // FILES)
        with open(folder / f"{part}.json", "w") as file:
            file.writelines(f'{{"Item":{item}}}\n' for item in item_texts(numbers))

    def work():
        arn = region.call(
            "ImportTable", S3BucketSource={"S3Bucket": BUCKET, "S3KeyPrefix": "in/"},
            InputFormat="DYNAMODB_JSON", TableCreationParameters=table_definition(TABLE),
        )["ImportTableDescription"]["ImportArn"]
        return region.finish(lambda: region.call("DescribeImport", ImportArn=arn)["ImportTableDescription"],
                             "ImportStatus", "COMPLETED")

    description, seconds = region.timed(work)
    expect("the import", description["ImportedItemCount"], items)
    for path in folder.iterdir():
        path.unlink()
    return items / seconds


def scan(region, items):
    """One client that gets every item, and parses none."""
    def work():
        request, count = {"TableName": TABLE}, 0
        with region.connection() as connection:
            while True:
                status, _, page = connection.exchange(encode("Scan", request, region.name))
                if status != 200:
                    raise BenchError(f"a Scan failed: {page[:200]}")
                ends = page[:300] + page[-300:]
                count += int(re.search(rb'"Count":(\d+)', ends)[1])
                last = re.search(rb'"LastEvaluatedKey":(\{"pk":\{"S":"[^"]*"\}\})', ends)
                if not last:
                    return count
                request["ExclusiveStartKey"] = json.loads(last[1])

    count, seconds = region.timed(work)
    expect("the Scan", count, items)
    return items / seconds


def restore(region, backup, items):
    def work():
        region.call("RestoreTableFromBackup", TargetTableName="restored", BackupArn=backup)
        region.finish(lambda: region.call("DescribeTable", TableName="restored")["Table"],
                      "TableStatus", "ACTIVE")

    _, seconds = region.timed(work)
    expect("the restored table", count_items(region.cluster, region.name, "restored"), items)
    return items / seconds


def export(region, items):
    region.keep_every_moment(TABLE)
    source = region.call("DescribeTable", TableName=TABLE)["Table"]["TableArn"]

    def work():
        arn = region.call("ExportTableToPointInTime", TableArn=source, S3Bucket=BUCKET,
                          S3Prefix="out")["ExportDescription"]["ExportArn"]
        return region.finish(lambda: region.call("DescribeExport", ExportArn=arn)["ExportDescription"],
                             "ExportStatus", "COMPLETED")

    description, seconds = region.timed(work)
    expect("the export", description["ItemCount"], items)
    return items / seconds


# Backups under load

def files(directory):
    """Bytes on disk by inode: hard links to one file count once."""
    found = {}
    for path in directory.rglob("*"):
        try:
            status = path.stat()
        except FileNotFoundError:
            continue
        if path.is_file():
            found[status.st_ino] = status.st_blocks * 512
    return found


def back_up(region, name):
    """One backup after a quiet time: when each was, and the bytes that only it keeps on disk."""
    quiet = time.monotonic()
    time.sleep(QUIET)
    start = time.monotonic()
    arn = region.call("CreateBackup", TableName=TABLE, BackupName=name)["BackupDetails"]["BackupArn"]
    region.finish(
        lambda: region.call("DescribeBackup", BackupArn=arn)["BackupDescription"]["BackupDetails"],
        "BackupStatus", "AVAILABLE")
    end = time.monotonic()
    with Connection(region.cluster.state["controlPort"]) as connection:
        folder = next(one["folder"] for one in connection.get("/v1/backups")["backups"] if one["arn"] == arn)
    own, shared = files(region.home / folder), files(region.home / "nodes")
    if not own:
        raise BenchError(f"the backup has no files in {folder}")
    # What follows a backup, and this look at its files, belong to neither time.
    time.sleep(0.5)
    return {"arn": arn, "quiet": quiet, "start": start, "end": end, "bytes": sum(own.values()),
            "added": sum(size for inode, size in own.items() if inode not in shared)}


def backups_under_load(settings, region):
    keys = [f"counter-{number:04d}" for number in range(COUNTERS)]
    for key in keys:
        region.call("PutItem", TableName=TABLE, Item={"pk": {"S": key}})
    rest(region.cluster)
    with Load(region.cluster.gateway_port, region.name, TABLE, keys, settings.rate, 5) as load:
        time.sleep(QUIET)
        made = [back_up(region, f"bench-{number}") for number in range(settings.repetitions)]

    def latencies(start, end):
        return [(write.done - write.intended) * 1e3 for one in made for write in load.attempts
                if write.kind == "write" and one[start] <= write.intended < one[end]]

    during = latencies("start", "end")
    if not during:
        raise BenchError("no write was made during a backup")
    return made[-1]["arn"], {
        "seconds": median([one["end"] - one["start"] for one in made]),
        "bytes": median([one["bytes"] for one in made]), "addedBytes": max(one["added"] for one in made),
        "quietP99": quantile(latencies("quiet", "start"), 0.99), "p99": quantile(during, 0.99),
        "max": max(during), "writes": len(during),
        "failed": sum(not one.succeeded for one in load.attempts)}


def large_table(settings):
    rates, items = {}, settings.items
    with Cluster(settings, "one-region") as cluster:
        region = Region(cluster)
        settings.progress("backups: BatchWriteItem, to compare with")
        rates["BatchWriteItem"] = batch_writes(region, min(items, SAMPLE))
        settings.progress(f"backups: importing {items:,} items")
        rates["import"] = import_table(region, items)
        settings.progress("backups: Scan, to compare with")
        rates["Scan"] = scan(region, items)
        settings.progress(f"backups: {settings.repetitions} backups under load")
        arn, backups = backups_under_load(settings, region)
        settings.progress("backups: export")
        rates["export"] = export(region, items + COUNTERS)
        settings.progress("backups: restore")
        rates["restore"] = restore(region, arn, items + COUNTERS)
    return rates, backups


# What continuous backups cost a put

class Supervised(Target):
    """Its processor time is that of the nodes, and of the supervisor's jobs that have ended."""

    def __init__(self, name, cluster, script):
        leader = leader_of(cluster, PUT_TABLE, cluster.regions[0])
        pids = [node.pid for node in cluster.nodes]
        super().__init__(name, leader.port, lambda: pids, script, drain=lambda: rest(cluster))
        self.supervisor = pathlib.Path(f"/proc/{cluster.process.pid}/stat")

    def cpu_seconds(self):
        children = self.supervisor.read_text().rpartition(")")[2].split()[13:15]
        return super().cpu_seconds() + sum(map(int, children)) / os.sysconf("SC_CLK_TCK")


def put_costs(settings):
    """Two clusters are driven in turn, forwards and backwards; the first round warms up."""
    with clusters(settings, 2) as made, tempfile.TemporaryDirectory(prefix="atoll-bench-") as name:
        script = write_script(pathlib.Path(name) / "put.lua", "PutItem", puts(True), made[0].regions[0])
        for cluster in made:
            cluster.create_table(PUT_TABLE, sort=True)
        kept = Region(made[1])
        kept.keep_every_moment(PUT_TABLE)
        targets = [Supervised(name, cluster, script) for name, cluster in zip(["without", "with"], made)]
        before, count = used(kept.home / "vault"), 0
        for number in range(settings.rounds + 1):
            settings.progress(f"backups: puts, round {number} of {settings.rounds}")
            for target in targets if number % 2 else reversed(targets):
                result = run_once(settings, target, settings.seconds)
                count += result["rate"] * settings.seconds * (target is targets[1])
                if number:
                    target.rounds.append(result)
        archived = (used(kept.home / "vault") - before) / count
        if archived <= 0:
            raise BenchError("the puts have not reached the vault")
    more = [100 * (ratio - 1) for ratio in ratios(targets[1], targets[0], "cpu")]
    return {"percent": median(more), "least": min(more), "most": max(more), "vaultBytes": archived,
            "rounds": {target.name: target.rounds for target in targets}}


def run(settings):
    start = time.monotonic()
    rates, backups = large_table(settings)
    costs = put_costs(settings)
    print(f"Backups: {settings.items:,} items of {ITEM_BYTES} bytes on three nodes. BatchWriteItem: {WRITERS} "
          "clients; Scan: one client, which parses nothing.")
    targets, rows = Targets(), []
    # An export is compressed, and summed up by MD5.
    for name, reference, least in [
            ("import", "BatchWriteItem", 1), ("restore", "BatchWriteItem", 1), ("export", "Scan", 0.25)]:
        ratio = rates[name] / rates[reference]
        rows.append([name, text(settings.items / rates[name], "s"), text(rates[name], digits=0), reference,
                     text(rates[reference], digits=0), text(ratio, "×", 2)])
        targets.at_least(f"{name}: items a second, to {reference}", ratio, least, "×")
    print(table(["", "time", "items/s", "against", "items/s", "ratio"], rows))
    print(f"  A backup under {settings.rate:,} requests/s, half of them writes, takes "
          f"{backups['seconds']:.2f} s; a Scan {settings.items / rates['Scan']:.2f} s.\n"
          f"  Of its {backups['bytes'] / 1e6:.1f} MB at most {backups['addedBytes'] / 1e6:.2f} MB are new on the disk.\n"
          f"  p99 of {backups['writes']:,} writes meanwhile {backups['p99']:.1f} ms "
          f"(max {backups['max']:.0f} ms), right before {backups['quietP99']:.1f} ms.")
    without, kept = (median([one["cpu"] for one in rounds]) for rounds in costs["rounds"].values())
    print(f"  A put of 1 KB takes {without:.0f} µs of processor time, with continuous backups "
          f"{kept:.0f} µs (by round {costs['least']:+.0f} to {costs['most']:+.0f} %),\n"
          f"  and {costs['vaultBytes']:,.0f} bytes in the vault.")
    targets.at_most("backup: time", backups["seconds"], 2, "s", 2)
    targets.at_most("backup: new bytes, of all its bytes", 100 * backups["addedBytes"] / backups["bytes"], 10, "%")
    targets.at_most("backup: p99 of writes over the quiet one", backups["p99"] / backups["quietP99"], 2, "×")
    targets.at_most("backup: failed requests", backups["failed"], 0, "", 0)
    targets.at_most("continuous backups: more processor time a put", costs["percent"], 15, "%")
    return {"itemsPerSecond": rates, "backup": backups, "put": costs}, targets, time.monotonic() - start
