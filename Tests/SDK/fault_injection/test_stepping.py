"""Paused changes are listed and delivered one by one, and nodes serve stale reads."""

import json
import urllib.request

import pytest
from conftest import Cluster, regions_text, unique, wait_until

US, EU = "us-east-1", "eu-west-1"


@pytest.fixture(scope="module")
def shared():
    text = regions_text(US, EU, nodes=3, partitions_per_table=1, network="{latency: none}")
    cluster = Cluster(text=text, options=["--immediate"])
    yield cluster
    cluster.close()


@pytest.fixture
def cluster(shared):
    yield shared
    assert shared.heal()["left"] == []


@pytest.fixture
def table(cluster):
    """A table with a stream, and an index on `color`."""
    name = unique("steps")
    cluster.client(US).create_table(
        TableName=name,
        BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": n, "AttributeType": "S"} for n in ("pk", "color")],
        GlobalSecondaryIndexes=[
            {
                "IndexName": "by-color",
                "Projection": {"ProjectionType": "ALL"},
                "KeySchema": [{"AttributeName": "color", "KeyType": "HASH"}],
            }
        ],
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
    )
    return name


def pending(cluster, table, count, *options):
    """Waits until exactly `count` changes are known to be pending, and returns them."""

    def listed():
        report = cluster.json("pending", "--table", table, *options)
        return not report["unknown"] and len(report["changes"]) == count and report

    return wait_until(listed, 60, f"{count} pending changes")["changes"]


def color(cluster, table, region, key):
    return (cluster.get(table, region, key) or {}).get("color")


def test_changes_keep_their_ids_when_the_leader_dies(cluster, table):
    cluster.add_replica(table, US, EU)
    cluster.fault("pause-replication", US, EU, "--key", "pk=held#*")
    for key in ("held#1", "held#2", "held#3", "free"):
        cluster.put(table, US, key, color="red")
    cluster.put(table, EU, "held#2", color="blue")
    wait_until(lambda: color(cluster, table, EU, "free"))
    first, second, third = pending(cluster, table, 3, "--from", US, "--to", EU)
    assert (second["key"], second["item"]["color"]) == ({"pk": {"S": "held#2"}}, {"S": "red"})

    assert cluster.json("deliver", third["id"], second["id"])["count"] == 2
    assert [color(cluster, table, EU, f"held#{n}") for n in (1, 2, 3)] == [None, "blue", "red"]
    (leader,) = cluster.leaders(table, US).values()
    cluster.fault("kill", leader)

    def remaining():
        return cluster.json("pending", "--table", table, "--from", US, "--to", EU)["changes"]

    wait_until(lambda: remaining() == [first], 60, "the next leader's list")
    assert cluster.json("deliver", first["id"])["delivered"] == [first]
    assert color(cluster, table, EU, "held#1") == "red"
    cluster.heal()
    cluster.converged(table)
    assert len(cluster.conflicts(table)) == 1


def test_an_index_gets_its_changes_in_order(cluster, table):
    def indexed():
        items = cluster.client(US).scan(TableName=table, IndexName="by-color")["Items"]
        return [item["color"]["S"] for item in items]

    cluster.fault("pause-index", table)
    for value in ("red", "green", "blue"):
        cluster.put(table, US, "a", color=value)
    first, second, _ = pending(cluster, table, 3)
    rejected = cluster.atoll("deliver", second["id"], check=False)
    assert rejected.returncode != 0 and f"cannot overtake {first['id']}" in rejected.stderr
    assert indexed() == []
    cluster.atoll("deliver", "--next", "--table", table)
    assert indexed() == ["red"]
    cluster.heal()
    wait_until(lambda: indexed() == ["blue"])


def test_a_handler_gets_a_delivered_record_twice(cluster, table, tmp_path):
    events = tmp_path / "events"
    events.touch()
    script = tmp_path / "handler.sh"
    script.write_text(f'printf "%s\\n" "$(cat)" >> {events}\n')

    def colors():
        lines = events.read_text().split("\n")[:-1]
        records = [record for line in lines for record in json.loads(line)["Records"]]
        return [record["dynamodb"]["NewImage"]["color"]["S"] for record in records]

    cluster.atoll("trigger", "add", table, "--from-start", "--exec", f"sh {script}")
    cluster.fault("pause-stream", table)
    cluster.fault("request", "--effect", "duplicate-delivery", "--table", table, "--key", "pk=a")
    cluster.put(table, US, "a", color="red")
    cluster.put(table, US, "b", color="blue")
    first, second = pending(cluster, table, 2, "--to", "stream")
    cluster.atoll("deliver", first["id"])
    wait_until(lambda: colors().count("red") >= 2)
    assert "blue" not in colors()
    cluster.atoll("deliver", second["id"])
    wait_until(lambda: "blue" in colors())


def test_every_node_serves_a_stale_select(cluster, table):
    def select(node, where):
        request = urllib.request.Request(
            cluster.node_endpoint(node["name"]) + "/?atoll-fault=stale-read",
            json.dumps({"Statement": f'SELECT color FROM "{table}" {where}'}).encode(),
            {"X-Amz-Target": "DynamoDB_20120810.ExecuteStatement"},
        )
        with urllib.request.urlopen(request, timeout=30) as response:
            items = json.load(response)["Items"]
            return [item["color"]["S"] for item in items], response.headers["x-atoll-fault"]

    for value in ("red", "blue"):
        cluster.put(table, US, "a", color=value)
    for node in cluster.nodes(US):
        for where in ("", "WHERE pk = 'a'", "WHERE pk IN ['a', 'b']"):
            wait_until(lambda n=node, w=where: select(n, w) == (["red"], "stale-read"), 30, where)
        assert select(node, "WHERE pk = 'b'") == ([], None)
