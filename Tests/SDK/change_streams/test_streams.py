"""DynamoDB Streams as consumers use them, with boto3."""
import itertools
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError
from conftest import ROOT, Cluster, error_of, regions_text, unique, wait_until

US, EU = "us-east-1", "eu-west-1"
VIEWS = {"KEYS_ONLY": (), "NEW_IMAGE": ("NewImage",), "OLD_IMAGE": ("OldImage",),
         "NEW_AND_OLD_IMAGES": ("NewImage", "OldImage")}


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU, nodes=3, network="{latency: 5ms}"))
    yield cluster
    cluster.close()


class Stream:
    """A table with a stream, and a consumer that follows its shards."""

    def __init__(self, cluster, view="NEW_AND_OLD_IMAGES", region=US, table=None):
        self.table = table or unique("streamed")
        self.items = cluster.client(region)
        self.streams = cluster.client(region, service="dynamodbstreams")
        made = self.items.create_table(
            TableName=self.table, BillingMode="PAY_PER_REQUEST",
            KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
            StreamSpecification={"StreamEnabled": True, "StreamViewType": view})
        self.arn = made["TableDescription"]["LatestStreamArn"]
        wait_until(lambda: cluster.status(self.table, region) == "ACTIVE", 20, "the table")
        wait_until(lambda: self.describe()["StreamStatus"] == "ENABLED", 10, "the stream")

    def put(self, key, value):
        self.items.put_item(TableName=self.table, Item=item(key, value))

    def describe(self, **options):
        return self.streams.describe_stream(StreamArn=self.arn, **options)["StreamDescription"]

    @property
    def shards(self):
        return [shard["ShardId"] for shard in self.describe()["Shards"]]

    def iterator(self, shard, kind="TRIM_HORIZON", **options):
        return self.streams.get_shard_iterator(
            StreamArn=self.arn, ShardId=shard, ShardIteratorType=kind, **options)["ShardIterator"]

    def read(self, shard, kind="TRIM_HORIZON", limit=1000, **options):
        """All that a shard holds from a place on, page by page."""
        iterator, records = self.iterator(shard, kind, **options), []
        while iterator:
            page = self.streams.get_records(ShardIterator=iterator, Limit=limit)
            assert len(page["Records"]) <= limit
            records += page["Records"]
            if not page["Records"]:
                break
            iterator = page.get("NextShardIterator")
        return records

    def all(self):
        return [record for shard in self.shards for record in self.read(shard)]


def item(key, value):
    return {"pk": {"S": key}, "v": {"N": str(value)}}


@pytest.mark.parametrize("view", VIEWS)
def test_a_view_shows_its_images(cluster, view):
    stream = Stream(cluster, view)
    stream.put("a", 1)
    stream.put("a", 1)
    stream.items.update_item(
        TableName=stream.table, Key={"pk": {"S": "a"}}, UpdateExpression="SET v = :v",
        ExpressionAttributeValues={":v": {"N": "2"}})
    stream.items.delete_item(TableName=stream.table, Key={"pk": {"S": "a"}})
    records = stream.all()
    assert [record["eventName"] for record in records] == ["INSERT", "MODIFY", "REMOVE"]
    images = [(None, item("a", 1)), (item("a", 1), item("a", 2)), (item("a", 2), None)]
    for record, (old, new) in zip(records, images):
        told = record["dynamodb"]
        wanted = {"OldImage": old, "NewImage": new}
        assert {name: told.get(name) for name in wanted} == {
            name: image if name in VIEWS[view] else None for name, image in wanted.items()}
        assert told["Keys"] == {"pk": {"S": "a"}} and told["StreamViewType"] == view
        assert told["ApproximateCreationDateTime"].microsecond == 0
        assert record["awsRegion"] == US and record["eventSource"] == "aws:dynamodb"
    assert len({record["eventID"] for record in records}) == 3


def test_an_iterator_begins_where_it_says(cluster):
    stream = Stream(cluster)
    for value in range(5):
        stream.put("a", value)
    shard = next(shard for shard in stream.shards if stream.read(shard))
    numbers = [record["dynamodb"]["SequenceNumber"] for record in stream.read(shard, limit=2)]
    assert numbers == sorted(numbers, key=int) and len(set(numbers)) == 5

    def from_place(kind, **options):
        return [record["dynamodb"]["SequenceNumber"] for record in stream.read(shard, kind, **options)]

    assert from_place("AT_SEQUENCE_NUMBER", SequenceNumber=numbers[2]) == numbers[2:]
    assert from_place("AFTER_SEQUENCE_NUMBER", SequenceNumber=numbers[2]) == numbers[3:]
    assert from_place("AT_TIMESTAMP", Timestamp=int(time.time()) - 60) == numbers
    assert from_place("AT_TIMESTAMP", Timestamp=int(time.time()) + 60) == []
    latest = stream.iterator(shard, "LATEST")
    page = stream.streams.get_records(ShardIterator=latest)
    assert page["Records"] == []
    stream.put("a", 99)
    page = stream.streams.get_records(ShardIterator=page["NextShardIterator"])
    assert [record["dynamodb"]["NewImage"]["v"]["N"] for record in page["Records"]] == ["99"]


def test_refusals(cluster):
    stream = Stream(cluster)
    shard = stream.shards[0]
    absent = stream.arn.replace(stream.table, stream.table + "-absent")
    streams = stream.streams
    assert error_of(lambda: streams.describe_stream(StreamArn=absent)) == (
        "ResourceNotFoundException", f"Requested resource not found: Stream: {absent} not found")
    assert error_of(lambda: streams.get_shard_iterator(
        StreamArn=absent, ShardId=shard, ShardIteratorType="LATEST")) == (
        "ResourceNotFoundException", "Requested resource not found: Stream does not exist")
    iterator = stream.iterator(shard)
    for wrong in ("no-iterator", iterator[:-10]):
        assert error_of(lambda: streams.get_records(ShardIterator=wrong)) == (
            "ValidationException", "Invalid ShardIterator")
    assert error_of(lambda: stream.iterator(shard, "AT_SEQUENCE_NUMBER", SequenceNumber="0" * 21)) == (
        "ValidationException", "Invalid SequenceNumber for the shard")
    assert error_of(lambda: stream.iterator(shard, "AT_SEQUENCE_NUMBER")) == (
        "ValidationException",
        "One or more parameter values were invalid: SequenceNumber cannot be null")
    assert error_of(lambda: streams.list_streams(Limit=101)) == (
        "ValidationException", "One or more parameter values were invalid: Limit cannot be greater "
        "than the maximum allowed size: 100")
    assert streams.list_streams(TableName=stream.table + "-absent")["Streams"] == []


def test_pages_of_shards_and_of_streams(cluster):
    made = [Stream(cluster), Stream(cluster)]
    shards, start = [], {}
    while True:
        page = made[0].describe(Limit=1, **start)
        shards += [shard["ShardId"] for shard in page["Shards"]]
        if "LastEvaluatedShardId" not in page:
            break
        start = {"ExclusiveStartShardId": page["LastEvaluatedShardId"]}
    assert shards == made[0].shards == sorted(shards) and len(shards) > 1
    listed, start = [], {}
    while True:
        page = made[0].streams.list_streams(Limit=1, **start)
        listed += [stream["StreamArn"] for stream in page["Streams"]]
        if "LastEvaluatedStreamArn" not in page:
            break
        start = {"ExclusiveStartStreamArn": page["LastEvaluatedStreamArn"]}
    assert {stream.arn for stream in made} <= set(listed) and len(set(listed)) == len(listed)


def test_a_stream_that_is_switched_off_can_be_read(cluster):
    stream = Stream(cluster)
    stream.put("a", 1)
    stream.items.update_table(TableName=stream.table, StreamSpecification={"StreamEnabled": False})
    wait_until(lambda: stream.describe()["StreamStatus"] == "DISABLED", 10, "its end")
    stream.put("a", 2)
    for shard in stream.describe()["Shards"]:
        assert shard["SequenceNumberRange"]["EndingSequenceNumber"].isdigit()
        page = stream.streams.get_records(ShardIterator=stream.iterator(shard["ShardId"], "LATEST"))
        assert page["Records"] == [] and "NextShardIterator" not in page
    assert [record["dynamodb"]["NewImage"]["v"]["N"] for record in stream.all()] == ["1"]
    table = stream.items.describe_table(TableName=stream.table)["Table"]
    assert "StreamSpecification" not in table and table["LatestStreamArn"] == stream.arn
    again = stream.items.update_table(
        TableName=stream.table,
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    newest = again["TableDescription"]["LatestStreamArn"]
    listed = stream.streams.list_streams(TableName=stream.table)["Streams"]
    assert newest != stream.arn and [each["StreamArn"] for each in listed] == [stream.arn, newest]


def test_nothing_is_lost_or_told_twice_while_nodes_die(cluster):
    """Two writers, and a consumer that keeps its place while each node of the region dies once."""
    stream = Stream(cluster)
    writes, told = dict.fromkeys("ab", 0), dict.fromkeys("ab", 0)
    deadline = time.monotonic() + 50

    def write(key):
        for value in range(1, 200):
            while True:
                try:
                    stream.put(key, value)
                    break
                except ClientError:
                    pass
            writes[key] = value

    def follow(shard):
        iterator, records = stream.iterator(shard), []
        # A new leader may be asked before it shows what the last one answered.
        while min(told.values()) < 199 and time.monotonic() < deadline:
            try:
                page = stream.streams.get_records(ShardIterator=iterator)
            except ClientError:
                continue
            records += page["Records"]
            iterator = page["NextShardIterator"]
            for record in page["Records"]:
                image = record["dynamodb"]["NewImage"]
                told[image["pk"]["S"]] = int(image["v"]["N"])
        return records

    shards = stream.shards
    with ThreadPoolExecutor(2 + len(shards)) as pool:
        consumers = [pool.submit(follow, shard) for shard in shards]
        writers = [pool.submit(write, key) for key in writes]
        for node in cluster.nodes(US):
            cluster.fault("restart", node["name"])
        for writer in writers:
            writer.result(60)
        records = list(itertools.chain(*(consumer.result(60) for consumer in consumers)))
    for key in writes:
        told = [record for record in records if record["dynamodb"]["Keys"]["pk"]["S"] == key]
        values = [int(record["dynamodb"]["NewImage"]["v"]["N"]) for record in told]
        # A write whose answer was lost may have been made again, and then changed nothing.
        assert values == list(range(1, 200))
        old = [record["dynamodb"].get("OldImage") for record in told]
        assert old == [None] + [record["dynamodb"]["NewImage"] for record in told[:-1]]


def test_each_region_has_a_stream_of_its_own(cluster):
    stream = Stream(cluster)
    stream.items.update_table(
        TableName=stream.table, ReplicaUpdates=[{"Create": {"RegionName": EU}}])
    other = cluster.client(EU, service="dynamodbstreams")

    def there():
        listed = other.list_streams(TableName=stream.table)["Streams"]
        return listed and other.describe_stream(
            StreamArn=listed[0]["StreamArn"])["StreamDescription"]

    wait_until(lambda: (there() or {}).get("StreamStatus") == "ENABLED", 20, "the other stream")
    stream.put("a", 1)
    described = there()

    def told():
        records = []
        for shard in described["Shards"]:
            iterator = other.get_shard_iterator(
                StreamArn=described["StreamArn"], ShardId=shard["ShardId"],
                ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
            records += other.get_records(ShardIterator=iterator)["Records"]
        return records

    record = wait_until(lambda: next(iter(told()), None), 20, "the change")
    assert record["awsRegion"] == EU and record["dynamodb"]["NewImage"] == item("a", 1)


def test_the_consumer_of_the_page_follows_a_region(cluster):
    """The program in docs/how-to/streams.md, as printed."""
    program = re.search(r"```python\n(.*?)```", (ROOT / "docs/how-to/streams.md").read_text(), re.DOTALL)
    stream = Stream(cluster)
    environment = cluster.client_environment(AWS_ENDPOINT_URL_DYNAMODB_STREAMS=cluster.endpoint)
    consumer = subprocess.Popen(
        [sys.executable, "-c", program[1], stream.table, US], env=environment, text=True,
        stdout=subprocess.PIPE)
    try:
        for value, told in ((1, "INSERT None → "), (2, f"MODIFY {item('a', 1)} → ")):
            stream.put("a", value)
            assert consumer.stdout.readline() == f"{told}{item('a', value)}\n"
    finally:
        consumer.kill()
        consumer.wait()
