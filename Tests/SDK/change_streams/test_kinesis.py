"""A table's changes in a Kinesis data stream, with moto's server for Kinesis."""
import base64
import json
import socket
import subprocess
import sys

import boto3
import pytest
from conftest import Cluster, end_with_parent, error_of, regions_text, unique, wait_until

US = "us-east-1"


class Kinesis:
    """moto's server, which forgets everything when it ends."""

    def __init__(self, port):
        self.port = port
        self.client = boto3.client(
            "kinesis", region_name=US, endpoint_url=f"http://127.0.0.1:{port}",
            aws_access_key_id="local", aws_secret_access_key="local")
        self.start()

    def start(self):
        self.process = subprocess.Popen(
            [sys.executable, "-m", "moto.server", "-p", str(self.port)],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, preexec_fn=end_with_parent)
        wait_until(self.listens, 30, "moto's server")

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def stop(self):
        self.process.kill()
        self.process.wait()

    def stream(self, name):
        self.client.create_stream(StreamName=name, ShardCount=2)
        return self.client.describe_stream_summary(
            StreamName=name)["StreamDescriptionSummary"]["StreamARN"]

    def records(self, name):
        found = []
        for shard in self.client.list_shards(StreamName=name)["Shards"]:
            iterator = self.client.get_shard_iterator(
                StreamName=name, ShardId=shard["ShardId"],
                ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
            page = self.client.get_records(ShardIterator=iterator)
            found += [json.loads(record["Data"]) for record in page["Records"]]
        return found


@pytest.fixture(scope="module")
def kinesis():
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    kinesis = Kinesis(port)
    yield kinesis
    kinesis.stop()


@pytest.fixture(scope="module")
def cluster(kinesis):
    cluster = Cluster(text=regions_text(
        US, nodes=3, kinesis=f"http://localhost:{kinesis.port}"))
    yield cluster
    cluster.close()


def put(client, table, key, value):
    client.put_item(TableName=table, Item={"pk": {"S": key}, "v": {"N": str(value)}})


def export(client, table, arn, **more):
    """Returns when the destination is active."""
    def status():
        listed = client.describe_kinesis_streaming_destination(TableName=table)
        return listed["KinesisDataStreamDestinations"][-1]["DestinationStatus"]

    answer = client.enable_kinesis_streaming_destination(TableName=table, StreamArn=arn, **more)
    assert answer["DestinationStatus"] == "ENABLING"
    configuration = "EnableKinesisStreamingConfiguration"
    assert answer[configuration] == more.get(configuration, {})
    wait_until(lambda: status() == "ACTIVE", 20, "the destination")


def values(records):
    return [int(record["dynamodb"]["NewImage"]["v"]["N"]) for record in records]


def test_a_table_is_exported(cluster, kinesis):
    """Its precision is the destination's, and what was there before stays out."""
    table, stream = unique("exported"), unique("stream")
    client, arn = cluster.create_table(table), kinesis.stream(stream)
    put(client, table, "a", 0)
    export(client, table, arn, EnableKinesisStreamingConfiguration={
        "ApproximateCreationDateTimePrecision": "MICROSECOND"})
    put(client, table, "a", 1)
    client.delete_item(TableName=table, Key={"pk": {"S": "a"}})
    wait_until(lambda: len(kinesis.records(stream)) == 2, 15, "both changes")
    changed, removed = sorted(
        kinesis.records(stream), key=lambda r: r["dynamodb"]["ApproximateCreationDateTime"])
    assert (changed["eventName"], removed["eventName"]) == ("MODIFY", "REMOVE")
    assert changed["dynamodb"]["OldImage"]["v"] == {"N": "0"}
    assert changed["tableName"] == table and changed["userIdentity"] is None
    assert len(str(changed["dynamodb"]["ApproximateCreationDateTime"])) == 16
    assert error_of(
        client.enable_kinesis_streaming_destination, TableName=table, StreamArn=arn
    ) == ("ValidationException",
          "Table is not in a valid state to enable Kinesis Streaming Destination: "
          "EnableKinesisStreamingDestination must be DISABLED or ENABLE_FAILED to perform ENABLE "
          "operation.")

    def update_error(stream_arn, **configuration):
        code, message = error_of(
            client.update_kinesis_streaming_destination, TableName=table, StreamArn=stream_arn,
            UpdateKinesisStreamingConfiguration=configuration)
        assert code == "ValidationException"
        return message

    same = {"ApproximateCreationDateTimePrecision": "MICROSECOND"}
    assert "cannot be null" in update_error(arn)
    assert f"No streaming destination with streamArn: {arn}2" in update_error(arn + "2", **same)
    assert "already set to the desired value of MICROSECOND" in update_error(arn, **same)
    client.disable_kinesis_streaming_destination(TableName=table, StreamArn=arn)
    assert "not in ACTIVE state" in update_error(arn, **same)
    listed = client.describe_kinesis_streaming_destination(
        TableName=table)["KinesisDataStreamDestinations"]
    assert [(entry["StreamArn"], entry["DestinationStatus"]) for entry in listed] == [
        (arn, "DISABLED")]


def test_a_stream_shows_no_more_for_it(cluster, kinesis):
    """The table's own stream has keys only, and Kinesis gets both images."""
    table, stream = unique("exported"), unique("stream")
    client, arn = cluster.create_table(table), kinesis.stream(stream)
    client.update_table(TableName=table, StreamSpecification={
        "StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    export(client, table, arn)
    put(client, table, "a", 1)
    wait_until(lambda: values(kinesis.records(stream)) == [1], 15, "the change")
    streams = cluster.client(US, service="dynamodbstreams")
    own = cluster.describe(table, US)["LatestStreamArn"]
    records = []
    for shard in streams.describe_stream(StreamArn=own)["StreamDescription"]["Shards"]:
        iterator = streams.get_shard_iterator(
            StreamArn=own, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")
        records += streams.get_records(ShardIterator=iterator["ShardIterator"])["Records"]
    assert [sorted(record["dynamodb"]) for record in records] == [
        ["ApproximateCreationDateTime", "Keys", "SequenceNumber", "SizeBytes", "StreamViewType"]]


def test_binary_values_are_encoded_twice(cluster, kinesis):
    def twice(value):
        return base64.b64encode(base64.b64encode(value)).decode()

    table, stream = unique("exported"), unique("stream")
    client = cluster.create_table(table)
    export(client, table, kinesis.stream(stream))
    text = {"pk": {"S": '{"B":"AA=="}'}, "BS": {"SS": ["B{"]}}
    client.put_item(TableName=table, Item={
        **text, "B": {"B": bytes([18, 2, 8, 123])},
        "m": {"M": {"B": {"L": [{"BS": [b"", b"a", b"b"]}, {"B": b""}]}}}})
    wait_until(lambda: kinesis.records(stream), 15, "the change")
    assert kinesis.records(stream)[0]["dynamodb"]["NewImage"] == {
        **text, "B": {"B": "RWdJSWV3PT0="},
        "m": {"M": {"B": {"L": [{"BS": ["", twice(b"a"), twice(b"b")]}, {"B": ""}]}}}}


def test_only_oversized_records_are_skipped(cluster_factory, kinesis):
    """JSON needs six bytes for each control character. The backlog exceeds one request's limit."""
    # One node, because an unoptimized build needs longer than a lease to encode such a batch.
    cluster = cluster_factory(text=regions_text(US, kinesis=f"http://localhost:{kinesis.port}"))
    table, stream = unique("exported"), unique("stream")
    client = cluster.create_table(table)
    # The data stream is created later, so that the changes accumulate.
    export(client, table, kinesis.stream(stream + "-other").removesuffix("-other"))
    for value in range(14):
        client.put_item(TableName=table, Item={
            "pk": {"S": "a"}, "v": {"N": str(value)},
            "text": {"S": "\x01" * (180_000 if value == 2 else 50_000)}})
    kinesis.stream(stream)
    wait_until(lambda: values(kinesis.records(stream))[-1:] == [13], 60, "the last change")
    # The large item is also the old image of the next change.
    assert list(dict.fromkeys(values(kinesis.records(stream)))) == [0, 1, *range(4, 14)]
    wait_until(lambda: "discarded 2 changes that Kinesis cannot accept" in " ".join(
        cluster.atoll("triggers").stdout.split()), 15, "the report")


def test_nothing_is_lost_while_kinesis_is_gone(cluster, kinesis):
    """What changes meanwhile waits, through a leader's death, and comes in order."""
    table, stream = unique("exported"), unique("stream")
    client, arn = cluster.create_table(table), kinesis.stream(stream)
    export(client, table, arn)
    put(client, table, "a", 1)
    wait_until(lambda: values(kinesis.records(stream)) == [1], 15, "the first change")
    kinesis.stop()
    for value in range(2, 30):
        put(client, table, "a", value)
    cluster.fault("restart", next(iter(cluster.leaders(table, US).values())))
    kinesis.start()
    assert kinesis.stream(stream) == arn
    wait_until(lambda: values(kinesis.records(stream))[-1:] == [29], 30, "the last change")
    assert list(dict.fromkeys(values(kinesis.records(stream)))) == list(range(2, 30))


def test_the_last_changes_arrive_after_the_table_is_gone(cluster, kinesis):
    table, stream = unique("exported"), unique("stream")
    client = cluster.create_table(table)
    # The data stream is made later, so that the changes have to wait.
    arn = kinesis.stream(stream + "-other").removesuffix("-other")
    export(client, table, arn)
    put(client, table, "a", 1)
    client.delete_table(TableName=table)
    kinesis.stream(stream)
    wait_until(lambda: values(kinesis.records(stream))[:1] == [1], 20, "the last change")
    assert "It is removed automatically" in " ".join(cluster.atoll("triggers").stdout.split())
