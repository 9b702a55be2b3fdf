"""A response repeats the ARN by which its request addressed a table."""

import pytest
from conftest import Cluster, regions_text, typed, unique

US = "us-east-1"
TOTAL = {"ReturnConsumedCapacity": "TOTAL"}
SIZES = {"ReturnItemCollectionMetrics": "SIZE", **TOTAL}
KEY = typed({"pk": "a", "sk": "1"})


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, nodes=3, immediate="true", dax="{nodes: 1}"))
    yield cluster
    cluster.close()


@pytest.fixture(params=["us-east-1-a", "us-east-1-b", "us-east-1-c", "dax"])
def client(cluster, request):
    """Two of the nodes forward requests to the leader and relay its encoded response."""
    if request.param == "dax":
        return cluster.cached(US)
    return cluster.client(US, cluster.node_endpoint(request.param))


def key_schema(sort):
    return [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": sort, "KeyType": "RANGE"}]


def create(cluster, **billing):
    """Creates a table with a local index, and returns its name and ARN."""
    index = {
        "IndexName": "by-rank",
        "KeySchema": key_schema("rank"),
        "Projection": {"ProjectionType": "ALL"},
    }
    table = cluster.client(US).create_table(
        TableName=unique("arns"),
        KeySchema=key_schema("sk"),
        AttributeDefinitions=[
            {"AttributeName": name, "AttributeType": "S"} for name in ("pk", "sk", "rank")
        ],
        LocalSecondaryIndexes=[index],
        **(billing or {"BillingMode": "PAY_PER_REQUEST"}),
    )["TableDescription"]
    return table["TableName"], table["TableArn"]


def charged(response):
    return {entry["TableName"] for entry in response["ConsumedCapacity"]}


def test_consumed_capacity_of_single_requests(cluster, client):
    name, arn = create(cluster)
    lookalike = {
        "ConsumedCapacity": {"M": {"TableName": {"S": name}}},
        "text": {"S": f'"ConsumedCapacity":{{"TableName":"{name}"'},
    }
    condition = {
        "KeyConditionExpression": "pk = :p",
        "ExpressionAttributeValues": typed({":p": "a"}),
    }
    for table in (arn, name):
        request = {"TableName": table, **TOTAL}
        responses = [
            client.put_item(Item=KEY | lookalike, **request),
            client.update_item(Key=KEY, UpdateExpression="REMOVE gone", **request),
            client.get_item(Key=KEY, **request),
            client.get_item(Key=KEY, ConsistentRead=True, **request),
            client.query(**condition, **request),
            client.scan(**request),
            client.delete_item(Key=KEY, ReturnValues="ALL_OLD", **request),
        ]
        assert [one["ConsumedCapacity"]["TableName"] for one in responses] == [table] * 7
        assert responses[-1]["Attributes"] == KEY | lookalike


def test_batches_keep_each_identifier(cluster, client):
    tables = {create(cluster)[0], create(cluster)[1]}
    written = client.batch_write_item(
        RequestItems={table: [{"PutRequest": {"Item": KEY}}] for table in tables}, **SIZES
    )
    assert charged(written) == set(written["ItemCollectionMetrics"]) == tables
    read = client.batch_get_item(RequestItems={table: {"Keys": [KEY]} for table in tables}, **TOTAL)
    assert read["Responses"] == {table: [KEY] for table in tables}
    assert charged(read) == tables


def test_transactions_keep_each_identifier(cluster, client):
    tables = {create(cluster)[0], create(cluster)[1]}
    written = client.transact_write_items(
        TransactItems=[{"Put": {"TableName": table, "Item": KEY}} for table in tables], **SIZES
    )
    assert charged(written) == set(written["ItemCollectionMetrics"]) == tables
    read = client.transact_get_items(
        TransactItems=[{"Get": {"TableName": table, "Key": KEY}} for table in tables], **TOTAL
    )
    assert charged(read) == tables


def test_unprocessed_requests_keep_the_arn(cluster_factory):
    """Five units at this scale allow a burst of 15, so each batch is throttled in part."""
    cluster = cluster_factory(text=regions_text(US, immediate="true", capacity="×0.01"))
    client = cluster.client(US, retries=0)
    _, arn = create(
        cluster, ProvisionedThroughput={"ReadCapacityUnits": 5, "WriteCapacityUnits": 5}
    )
    keys = [typed({"pk": str(number), "sk": "1"}) for number in range(100)]
    writes = [{"PutRequest": {"Item": key}} for key in keys[:25]]
    assert list(client.batch_write_item(RequestItems={arn: writes})["UnprocessedItems"]) == [arn]
    read = client.batch_get_item(RequestItems={arn: {"Keys": keys, "ConsistentRead": True}})
    assert list(read["UnprocessedKeys"]) == [arn]
