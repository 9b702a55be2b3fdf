"""Immediate mode and the rules for region names. No test here uses a waiter or a retry."""

import pathlib

import boto3
import pytest
from conftest import Cluster, error_of, regions_text, typed, unique

US, EU = "us-east-1", "eu-west-1"


def index_on(attribute):
    return {
        "IndexName": f"by-{attribute}",
        "KeySchema": [{"AttributeName": attribute, "KeyType": "HASH"}],
        "Projection": {"ProjectionType": "ALL"},
    }


def strings(*names):
    return [{"AttributeName": name, "AttributeType": "S"} for name in names]


def create(client, name, **more):
    """Creates a table with the global index `by-color` and returns its description."""
    return client.create_table(
        TableName=name,
        BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=strings("pk", "color"),
        GlobalSecondaryIndexes=[index_on("color")],
        **more,
    )["TableDescription"]


@pytest.fixture(scope="module")
def cluster():
    """Two regions of three nodes, with settings that --immediate must override."""
    text = regions_text(
        US, EU, nodes=3, control_plane_delay="600s", partitions_per_table=8, network="{zones: 2ms}"
    )
    cluster = Cluster(text=text, options=["--immediate"])
    yield cluster
    cluster.close()


@pytest.fixture
def client(cluster):
    return cluster.client(US, retries=0, timeout=30)


def test_the_option_is_announced_and_survives_apply(cluster):
    assert "immediate: no table waiters or stale reads" in cluster.output()
    assert "--immediate" in cluster.state["options"]
    assert cluster.json("cluster", "plan")["differences"] == []


def test_a_table_is_usable_after_create_and_gone_after_delete(client):
    name = unique("cycle")
    for _ in range(10):
        assert create(client, name)["TableStatus"] == "ACTIVE"
        assert client.scan(TableName=name)["Items"] == []
        client.put_item(TableName=name, Item=typed({"pk": "a"}))
        client.delete_table(TableName=name)
        assert error_of(client.describe_table, TableName=name)[0] == "ResourceNotFoundException"
        assert name not in client.list_tables()["TableNames"]


def test_every_node_reads_acknowledged_writes_from_table_and_index(cluster, client):
    name = create(client, unique("reads"))["TableName"]
    nodes = [cluster.client(US, cluster.node_endpoint(n["name"]), 0) for n in cluster.nodes(US)]
    for number in range(30):
        item, reader = typed({"pk": "a", "color": f"c{number}"}), nodes[number % 3]
        client.put_item(TableName=name, Item=item)
        assert reader.scan(TableName=name, IndexName="by-color")["Items"] == [item]
        assert reader.get_item(TableName=name, Key=typed({"pk": "a"}))["Item"] == item


def test_a_new_index_is_backfilled_when_update_table_returns(client):
    name = create(client, unique("backfill"))["TableName"]
    for number in range(10):
        client.put_item(TableName=name, Item=typed({"pk": str(number), "shape": "round"}))
    client.update_table(
        TableName=name,
        AttributeDefinitions=strings("shape"),
        GlobalSecondaryIndexUpdates=[{"Create": index_on("shape")}],
    )
    assert client.scan(TableName=name, IndexName="by-shape")["Count"] == 10


def test_a_stream_has_one_shard_with_all_writes_in_order(cluster, client):
    view = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
    table = create(client, unique("stream"), StreamSpecification=view)
    keys = [typed({"pk": str(number)}) for number in range(10)]
    for key in keys:
        client.put_item(TableName=table["TableName"], Item=key)
    streams = cluster.client(US, retries=0, service="dynamodbstreams")
    arn = table["LatestStreamArn"]
    (shard,) = streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]
    iterator = streams.get_shard_iterator(
        StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON"
    )["ShardIterator"]
    records = streams.get_records(ShardIterator=iterator)["Records"]
    assert [record["dynamodb"]["Keys"] for record in records] == keys


def test_a_replica_needs_no_waiter_but_replication_stays_asynchronous(cluster, client):
    name = create(client, unique("global"))["TableName"]
    cluster.put(name, US, "before")
    client.update_table(TableName=name, ReplicaUpdates=[{"Create": {"RegionName": EU}}])
    assert cluster.replicas(name, US) == {US: "ACTIVE", EU: "ACTIVE"}
    assert cluster.get(name, EU, "before") == {"pk": "before"}
    fault = cluster.fault("partition", US, EU)
    cluster.put(name, US, "during")
    assert cluster.get(name, EU, "during") is None
    cluster.heal(fault)
    cluster.wait_for_item(name, EU, "during", {})


def test_only_names_that_are_not_aws_regions_reach_the_default_region(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU, default_region=EU))
    cluster.create_table("home", EU)
    for region in ("local", "localhost", "ddblocal", "local-env", "us-fake-1"):
        assert cluster.client(region).list_tables()["TableNames"] == ["home"]
    assert cluster.client(US).list_tables()["TableNames"] == []
    for region in ("us-west-2", "us-gov-east-1", "cn-northwest-1", "eusc-de-east-1"):
        code, message = error_of(cluster.client(region).list_tables)
        assert code == "InvalidSignatureException"
        assert f"'{region}'" in message and "Add it to 'regions'" in message


def test_signatures_for_a_placeholder_region_are_still_verified(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, security="{signatures: checked}"))
    words = cluster.atoll("key", "env").stdout.replace("'", "").split()
    variables = dict(word.split("=", 1) for word in words if "=" in word)

    def list_tables(secret):
        session = boto3.Session(variables["AWS_ACCESS_KEY_ID"], secret, region_name="localhost")
        return session.client("dynamodb", endpoint_url=cluster.endpoint).list_tables()

    assert list_tables(variables["AWS_SECRET_ACCESS_KEY"])["TableNames"] == []
    assert error_of(list_tables, "wrong")[0] == "InvalidSignatureException"


def test_the_key_is_validated_and_applies_to_a_running_cluster(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    assert create(cluster.client(US), "before")["TableStatus"] == "CREATING"
    file = pathlib.Path(cluster.topology)
    file.write_text(regions_text(US, immediate="maybe"))
    assert "expected true or false" in cluster.atoll("cluster", "apply", check=False).stderr
    file.write_text(regions_text(US, immediate="True"))
    cluster.atoll("cluster", "apply")
    assert create(cluster.client(US), "after")["TableStatus"] == "ACTIVE"
