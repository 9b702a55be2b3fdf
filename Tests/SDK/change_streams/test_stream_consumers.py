"""Consumers of streams at real work, while shards give way every second and all else breaks."""
import json
import subprocess
import sys
import threading

import pytest
from botocore.exceptions import BotoCoreError, ClientError
from conftest import (
    ROOT, Cluster, end_with_parent, error_of, regions_text, select_pause, unique, wait_until)

CLIENTS = ROOT / "Tests" / "SDK" / "clients"
sys.path.append(str(CLIENTS))
from sqlite_copy import Copy, Missed, StreamReader, text  # noqa: E402, a program beside the tests

US, EU = "us-east-1", "eu-west-1"
PARTITIONS = 4
# Each change of a copy, in the order in which it was made; SQLite writes that itself.
HISTORY = """
CREATE TABLE history (key, item);
CREATE TRIGGER came AFTER INSERT ON items
BEGIN INSERT INTO history VALUES (NEW.key, NEW.item); END;
CREATE TRIGGER changed AFTER UPDATE ON items
BEGIN INSERT INTO history VALUES (NEW.key, NEW.item); END;
CREATE TRIGGER went AFTER DELETE ON items
BEGIN INSERT INTO history VALUES (OLD.key, NULL); END;
"""


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(
        US, EU, nodes=3, network="{latency: 5ms}", shard_age="1s",
        partitions_per_table=PARTITIONS))
    yield cluster
    cluster.close()


def create(cluster, region=US, view="NEW_AND_OLD_IMAGES"):
    """A table with a stream; its name and the stream's."""
    name = unique("consumed")
    made = cluster.client(region).create_table(
        TableName=name, BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
        StreamSpecification={"StreamEnabled": True, "StreamViewType": view})
    wait_until(lambda: cluster.status(name, region) == "ACTIVE", 20, "the table")
    wait_until(lambda: stream_of(cluster, name, region), 20, "the stream")
    return name, made["TableDescription"]["LatestStreamArn"]


def stream_of(cluster, table, region):
    """A table's stream, once it is enabled."""
    client = cluster.client(region, service="dynamodbstreams")
    for listed in client.list_streams(TableName=table)["Streams"]:
        stream = client.describe_stream(StreamArn=listed["StreamArn"])["StreamDescription"]
        if stream["StreamStatus"] == "ENABLED":
            return stream
    return None


def generations(cluster, table, count):
    """Goes on, again and again, until each partition has had so many more shards."""
    wanted = count * PARTITIONS + len(stream_of(cluster, table, US)["Shards"])
    while len(stream_of(cluster, table, US)["Shards"]) < wanted:
        yield


class RunningCopy:
    """The program that copies a table of a region, as a process."""

    def __init__(self, cluster, table, region, directory):
        self.table, self.region = table, region
        self.path = directory / f"{unique(region)}.sqlite"
        self.log = self.path.with_suffix(".log")
        self.cluster = cluster
        self.database = Copy(self.path).database
        self.database.executescript(HISTORY)
        self.start()

    def start(self):
        environment = self.cluster.client_environment(
            AWS_ENDPOINT_URL_DYNAMODB_STREAMS=self.cluster.endpoint, AWS_MAX_ATTEMPTS="1")
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(
                [sys.executable, CLIENTS / "sqlite_copy.py", self.table, self.region, self.path],
                env=environment, preexec_fn=end_with_parent, stderr=log)

    def end(self):
        self.process.kill()
        self.process.wait()

    def rows(self, query):
        if self.process.poll() is not None:
            said = self.log.read_text()[-3000:]
            raise AssertionError(f"the copy of {self.region} ended:\n{said}")
        return self.database.execute(query).fetchall()

    def size(self):
        return self.rows("SELECT count(*) FROM history")[0][0]

    def grows(self, by=20):
        size = self.size() + by
        wait_until(lambda: self.size() >= size, 30, f"changes in the copy of {self.region}")

    def is_equal(self):
        pages = self.cluster.client(self.region).get_paginator("scan").paginate(
            TableName=self.table, ConsistentRead=True)
        items = {item["pk"]["S"]: text(item) for page in pages for item in page["Items"]}
        return self.items() == items

    def items(self):
        return {name(key): item for key, item in self.rows("SELECT key, item FROM items")}

    def history(self):
        """The versions that each item had, by key; None where it was deleted."""
        found = {}
        for key, item in self.rows("SELECT key, item FROM history ORDER BY rowid"):
            found.setdefault(name(key), []).append(item and int(json.loads(item)["v"]["N"]))
        return found


def name(key):
    return json.loads(key)["pk"]["S"]


class Writer(threading.Thread):
    """Writes and deletes a region's own items and some that both write, until told to end."""

    def __init__(self, cluster, table, region):
        super().__init__(daemon=True)
        self.client = cluster.client(region, retries=0, timeout=3)
        self.table, self.region = table, region
        self.own = {f"{region}-{number}": [] for number in range(6)}
        self.ends = threading.Event()

    def run(self):
        value = 0
        while not self.ends.is_set():
            value += 1
            for key in [*self.own, "both-0", "both-1"]:
                # Every seventh version is none, at other times for other items.
                version = None if (value + len(key) + ord(key[-1])) % 7 == 0 else value
                self.write(key, version)
                if key in self.own and (version or any(self.own[key][-1:])):
                    self.own[key].append(version)

    def write(self, key, version):
        """Again until it is acknowledged: what was done already changes nothing."""
        key = {"pk": {"S": key}}
        while True:
            try:
                if version is None:
                    return self.client.delete_item(TableName=self.table, Key=key)
                item = {**key, "v": {"N": str(version)}, "by": {"S": self.region}}
                return self.client.put_item(TableName=self.table, Item=item)
            except (BotoCoreError, ClientError):
                select_pause(0.02)


def test_copies_of_a_table_survive_everything(cluster, tmp_path):
    """Two regions are written, copied and broken; no change is lost, told twice or too early."""
    table, _ = create(cluster)
    cluster.add_replica(table, US, EU)
    wait_until(lambda: stream_of(cluster, table, EU), 20, "the other region's stream")
    copies = {region: RunningCopy(cluster, table, region, tmp_path) for region in (US, EU)}
    writers = {region: Writer(cluster, table, region) for region in (US, EU)}

    def all_grow():
        for copy in copies.values():
            copy.grows()

    try:
        for writer in writers.values():
            writer.start()
        all_grow()
        dead = cluster.fault("kill", f"{US}-a")
        all_grow()
        copies[US].end()
        copies[US].start()
        cluster.heal(dead)
        for node in cluster.nodes(US):
            assert cluster.fault("restart", node["name"], "--wipe")["refill"]["whole"]
            all_grow()
        cut = cluster.fault("region-down", EU, "--shape", "refuse")
        copies[US].grows()
        copies[EU].end()
        copies[EU].start()
        cluster.heal(cut)
        all_grow()
        for writer in writers.values():
            writer.ends.set()
        for writer in writers.values():
            writer.join(30)
        cluster.converged(table)
        # One more begins now, and hears it all from nodes whose disks were lost.
        copies["late"] = RunningCopy(cluster, table, US, tmp_path)
        for copy in copies.values():
            wait_until(copy.is_equal, 30, f"the copy of {copy.region}")
        told = {region: copy.history() for region, copy in copies.items()}
        assert told["late"] == told[US]
        assert told[US].keys() == told[EU].keys()
        for region, other in ((US, EU), (EU, US)):
            for key, versions in writers[region].own.items():
                assert told[region][key] == versions
                # Changes that arrived together are one there.
                left = iter(versions)
                assert all(version in left for version in told[other][key])
        assert len(stream_of(cluster, table, US)["Shards"]) >= 5 * PARTITIONS
    finally:
        for writer in writers.values():
            writer.ends.set()
        for copy in copies.values():
            copy.end()


def test_bloop_follows_a_table_through_its_shards(cluster):
    environment = cluster.client_environment(AWS_ENDPOINT_URL_DYNAMODB_STREAMS=cluster.endpoint)
    done = subprocess.run(
        [ROOT / ".venv-aioboto3" / "bin" / "python", CLIENTS / "bloop_stream.py"],
        env=environment, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stderr


def values(pages):
    return [int(record["dynamodb"]["NewImage"]["v"]["N"]) for page in pages for record in page]


def test_a_reader_goes_on_when_its_iterators_expire(cluster):
    """Record by record through one generation of shards after the other."""
    table, arn = create(cluster)
    client = cluster.client(US, service="dynamodbstreams")
    count = 0
    for _ in generations(cluster, table, 2):
        count += 1
        cluster.put(table, US, "a", v=count)
    reader = StreamReader(client, arn, {}, limit=1)
    found = values(reader.pages())
    clock = cluster.fault("clock", US, "--offset", "+16m")
    for iterator in reader.iterators.values():
        assert error_of(lambda: client.get_records(ShardIterator=iterator)) == (
            "ExpiredIteratorException",
            "Shard iterator has expired. Use GetShardIterator to get a new one.")
    while len(found) < count:
        found += wait_until(lambda: values(reader.pages()), 20, "the next change")
    assert found == list(range(1, count + 1))
    cluster.heal(clock)


def test_a_reader_that_comes_too_late_is_told(cluster_factory):
    """Shards are deleted as soon as they are closed: there is nothing between two looks."""
    cluster = cluster_factory(text=regions_text(US, shard_age="100ms", stream_retention="100ms"))
    table, arn = create(cluster)
    client = cluster.client(US, service="dynamodbstreams")

    def begin():
        """None when a shard went between its listing and its reading."""
        reader = StreamReader(client, arn, {})
        try:
            list(reader.pages())
        except (Missed, client.exceptions.ResourceNotFoundException):
            return None
        return reader

    reader = wait_until(begin, 20, "a reader in open shards")
    left, iterators = dict(reader.places), list(reader.iterators.values())

    def is_history():
        """Neither the shards that were read nor their children are there."""
        shards = stream_of(cluster, table, US)["Shards"]
        return not left.keys() & {
            shard.get(name) for shard in shards for name in ("ShardId", "ParentShardId")}

    wait_until(is_history, 20, "the end of the first shards")
    for iterator in iterators:
        assert error_of(lambda: client.get_records(ShardIterator=iterator)) == (
            "TrimmedDataAccessException", "The shard's records are no longer kept.")
    for places in left, dict.fromkeys(left, "done"):
        with pytest.raises(Missed):
            list(StreamReader(client, arn, places).pages())
