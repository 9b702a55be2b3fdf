"""Atoll's own commands and proxies handle the largest legal items, and long lists."""

import json
import sys
import urllib.error
import urllib.request

import pytest
from conftest import Cluster, regions_text, typed, unique, wait_until

pytestmark = pytest.mark.release

US, EU = "us-east-1", "eu-west-1"
BINARY_VALUE = bytes(range(256)) * 1_590
# JSON takes six bytes for this character, so little data makes a large response.
ESCAPED = "\x01"
REPORTS = [
    "status",
    "tables",
    "lag",
    "diff --wait 60s",
    "conflicts",
    "transactions",
    "streams",
    "ring",
    "requests --limit 1000",
    "partitions",
    "capacity",
    "triggers",
    "backups",
    "faults",
    "pending",
]


@pytest.fixture
def cluster():
    text = regions_text(US, EU, partitions_per_table=1, network="{latency: none}")
    cluster = Cluster(text=text, options=["--immediate"])
    yield cluster
    cluster.close()


@pytest.fixture
def table(cluster):
    name = unique("large")
    cluster.create_table(name, US, regions=[EU])
    return name


def fill(cluster, table, count, value, region=US):
    """Writes `count` items, and returns their keys."""
    client = cluster.client(region, timeout=60)
    keys = [typed({"pk": f"k{number}"}) for number in range(count)]
    size = 25 if count > 100 else 1
    for start in range(0, count, size):
        puts = [{"PutRequest": {"Item": {**key, "v": value}}} for key in keys[start : start + size]]
        assert not client.batch_write_item(RequestItems={table: puts})["UnprocessedItems"]
    return keys


def control(cluster, path, body=None):
    url = f"http://127.0.0.1:{cluster.state['controlPort']}/v1/{path}"
    data = body and json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"x-atoll-control": "1"})
    with urllib.request.urlopen(request, timeout=120) as response:
        return json.load(response)


def check_reports(cluster):
    assert cluster.atoll("top", "--once").stdout
    for command in REPORTS:
        assert cluster.atoll(*command.split()).stdout, command
        if not command.startswith("requests"):
            report = cluster.json(*command.split())
            assert not report.get("silent") and not report.get("unknown"), command


def test_large_changes_are_listed_and_delivered(cluster, table):
    cluster.fault("pause-replication", US)
    fill(cluster, table, 50, {"B": BINARY_VALUE})
    report = cluster.json("pending")
    assert (len(report["changes"]), report["more"], report["unknown"]) == (50, False, [])
    assert cluster.atoll("pending").stdout.count("v=0x000102") == 50
    assert "delivered 50 changes" in cluster.atoll("deliver", "--all").stdout
    cluster.heal()
    cluster.converged(table)


def test_changes_beyond_one_response_are_counted(cluster, table):
    cluster.fault("pause-replication", US)
    fill(cluster, table, 72, {"S": ESCAPED * 400_000})
    report = control(cluster, "pending")
    assert (len(report["changes"]), report["more"]) == (28, True)
    assert "the list ends at 64 MB" in report["unknown"][0]
    assert "delivered 72 changes" in cluster.atoll("deliver", "--all").stdout


@pytest.mark.ci
def test_a_failed_delivery_is_not_reported_as_zero(cluster, table):
    cluster.fault("pause-replication", US)
    cluster.put(table, US, "key")
    cluster.fault("kill", cluster.nodes(US)[0]["name"])
    done = cluster.atoll("deliver", "--all", check=False)
    assert done.returncode == 1 and "no delivery is confirmed" in done.stderr


@pytest.mark.ci
def test_conflicts_beyond_one_response_are_paged(cluster, table):
    count = 1_500
    cluster.fault("partition", US, EU)
    for region in (US, EU):
        fill(cluster, table, count, {"S": region + ESCAPED * 4_000}, region)
    cluster.heal()
    cluster.converged(table)
    wait_until(lambda: control(cluster, "conflicts?limit=1")["total"] == count)
    lines = cluster.atoll("conflicts", "--limit", 2 * count).stdout.splitlines()
    ids = [line.split()[0] for line in lines if line.startswith("c") and table in line]
    assert sorted(ids) == sorted(f"c{number + 1}" for number in range(count))
    with pytest.raises(urllib.error.HTTPError, match="400"):
        control(cluster, "conflicts?cursor=x")


def test_reports_with_large_items_and_many_tables(cluster, table):
    cluster.fault("partition", US, EU)
    for region in (US, EU):
        fill(cluster, table, 5_000, {"S": region}, region)
        fill(cluster, table, 45, {"B": BINARY_VALUE + region.encode()}, region)
    cluster.heal()
    cluster.converged(table)
    for number in range(100):
        cluster.create_table(f"many-{number}")
    check_reports(cluster)
    assert len(cluster.json("tables")["tables"]) == 101
    assert len({entry["key"]["pk"]["S"] for entry in cluster.conflicts(table)}) == 5_000


def test_sql_and_the_dashboard_return_large_items(cluster, table):
    keys = fill(cluster, table, 38, {"B": BINARY_VALUE})
    select = f'SELECT * FROM "{table}"'
    assert cluster.atoll("sql", select).stdout.count("0x" + BINARY_VALUE.hex()) == 38
    assert len(cluster.atoll("sql", select, "--json").stdout.splitlines()) == 38
    batch = {"RequestItems": {table: {"Keys": keys}}}
    body = {"region": US, "operation": "BatchGetItem", "request": batch}
    assert len(control(cluster, "dynamodb", body)["body"]["Responses"][table]) == 38


BATCH_PROGRAM = """
import boto3
db = boto3.client("dynamodb")
db.create_table(
    TableName="large", BillingMode="PAY_PER_REQUEST",
    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
)
keys = [{"pk": {"S": str(number)}} for number in range(41)]
for key in keys:
    db.put_item(TableName="large", Item={**key, "v": {"B": bytes(400_000)}})
response = db.batch_get_item(RequestItems={"large": {"Keys": keys, "ConsistentRead": True}})
assert len(response["Responses"]["large"]) == 41
"""


def test_explore_relays_a_large_response(cluster):
    cluster.atoll("explore", "--effect", "stale-read", "--", sys.executable, "-c", BATCH_PROGRAM)
