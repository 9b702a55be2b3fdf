"""A disabled stream stays readable, and does not retain its table's later writes."""

import random

from conftest import Cluster, regions_text, wait_until

US = "us-east-1"
TABLE = "orders"
MB = 1_000_000


def write(cluster: Cluster, stream: dict, megabytes: int) -> None:
    """Changes the table's stream, and then puts items of 50 KB."""
    client = cluster.client(US, retries=10)
    client.update_table(TableName=TABLE, StreamSpecification=stream)
    wait_until(lambda: cluster.status(TABLE, US) == "ACTIVE")
    for number in range(20 * megabytes):
        item = {"pk": {"S": str(number)}, "v": {"B": random.randbytes(50_000)}}
        client.put_item(TableName=TABLE, Item=item)


def read_records(cluster: Cluster) -> list[dict]:
    client = cluster.client(US, retries=10, service="dynamodbstreams")
    arn = client.list_streams(TableName=TABLE)["Streams"][0]["StreamArn"]
    records = []
    for shard in client.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]:
        iterator = client.get_shard_iterator(
            StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON"
        )["ShardIterator"]
        while iterator:
            page = client.get_records(ShardIterator=iterator, Limit=3)
            records += page["Records"]
            iterator = page.get("NextShardIterator") if page["Records"] else None
    return records


def test_later_writes_are_released_and_the_records_survive_a_kill(cluster_factory) -> None:
    cluster = cluster_factory(text=regions_text(US, stream_limit="8MiB", partitions_per_table=2))
    cluster.create_table(TABLE, US)
    write(cluster, {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}, megabytes=3)
    records = read_records(cluster)
    assert len(records) == 60
    write(cluster, {"StreamEnabled": False}, megabytes=40)
    wait_until(lambda: cluster.reports()[f"{US}-a"]["logBytes"] < 20 * MB, 90, "a short log")
    status = cluster.json("status")
    assert status["disk"]["parts"]["stream"] < 9 * MB
    assert not status["shortStreams"]
    assert read_records(cluster) == records
    cluster.fault("kill", US)
    cluster.stop()
    cluster.start()
    assert read_records(cluster) == records
