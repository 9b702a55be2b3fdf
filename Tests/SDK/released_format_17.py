"""Makes a cluster with every feature that needs data format 17, and reads these features."""

import json

from conftest import regions_text, wait_until
from released_archives import pack, pack_expected
from released_clusters import Writer, attributes, index, key_schema, make, run_released
from released_contents import EU, OHIO, US, call, contents

RELEASES = ("1d7b5777", "b521cd32", "60046176", "15a87f462", "f07cdfcd8")
ACCOUNT = "000000000000"
# These members of a table's description are measured in the background, or reset every day.
UNSTABLE = {"ItemCount", "TableSizeBytes", "IndexSizeBytes", "NumberOfDecreasesToday", "timestamp"}
MAPPINGS = [
    {"Tags": {"team": "red", "a b+c": "ü"}},
    {"FunctionName": "mailer:live"},
    {
        "KMSKeyArn": f"arn:aws:kms:{US}:{ACCOUNT}:key/filters",
        "FilterCriteria": {"Filters": [{"Pattern": '{"eventName": ["INSERT"]}'}]},
    },
    {"MetricsConfig": {"Metrics": ["EventCount"]}},
    *(
        {"DestinationConfig": {"OnFailure": {"Destination": f"arn:aws:{destination}"}}}
        for destination in (f"sqs:{US}:{ACCOUNT}:queue", f"sns:{US}:{ACCOUNT}:topic", "s3:::bucket")
    ),
]


def stable(value):
    if isinstance(value, dict):
        return {name: stable(member) for name, member in value.items() if name not in UNSTABLE}
    return list(map(stable, value)) if isinstance(value, list) else value


def descriptions(cluster):
    for region in (US, EU, OHIO):
        for name in cluster.client(region, retries=8).list_tables()["TableNames"]:
            yield region, name, call(cluster, region, "DescribeTable", TableName=name)["Table"]


def wait_until_settled(cluster):
    """Waits until every table, replica and index is active."""

    def is_active(table):
        indexes = table.get("VectorIndexes", []) + table.get("GlobalSecondaryIndexes", [])
        statuses = {one["IndexStatus"] for one in indexes}
        statuses |= {one["ReplicaStatus"] for one in table.get("Replicas", [])}
        return statuses | {table["TableStatus"]} == {"ACTIVE"}

    wait_until(
        lambda: all(is_active(table) for _, _, table in descriptions(cluster)), 60, "active tables"
    )


def wait_until_recovered(cluster):
    """Waits until the disassociations that were in flight in the fixture have ended."""
    wait_until_settled(cluster)
    tables = [(table, region) for table in ("draining", "announced") for region in (US, EU)]
    wait_until(lambda: not any(cluster.replicas(*one) for one in tables), 60, "the disassociations")
    wait_until_settled(cluster)


def vector(*numbers):
    return [{"N": str(number)} for number in numbers]


def searches(cluster, region, table):
    """Returns every entry of each vector index with its score, the nearest first."""
    found = {}
    for one in cluster.describe(table, region).get("VectorIndexes", []):
        request = {"SearchVector": vector(1, 0.5, -1), "TopK": 20}
        if "SearchSchema" in one:
            request["SearchConditionExpression"] = "tenant = :t AND tier = :n"
            request["ExpressionAttributeValues"] = {":t": {"S": "acme"}, ":n": {"N": "0"}}
        client = cluster.client(region, retries=8)
        response = client.search_vectors(TableName=table, IndexName=one["IndexName"], **request)
        found[one["IndexName"]] = response["SearchResults"]
    return found


def mappings(cluster):
    functions = cluster.client(US, service="lambda")
    found = {}
    for one in functions.list_event_source_mappings()["EventSourceMappings"]:
        mapping = functions.get_event_source_mapping(UUID=one["UUID"])
        del mapping["ResponseMetadata"]
        mapping["LastModified"] = mapping["LastModified"].timestamp()
        mapping["Tags"] = functions.list_tags(Resource=one["EventSourceMappingArn"])["Tags"]
        found[one["FunctionArn"]] = mapping
    return found


def features(cluster):
    """Returns what `contents` leaves out: whole descriptions, searches, policies and mappings."""
    found = {
        f"{region}/{name}": {"description": table, "searches": searches(cluster, region, name)}
        for region, name, table in descriptions(cluster)
    }
    stream = cluster.describe("vectors", US)["LatestStreamArn"]
    found["stream policy"] = call(cluster, US, "GetResourcePolicy", ResourceArn=stream)
    return stable(found | {"mappings": mappings(cluster)})


def vector_index(function, projection, **more):
    return {
        "IndexName": function.lower(),
        "VectorAttribute": {"AttributeName": "embedding"},
        "Dimensions": 3,
        "DistanceFunction": function,
        "Projection": projection,
        **more,
    }


def change(cluster, region, table, **request):
    cluster.client(region).update_table(TableName=table, **request)
    wait_until_settled(cluster)


def create_vectors(cluster):
    schema = [
        {"AttributeName": "tenant", "SearchSchemaElementType": "HASH"},
        {"AttributeName": "tier", "SearchSchemaElementType": "INLINE_FILTER"},
    ]
    cluster.client(US).create_table(
        TableName="vectors",
        KeySchema=key_schema("pk"),
        AttributeDefinitions=attributes(pk="S", tenant="S", tier="N"),
        BillingMode="PAY_PER_REQUEST",
        OnDemandThroughput={"MaxReadRequestUnits": 9000},
        GlobalSecondaryIndexes=[index("by-tenant", "KEYS_ONLY", "tenant")],
        VectorIndexes=[
            vector_index("COSINE", {"ProjectionType": "ALL"}, SearchSchema=schema),
            vector_index("EUCLIDEAN", {"ProjectionType": "KEYS_ONLY"}),
        ],
    )
    wait_until_settled(cluster)
    cluster.add_replica("vectors", US, EU)
    for number in range(12):
        item = {
            "pk": {"S": str(number)},
            "tenant": {"S": "acme" if number < 9 else "other"},
            "tier": {"N": str(number % 2)},
            "title": {"S": f"é{number}"},
            "embedding": {"L": vector(number + 0.25, 3, -0.1 * number * number)},
        }
        cluster.client((US, EU)[number % 2]).put_item(TableName="vectors", Item=item)
    cluster.put("vectors", US, "without a vector")
    cluster.client(US).delete_item(TableName="vectors", Key={"pk": {"S": "2"}})
    projection = {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["title"]}
    backfilled = vector_index("DOT_PRODUCT", projection)
    change(cluster, US, "vectors", VectorIndexUpdates=[{"Create": backfilled}])
    wait_until(lambda: len(cluster.describe("vectors", EU)["VectorIndexes"]) == 3)
    wait_until_settled(cluster)
    overrides = {
        "RegionName": EU,
        "TableClassOverride": "STANDARD_INFREQUENT_ACCESS",
        "OnDemandThroughputOverride": {"MaxReadRequestUnits": -1},
    }
    change(cluster, US, "vectors", ReplicaUpdates=[{"Update": overrides}])
    change(cluster, US, "vectors", DisassociationProtectionEnabled=False)


def add_policy_and_mappings(cluster):
    stream = cluster.describe("vectors", US)["LatestStreamArn"]
    statement = {
        "Effect": "Allow",
        "Principal": {"AWS": ACCOUNT},
        "Action": "dynamodb:GetRecords",
        "Resource": stream,
    }
    policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
    cluster.client(US).put_resource_policy(ResourceArn=stream, Policy=policy)
    for number, settings in enumerate(MAPPINGS):
        # A disabled mapping invokes no function and sends nothing to its destination.
        request = {"FunctionName": f"f{number}", "StartingPosition": "LATEST", "Enabled": False}
        cluster.client(US, service="lambda").create_event_source_mapping(
            EventSourceArn=stream, **request | settings
        )


def disassociate(cluster, table):
    """Starts to disassociate the replica in eu-west-1, right after a write there."""
    cluster.put(table, EU, "last")
    action = {"RegionName": EU, "DisassociationMode": "WAIT_FOR_REPLICATION"}
    cluster.client(EU).update_table(TableName=table, ReplicaUpdates=[{"Disassociate": action}])


def fill_cluster(archive, cluster):
    create_vectors(cluster)
    add_policy_and_mappings(cluster)
    us = cluster.create_table("alone")
    change(cluster, US, "alone", GlobalTableSettingsReplicationMode="ENABLED")
    for table, regions in (("left", [EU, OHIO]), ("draining", [EU]), ("announced", [EU])):
        cluster.create_table(table, regions=regions)
        cluster.put(table, US, "first")
        cluster.wait_for_item(table, EU, "first", {})
        change(cluster, EU, table, DisassociationProtectionEnabled=False)
    disassociate(cluster, "left")
    wait_until_settled(cluster)
    for region in (US, EU):
        cluster.put("left", region, f"written in {region}")
    for table in ("vectors", "left"):
        run_released(cluster, "diff", table, "--wait", "60s")
    backup = us.create_backup(TableName="vectors", BackupName="all")["BackupDetails"]["BackupArn"]
    wait_until(lambda: us.list_backups()["BackupSummaries"][0]["BackupStatus"] == "AVAILABLE")
    # Enough commands for a catalog checkpoint in one region. The others have only their logs.
    arn = cluster.describe("alone", US)["TableArn"]
    for number in range(70):
        us.tag_resource(ResourceArn=arn, Tags=[{"Key": "revision", "Value": str(number)}])

    # The cluster stops with one disassociation in each of its two phases.
    run_released(cluster, "fault", "pause-replication", EU, "--table", "draining")
    disassociate(cluster, "draining")
    wait_until(lambda: cluster.status("draining", US) == "UPDATING")
    cluster.cross(US, EU)
    run_released(cluster, "fault", "partition", EU, "rest")
    disassociate(cluster, "announced")
    assert [cluster.status(table, EU) for table in ("draining", "announced")] == ["UPDATING"] * 2
    cluster.stop()
    for region in (US, EU, OHIO):
        assert "\nformat 17\n" in (cluster.data(f"{region}-a") / "identity").read_text()
    pack(archive, cluster.directory, ".atoll")

    # The expected contents are what the released binary recovers from the same files.
    cluster.start()
    wait_until_recovered(cluster)
    expected = {"tables": contents(cluster), "features": features(cluster)}
    pack_expected(archive, cluster.directory, backup=backup, **expected)
    run_released(cluster, "snapshot", "save", "./saved.snapshot")
    pack(archive, cluster.directory, "saved.snapshot")


def make_fixture(release, binary):
    text = regions_text(US, EU, OHIO, partitions_per_table=2, network="{latency: none}")
    make(release, fill_cluster, Writer(text=text, binary=binary))
