"""Creates the fixtures in released/ and reads a cluster's contents for comparison with them.

    .venv/bin/python Tests/SDK/released_data.py 5563df2 "$(scripts/earlier 5563df2)"
    .venv/bin/python Tests/SDK/released_data.py be2ffc7d "$(scripts/earlier be2ffc7d)"

Each archive holds a working directory and expected.json: what the released binary itself returned.
"""

import json
import os
import pathlib
import signal
import subprocess
import sys
import tarfile
import time
import urllib.request

from conftest import Cluster, is_running, regions_text, wait_until

FIXTURES = pathlib.Path(__file__).with_name("released")
US, EU, OHIO = "us-east-1", "eu-west-1", "us-east-2"
EVERY_TYPE = {
    "text": {"S": "é島"},
    "number": {"N": "-1234567890.0987654321"},
    "binary": {"B": b"\x00\xff"},
    "nested": {"M": {"list": {"L": [{"NULL": True}, {"BOOL": False}]}}},
    "texts": {"SS": ["a", "b"]},
    "numbers": {"NS": ["1", "2.5"]},
    "binaries": {"BS": [b"a", b"b"]},
    "expires": {"N": "99999999999"},
}
SETTINGS = [
    "TableArn",
    "TableId",
    "TableStatus",
    "CreationDateTime",
    "KeySchema",
    "DeletionProtectionEnabled",
    "StreamSpecification",
    "LatestStreamArn",
    "MultiRegionConsistency",
    "OnDemandThroughput",
]


def call(cluster, region, operation, service="DynamoDB", **body):
    """Returns the raw JSON response, with the item's timestamp if the response names one."""
    request = urllib.request.Request(
        f"http://127.0.0.1:{cluster.nodes(region)[-1]['port']}",
        json.dumps(body).encode(),
        {
            "X-Amz-Target": f"{service}_20120810.{operation}",
            "Content-Type": "application/x-amz-json-1.0",
            "x-atoll-history": "1",
        },
    )
    with urllib.request.urlopen(request, timeout=30) as response:
        return {**json.load(response), "timestamp": response.headers["x-atoll-stamp"]}


def scan(cluster, region, table, **options):
    page = call(cluster, region, "Scan", TableName=table, **options)
    assert "LastEvaluatedKey" not in page
    return sorted(page["Items"], key=lambda item: json.dumps(item, sort_keys=True))


def table_contents(cluster, region, name):
    # The SDK retries until every partition has elected a leader.
    client = cluster.client(region)
    client.scan(TableName=name, ConsistentRead=True)
    table = call(cluster, region, "DescribeTable", TableName=name)["Table"]
    items = []
    for item in scan(cluster, region, name, ConsistentRead=True):
        key = {k["AttributeName"]: item[k["AttributeName"]] for k in table["KeySchema"]}
        items.append(call(cluster, region, "GetItem", TableName=name, Key=key, ConsistentRead=True))
        assert items[-1]["Item"] == item and items[-1]["timestamp"]
    indexes = table.get("GlobalSecondaryIndexes", []) + table.get("LocalSecondaryIndexes", [])
    return {
        "settings": {key: table.get(key) for key in SETTINGS},
        "capacity": [
            table["ProvisionedThroughput"][f"{k}CapacityUnits"] for k in ("Read", "Write")
        ],
        "class": table.get("TableClassSummary", {}).get("TableClass"),
        "encryption": table.get("SSEDescription", {}).get("Status"),
        "replicas": cluster.replicas(name, region),
        "ttl": client.describe_time_to_live(TableName=name)["TimeToLiveDescription"],
        "tags": client.list_tags_of_resource(ResourceArn=table["TableArn"])["Tags"],
        "items": items,
        "indexes": {
            index["IndexName"]: {
                "definition": [index["KeySchema"], index["Projection"], index.get("IndexStatus")],
                "entries": scan(cluster, region, name, IndexName=index["IndexName"]),
            }
            for index in indexes
        },
    }


def contents(cluster):
    """Every table of every region, with its settings, items, timestamps and index entries."""
    return {
        f"{region}/{name}": table_contents(cluster, region, name)
        for region in (entry["name"] for entry in cluster.state["regions"])
        for name in cluster.client(region).list_tables()["TableNames"]
    }


def stream_records(cluster):
    def ask(operation, **body):
        return call(cluster, US, operation, "DynamoDBStreams", **body)

    arn, records = cluster.describe("orders", US)["LatestStreamArn"], []
    for shard in ask("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"]:
        start = ask(
            "GetShardIterator",
            StreamArn=arn,
            ShardId=shard["ShardId"],
            ShardIteratorType="TRIM_HORIZON",
        )
        records += ask("GetRecords", ShardIterator=start["ShardIterator"])["Records"]
    return sorted(records, key=lambda record: record["eventID"])


def order_key(number):
    return {"pk": {"S": f"customer-{number % 7}"}, "sk": {"N": str(number)}}


def put_order(cluster, region, number, state):
    item = {**order_key(number), "state": {"S": state}, **EVERY_TYPE}
    cluster.client(region).put_item(TableName="orders", Item=item)


def key_schema(*names):
    return [
        {"AttributeName": name, "KeyType": kind}
        for name, kind in zip(names, ("HASH", "RANGE"), strict=False)
    ]


def attributes(**types):
    return [{"AttributeName": name, "AttributeType": kind} for name, kind in types.items()]


def index(name, projection, *keys):
    return {
        "IndexName": name,
        "KeySchema": key_schema(*keys),
        "Projection": {"ProjectionType": projection},
    }


def run_released(cluster, *words):
    command = [cluster.binary, *words]
    return subprocess.check_output(command, cwd=cluster.directory, env=cluster.environment)


def wait_until_active(cluster, name, region):
    def is_active():
        table = cluster.describe(name, region)
        states = {entry["IndexStatus"] for entry in table.get("GlobalSecondaryIndexes", [])}
        return states | {table["TableStatus"]} == {"ACTIVE"}

    wait_until(is_active)


def create_tables(cluster):
    us, eu = cluster.client(US), cluster.client(EU)
    cluster.create_table("dropped").delete_table(TableName="dropped")
    arn = us.create_table(
        TableName="orders",
        KeySchema=key_schema("pk", "sk"),
        AttributeDefinitions=attributes(pk="S", sk="N", state="S"),
        BillingMode="PAY_PER_REQUEST",
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
        LocalSecondaryIndexes=[index("local", "KEYS_ONLY", "pk", "state")],
        GlobalSecondaryIndexes=[index("by-state", "ALL", "state")],
    )["TableDescription"]["TableArn"]
    wait_until_active(cluster, "orders", US)
    cluster.add_replica("orders", US, EU)
    # Enough commands for a catalog checkpoint in one region. The other has only its log.
    for number in range(70):
        us.tag_resource(ResourceArn=arn, Tags=[{"Key": "revision", "Value": str(number)}])
    for number in range(20):
        put_order(cluster, (US, EU)[number % 2], number, "new")
    us.update_time_to_live(
        TableName="orders", TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"}
    )
    us.update_table(
        TableName="orders",
        AttributeDefinitions=attributes(sk="N"),
        GlobalSecondaryIndexUpdates=[{"Create": index("added", "KEYS_ONLY", "sk")}],
    )
    wait_until(lambda: len(cluster.describe("orders", EU)["GlobalSecondaryIndexes"]) == 2)
    # Two unrelated tables with one name.
    cluster.create_table("regional")
    for key in ("kept", "deleted"):
        cluster.put("regional", US, key)
    eu.create_table(
        TableName="regional",
        KeySchema=key_schema("binary"),
        AttributeDefinitions=attributes(binary="B"),
        ProvisionedThroughput={"ReadCapacityUnits": 500, "WriteCapacityUnits": 700},
        TableClass="STANDARD_INFREQUENT_ACCESS",
        SSESpecification={"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/mine"},
        DeletionProtectionEnabled=True,
    )
    for name, region in (("regional", EU), ("orders", US), ("orders", EU)):
        wait_until_active(cluster, name, region)
    eu.put_item(TableName="regional", Item=EVERY_TYPE)


def write_without_replication(cluster, first):
    """Leaves a conflict, a delete and a new item in each region's backlog."""
    for step, region in enumerate((US, EU)):
        put_order(cluster, region, first, f"contested in {region}")
        cluster.client(region).delete_item(TableName="orders", Key=order_key(first + 1 + step))
        put_order(cluster, region, 100 + first + step, "unreplicated")


def pack(archive, cluster, *names):
    def anonymous(entry):
        if entry.name.endswith(("node.log", "gateway.log")) or "/LOG" in entry.name:
            return None
        entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
        return entry

    for name in names:
        archive.add(cluster.directory / name, name, filter=anonymous)


def pack_expected(archive, cluster, **expected):
    (cluster.directory / "expected.json").write_text(json.dumps({"time": time.time(), **expected}))
    pack(archive, cluster, "expected.json")


def make_format_1(archive, cluster, is_killed):
    create_tables(cluster)
    run_released(cluster, "verify", "orders", "--wait", "60s")
    run_released(cluster, "fault", "pause-replication", US)
    write_without_replication(cluster, 0)
    run_released(cluster, "heal", "--all")
    run_released(cluster, "verify", "orders", "--wait", "60s")
    run_released(cluster, "fault", "pause-replication", US)
    if is_killed:
        # These nodes miss all later writes, and a table.
        for node in (f"{US}-a", f"{EU}-c"):
            run_released(cluster, "fault", "kill", node)
    cluster.create_table("late")
    write_without_replication(cluster, 10)
    cluster.client(US).delete_item(TableName="regional", Key={"pk": {"S": "deleted"}})
    cluster.put("late", US, "last")
    pids = [node["pid"] for node in cluster.nodes() if node["pid"]]
    if is_killed:
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
    pids.append(cluster.state["gatewayPid"])
    cluster.stop(signal.SIGKILL if is_killed else signal.SIGTERM)
    wait_until(lambda: not any(map(is_running, pids)))
    pack(archive, cluster, ".atoll")
    # The expected contents are what the released binary recovers from the same files.
    cluster.start()
    run_released(cluster, "verify", "orders", "--wait", "60s")
    wait_until(lambda: contents(cluster) == contents(cluster))
    pack_expected(archive, cluster, tables=contents(cluster))


def make_be2ffc7d(archive, cluster):
    create_tables(cluster)
    us = cluster.create_table("strong")
    replicas = [{"Create": {"RegionName": region}} for region in (EU, OHIO)]
    us.update_table(TableName="strong", MultiRegionConsistency="STRONG", ReplicaUpdates=replicas)
    for region in (US, EU, OHIO):
        wait_until_active(cluster, "strong", region)
        cluster.put("strong", region, region)
    run_released(cluster, "diff", "orders", "--wait", "60s")
    backup = us.create_backup(TableName="orders", BackupName="all")["BackupDetails"]["BackupArn"]
    wait_until(lambda: us.list_backups()["BackupSummaries"][0]["BackupStatus"] == "AVAILABLE")
    pack_expected(
        archive, cluster, tables=contents(cluster), stream=stream_records(cluster), backup=backup
    )
    run_released(cluster, "snapshot", "save", "./saved.snapshot")
    cluster.stop()
    report = run_released(cluster, "history", "check", "history", "--json")
    (cluster.directory / "history-check.json").write_bytes(report)
    pack(archive, cluster, ".atoll", "saved.snapshot", "history", "history-check.json")


def make(name, fill, cluster, *arguments):
    try:
        with tarfile.open(FIXTURES / f"{name}.tar.xz", "w:xz") as archive:
            fill(archive, cluster, *arguments)
    finally:
        cluster.close()


def main(commit, binary):
    binary = pathlib.Path(binary).resolve()
    if commit == "5563df2":
        text = subprocess.check_output(
            ["git", "show", f"{commit}:topologies/two-small.yaml"], cwd=FIXTURES, text=True
        )
        make(
            f"{commit}-stopped",
            make_format_1,
            Cluster(text=text + "name: two-small\n", binary=binary),
            False,
        )
        text = regions_text(US, EU, nodes=3, partitions_per_table=2, durability="memory")
        make(f"{commit}-killed", make_format_1, Cluster(text=text, binary=binary), True)
    else:
        text = regions_text(US, EU, OHIO, partitions_per_table=2)
        make(
            commit,
            make_be2ffc7d,
            Cluster(text=text, binary=binary, options=("--record", "history")),
        )


if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[1] not in ("5563df2", "be2ffc7d"):
        sys.exit(__doc__)
    main(*sys.argv[1:])
