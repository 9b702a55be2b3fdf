"""A replica's own key, class and read limit. The Swift tests cover the rules in detail."""

import pytest
from botocore.exceptions import ClientError
from conftest import Cluster, error_of, regions_text, typed, unique, wait_until

US, EU = "us-east-1", "eu-west-1"
RARE = "STANDARD_INFREQUENT_ACCESS"
KEY = [{"AttributeName": "pk", "KeyType": "HASH"}]
WARM = {"ReadUnitsPerSecond": 12000, "WriteUnitsPerSecond": 4000, "Status": "ACTIVE"}


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU, capacity="×0.01", partitions_per_table=2))
    yield cluster
    cluster.close()


def key(region, name):
    return f"arn:aws:kms:{region}:111122223333:key/{name}"


def limit(units):
    return {"OnDemandThroughputOverride": {"MaxReadRequestUnits": units}}


def create(cluster, **settings):
    name = unique("replicas")
    cluster.client(US).create_table(
        TableName=name,
        KeySchema=KEY,
        BillingMode="PAY_PER_REQUEST",
        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
        **settings,
    )
    wait_until(lambda: cluster.status(name, US) == "ACTIVE")
    return name


def send(cluster, name, *actions):
    cluster.client(US).update_table(TableName=name, ReplicaUpdates=list(actions))


def test_overrides_take_effect_and_are_described_in_both_regions(cluster):
    index = {"IndexName": "again", "KeySchema": KEY, "Projection": {"ProjectionType": "ALL"}}
    encryption = {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": key(US, "a")}
    name = create(cluster, GlobalSecondaryIndexes=[index], SSESpecification=encryption)
    own = {"RegionName": EU, "KMSMasterKeyId": key(EU, "a"), **limit(1)}
    indexes = [{"IndexName": "again", **limit(9)}]
    action = {**own, "TableClassOverride": RARE, "GlobalSecondaryIndexes": indexes}
    send(cluster, name, {"Create": action})
    cluster.wait_for_replica(name, US, EU)

    expected = {
        **own,
        "ReplicaTableClassSummary": {"TableClass": RARE},
        "WarmThroughput": WARM,
        "GlobalSecondaryIndexes": [{**indexes[0], "WarmThroughput": WARM}],
    }
    (entry,) = cluster.describe(name, US)["Replicas"]
    assert {member: entry[member] for member in expected} == expected
    there = cluster.describe(name, EU)
    assert there["TableClassSummary"] == {"TableClass": RARE}
    assert there["OnDemandThroughput"] == {"MaxReadRequestUnits": 1}
    assert there["GlobalSecondaryIndexes"][0]["OnDemandThroughput"] == {"MaxReadRequestUnits": 9}
    assert there["Replicas"][0]["KMSMasterKeyId"] == key(US, "a")

    client = cluster.client(EU, retries=0)
    with pytest.raises(ClientError, match="exceeds the maximum OnDemandThroughput"):
        for _ in range(200):
            client.get_item(TableName=name, Key=typed({"pk": "a"}))

    updates = [{"Update": {"RegionName": r, "KMSMasterKeyId": key(r, "b")}} for r in (EU, US)]
    send(cluster, name, *updates)
    for region in (US, EU):
        wait_until(
            lambda region=region: (
                cluster.describe(name, region)["SSEDescription"]["KMSMasterKeyArn"]
                == key(region, "b")
            )
        )


@pytest.mark.parametrize(
    "actions, message",
    [
        ([{"Update": {"RegionName": EU}}], "There are no actions specified"),
        (
            [{"Create": {"RegionName": EU}}, {"Update": {"RegionName": US, **limit(5)}}],
            "more than one type of replica actions",
        ),
        (
            [{"Update": {"RegionName": EU, **limit(units)}} for units in (5, 6)],
            "different settings for the same region",
        ),
        ([{"Update": {"RegionName": EU, **limit(0)}}], "outside of valid range"),
    ],
)
def test_invalid_actions_are_rejected(cluster, actions, message):
    assert message in error_of(send, cluster, "never-read", *actions)[1]


def test_progress_is_reported_only_during_the_backfill(cluster):
    name = create(cluster)
    cluster.put(name, US, "a")

    def progress():
        return cluster.describe(name, US)["Replicas"][0].get("ReplicaStatusPercentProgress")

    pause = cluster.fault("pause-replication", US, EU)
    try:
        send(cluster, name, {"Create": {"RegionName": EU}})
        wait_until(lambda: progress() == "0")
    finally:
        cluster.heal(pause)
    cluster.wait_for_replica(name, US, EU)
    assert progress() is None
