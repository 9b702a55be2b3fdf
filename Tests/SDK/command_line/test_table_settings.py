"""`atoll table create` applies the settings of a GlobalTable to each replica."""

import json

import boto3
import pytest
from conftest import Cluster, regions_text, wait_until

US, EU = "us-east-1", "eu-west-1"

TEMPLATE = """
Metadata:
  - &keys
    AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
    KeySchema: [{AttributeName: id, KeyType: HASH}]
  - &writes
    WriteCapacityAutoScalingSettings:
      {MinCapacity: 3, MaxCapacity: 30, TargetTrackingScalingPolicyConfiguration: {TargetValue: 70}}
Resources:
  Scaled:
    Type: AWS::DynamoDB::GlobalTable
    Properties:
      <<: *keys
      TableName: scaled
      WriteProvisionedThroughputSettings: *writes
      GlobalSecondaryIndexes:
        - IndexName: again
          KeySchema: [{AttributeName: id, KeyType: HASH}]
          Projection: {ProjectionType: ALL}
          WriteProvisionedThroughputSettings: *writes
      Replicas:
        - Region: us-east-1
          ReadProvisionedThroughputSettings: {ReadCapacityUnits: 4}
          GlobalSecondaryIndexes:
            - {IndexName: again, ReadProvisionedThroughputSettings: {ReadCapacityUnits: 5}}
        - Region: eu-west-1
          ReadProvisionedThroughputSettings: {ReadCapacityUnits: 6}
          GlobalSecondaryIndexes:
            - {IndexName: again, ReadProvisionedThroughputSettings: {ReadCapacityUnits: 7}}
  Guarded:
    Type: AWS::DynamoDB::GlobalTable
    Properties:
      <<: *keys
      TableName: guarded
      BillingMode: PAY_PER_REQUEST
      SSESpecification: {SSEEnabled: true, SSEType: KMS}
      WarmThroughput: {ReadUnitsPerSecond: 13000, WriteUnitsPerSecond: 5000}
      Replicas:
        - Region: us-east-1
          SSESpecification: {KMSMasterKeyId: !ImportValue us-east-1}
          ReadOnDemandThroughputSettings: {MaxReadRequestUnits: 50}
        - Region: eu-west-1
          SSESpecification: {KMSMasterKeyId: !ImportValue eu-west-1}
          Tags: [{Key: home, Value: eu}]
          PointInTimeRecoverySpecification:
            {PointInTimeRecoveryEnabled: true, RecoveryPeriodInDays: 7}
          ContributorInsightsSpecification: {Enabled: true}
          ResourcePolicy:
            PolicyDocument:
              Version: 2012-10-17
              Statement:
                - {Effect: Allow, Principal: {AWS: "111122223333"},
                   Action: "dynamodb:GetItem", Resource: "*"}
"""


def service(name, cluster, region):
    return boto3.client(
        name,
        region_name=region,
        endpoint_url=cluster.client(region).meta.endpoint_url,
        aws_access_key_id="local",
        aws_secret_access_key="local",
    )


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU))
    try:
        (cluster.directory / "template.yaml").write_text(TEMPLATE)
        words = ["table", "create", "template.yaml", "--json"]
        for region in (US, EU):
            key = service("kms", cluster, region).create_key()["KeyMetadata"]["Arn"]
            words += ["--parameter", f"{region}={key}"]
        done = json.loads(cluster.atoll(*words).stdout)
        assert done["notes"] == [] and [table["leftOut"] for table in done["tables"]] == [[], []]
        yield cluster
    finally:
        cluster.close()


@pytest.mark.parametrize("region, reads", [(US, [4, 5]), (EU, [6, 7])])
def test_a_provisioned_table_scales_in_every_region(cluster, region, reads):
    client = cluster.client(region)

    def units():
        table = client.describe_table(TableName="scaled")["Table"]
        parts = [table, *table["GlobalSecondaryIndexes"]]
        return [part["ProvisionedThroughput"]["ReadCapacityUnits"] for part in parts]

    wait_until(lambda: units() == reads, 20, "the replica's read capacity")
    scaling = service("application-autoscaling", cluster, region)
    policies = scaling.describe_scaling_policies(ServiceNamespace="dynamodb")["ScalingPolicies"]
    assert {policy["ResourceId"] for policy in policies} == {
        "table/scaled",
        "table/scaled/index/again",
    }


def test_each_replica_has_its_own_settings(cluster):
    us, eu = cluster.client(US), cluster.client(EU)
    here, there = (client.describe_table(TableName="guarded")["Table"] for client in (us, eu))
    assert here["WarmThroughput"]["ReadUnitsPerSecond"] == 13000
    assert here["OnDemandThroughput"]["MaxReadRequestUnits"] == 50
    assert "OnDemandThroughput" not in there
    key = there["SSEDescription"]["KMSMasterKeyArn"]
    metadata = service("kms", cluster, EU).describe_key(KeyId=key)["KeyMetadata"]
    assert metadata["KeyManager"] == "CUSTOMER"
    assert eu.list_tags_of_resource(ResourceArn=there["TableArn"])["Tags"] == [
        {"Key": "home", "Value": "eu"}
    ]
    assert us.list_tags_of_resource(ResourceArn=here["TableArn"])["Tags"] == []
    backups = eu.describe_continuous_backups(TableName="guarded")["ContinuousBackupsDescription"]
    assert backups["PointInTimeRecoveryDescription"]["RecoveryPeriodInDays"] == 7
    assert eu.describe_contributor_insights(TableName="guarded")[
        "ContributorInsightsStatus"
    ].startswith("ENABL")
    assert "dynamodb:GetItem" in eu.get_resource_policy(ResourceArn=there["TableArn"])["Policy"]
    eu.put_item(TableName="guarded", Item={"id": {"S": "a"}})


def test_a_terraform_state_brings_its_replicas_and_items(cluster):
    arn = "arn:aws:dynamodb:{}:111122223333:table/flags".format
    key = {"id": {"S": "dark"}}
    item = {**key, "on": {"BOOL": True}}
    schema = {"hash_key": "id", "attribute": [{"name": "id", "type": "S"}]}
    resources = [
        {"type": f"aws_dynamodb_{kind}", "name": "x", "instances": [{"attributes": values}]}
        for kind, values in [
            ("table", {"name": "flags", "arn": arn(US), **schema}),
            ("table_replica", {"arn": arn(EU), "global_table_arn": arn(US)}),
            ("table_item", {"table_name": "flags", "item": json.dumps(item)}),
            ("table_item", {"table_name": "elsewhere", "item": json.dumps(item)}),
        ]
    ]
    state = {"terraform_version": "1.9", "resources": resources}
    (cluster.directory / "terraform.tfstate").write_text(json.dumps(state))
    words = ["table", "create", "terraform.tfstate", "--skip-unreadable", "--json"]
    notes = json.loads(cluster.atoll(*words).stdout)["notes"]
    assert "elsewhere" in notes[0] and notes[-1] == "wrote 1 item to flags"
    us, eu = cluster.client(US), cluster.client(EU)
    wait_until(lambda: eu.get_item(TableName="flags", Key=key).get("Item") == item, 20, "the item")
    us.put_item(TableName="flags", Item=key)
    cluster.atoll(*words)
    assert us.get_item(TableName="flags", Key=key, ConsistentRead=True)["Item"] == key
