"""Makes the fixtures of 5563df2 and be2ffc7d, and has the tables that later fixtures share."""

import contextlib
import os
import signal
import subprocess

from conftest import Cluster, is_running, regions_text, wait_until
from released_archives import FIXTURES, create, pack, pack_expected
from released_contents import EU, OHIO, US, contents, stream_records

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


class Writer(Cluster):
    """A cluster that writes a fixture. Its clients retry, because it does so under faults."""

    expects_errors = True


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


def fill_5563df2(archive, cluster, is_killed):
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
    pack(archive, cluster.directory, ".atoll")
    # The expected contents are what the released binary recovers from the same files.
    cluster.start()
    run_released(cluster, "verify", "orders", "--wait", "60s")
    wait_until(lambda: contents(cluster) == contents(cluster))
    pack_expected(archive, cluster.directory, tables=contents(cluster))


def fill_be2ffc7d(archive, cluster):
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
        archive,
        cluster.directory,
        tables=contents(cluster),
        stream=stream_records(cluster),
        backup=backup,
    )
    run_released(cluster, "snapshot", "save", "./saved.snapshot")
    cluster.stop()
    report = run_released(cluster, "history", "check", "history", "--json")
    (cluster.directory / "history-check.json").write_bytes(report)
    pack(archive, cluster.directory, ".atoll", "saved.snapshot", "history", "history-check.json")


def make(name, fill, cluster, *arguments):
    with contextlib.closing(cluster), create(name) as archive:
        fill(archive, cluster, *arguments)


def make_5563df2(binary):
    text = subprocess.check_output(
        ["git", "show", "5563df2:topologies/two-small.yaml"], cwd=FIXTURES, text=True
    )
    cluster = Writer(text=text + "name: two-small\n", binary=binary)
    make("5563df2-stopped", fill_5563df2, cluster, False)
    text = regions_text(US, EU, nodes=3, partitions_per_table=2, durability="memory")
    make("5563df2-killed", fill_5563df2, Writer(text=text, binary=binary), True)


def make_be2ffc7d(binary):
    text = regions_text(US, EU, OHIO, partitions_per_table=2)
    cluster = Writer(text=text, binary=binary, options=("--record", "history"))
    make("be2ffc7d", fill_be2ffc7d, cluster)
