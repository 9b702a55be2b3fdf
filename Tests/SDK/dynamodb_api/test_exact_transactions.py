"""TransactWriteItems and TransactGetItems, parameter by parameter, in the service's words.

The expected texts and figures are facts that AWS's emulator evaluation suite (November 2026) asserts
of real accounts.
"""
import threading
import uuid

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import ClientError

from conftest import wait_until

US = "us-east-1"
FAILED = {"Code": "ConditionalCheckFailed", "Message": "The conditional request failed"}
NONE = {"Code": "None"}
INVALID = "One or more parameter values were invalid: "


def unique(prefix="k"):
    return f"{prefix}-{uuid.uuid4().hex[:8]}"


@pytest.fixture(scope="module")
def table(three_regions):
    """Simple keys, a global index on `gk`."""
    name = unique("transactions")
    three_regions.client(US).create_table(
        TableName=name, BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": n, "AttributeType": "S"} for n in ("pk", "gk")],
        GlobalSecondaryIndexes=[{
            "IndexName": "by-gk", "KeySchema": [{"AttributeName": "gk", "KeyType": "HASH"}],
            "Projection": {"ProjectionType": "ALL"}}],
    )
    wait_until(lambda: three_regions.status(name, US) == "ACTIVE", 20, "the table")
    return name


@pytest.fixture(scope="module")
def collected(three_regions):
    """A table with a sort key and a local index on `lk`."""
    name = unique("collected")
    keys = [{"AttributeName": "pk", "KeyType": "HASH"}]
    three_regions.client(US).create_table(
        TableName=name, BillingMode="PAY_PER_REQUEST",
        KeySchema=keys + [{"AttributeName": "sk", "KeyType": "RANGE"}],
        AttributeDefinitions=[
            {"AttributeName": n, "AttributeType": "S"} for n in ("pk", "sk", "lk")],
        LocalSecondaryIndexes=[{
            "IndexName": "by-lk", "KeySchema": keys + [{"AttributeName": "lk", "KeyType": "RANGE"}],
            "Projection": {"ProjectionType": "ALL"}}],
    )
    wait_until(lambda: three_regions.status(name, US) == "ACTIVE", 20, "the table")
    return name


@pytest.fixture(scope="module")
def client(three_regions):
    """Sends what it is given, once."""
    return boto3.client(
        "dynamodb", region_name=US, endpoint_url=three_regions.endpoint,
        aws_access_key_id="local", aws_secret_access_key="local",
        config=Config(parameter_validation=False, retries={"total_max_attempts": 1}),
    )


def put(table, key, condition=None, **values):
    action = {"TableName": table, "Item": {"pk": {"S": key}, **values}}
    return {"Put": action | ({"ConditionExpression": condition} if condition else {})}


def key(key):
    return {"pk": {"S": key}}


def update(table, key, expression, condition=None, **values):
    action = {"TableName": table, "Key": {"pk": {"S": key}}, "UpdateExpression": expression}
    if values:
        action["ExpressionAttributeValues"] = {f":{name}": value for name, value in values.items()}
    return {"Update": action | ({"ConditionExpression": condition} if condition else {})}


def delete(table, key, condition=None):
    action = {"TableName": table, "Key": {"pk": {"S": key}}}
    return {"Delete": action | ({"ConditionExpression": condition} if condition else {})}


def check(table, key, condition, **more):
    return {"ConditionCheck": {
        "TableName": table, "Key": {"pk": {"S": key}}, "ConditionExpression": condition, **more}}


def get(table, key, **more):
    return {"Get": {"TableName": table, "Key": {"pk": {"S": key}}, **more}}


def error_of(call, **options):
    with pytest.raises(ClientError) as caught:
        call(**options)
    return caught.value.response


def refused(call, *actions, **options):
    """The text of a refusal of the whole request."""
    answer = error_of(call, TransactItems=list(actions), **options)
    assert answer["Error"]["Code"] == "ValidationException", answer
    assert "CancellationReasons" not in answer
    return answer["Error"]["Message"]


def cancelled(call, *actions, **options):
    """The reasons of a cancellation."""
    answer = error_of(call, TransactItems=list(actions), **options)
    assert answer["Error"]["Code"] == "TransactionCanceledException", answer
    assert answer["ResponseMetadata"]["HTTPStatusCode"] == 400
    reasons = answer["CancellationReasons"]
    codes = ", ".join(reason["Code"] for reason in reasons)
    assert answer["Error"]["Message"] == (
        f"Transaction cancelled, please refer cancellation reasons for specific reasons [{codes}]")
    assert "ConsumedCapacity" not in answer and "ItemCollectionMetrics" not in answer
    return reasons


def items(client, table, *keys):
    answer = client.transact_get_items(TransactItems=[get(table, key) for key in keys])
    return [slot.get("Item") for slot in answer["Responses"]]


# What happens, happens at once


def test_all_kinds_of_actions(client, table):
    a, b, c, d = (unique(name) for name in "abcd")
    client.transact_write_items(TransactItems=[put(table, b, v={"N": "1"}), put(table, c)])
    answer = client.transact_write_items(TransactItems=[
        put(table, a, "attribute_not_exists(pk)", v={"N": "1"}),
        update(table, b, "SET v = v + :one", "v = :one", one={"N": "1"}),
        delete(table, c, "attribute_exists(pk)"),
        check(table, d, "attribute_not_exists(pk)"),
    ])
    del answer["ResponseMetadata"]
    assert answer == {}
    assert items(client, table, a, b, c, d) == [
        key(a) | {"v": {"N": "1"}}, key(b) | {"v": {"N": "2"}}, None, None]


def test_every_reason_stands_in_its_place(client, table):
    a, b, gone = unique("a"), unique("b"), unique("gone")
    client.transact_write_items(TransactItems=[put(table, a, v={"S": "x"}), put(table, b)])
    reasons = cancelled(
        client.transact_write_items,
        put(table, a, "attribute_not_exists(pk)"), put(table, unique("new")),
        update(table, b, "SET v = v + :one", "attribute_exists(pk)", one={"N": "1"}),
        check(table, gone, "attribute_exists(pk)"),
    )
    assert [reason["Code"] for reason in reasons] == [
        "ConditionalCheckFailed", "None", "ValidationError", "ConditionalCheckFailed"]
    assert reasons[0] == FAILED and reasons[1] == NONE


def test_the_item_of_a_failed_condition(client, table):
    a = unique("a")
    client.transact_write_items(TransactItems=[put(table, a, v={"S": "x"})])
    asks = {"ReturnValuesOnConditionCheckFailure": "ALL_OLD"}
    reasons = cancelled(
        client.transact_write_items,
        check(table, a, "attribute_not_exists(pk)", **asks),
        check(table, unique("gone"), "attribute_exists(pk)", **asks),
    )
    assert reasons == [FAILED | {"Item": key(a) | {"v": {"S": "x"}}}, FAILED]


def test_a_condition_is_looked_at_before_the_update(client, table):
    a = unique("a")
    client.transact_write_items(TransactItems=[put(table, a, n={"S": "text"})])
    one = {"one": {"N": "1"}}
    assert cancelled(
        client.transact_write_items,
        update(table, a, "SET n = n + :one", "attribute_not_exists(pk)", **one)) == [FAILED]
    assert cancelled(
        client.transact_write_items, update(table, a, "SET n = n + :one", **one),
    ) == [{
        "Code": "ValidationError",
        "Message": "An operand in the update expression has an incorrect data type"}]


# Keys


def test_a_wrong_key_hides_what_others_would_say(client, table):
    a = unique("a")
    wrong = {"Delete": {"TableName": table, "Key": {"pk": {"N": "1"}}}}
    schema = {
        "Code": "ValidationError",
        "Message": "The provided key element does not match the schema"}
    fails = check(table, a, "attribute_exists(pk)")
    assert cancelled(client.transact_write_items, fails, wrong) == [NONE, schema]
    assert cancelled(client.transact_write_items, wrong, fails) == [schema, NONE]
    wrong = {"Get": {"TableName": table, "Key": {"pk": {"N": "1"}}}}
    assert cancelled(client.transact_get_items, get(table, a), wrong) == [NONE, schema]


def test_keys_that_cannot_be(client, table):
    call = client.transact_write_items
    long = {
        "Code": "ValidationError",
        "Message": INVALID + "Size of hashkey has exceeded the maximum size limit of2048 bytes"}
    assert cancelled(call, put(table, unique()), delete(table, "x" * 2049)) == [NONE, long]
    assert cancelled(client.transact_get_items, get(table, "x" * 2049)) == [long]
    assert refused(call, put(table, "")) == (
        "One or more parameter values are not valid. The AttributeValue for a key attribute cannot "
        "contain an empty string value. Key: pk")
    assert cancelled(call, update(table, unique(), "SET pk = :v", v={"S": "x"})) == [{
        "Code": "ValidationError",
        "Message": INVALID + "Cannot update attribute pk. This attribute is part of the key"}]
    a = unique("a")
    assert refused(call, put(table, a), check(table, a, "attribute_exists(pk)")) == (
        "Transaction request cannot include multiple operations on one item")


def test_index_keys(client, table):
    call = client.transact_write_items
    assert refused(call, put(table, unique(), gk={"S": ""})).startswith(
        "One or more parameter values are not valid. A value specified for a secondary index key")
    assert cancelled(call, put(table, unique(), gk={"N": "9"})) == [{
        "Code": "ValidationError",
        "Message": INVALID + "Type mismatch for Index Key gk Expected: S Actual: N IndexName: by-gk"
    }]
    a = unique("a")
    call(TransactItems=[put(table, a, gk={"S": a})])
    wait_until(lambda: client.query(
        TableName=table, IndexName="by-gk", KeyConditionExpression="gk = :g",
        ExpressionAttributeValues={":g": {"S": a}})["Count"] == 1, 10, "the index")


# Refusals of the whole request


def test_the_order_of_refusals(client, table):
    call = client.transact_write_items
    unused = update(table, unique(), "SET v = :v", v={"N": "1"}, extra={"N": "1"})
    missing = put(unique("missing"), "a")
    text = "Value provided in ExpressionAttributeValues unused in expressions: keys: {:extra}"
    assert refused(call, missing, unused) == text
    assert refused(call, unused, missing) == text
    answer = error_of(call, TransactItems=[put(table, "never"), missing])["Error"]
    assert answer == {
        "Code": "ResourceNotFoundException", "Message": "Requested resource not found"}
    assert items(client, table, "never") == [None]


@pytest.mark.parametrize("condition, message", [
    ("", "The expression can not be empty;"),
    ("attribute_exists((", 'Syntax error; token: "<EOF>", near: "("'),
    ("status = pk", "Attribute name is a reserved keyword; reserved keyword: status"),
])
def test_conditions_that_cannot_be(client, table, condition, message):
    actions = [put(table, unique()), check(table, unique(), condition)]
    assert refused(client.transact_write_items, *actions) == f"Invalid ConditionExpression: {message}"


def test_lengths(client, table):
    hundred = [put(table, unique()) for _ in range(100)]
    client.transact_write_items(TransactItems=hundred)
    long = (
        "1 validation error detected: Value at 'TransactItems' failed to satisfy constraint: Member "
        "must have length less than or equal to 100")
    assert refused(client.transact_write_items, *hundred, put(table, "a")) == long
    assert refused(client.transact_get_items, *[get(table, str(n)) for n in range(101)]) == long
    assert refused(client.transact_write_items, {}, ClientRequestToken="x" * 37) == (
        "1 validation error detected: Value at 'ClientRequestToken' failed to satisfy constraint: "
        "Member must have length less than or equal to 36")


def test_sizes(client, table):
    call = client.transact_write_items
    large = {"data": {"S": "x" * 399360}}
    names = [f"big-{n:02}" for n in range(11)]
    size = 11 * (2 + 6 + 4 + 399360)
    assert refused(call, *[put(table, name, **large) for name in names]) == (
        f"Transaction payload size cannot exceed 4MB. Payload Size: {size}")
    call(TransactItems=[put(table, name, **large) for name in names[:10]])
    call(TransactItems=[put(table, names[10], **large)])
    assert len(items(client, table, *names[:10])) == 10
    assert refused(client.transact_get_items, *[get(table, name) for name in names]) == (
        "Payload in response is too large.")
    # What is stored does not count.
    call(TransactItems=[delete(table, name) for name in names])
    assert refused(call, put(table, "a", data={"S": "x" * 409600})) == (
        "Item size has exceeded the maximum allowed size")


# Tokens


def test_a_token(client, table):
    a, token = unique("a"), str(uuid.uuid4())
    actions = [update(table, a, "ADD n :one", one={"N": "1"})]
    options = {"ClientRequestToken": token, "ReturnConsumedCapacity": "TOTAL"}
    first = client.transact_write_items(TransactItems=actions, **options)
    again = client.transact_write_items(TransactItems=actions, **options)
    assert first["ConsumedCapacity"] == [
        {"TableName": table, "CapacityUnits": 2.0, "WriteCapacityUnits": 2.0}]
    assert again["ConsumedCapacity"] == [
        {"TableName": table, "CapacityUnits": 2.0, "ReadCapacityUnits": 2.0}]
    for other in (
        {"TransactItems": [update(table, a, "ADD n :one", one={"N": "5"})]},
        {"TransactItems": [put(table, unique())]},
        {"TransactItems": actions, "ReturnConsumedCapacity": "NONE"},
    ):
        assert error_of(client.transact_write_items, **(options | other))["Error"] == {
            "Code": "IdempotentParameterMismatchException",
            "Message": "Specified idempotent token was used with different request parameters "
                       "within the idempotency window"}
    assert items(client, table, a)[0]["n"] == {"N": "1"}


def test_a_token_used_by_many_at_once(client, table):
    a, token, answers = unique("a"), str(uuid.uuid4()), []

    def ask():
        answers.append(client.transact_write_items(
            TransactItems=[update(table, a, "ADD n :one", one={"N": "1"})],
            ClientRequestToken=token, ReturnConsumedCapacity="TOTAL")["ConsumedCapacity"][0])

    threads = [threading.Thread(target=ask) for _ in range(24)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert len(answers) == 24
    assert sum("WriteCapacityUnits" in answer for answer in answers) == 1
    assert items(client, table, a)[0]["n"] == {"N": "1"}


# Capacity


def test_capacity(client, table, collected):
    a, b = unique("a"), unique("b")
    answer = client.transact_write_items(
        TransactItems=[put(table, a), check(table, b, "attribute_not_exists(pk)")],
        ReturnConsumedCapacity="INDEXES")
    two = {"CapacityUnits": 4.0, "WriteCapacityUnits": 4.0}
    assert answer["ConsumedCapacity"] == [{"TableName": table, **two, "Table": two}]
    answer = client.transact_write_items(
        TransactItems=[put(collected, a, sk={"S": "s"}, lk={"S": "l"})],
        ReturnConsumedCapacity="TOTAL", ReturnItemCollectionMetrics="SIZE")
    assert answer["ConsumedCapacity"] == [
        {"TableName": collected, "CapacityUnits": 3.0, "WriteCapacityUnits": 3.0}]
    assert answer["ItemCollectionMetrics"] == {
        collected: [{"ItemCollectionKey": key(a), "SizeEstimateRangeGB": [0.0, 1.0]}]}
    answer = client.transact_get_items(
        TransactItems=[get(table, a), get(table, b)], ReturnConsumedCapacity="INDEXES")
    two = {"CapacityUnits": 4.0, "ReadCapacityUnits": 4.0}
    assert answer["ConsumedCapacity"] == [{"TableName": table, **two, "Table": two}]


# Reading


def test_what_is_read(client, table):
    a, b = unique("a"), unique("b")
    client.transact_write_items(TransactItems=[put(table, a, v={"S": "x"}, w={"S": "y"})])
    answer = client.transact_get_items(TransactItems=[
        get(table, b), get(table, a), get(table, a + "x"),
    ])
    assert answer["Responses"] == [{}, {"Item": key(a) | {"v": {"S": "x"}, "w": {"S": "y"}}}, {}]
    for projection, slot in (("v", {"Item": {"v": {"S": "x"}}}), ("z", {})):
        answer = client.transact_get_items(
            TransactItems=[get(table, a, ProjectionExpression=projection)])
        assert answer["Responses"] == [slot]
    assert refused(
        client.transact_get_items, get(table, a), get(table, b, ProjectionExpression="color AND"),
    ) == 'Invalid ProjectionExpression: Syntax error; token: "AND", near: "color AND"'
