"""The tests of app.py, which test_explore_verdicts.py explores."""

import app
import boto3
import pytest

DYNAMODB, STREAMS = boto3.resource("dynamodb"), boto3.client("dynamodbstreams")


def schema(*names):
    return [{"AttributeName": n, "KeyType": t} for n, t in zip(names, ("HASH", "RANGE"))]


@pytest.fixture
def table(request):
    names, settings = ["pk", "sk"], {}
    if request.node.name == "test_local_index":
        names.append("sk2")
        index = {"IndexName": "local", "KeySchema": schema("pk", "sk2")}
        settings["LocalSecondaryIndexes"] = [index | {"Projection": {"ProjectionType": "ALL"}}]
    if request.node.name == "test_stream":
        settings["StreamSpecification"] = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
    table = DYNAMODB.create_table(
        TableName="things",
        BillingMode="PAY_PER_REQUEST",
        KeySchema=schema("pk", "sk"),
        AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in names],
        **settings,
    )
    for name in "123":
        table.put_item(Item={**app.key(name), "sk2": name, "nickname": "n" + name, "points": 5})
    return table


UNCHECKED = "open_account place_order award reset_if_present replace remove_quietly fill_cache"


@pytest.mark.parametrize("name", UNCHECKED.split())
def test_unchecked_write(table, name):
    assert getattr(app, name)(table) is None


def test_queries(table):
    assert app.count_open(table) == 1
    assert len(app.latest_two(table)) == 2
    assert len(app.one_page(table)[0]) == 3
    assert len(app.list_or_nothing(table)) == 3


def test_batches(table):
    assert app.nicknames(table, "123") == ["n1", "n2", "n3"]
    assert not app.put_batch(table, "78")
    app.mark_all(table, "12")


def test_local_index(table):
    assert app.add_and_find(table) == "9"


def test_round_trip(table):
    app.save(table, "x")
    assert app.load(table) == "x"


def test_transfer(table):
    app.transfer(table)
    app.transfer(table)
    assert table.get_item(Key=app.key("2"))["Item"]["points"] == 7


def test_total(table):
    app.transfer(table)
    assert app.total(table) == 10


def test_without_retries(table):
    assert app.retry_on_500()
    app.transfer_despite_timeouts()
    assert table.get_item(Key=app.key("2"))["Item"]["points"] == 6


def test_touch(table):
    assert app.touch() is None


def test_stream(table):
    stream = {"StreamArn": table.latest_stream_arn}
    [shard] = STREAMS.describe_stream(**stream)["StreamDescription"]["Shards"]
    start = {"ShardId": shard["ShardId"], "ShardIteratorType": "TRIM_HORIZON"}
    iterator = STREAMS.get_shard_iterator(**stream, **start)["ShardIterator"]
    assert app.count_records(STREAMS, iterator) == 3


def test_own_requests_get_no_faults(table):
    table.put_item(Item=app.key("4"))
    assert table.scan()["Count"] == 4


def test_red():
    assert app.key("1") == {}
