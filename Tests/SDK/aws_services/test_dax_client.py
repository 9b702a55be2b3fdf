"""DAX as its own client sees it: amazon-dax-client, unmodified, beside boto3 on the same tables."""
import copy
import decimal
import os
import pathlib
import signal
import socket

import pytest
from amazondax import AmazonDaxClient
from boto3.dynamodb.conditions import Attr, Key
from botocore.exceptions import ClientError

from conftest import Cluster, error_of, typed, unique, wait_until
from rawhttp import request

# One node, so that what it holds is certain; and two nodes whose entries end soon.
STEADY, BRIEF = "us-east-1", "eu-west-1"
TOPOLOGY = f"""
name: made-for-a-test
replication-factor: 1
regions:
  - {{name: {STEADY}, nodes: 1, dax: {{nodes: 1, memory: 1MB}}}}
  - {{name: {BRIEF}, nodes: 1, dax: {{nodes: 2, item-ttl: 1s, query-ttl: 1s}}}}
"""
CREDENTIALS = {"aws_access_key_id": "local", "aws_secret_access_key": "local"}
NUMBERS = [
    "0", "1", "-1", "100", "12.5", "-0.001", "9223372036854775808", "-18446744073709551616",
    "18446744073709551616", "-" + "9" * 38, "0." + "123456789" * 4 + "12", "1E-100", "-1.5E-70",
    "9.9E+125",
]
EVERYTHING = {
    "text": {"S": "grüß 🌴"}, "empty": {"S": ""}, "bytes": {"B": bytes(range(256))},
    "yes": {"BOOL": True}, "no": {"BOOL": False}, "nothing": {"NULL": True}, "n": {"N": "5"},
    "numbers": {"L": [{"N": number} for number in NUMBERS]}, "ss": {"SS": ["a", "b"]},
    "ns": {"NS": ["-2.5", "1"]}, "bs": {"BS": [b"\0", b"\xff"]}, "größe": {"L": []},
    "m": {"M": {"a": {"N": "1"}, "l": {"L": [{"M": {"x": {"S": "x"}}}, {"N": "2"}, {"M": {}}]}}},
}


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=TOPOLOGY)
    yield cluster
    cluster.close()


def connect(cluster, region):
    return AmazonDaxClient(endpoint_url=cluster.dax_url(region), region_name=region, **CREDENTIALS)


@pytest.fixture(scope="module")
def dax(cluster):
    with connect(cluster, STEADY) as client:
        yield client


@pytest.fixture(scope="module")
def db(cluster):
    return cluster.client(STEADY)


def create(cluster, *types, **more):
    """A table whose key attributes, and then `g` and `l`, have these types."""
    name, names = unique("dax"), ["pk", "sk", "g", "l"]
    cluster.client(STEADY).create_table(
        TableName=name, KeySchema=key_of(*names[:len(types)][:2]),
        AttributeDefinitions=[
            {"AttributeName": name, "AttributeType": type} for name, type in zip(names, types)],
        **{"BillingMode": "PAY_PER_REQUEST", **more})
    wait_until(lambda: cluster.status(name, STEADY) == "ACTIVE", what=f"{name} being active")
    return name


def key_of(*names):
    return [{"AttributeName": n, "KeyType": kind} for n, kind in zip(names, ["HASH", "RANGE"])]


@pytest.fixture(scope="module")
def table(cluster):
    def index(name, *key):
        return [{"IndexName": name, "KeySchema": key_of(*key), "Projection": {"ProjectionType": "ALL"}}]

    return create(
        cluster, "S", "N", "S", "N",
        GlobalSecondaryIndexes=index("by-g", "g"), LocalSecondaryIndexes=index("by-l", "pk", "l"))


@pytest.fixture
def key():
    return {"pk": {"S": unique("key")}, "sk": {"N": "1"}}


def comparable(value):
    """Numbers by their values, since the client spells small ones with an exponent."""
    if isinstance(value, list):
        return [comparable(element) for element in value]
    if not isinstance(value, dict):
        return value
    if list(value) == ["N"]:
        return decimal.Decimal(value["N"])
    return {name: comparable(part) for name, part in value.items() if name != "ResponseMetadata"}


def outcome(client, operation, **request):
    try:
        return comparable(getattr(client, operation)(**copy.deepcopy(request)))
    except ClientError as error:
        return error.response["Error"]["Code"], error.response["Error"]["Message"]


@pytest.fixture
def alike(dax, db):
    """Asks both ways, each after `before`, and returns the one answer."""
    def ask(operation, before=lambda: None, after=lambda: None, **request):
        seen = []
        for client in (db, dax):
            before()
            seen.append((outcome(client, operation, **request), after()))
        assert seen[1] == seen[0]
        return seen[0][0]

    return ask


def stored(db, table, key):
    return comparable(db.get_item(TableName=table, Key=key, ConsistentRead=True).get("Item"))


def used(values, *expressions):
    """Those of the values that the expressions name, as a request's member."""
    found = {name: value for name, value in values.items() if name in " ".join(expressions)}
    return {"ExpressionAttributeValues": found} if found else {}


def test_every_type_goes_both_ways(dax, db, alike, table, key):
    item = {**key, **EVERYTHING}
    dax.put_item(TableName=table, Item=item)
    assert stored(db, table, key) == comparable(item)
    for strong in (False, True):
        assert alike("get_item", TableName=table, Key=key, ConsistentRead=strong)["Item"]
    # Whole numbers are spelled as DynamoDB spells them.
    numbers = dax.get_item(TableName=table, Key=key)["Item"]["numbers"]["L"]
    assert numbers[:10] == item["numbers"]["L"][:10] and numbers[-1] == {"N": "99" + "0" * 124}


@pytest.mark.parametrize("types", ["S", "N", "B", "SB", "NS", "BN"])
def test_every_kind_of_key(cluster, dax, alike, types):
    table = create(cluster, *types)
    values = {"S": ["a", "ü" * 40], "N": NUMBERS, "B": [b"\0", b"\xff" * 30]}
    last = "sk" if len(types) == 2 else "pk"
    keys = [
        {"pk": {types[0]: values[types[0]][1]}, last: {types[-1]: value}}
        for value in values[types[-1]]]
    dax.batch_write_item(RequestItems={table: [{"PutRequest": {"Item": key}} for key in keys]})
    found = alike("scan", TableName=table, ConsistentRead=True)["Items"]
    assert len(found) == len(keys) and all(comparable(key) in found for key in keys)
    for key in keys:
        alike("scan", TableName=table, ConsistentRead=True, ExclusiveStartKey=key, Limit=1)


VALUES = {
    ":one": {"N": "1"}, ":five": {"N": "5"}, ":nine": {"N": "9.5"}, ":gr": {"S": "gr"},
    ":a": {"S": "a"}, ":type": {"S": "SS"}, ":set": {"SS": ["b", "c"]},
    ":list": {"L": [{"NULL": True}]},
}


def test_conditions(dax, db, alike, table, key):
    db.put_item(TableName=table, Item={**key, **EVERYTHING})
    conditions = {
        "n = :five": True, "n <> :five": False, "n < :five": False, "n <= :five": True,
        "n > :one": True, "n >= :nine": False, "n BETWEEN :one AND :nine": True,
        "n IN (:one, :nine)": False, "n IN (:five)": True, "attribute_exists(m.l[0].x)": True,
        "attribute_not_exists(m.l[2])": False, "attribute_type(ss, :type)": True,
        "begins_with(#t, :gr)": True, "contains(ss, :a)": True, "size(ss) > m.a": True,
        "n = :five OR n = :one AND n = :nine": True, "(n = :five OR n = :one) AND n = :nine": False,
        "NOT n = :five AND n = :one": False, "NOT (n = :five AND n = :one)": True,
        "n = :one AND (n = :nine OR n = :five)": False,
    }
    for condition, holds in conditions.items():
        names = {"ExpressionAttributeNames": {"#t": "text"}} if "#t" in condition else {}
        answer = alike(
            "update_item", TableName=table, Key=key, ConditionExpression=condition,
            **used(VALUES, condition), **names)
        failed = ("ConditionalCheckFailedException", "The conditional request failed")
        assert answer == ({} if holds else failed), condition


@pytest.mark.parametrize("update, returned", [
    ("SET n = n + :one, fresh = :nine - n", "UPDATED_NEW"),
    ("SET m.l[1] = :a, n = if_not_exists(absent, :one) + :five", "UPDATED_OLD"),
    ("SET numbers = list_append(:list, if_not_exists(absent, :list))", "ALL_NEW"),
    ("REMOVE m.l[0], yes ADD n :nine, more :set DELETE ss :set SET m.b = :gr", "ALL_OLD"),
    ("ADD n :one", "NONE"),
])
def test_updates(dax, db, alike, table, key, update, returned):
    answer = alike(
        "update_item", lambda: db.put_item(TableName=table, Item={**key, **EVERYTHING}),
        lambda: stored(db, table, key), TableName=table, Key=key, UpdateExpression=update,
        ConditionExpression="n = :five", ReturnValues=returned, **used(VALUES, update, ":five"))
    assert list(answer) == ([] if returned == "NONE" else ["Attributes"])
    assert comparable(dax.get_item(TableName=table, Key=key)["Item"]) == stored(db, table, key)


def test_what_writes_tell(db, alike, table, key):
    item = {**key, "g": {"S": "told"}, "l": {"N": "1"}}
    asked = {"ReturnConsumedCapacity": "INDEXES", "ReturnItemCollectionMetrics": "SIZE"}
    for operation, request in [("put_item", {"Item": key}), ("delete_item", {"Key": key})]:
        answer = alike(
            operation, lambda: db.put_item(TableName=table, Item=item),
            lambda: stored(db, table, key), TableName=table, ReturnValues="ALL_OLD", **asked, **request)
        assert answer["Attributes"] == comparable(item) and answer["ItemCollectionMetrics"]
        assert answer["ConsumedCapacity"]["GlobalSecondaryIndexes"]
    for operation, request in [
        ("batch_write_item", {"RequestItems": {table: [{"PutRequest": {"Item": item}}]}}),
        ("transact_write_items", {"TransactItems": [{"Put": {"TableName": table, "Item": item}}]}),
    ]:
        answer = alike(
            operation, lambda: db.delete_item(TableName=table, Key=key),
            lambda: stored(db, table, key), **asked, **request)
        assert answer["ConsumedCapacity"][0]["LocalSecondaryIndexes"]
        assert answer["ItemCollectionMetrics"][table]


@pytest.mark.parametrize("projection", ["n, pk", "m.l[2], m.l[0].x, numbers[3], m.a", "m.absent"])
def test_projections(dax, alike, table, key, projection):
    dax.put_item(TableName=table, Item={**key, **EVERYTHING})
    asked = {"ProjectionExpression": projection}
    assert "Item" in alike("get_item", TableName=table, Key=key, **asked)
    assert alike("batch_get_item", RequestItems={table: {"Keys": [key], **asked}})["Responses"][table]
    get = {"Get": {"TableName": table, "Key": key, **asked}}
    assert len(alike("transact_get_items", TransactItems=[get])["Responses"]) == 1
    assert alike(
        "query", TableName=table, KeyConditionExpression="pk = :pk",
        ExpressionAttributeValues={":pk": key["pk"]}, **asked)["Count"] == 1


def test_pages(dax, db, alike, table, key):
    pk = key["pk"]
    for n in range(5):
        db.put_item(TableName=table, Item={"pk": pk, "g": pk, **typed({"sk": n, "l": -n})})
    values = {**VALUES, ":pk": pk, ":zero": {"N": "0"}}
    by_g = {"IndexName": "by-g", "KeyConditionExpression": "g = :pk"}
    wait_until(lambda: db.query(TableName=table, **by_g, **used(values, ":pk"))["Count"] == 5)
    for count, request in [
        (5, by_g),
        (5, {"IndexName": "by-l", "KeyConditionExpression": "pk = :pk", "Select": "COUNT"}),
        (4, {"KeyConditionExpression": "pk = :pk AND sk BETWEEN :one AND :five"}),
        (4, {
            "KeyConditionExpression": "pk = :pk", "FilterExpression": "l < :zero",
            "ScanIndexForward": False}),
    ]:
        request = {**request, **used(values, *map(str, request.values()))}
        start, found = {}, 0
        while start is not None:
            found += alike("query", TableName=table, Limit=2, **request, **start)["Count"]
            last = dax.query(TableName=table, Limit=2, **request, **start).get("LastEvaluatedKey")
            start = last and {"ExclusiveStartKey": last}
        assert found == count, request
    assert 5 == sum(
        alike(
            "scan", TableName=table, Segment=segment, TotalSegments=2, FilterExpression="g = :pk",
            ReturnConsumedCapacity="TOTAL", **used(values, ":pk"))["Count"]
        for segment in (0, 1))


def test_batches_and_transactions_over_two_tables(cluster, dax, db, alike, table, key):
    other, one, absent = create(cluster, "N"), typed({"pk": 1}), typed({"pk": 2})
    dax.batch_write_item(RequestItems={
        table: [{"PutRequest": {"Item": {**key, "n": {"N": "5"}}}}],
        other: [{"PutRequest": {"Item": one}}, {"DeleteRequest": {"Key": absent}}]})
    read = alike("batch_get_item", RequestItems={
        table: {"Keys": [key], "ConsistentRead": True}, other: {"Keys": [one, absent]}})
    assert read["Responses"][other] == [comparable(one)]

    def transaction(condition):
        return [
            {"Update": {
                "TableName": table, "Key": key, "UpdateExpression": "ADD n :one",
                "ConditionExpression": condition, **used(VALUES, condition, ":one"),
                "ReturnValuesOnConditionCheckFailure": "ALL_OLD"}},
            {"Put": {"TableName": other, "Item": {**absent, "new": {"BOOL": True}}}},
            {"Delete": {"TableName": other, "Key": one}},
            {"ConditionCheck": {
                "TableName": other, "Key": typed({"pk": 3}),
                "ConditionExpression": "attribute_not_exists(pk)"}}]

    code, _ = alike("transact_write_items", TransactItems=transaction("n = :nine"))
    assert code == "TransactionCanceledException"
    with pytest.raises(ClientError) as caught:
        dax.transact_write_items(TransactItems=transaction("n = :nine"))
    reasons = caught.value.cancellation_reasons
    assert reasons[::3] == ["ConditionalCheckFailed", "None", "None", "None"] and reasons[2]
    for _ in range(2):
        dax.transact_write_items(TransactItems=transaction("n = :five"), ClientRequestToken=table)
    gets = [(table, key), (other, one), (other, absent)]
    read = alike(
        "transact_get_items", ReturnConsumedCapacity="TOTAL",
        TransactItems=[{"Get": {"TableName": name, "Key": key}} for name, key in gets])
    assert [len(found.get("Item", {})) for found in read["Responses"]] == [3, 0, 2]
    assert dax.get_item(TableName=table, Key=key)["Item"]["n"] == {"N": "6"}
    assert dax.get_item(TableName=other, Key=one) == {}


def test_refusals(dax, alike, table, key):
    dax.put_item(TableName=table, Item=key)
    for operation, request in [
        ("get_item", {"TableName": "no-such-table", "Key": key}),
        ("get_item", {"TableName": table, "Key": key, "ProjectionExpression": "m, m.a"}),
        ("put_item", {"TableName": table, "Item": {**key, "g": {"N": "1"}}}),
        ("put_item", {"TableName": table, "Item": {**key, "big": {"S": "x" * 500_000}}}),
        ("update_item", {"TableName": table, "Key": key, "UpdateExpression": "REMOVE sk"}),
        ("scan", {"TableName": table, "IndexName": "no-such-index"}),
        ("scan", {"TableName": table, "Segment": 2, "TotalSegments": 2}),
    ]:
        assert isinstance(alike(operation, **request), tuple), request
    keys = [{**key, "sk": {"N": str(n)}} for n in range(101)]
    assert error_of(dax.batch_get_item, RequestItems={table: {"Keys": keys}})[0] == "ValidationException"
    twice = [key, {**key, "sk": {"N": "1.0"}}]
    assert "duplicates" in alike("batch_get_item", RequestItems={table: {"Keys": twice}})[1]


def test_what_a_batch_leaves_can_be_sent_again(cluster, dax, db):
    table = create(
        cluster, "S", "N", BillingMode="PROVISIONED",
        ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 1})
    keys = [typed({"pk": "a", "sk": n}) for n in range(25)]
    items = [{**key, "n": key["sk"]} for key in keys]

    def capacity(scale):
        pathlib.Path(cluster.topology).write_text(f"{TOPOLOGY}capacity: {scale}\n")
        cluster.atoll("cluster", "apply")

    # A burst of three requests, and one more in 100 seconds.
    capacity("×0.01")
    try:
        left = dax.batch_write_item(
            RequestItems={table: [{"PutRequest": {"Item": item}} for item in items]})
        unread = dax.batch_get_item(RequestItems={table: {"Keys": keys, "ConsistentRead": True}})
    finally:
        capacity("off")
    assert all(key in keys for key in unread["UnprocessedKeys"][table]["Keys"])
    assert 0 < db.scan(TableName=table, ConsistentRead=True)["Count"] < 25
    assert dax.batch_write_item(RequestItems=left["UnprocessedItems"])["UnprocessedItems"] == {}
    assert db.scan(TableName=table, ConsistentRead=True)["Items"] == items


def test_the_resource(cluster, table):
    resource = AmazonDaxClient.resource(
        endpoint_url=cluster.dax_url(STEADY), region_name=STEADY, **CREDENTIALS)
    with resource:
        items, pk = resource.Table(table), unique("key")
        with items.batch_writer() as batch:
            for n in range(30):
                batch.put_item({"pk": pk, "sk": n, "price": decimal.Decimal(n) / 4, "tags": {"a"}})
        found = items.query(
            KeyConditionExpression=Key("pk").eq(pk) & Key("sk").gte(27),
            FilterExpression=Attr("price").ne(7) & Attr("tags").contains("a"))["Items"]
    assert [(item["sk"], str(item["price"])) for item in found] == [(27, "6.75"), (29, "7.25")]


def test_what_is_written_around_the_cache_is_not_seen(dax, db, table, key):
    def around(n):
        db.put_item(TableName=table, Item={**key, **typed({"n": n})})

    def seen(**options):
        return dax.get_item(TableName=table, Key=key, **options).get("Item", {}).get("n", {}).get("N")

    def page(**options):
        items = dax.query(
            TableName=table, KeyConditionExpression="pk = :pk",
            ExpressionAttributeValues={":pk": key["pk"]}, **options)["Items"]
        return [item["n"]["N"] for item in items]

    assert seen() is None
    around(1)
    # That there is no item is remembered, and a strong read changes nothing.
    assert (seen(), seen(ConsistentRead=True), seen(), page()) == (None, "1", None, ["1"])
    dax.put_item(TableName=table, Item={**key, **typed({"n": 2})})
    around(3)
    assert (seen(), page(), page(ConsistentRead=True), page(Limit=5)) == ("2", ["1"], ["3"], ["3"])
    hit = dax.get_item(TableName=table, Key=key, ReturnConsumedCapacity="TOTAL")
    assert hit["ConsumedCapacity"]["CapacityUnits"] == 0
    dax.delete_item(TableName=table, Key=key)
    around(4)
    assert seen() is None


def test_the_least_recently_used_is_evicted(cluster, dax, db):
    table = create(cluster, "S")
    for name in ("kept", "idle"):
        dax.put_item(TableName=table, Item=typed({"pk": name, "n": 1}))
        db.put_item(TableName=table, Item=typed({"pk": name, "n": 2}))

    def seen(name):
        return dax.get_item(TableName=table, Key=typed({"pk": name}))["Item"]["n"]["N"]

    for n in range(30):
        dax.put_item(TableName=table, Item=typed({"pk": str(n), "filler": "x" * 50_000}))
        assert seen("kept") == "1"
    assert seen("idle") == "2"


def test_entries_end_and_a_client_outlives_every_node(cluster):
    table, key = unique("dax"), typed({"pk": "a"})
    db = cluster.create_table(table, BRIEF)

    def cache():
        return next(found for found in cluster.dax() if found["region"] == BRIEF)

    def works(n):
        """The client gives up on a dead node by itself, but not within one call."""
        try:
            dax.put_item(TableName=table, Item={**key, **typed({"n": n})})
        except OSError:
            return False
        except ClientError as error:
            assert error.response["Error"].get("Code") != "ValidationException"
            return False
        return True

    with connect(cluster, BRIEF) as dax:
        assert works(1) and dax.scan(TableName=table)["Count"] == 1
        db.delete_item(TableName=table, Key=key)
        wait_until(lambda: dax.get_item(TableName=table, Key=key) == {}, what="the item's end")
        wait_until(lambda: dax.scan(TableName=table)["Count"] == 0, what="the page's end")

        # No node is left that gave out the number of the list with `n`, which the client keeps.
        before = cache()
        primary_first = sorted(before["nodes"], key=lambda node: node["name"] != before["primary"])
        for n, node in enumerate(primary_first):
            os.kill(node["pid"], signal.SIGKILL)
            wait_until(lambda: works(n + 2), 60, f"a write without {node['name']}")
            assert cluster.get(table, BRIEF, "a") == {"pk": "a", "n": n + 2}


def test_a_client_that_does_not_wait_or_speak_the_protocol(cluster, dax):
    table = create(cluster, "S")
    dax.put_item(TableName=table, Item=typed({"pk": "a", "filler": "x" * 20_000}))
    get = bytes.fromhex("011a0fb0cc6a") + bytes([0x40 + len(table)]) + table.encode()
    port = int(cluster.dax_url(STEADY).rsplit(":", 1)[1])
    with socket.create_connection(("127.0.0.1", port), timeout=60) as raw:
        # A miss, more hits than may wait unread, and a method that there is not.
        raw.sendall(b"gJ7yne5G\0\xf6\xa0\0" + get + b"\x41b\xf6" + (get + b"\x41a\xf6") * 500 + b"\1\5")
        answers = raw.makefile("rb").read()
    assert answers.startswith(b"\x80\xa0") and answers.count(b"x" * 20_000) == 500
    assert b"does not support the method 5" in answers[-100:]


def test_a_client_that_half_closes_gets_the_response_to_a_miss(cluster):
    table = create(cluster, "S")
    cluster.put(table, STEADY, "a", v="half-closed")
    get = bytes.fromhex("011a0fb0cc6a") + bytes([0x40 + len(table)]) + table.encode()
    read = {"TableName": table, "Key": {"pk": {"S": "a"}}, "ConsistentRead": True}
    port = int(cluster.dax_url(STEADY).rsplit(":", 1)[1])
    for message in (b"gJ7yne5G\0\xf6\xa0\0" + get + b"\x41a\xf6", request("GetItem", read)):
        with socket.create_connection(("127.0.0.1", port), timeout=60) as raw:
            raw.sendall(message)
            raw.shutdown(socket.SHUT_WR)
            assert b"half-closed" in raw.makefile("rb").read()
