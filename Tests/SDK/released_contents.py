"""Reads a cluster's contents, both when a fixture in released/ is made and when it is opened."""

import json
import urllib.request

US, EU, OHIO = "us-east-1", "eu-west-1", "us-east-2"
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
    client = cluster.client(region, retries=8)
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
        for name in cluster.client(region, retries=8).list_tables()["TableNames"]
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


def without_new_fields(now, then):
    """Returns `now` without the members that `then` lacks, because later versions may add some."""
    if isinstance(now, dict) and isinstance(then, dict):
        return {name: without_new_fields(now[name], then[name]) for name in then if name in now}
    if isinstance(now, list) and isinstance(then, list) and len(now) == len(then):
        return list(map(without_new_fields, now, then))
    return now
