"""Input for `atoll explore`, which judges races and crashes without a test's assertions."""

import random

import boto3
import pytest
import racing

table = boto3.resource("dynamodb").create_table(
    TableName="racing",
    BillingMode="PAY_PER_REQUEST",
    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
)
for item in ({"pk": "user#1"}, {"pk": "account#1", "n": 100}, {"pk": "license#1", "state": "on"}):
    table.put_item(Item=item)

FUNCTIONS = "rename set_phone book extend next_revision pay withdraw index_in_shard number_user"


@pytest.mark.parametrize("name", [*FUNCTIONS.split(), "suspend"])
def test_the_call_changes_the_table(name):
    before = table.scan()["Items"]
    getattr(racing, name)(table)
    assert table.scan()["Items"] != before


def test_tag():
    racing.tag(table, "red")
    racing.tag(table, "blue")
    assert racing.get(table, "post#1")["tags"] == {"red", "blue"}


def test_visit():
    number = random.randrange(10**6, 10**9)
    racing.visit(table, number)
    assert racing.get(table, str(number))["n"] == 1
