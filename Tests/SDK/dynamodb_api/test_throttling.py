"""Requests are refused as the service refuses them. How much is admitted when: the Swift tests.

At a hundredth, five provisioned units are a burst of 15 requests and then one in 20 seconds, so
nothing here depends on how fast the machine is.
"""

import itertools
import pathlib

import pytest
from botocore.exceptions import ClientError
from conftest import Cluster, regions_text, typed, unique, wait_until

US, EU = "us-east-1", "eu-west-1"
TEXT = regions_text(US, EU, nodes=3, capacity="×0.01", network="{latency: 5ms}")
TABLE_TEXT = (
    "The level of configured provisioned throughput for the table was exceeded. "
    "Consider increasing your provisioning level with the UpdateTable API.")


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=TEXT)
    yield cluster
    cluster.close()


def units(count):
    return {"ReadCapacityUnits": count, "WriteCapacityUnits": count}


def create(cluster, **settings):
    """A client that never asks twice, a new table's name, and its ARN."""
    client, name = cluster.client(US, retries=0), unique("scarce")
    keys = ["pk", "g"] if "GlobalSecondaryIndexes" in settings else ["pk"]
    if "ProvisionedThroughput" not in settings:
        settings["BillingMode"] = "PAY_PER_REQUEST"
    table = cluster.client(US).create_table(
        TableName=name, KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": key, "AttributeType": "S"} for key in keys],
        **settings)
    wait_until(lambda: cluster.status(name, US) == "ACTIVE", what=f"{name} being active")
    return client, name, table["TableDescription"]["TableArn"]


def refusal(call, times=200):
    """How many calls with rising numbers succeeded, and the answer to the next."""
    for number in range(times):
        try:
            call(number)
        except ClientError as error:
            return number, error.response
    raise AssertionError(f"none of {times} calls was refused")


def putter(client, table, **more):
    return lambda number: client.put_item(TableName=table, Item=typed({"pk": f"k{number}", **more}))


def test_provisioned_capacity_runs_out_after_its_burst(cluster):
    client, table, arn = create(cluster, ProvisionedThroughput=units(5))
    admitted, answer = refusal(putter(client, table))
    assert 15 <= admitted <= 45, "each node knows the whole burst until it hears of the others"
    assert answer["Error"] == {"Code": "ProvisionedThroughputExceededException", "Message": TABLE_TEXT}
    assert answer["ThrottlingReasons"] == [
        {"reason": "TableWriteProvisionedThroughputExceeded", "resource": arn}]
    assert "Item" not in client.get_item(
        TableName=table, Key=typed({"pk": f"k{admitted}"}), ConsistentRead=True)
    for read in (
        lambda _: client.get_item(TableName=table, Key=typed({"pk": "k0"})),
        lambda _: client.scan(TableName=table),
        lambda _: client.execute_statement(Statement=f"SELECT * FROM \"{table}\" WHERE pk IN ['a', 'b']"),
        lambda _: client.transact_get_items(
            TransactItems=[{"Get": {"TableName": table, "Key": typed({"pk": "k0"})}}]),
    ):
        assert refusal(read)[1]["ThrottlingReasons"] == [
            {"reason": "TableReadProvisionedThroughputExceeded", "resource": arn}]


@pytest.mark.parametrize("settings, key, code, member, reason, text", [
    ({}, "hot", "ThrottlingException", "throttlingReasons", "TableWriteKeyRangeThroughputExceeded",
     "Throughput exceeds the current capacity of your table or index."),
    ({"ProvisionedThroughput": units(4000)}, "hot", "ProvisionedThroughputExceededException",
     "ThrottlingReasons", "TableWriteKeyRangeThroughputExceeded", TABLE_TEXT),
    ({"OnDemandThroughput": {"MaxWriteRequestUnits": 1}}, None, "ThrottlingException",
     "throttlingReasons", "TableWriteMaxOnDemandThroughputExceeded",
     "Throughput exceeds the maximum OnDemandThroughput configured on table or index"),
])
def test_each_limit_has_its_exception(cluster, settings, key, code, member, reason, text):
    client, table, arn = create(cluster, **settings)
    more = {"pk": key, "padding": "x" * 200_000} if key else {}
    _, answer = refusal(putter(client, table, **more))
    assert answer["Error"]["Code"] == code and answer["Error"]["Message"].startswith(text)
    assert answer[member] == [{"reason": reason, "resource": arn}]


def test_the_accounts_quota_bounds_a_warm_table(cluster):
    warm = {"ReadUnitsPerSecond": 40_000, "WriteUnitsPerSecond": 40_000}
    client, table, arn = create(cluster, WarmThroughput=warm)
    put, numbers = putter(client, table, padding="x" * 400_000), itertools.count()
    answers = (refusal(lambda _: put(next(numbers)))[1] for _ in range(50))
    answer = next(one for one in answers if one["Error"]["Code"] == "RequestLimitExceeded")
    assert answer["ThrottlingReasons"] == [{"reason": "TableWriteAccountLimitExceeded", "resource": arn}]


def test_an_index_holds_up_its_table(cluster):
    index = {
        "IndexName": "by-g", "KeySchema": [{"AttributeName": "g", "KeyType": "HASH"}],
        "Projection": {"ProjectionType": "ALL"}, "ProvisionedThroughput": units(1)}
    client, table, arn = create(
        cluster, ProvisionedThroughput=units(1000), GlobalSecondaryIndexes=[index])
    _, answer = refusal(putter(client, table, g="one"))
    assert "for one or more global secondary indexes" in answer["Error"]["Message"]
    assert answer["ThrottlingReasons"] == [
        {"reason": "IndexWriteProvisionedThroughputExceeded", "resource": arn + "/index/by-g"}]


def test_batches_account_for_every_key(cluster):
    client, table, _ = create(cluster, ProvisionedThroughput={**units(1), "ReadCapacityUnits": 1000})
    written = set()

    def write(number):
        keys = {f"k{number}-{place}" for place in range(25)}
        answer = client.batch_write_item(
            RequestItems={table: [{"PutRequest": {"Item": typed({"pk": key})}} for key in keys]})
        left = {one["PutRequest"]["Item"]["pk"]["S"] for one in answer["UnprocessedItems"][table]}
        assert left < keys
        written.update(keys - left)

    admitted, answer = refusal(write)
    assert admitted >= 1 and answer["Error"]["Message"] == TABLE_TEXT
    found = cluster.client(US).scan(TableName=table, ConsistentRead=True)["Items"]
    assert {item["pk"]["S"] for item in found} == written
    slots = client.batch_execute_statement(Statements=[
        {"Statement": f"INSERT INTO \"{table}\" VALUE {{'pk': 's{number}'}}"} for number in range(25)])
    assert "ProvisionedThroughputExceeded" in {
        slot.get("Error", {}).get("Code") for slot in slots["Responses"]}


def test_a_transaction_names_the_table_that_had_no_capacity(cluster):
    client, scarce, _ = create(cluster, ProvisionedThroughput=units(1))
    _, plenty, _ = create(cluster, ProvisionedThroughput=units(1000))
    _, answer = refusal(lambda number: client.transact_write_items(TransactItems=[
        {"Put": {"TableName": table, "Item": typed({"pk": f"k{number}"})}}
        for table in (plenty, scarce)]))
    assert answer["CancellationReasons"] == [
        {"Code": "None"}, {"Code": "ProvisionedThroughputExceeded", "Message": TABLE_TEXT}]


def test_a_region_without_capacity_lags_until_capacity_is_switched_off(cluster):
    client, table, _ = create(cluster, OnDemandThroughput={"MaxWriteRequestUnits": 1})
    cluster.add_replica(table, US, EU)
    pause = cluster.fault("pause-replication", US)
    for region in (US, EU):
        # 300 seconds of debt.
        cluster.put(table, region, region, padding="x" * 5_000)
    cluster.heal(pause)

    def refused():
        rows = cluster.json("capacity", table, "--region", EU)
        return "MaxOnDemandThroughputExceeded" in str(rows)
    wait_until(refused, what="a change that waits for capacity")
    assert cluster.get(table, EU, US) is None

    pathlib.Path(cluster.topology).write_text(TEXT.replace("×0.01", "off"))
    cluster.atoll("cluster", "apply")
    cluster.converged(table)
    for number in range(50):
        putter(client, table)(number)
