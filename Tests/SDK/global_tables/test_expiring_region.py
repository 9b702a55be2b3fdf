"""The region that deletes an expired item is the only one whose stream marks the deletion."""

import time

import pytest
from conftest import regions_text, wait_until

US, EU = "us-east-1", "eu-west-1"
COUNT = 40


def expired_keys(cluster, region):
    streams = cluster.client(region, service="dynamodbstreams")
    arn = cluster.describe("sessions", region)["LatestStreamArn"]
    keys = set()
    for shard in streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]:
        iterator = streams.get_shard_iterator(
            StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON"
        )["ShardIterator"]
        for record in streams.get_records(ShardIterator=iterator)["Records"]:
            if "userIdentity" in record:
                keys.add(record["dynamodb"]["Keys"]["pk"]["S"])
    return keys


@pytest.mark.parametrize("choice", ["last-writer", "any"])
def test_a_handler_in_the_writing_region_misses_expiries_only_with_any(cluster_factory, choice):
    cluster = cluster_factory(text=regions_text(US, EU) + f"ttl-region: {choice}\nttl-sweep: 1s\n")
    cluster.create_table("sessions", regions=[EU])
    cluster.client(US).update_time_to_live(
        TableName="sessions", TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"}
    )
    keys = {f"session-{number}" for number in range(COUNT)}
    for key in keys:
        cluster.put("sessions", US, key, until=int(time.time()) + 2)
    wait_until(lambda: expired_keys(cluster, US) | expired_keys(cluster, EU) == keys, 90)
    here, there = expired_keys(cluster, US), expired_keys(cluster, EU)
    assert here and (here < keys if choice == "any" else not there)
    wait_until(lambda: not cluster.items("sessions", US) and not cluster.items("sessions", EU))
