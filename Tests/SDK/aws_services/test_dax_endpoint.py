"""A DAX cluster behind its plain DynamoDB endpoint, with boto3 as the client."""
import concurrent.futures

import pytest
from amazondax import AmazonDaxClient
from botocore.config import Config

from conftest import Cluster, error_of, plain, regions_text, typed, unique, wait_until

US, EU = "us-east-1", "eu-west-1"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU, dax="{nodes: 2}"))
    yield cluster
    cluster.close()


@pytest.fixture
def table(cluster):
    name = unique("cached")
    cluster.create_table(name)
    return name


def read(client, table, name="a", **more):
    """An item's value, and where the answer came from."""
    answer = client.get_item(TableName=table, Key=typed({"pk": name}), **more)
    source = answer["ResponseMetadata"]["HTTPHeaders"]["x-atoll-cache"]
    return plain(answer.get("Item", {})).get("v"), source


def nodes(cluster):
    """A client for each node of the first region's cache."""
    return [
        cluster.client(US, f"http://127.0.0.1:{node['port']}") for node in cluster.dax()[0]["nodes"]]


def test_what_arrives_by_replication_does_not_touch_the_cache(cluster, table):
    cluster.add_replica(table, US, EU)
    near, far = cluster.cached(US), cluster.cached(EU)
    near.put_item(TableName=table, Item=typed({"pk": "a", "v": 1}))
    cluster.wait_for_item(table, EU, "a", {"v": 1})
    assert read(far, table) == (1, "miss")
    near.put_item(TableName=table, Item=typed({"pk": "a", "v": 2}))
    cluster.wait_for_item(table, EU, "a", {"v": 2})
    assert [read(near, table), read(far, table)] == [(2, "hit"), (1, "hit")]
    assert read(far, table, ConsistentRead=True) == (2, "pass")
    assert read(far, table) == (1, "hit")


def test_writes_that_meet_leave_every_node_with_the_last(cluster, table):
    clients = nodes(cluster)

    def work(number):
        client = clients[number % 2]
        if number % 3 == 0:
            return read(client, table)
        client.update_item(
            TableName=table, Key=typed({"pk": "a"}), UpdateExpression="ADD v :one",
            ExpressionAttributeValues=typed({":one": 1}),
            ReturnValues="UPDATED_NEW" if number % 4 == 0 else "NONE")

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        for turn in range(1, 21):
            list(pool.map(work, range(6)))
            for client in clients:
                wait_until(lambda: read(client, table) == (4 * turn, "hit"), 10, "the last value")


@pytest.mark.parametrize("shape", ["refuse", "silent"])
def test_hits_go_on_while_the_database_does_not_answer(cluster, table, shape):
    cluster.put(table, US, "a", v=1)
    client = cluster.cached(US, retries=0)
    for node in nodes(cluster):
        wait_until(lambda: read(node, table) == (1, "hit"), 10, "a hit")
    # No DAX client has asked for the table's key so far, and each of its hits needs that.
    wait_until(lambda: all(node["status"]["keysMissing"] == 0 for node in cluster.dax()[0]["nodes"]))
    fault = cluster.fault("endpoint", US, "--shape", shape)
    try:
        assert read(client, table) == (1, "hit")
        with AmazonDaxClient(
                endpoint_url=cluster.dax_url(US), region_name=US, aws_access_key_id="local",
                aws_secret_access_key="local", config=Config(read_timeout=10)) as dax:
            for _ in range(6):
                assert plain(dax.get_item(TableName=table, Key=typed({"pk": "a"}))["Item"])["v"] == 1
        if shape == "refuse":
            assert error_of(read, client, table, "b") == (
                "ServiceUnavailableException", "The cache cannot reach DynamoDB in its region")
    finally:
        cluster.heal(fault)
    assert read(cluster.cached(US), table, "b") == (None, "miss")


def test_all_else_goes_past_it_and_a_deleted_table_is_forgotten(cluster, table):
    client = cluster.cached(US)
    client.put_item(TableName=table, Item=typed({"pk": "a", "v": 1}))
    client.execute_statement(Statement=f"UPDATE \"{table}\" SET v = 2 WHERE pk = 'a'")
    assert read(client, table) == (1, "hit")
    assert error_of(read, client, table, ProjectionExpression="pk.part")[0] == "ValidationException"
    client.delete_table(TableName=table)
    wait_until(lambda: table not in client.list_tables()["TableNames"], 20, "the table's end")
    for node in nodes(cluster):
        assert error_of(read, node, table)[0] == "ResourceNotFoundException"
