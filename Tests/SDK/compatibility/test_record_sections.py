"""Table settings of data format 17: through restarts and snapshots."""

import json

from closed import ACCOUNT, allow, policy
from conftest import regions_text, wait_until

US, EU = "us-east-1", "eu-west-1"
VECTOR = [{"N": "3"}, {"N": "4"}]
INDEX = {
    "IndexName": "near",
    "VectorAttribute": {"AttributeName": "v"},
    "Dimensions": 2,
    "DistanceFunction": "EUCLIDEAN",
    "Projection": {"ProjectionType": "KEYS_ONLY"},
}


def changes(cluster, stream):
    """Returns one request for each section of a table's record."""
    db, functions = cluster.client(US), cluster.client(US, service="lambda")
    reads = policy(allow("GetRecords", stream, Principal={"AWS": ACCOUNT}))
    override = {"RegionName": EU, "TableClassOverride": "STANDARD_INFREQUENT_ACCESS"}
    return [
        lambda: db.update_table(TableName="kept", ReplicaUpdates=[{"Update": override}]),
        lambda: db.update_table(TableName="kept", DisassociationProtectionEnabled=False),
        lambda: db.update_table(TableName="kept", VectorIndexUpdates=[{"Create": INDEX}]),
        lambda: db.put_resource_policy(ResourceArn=stream, Policy=json.dumps(reads)),
        lambda: functions.create_event_source_mapping(
            EventSourceArn=stream,
            FunctionName="f",
            StartingPosition="LATEST",
            Enabled=False,
            Tags={"team": "red"},
            MetricsConfig={"Metrics": ["EventCount"]},
        ),
        lambda: db.update_table(TableName="alone", GlobalTableSettingsReplicationMode="ENABLED"),
    ]


def is_settled(cluster):
    tables = [cluster.describe("kept", region) for region in (US, EU)]
    statuses = [table["TableStatus"] for table in tables] + [
        index["IndexStatus"] for table in tables for index in table.get("VectorIndexes", [])
    ]
    has_same_indexes = len({"VectorIndexes" in table for table in tables}) == 1
    return set(statuses) == {"ACTIVE"} and has_same_indexes


def check_settings(cluster, stream):
    db, functions = cluster.client(US), cluster.client(US, service="lambda")
    there = cluster.describe("kept", EU)
    assert there["TableClassSummary"]["TableClass"] == "STANDARD_INFREQUENT_ACCESS"
    assert there["DisassociationProtectionEnabled"] is True
    assert cluster.describe("kept", US)["DisassociationProtectionEnabled"] is False
    assert cluster.describe("alone", US)["GlobalTableSettingsReplicationMode"] == "ENABLED"
    assert "dynamodb:GetRecords" in db.get_resource_policy(ResourceArn=stream)["Policy"]
    [mapping] = functions.list_event_source_mappings()["EventSourceMappings"]
    assert mapping["MetricsConfig"] == {"Metrics": ["EventCount"]}
    assert functions.list_tags(Resource=mapping["EventSourceMappingArn"])["Tags"] == {"team": "red"}
    found = wait_until(
        lambda: cluster.client(EU).search_vectors(
            TableName="kept", IndexName="near", SearchVector=[{"N": "0"}] * 2, TopK=1
        )["SearchResults"]
    )
    assert found == [{"Item": {"pk": {"S": "a"}}, "Score": 5}]


def test_settings_survive_a_restart_and_a_snapshot(cluster_factory):
    cluster = cluster_factory(text=regions_text(US, EU))
    cluster.create_table("alone")
    db = cluster.create_table("kept", regions=[EU])
    db.put_item(TableName="kept", Item={"pk": {"S": "a"}, "v": {"L": VECTOR}})
    stream = cluster.describe("kept", US)["LatestStreamArn"]

    # A region that is down blocks nothing.
    fault = cluster.fault("kill", EU)
    cluster.heal(cluster.fault("kill", US))
    changes(cluster, stream)[-1]()
    cluster.heal(fault)
    cluster.cross(US, EU)
    for change in changes(cluster, stream)[:-1]:
        change()
        wait_until(lambda: is_settled(cluster), what="the change")
    check_settings(cluster, stream)
    for node in (f"{US}-a", f"{EU}-a"):
        identity = cluster.data(node) / "identity"
        wait_until(lambda identity=identity: "\nformat 17\n" in identity.read_text())

    cluster.atoll("snapshot", "save", "all")
    cluster.stop()
    cluster.start()
    check_settings(cluster, stream)
    cluster.client(US).delete_resource_policy(ResourceArn=stream)
    cluster.atoll("snapshot", "load", "all")
    check_settings(cluster, stream)
