"""Features that are off: what libraries ask before all else."""
import pytest
import response_shapes
from conftest import error_of, unique

US, EU = "us-east-1", "eu-west-1"
WITHDRAWN = (
    "One or more parameter values were invalid: DynamoDB global tables version 2017.11.29 is not "
    "supported. We recommend using DynamoDB global tables version 2019.11.21, instead of version "
    "2017.11.29 (Legacy).")


@pytest.fixture(scope="module")
def client(three_regions):
    """A client whose every answer must be what the SDK's model says."""
    client = three_regions.client(US)
    response_shapes.watch(client.meta.events)
    return client


@pytest.fixture(scope="module")
def table(client):
    name = unique("asked")
    client.create_table(
        TableName=name, BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
        GlobalSecondaryIndexes=[{
            "IndexName": "turned", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
            "Projection": {"ProjectionType": "KEYS_ONLY"}}])
    client.get_waiter("table_exists").wait(TableName=name, WaiterConfig={"Delay": 1})
    return name


def plain(answer):
    answer.pop("ResponseMetadata")
    return answer


def test_recovery_to_a_point_in_time_is_disabled(client, table):
    assert plain(client.describe_continuous_backups(TableName=table)) == {
        "ContinuousBackupsDescription": {
            "ContinuousBackupsStatus": "ENABLED",
            "PointInTimeRecoveryDescription": {"PointInTimeRecoveryStatus": "DISABLED"}}}
    assert error_of(client.describe_continuous_backups, TableName="nowhere") == (
        "TableNotFoundException", "Table not found: nowhere")


def test_contributor_insights_are_disabled(client, table):
    off = {"TableName": table, "ContributorInsightsStatus": "DISABLED"}
    assert plain(client.describe_contributor_insights(TableName=table)) == off
    assert plain(client.describe_contributor_insights(TableName=table, IndexName="turned")) == {
        **off, "IndexName": "turned"}
    assert error_of(client.describe_contributor_insights, TableName=table, IndexName="other") == (
        "ResourceNotFoundException", f"Index: other not found for table: {table}")
    assert error_of(client.describe_contributor_insights, TableName="nowhere") == (
        "ResourceNotFoundException", "Requested resource not found: Table: nowhere not found")


def test_there_are_no_kinesis_destinations(client, table):
    assert plain(client.describe_kinesis_streaming_destination(TableName=table)) == {
        "TableName": table, "KinesisDataStreamDestinations": []}
    assert error_of(client.describe_kinesis_streaming_destination, TableName="nowhere") == (
        "ResourceNotFoundException", "Requested resource not found: Table: nowhere not found")


def test_replicas_do_not_scale(three_regions, client, table):
    """The service knows replica auto scaling of global tables only."""
    for name in (table, "nowhere"):
        assert error_of(client.describe_table_replica_auto_scaling, TableName=name) == (
            "ResourceNotFoundException", f"Global table with name: '{name}' does not exist.")
    name = unique("scaling")
    three_regions.create_table(name, US, regions=[EU])
    described = client.describe_table_replica_auto_scaling(TableName=name)
    described = described["TableAutoScalingDescription"]
    assert (described["TableName"], described["TableStatus"]) == (name, "ACTIVE")
    off = {"AutoScalingDisabled": True, "ScalingPolicies": []}
    assert sorted(described["Replicas"], key=lambda replica: replica["RegionName"]) == [
        {
            "RegionName": region, "ReplicaStatus": "ACTIVE", "GlobalSecondaryIndexes": [],
            "ReplicaProvisionedReadCapacityAutoScalingSettings": off,
            "ReplicaProvisionedWriteCapacityAutoScalingSettings": off,
        } for region in (EU, US)]


def test_global_tables_of_2017_are_withdrawn(client, table):
    refused = ("ValidationException", WITHDRAWN)
    assert error_of(
        client.create_global_table, GlobalTableName=table,
        ReplicationGroup=[{"RegionName": US}, {"RegionName": EU}]) == refused
    assert error_of(
        client.update_global_table, GlobalTableName=table,
        ReplicaUpdates=[{"Create": {"RegionName": EU}}]) == refused
    absent = f"Global table with name: '{table}' does not exist."
    missing = ("GlobalTableNotFoundException", "Global table not found: " + absent)
    assert error_of(client.describe_global_table, GlobalTableName=table) == missing
    assert error_of(
        client.update_global_table, GlobalTableName=table,
        ReplicaUpdates=[{"Delete": {"RegionName": EU}}]) == missing
    missing = ("GlobalTableNotFoundException", absent)
    assert error_of(client.describe_global_table_settings, GlobalTableName=table) == missing
    assert error_of(
        client.update_global_table_settings, GlobalTableName=table,
        GlobalTableBillingMode="PAY_PER_REQUEST") == missing
    assert plain(client.list_global_tables()) == {"GlobalTables": []}


def test_every_node_answers(three_regions, table):
    """Also those that do not lead the catalog."""
    for node in three_regions.nodes(US):
        client = three_regions.client(US, endpoint=three_regions.node_endpoint(node["name"]))
        status = client.describe_contributor_insights(TableName=table)
        assert status["ContributorInsightsStatus"] == "DISABLED"
