"""Functions with and without bugs; test_explore_verdicts.py lists what each must get."""

import contextlib

import boto3
from boto3.dynamodb.conditions import Attr, Key
from botocore.config import Config
from botocore.exceptions import ClientError, ReadTimeoutError

ALL = {"KeyConditionExpression": Key("pk").eq("a")}
NO_RETRIES = boto3.resource("dynamodb", config=Config(retries={"total_max_attempts": 1}))


def key(name):
    return {"pk": "a", "sk": name}


def count_open(table):
    return table.query(**ALL, FilterExpression=Attr("sk2").eq("1"), Select="COUNT")["Count"]


def latest_two(table):
    return table.query(**ALL, Limit=2, ScanIndexForward=False)["Items"]


def one_page(table):
    page = table.query(**ALL)
    return page["Items"], page.get("LastEvaluatedKey")


def list_or_nothing(table):
    try:
        return table.query(**ALL, Limit=10)["Items"]
    except ClientError:
        return []


def nicknames(table, names):
    items, request = [], {table.name: {"Keys": [key(name) for name in names]}}
    while request:
        response = table.meta.client.batch_get_item(RequestItems=request)
        items, request = items + response["Responses"][table.name], response["UnprocessedKeys"]
    return [item["nickname"] for item in items]


def put_batch(table, names):
    writes = [{"PutRequest": {"Item": key(name)}} for name in names]
    return table.meta.client.batch_write_item(RequestItems={table.name: writes})["UnprocessedItems"]


def mark_all(table, names):
    update = "UPDATE things SET marked=1 WHERE pk='a' AND sk='{}'"
    statements = [{"Statement": update.format(name)} for name in names]
    table.meta.client.batch_execute_statement(Statements=statements)


def add_and_find(table):
    table.put_item(Item={**key("9"), "sk2": "0"})
    return table.query(**ALL, IndexName="local", Limit=1)["Items"][0]["sk"]


def create(table, **request):
    table.put_item(ConditionExpression="attribute_not_exists(pk)", **request)


def open_account(table):
    create(table, Item=key("account"))


def place_order(table):
    create(table, Item=key("order"))


def award(table):
    item = table.get_item(Key=key("1"))["Item"]
    table.put_item(Item={**item, "points": item["points"] + 3})


def reset_if_present(table):
    if "Item" in table.get_item(Key=key("1")):
        table.put_item(Item={**key("1"), "nickname": "n1", "points": 0})


def replace(table):
    table.delete_item(Key=key("1"))
    table.put_item(Item={**key("1"), "points": 9})


def remove_quietly(table):
    with contextlib.suppress(ClientError):
        table.delete_item(Key=key("1"))


def fill_cache(table):
    with contextlib.suppress(ClientError):
        table.put_item(Item=key("entry"))


def save(table, text):
    table.put_item(Item={**key("note"), "text": text})


def load(table):
    return table.get_item(Key=key("note")).get("Item", {}).get("text")


def moves():
    add = {"TableName": "things", "UpdateExpression": "ADD points :n"}
    return [
        {"Update": {**add, "Key": key(name), "ExpressionAttributeValues": {":n": change}}}
        for name, change in (("1", -1), ("2", 1))
    ]


def transfer(table):
    table.meta.client.transact_write_items(TransactItems=moves())


def total(table):
    return sum(item["points"] for item in table.query(**ALL, Limit=2, ConsistentRead=True)["Items"])


def transfer_despite_timeouts():
    while True:
        with contextlib.suppress(ReadTimeoutError):
            NO_RETRIES.meta.client.transact_write_items(
                TransactItems=moves(), ClientRequestToken="t"
            )
            return


def retry_on_500():
    while True:
        try:
            return NO_RETRIES.Table("things").get_item(Key=key("1"))["Item"]
        except ClientError as error:
            if error.response["ResponseMetadata"]["HTTPStatusCode"] != 500:
                raise


def touch():
    NO_RETRIES.Table("things").put_item(Item=key("1"))


def count_records(streams, iterator):
    count = 0
    while (page := streams.get_records(ShardIterator=iterator))["Records"]:
        count, iterator = count + len(page["Records"]), page["NextShardIterator"]
    return count
