"""Streams whose table is deleted, and what operators see of streams and do with them."""
import json

import pytest
from botocore.exceptions import ClientError
from conftest import Cluster, error_of, regions_text, wait_until
from change_streams.test_streams import EU, US, Stream, item
from change_streams.test_triggers import Source, function  # noqa: F401, a fixture


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU, nodes=3, network="{latency: 5ms}"))
    yield cluster
    cluster.close()


def values(stream):
    return sorted(int(record["dynamodb"]["NewImage"]["v"]["N"]) for record in stream.all())


def delete(stream):
    stream.items.delete_table(TableName=stream.table)
    stream.items.get_waiter("table_not_exists").wait(
        TableName=stream.table, WaiterConfig={"Delay": 1})
    wait_until(lambda: stream.describe()["StreamStatus"] == "DISABLED", 10, "the stream's end")


def test_a_stream_outlives_its_table(cluster):
    former = Stream(cluster)
    for value in range(20):
        former.put(f"k{value}", value)
    old = {shard: former.iterator(shard) for shard in former.shards}
    delete(former)
    assert former.table not in former.items.list_tables()["TableNames"]
    assert former.table not in cluster.atoll("status").stdout

    # The name is free at once, and the next table has nothing of the first.
    next_one = Stream(cluster, table=former.table)
    next_one.put("new", 99)
    found = next_one.items.scan(TableName=former.table, ConsistentRead=True)
    assert found["Items"] == [item("new", 99)]
    listed = former.streams.list_streams(TableName=former.table)["Streams"]
    assert [each["StreamArn"] for each in listed] == [former.arn, next_one.arn]
    assert values(former) == list(range(20)) and values(next_one) == [99]

    # Whoever read the first goes on to its end.
    for iterator in old.values():
        while iterator:
            iterator = former.streams.get_records(ShardIterator=iterator).get("NextShardIterator")
    for shard in former.describe()["Shards"]:
        assert shard["SequenceNumberRange"]["EndingSequenceNumber"].isdigit()


def test_a_stream_without_a_table_outlives_restarts(cluster):
    stream = Stream(cluster)
    for value in range(10):
        stream.put(f"k{value}", value)
    delete(stream)
    for node in cluster.nodes(US):
        cluster.fault("restart", node["name"], "--wipe")
    assert values(stream) == list(range(10))


def test_functions_get_what_changed_before_the_end(cluster, function):  # noqa: F811
    source = Source(cluster, function, MaximumBatchingWindowInSeconds=1)
    for value in range(20):
        source.put("a", value)
    source.items.delete_table(TableName=source.table)
    wait_until(lambda: function.values() == list(range(20)), 20, "the last changes")


def test_tables_that_come_and_go(cluster):
    """Each has a stream of its own; the last hundred of a region stay."""
    made = [Stream(cluster)]
    for _ in range(9):
        delete(made[-1])
        made.append(Stream(cluster, table=made[0].table))
    listed = made[0].streams.list_streams(TableName=made[0].table)["Streams"]
    assert [each["StreamArn"] for each in listed] == [stream.arn for stream in made]


def test_streams_end_when_the_topology_says():
    cluster = Cluster(text=regions_text(US, stream_retention="2s"))
    try:
        stream = Stream(cluster)
        stream.put("a", 1)
        shard = stream.shards[0]
        iterator = stream.iterator(shard)
        delete(stream)
        wait_until(lambda: not stream.streams.list_streams()["Streams"], 20, "the stream's end")
        assert error_of(stream.describe)[0] == "ResourceNotFoundException"

        def is_trimmed():
            """What is no longer listed goes a moment later."""
            try:
                stream.streams.get_records(ShardIterator=iterator)
            except ClientError as error:
                return error.response["Error"]["Code"] in (
                    "ResourceNotFoundException", "TrimmedDataAccessException")

        wait_until(is_trimmed, 20, "its shards' end")
    finally:
        cluster.close()


def test_operators_roll_shards(cluster):
    stream = Stream(cluster)
    stream.put("a", 1)
    before = stream.shards
    done = cluster.json("stream", "roll", stream.table)
    assert done["rolled"] == [{"region": US, "shards": len(before)}]
    shards = stream.describe()["Shards"]
    parents = [shard["ParentShardId"] for shard in shards if shard["ShardId"] not in before]
    assert sorted(parents) == before
    assert {shard["ShardId"] for shard in shards
            if "EndingSequenceNumber" in shard["SequenceNumberRange"]} == set(before)
    stream.put("a", 2)
    assert values(stream) == [1, 2]
    text = cluster.atoll("stream", "roll", stream.table, "--region", US).stdout
    assert text == f"{US}: {len(before)} shards closed and replaced\n"
    for arguments, hint in (((stream.table, "--region", EU), f"no stream in {EU}"),
                            (("absent",), "no stream"), ((stream.table, "--region", "eu"), EU)):
        refused = cluster.atoll("stream", "roll", *arguments, check=False)
        assert refused.returncode == 1 and hint in refused.stderr


def test_operators_see_streams(cluster):
    stream = Stream(cluster, "KEYS_ONLY")
    stream.put("a", 1)

    def shown():
        return cluster.json("streams", stream.table)["streams"]

    one, = shown()
    count = len(stream.shards)
    assert (one["region"], one["view"], one["status"]) == (US, "KEYS_ONLY", "ENABLED")
    assert one["openShards"] == one["partitions"] == count and one["limit"] == "time"
    assert 0 < one["bytes"] < one["bytesMax"] and stream.arn.endswith(one["stream"])
    delete(stream)
    one, = shown()
    assert one["deleted"] and one["status"] == "DISABLED" and one["openShards"] == 0
    assert "table deleted" in cluster.atoll("streams").stdout


def test_status_tells_of_streams_that_size_ends():
    cluster = Cluster(text=regions_text(US, stream_limit="1048576"))
    try:
        stream = Stream(cluster)
        assert "stream-limit" not in cluster.atoll("status").stdout

        def is_short():
            stream.items.put_item(
                TableName=stream.table, Item=item("a", 1) | {"x": {"S": f"{is_short.count}" * 9000}})
            is_short.count += 1
            return cluster.json("streams")["streams"][0]["limit"] == "size"

        is_short.count = 0
        wait_until(is_short, 60, "a shard that gave way")
        assert f"{stream.table} in {US} since" in cluster.atoll("status").stdout
        assert json.loads(cluster.atoll("status", "--json").stdout)["shortStreams"]
    finally:
        cluster.close()
