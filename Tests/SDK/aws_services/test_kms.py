"""A key of KMS that is taken away. The scale of time is changed, so no test races with a rule."""

import pytest
from botocore.exceptions import ClientError
from conftest import Cluster, error_of, regions_text, unique, wait_until

US, EU = "us-east-1", "eu-west-1"
KEYLESS = "INACCESSIBLE_ENCRYPTION_CREDENTIALS"
TEXT = regions_text(US, EU, network="{latency: 2ms}", partitions_per_table=1, shard_age="1h",
                    stream_retention="1h")
# The status follows after 0.9 s, a replica leaves after 36 s, and the archival takes 5 min.
NOTICED = "x2000"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=TEXT)
    yield cluster
    cluster.close()


def scale(cluster, time):
    (cluster.directory / "topology.yaml").write_text(TEXT + f"time: {time}\n")
    cluster.atoll("cluster", "apply", "topology.yaml")


def kms(cluster, region=US):
    return cluster.client(region, service="kms")


def new_key(cluster, region=US):
    return kms(cluster, region).create_key()["KeyMetadata"]["Arn"]


def under(key):
    return {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": key}


def create(cluster, key, **more):
    name = unique("secrets")
    cluster.client(US).create_table(
        TableName=name, BillingMode="PAY_PER_REQUEST", SSESpecification=under(key),
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}], **more)
    wait_until(lambda: cluster.status(name, US) == "ACTIVE")
    return name


def key_of(cluster, name, region=US):
    return cluster.describe(name, region)["SSEDescription"]["KMSMasterKeyArn"]


def is_disabled(error, key):
    return error[0] == "ValidationException" and error[1].startswith(
        "KMS key disabled error: com.amazonaws.services.kms.model.DisabledException: "
        f"{key} is disabled. (Service: AWSKMS; Status Code: 400; Error Code: DisabledException; ")


def test_a_table_takes_a_key_by_any_name_and_only_one_that_can_be_used(cluster):
    keys, key = kms(cluster), new_key(cluster)
    keys.create_alias(AliasName="alias/shop", TargetKeyId=key)
    keys.enable_key_rotation(KeyId=key)
    keys.tag_resource(KeyId=key, Tags=[{"TagKey": "team", "TagValue": "a"}])
    assert keys.get_key_rotation_status(KeyId=key)["KeyRotationEnabled"]
    assert keys.list_resource_tags(KeyId=key)["Tags"] == [{"TagKey": "team", "TagValue": "a"}]
    pages = keys.get_paginator("list_aliases").paginate(PaginationConfig={"PageSize": 1})
    assert list(pages.search("Aliases[].AliasName")) == ["alias/aws/dynamodb", "alias/shop"]
    for name in ("alias/shop", key.split("/")[1]):
        assert key_of(cluster, create(cluster, name)) == key
    managed = keys.describe_key(KeyId="alias/aws/dynamodb")["KeyMetadata"]["Arn"]
    assert key_of(cluster, create(cluster, "alias/aws/dynamodb")) == managed
    assert key_of(cluster, create(cluster, "alias/production")).endswith(":alias/production")
    assert f"Invalid arn {EU}" in error_of(create, cluster, new_key(cluster, EU))[1]
    assert error_of(keys.encrypt, KeyId=key, Plaintext=b"a")[0] == "UnsupportedOperationException"
    assert error_of(keys.disable_key, KeyId=managed)[0] == "AccessDeniedException"

    keys.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
    assert f"{key} is pending deletion." in error_of(create, cluster, key)[1]
    assert error_of(keys.enable_key, KeyId=key)[0] == "KMSInvalidStateException"
    keys.cancel_key_deletion(KeyId=key)
    assert is_disabled(error_of(create, cluster, "alias/shop"), key)
    keys.enable_key(KeyId=key)
    create(cluster, key)


def test_items_are_refused_after_the_cache_time_and_until_the_key_is_back(cluster):
    scale(cluster, "real")
    client, key = cluster.client(US), new_key(cluster)
    name = create(cluster, key, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    other = create(cluster, new_key(cluster))
    kms(cluster).disable_key(KeyId=key)
    cluster.put(name, US, "cached")
    streams = cluster.client(US, service="dynamodbstreams")
    stream = {"StreamArn": cluster.describe(name, US)["LatestStreamArn"]}
    shard = streams.describe_stream(**stream)["StreamDescription"]["Shards"][0]["ShardId"]
    iterator = streams.get_shard_iterator(**stream, ShardId=shard, ShardIteratorType="TRIM_HORIZON")

    scale(cluster, NOTICED)
    wait_until(lambda: cluster.status(name, US) == KEYLESS)
    assert "InaccessibleEncryptionDateTime" in cluster.describe(name, US)["SSEDescription"]
    assert KEYLESS in cluster.atoll("status").stdout
    table, item = {"TableName": name}, {"pk": {"S": "never"}}
    for call, request in [
        (client.get_item, {**table, "Key": item}), (client.put_item, {**table, "Item": item}),
        (client.scan, table),
        (client.query, {**table, "KeyConditionExpression": "pk = :k",
                        "ExpressionAttributeValues": {":k": item["pk"]}}),
        (client.batch_get_item, {"RequestItems": {name: {"Keys": [item]}}}),
        (client.batch_write_item, {"RequestItems": {name: [{"PutRequest": {"Item": item}}]}}),
        (client.transact_get_items, {"TransactItems": [{"Get": {**table, "Key": item}}]}),
        (client.transact_write_items, {"TransactItems": [{"Put": {**table, "Item": item}}]}),
        (client.execute_statement, {"Statement": f'SELECT * FROM "{name}"'}),
        (client.execute_transaction, {"TransactStatements": [
            {"Statement": f"INSERT INTO \"{name}\" VALUE {{'pk': 'never'}}"}]}),
        (streams.get_records, {"ShardIterator": iterator["ShardIterator"]}),
        (client.create_backup, {**table, "BackupName": "never"}),
        (client.update_table, {**table, "SSESpecification": {"Enabled": False}}),
    ]:
        assert is_disabled(error_of(call, **request), key), request
    cluster.put(other, US, "unharmed")
    cluster.fault("restart", US)
    assert is_disabled(error_of(cluster.get, name, US, "cached"), key)

    kms(cluster).enable_key(KeyId=key)
    assert (cluster.status(name, US), set(cluster.items(name, US))) == ("ACTIVE", {"cached"})


def test_a_replica_catches_up_when_its_key_returns_and_else_leaves_and_is_archived(cluster):
    scale(cluster, NOTICED)
    name, key = create(cluster, new_key(cluster)), new_key(cluster, EU)

    def add(**more):
        cluster.client(US).update_table(
            TableName=name, ReplicaUpdates=[{"Create": {"RegionName": EU, **more}}])

    assert "must be specified for each replica" in error_of(add)[1]
    add(KMSMasterKeyId=key)
    cluster.wait_for_replica(name, US, EU)
    assert cluster.describe(name, US)["Replicas"][0]["KMSMasterKeyId"] == key_of(cluster, name, EU) == key

    def take_away():
        kms(cluster, EU).disable_key(KeyId=key)
        wait_until(lambda: "no KMS key" in cluster.atoll("status").stdout)
        assert cluster.replicas(name, US) == {US: "ACTIVE", EU: KEYLESS}

    take_away()
    cluster.put(name, US, "held")
    kms(cluster, EU).enable_key(KeyId=key)
    cluster.wait_for_item(name, EU, "held", {})
    cluster.wait_for_replica(name, US, EU)

    take_away()
    cluster.put(name, US, "late")
    scale(cluster, "x1000000")
    wait_until(lambda: cluster.replicas(name, US) == {} and cluster.status(name, EU) == "ARCHIVED")
    summary = cluster.describe(name, EU)["ArchivalSummary"]
    assert summary["ArchivalReason"] == KEYLESS
    restore = {"TargetTableName": unique("back"), "BackupArn": summary["ArchivalBackupArn"]}
    assert is_disabled(error_of(cluster.client(EU).restore_table_from_backup, **restore), key)

    kms(cluster, EU).enable_key(KeyId=key)
    cluster.stop()
    cluster.start()
    assert cluster.status(name, EU) == "ARCHIVED"
    assert "is archived" in error_of(cluster.get, name, EU, "held")[1]
    cluster.client(EU).restore_table_from_backup(**restore)
    wait_until(lambda: cluster.status(restore["TargetTableName"], EU) == "ACTIVE")
    assert set(cluster.items(restore["TargetTableName"], EU)) == {"held"}
    cluster.client(EU).delete_table(TableName=name)


def test_a_key_is_deleted_when_its_window_ends(cluster):
    scale(cluster, "x1000000")
    key = new_key(cluster)
    kms(cluster).schedule_key_deletion(KeyId=key, PendingWindowInDays=7)

    def is_gone():
        try:
            return not kms(cluster).describe_key(KeyId=key)
        except ClientError as error:
            return error.response["Error"]["Code"] == "NotFoundException"

    wait_until(is_gone)
    wait_until(lambda: f"Key '{key}' does not exist" in error_of(create, cluster, key)[1])


def add_replica(cluster, name, key):
    cluster.client(US).update_table(
        TableName=name, ReplicaUpdates=[{"Create": {"RegionName": EU, "KMSMasterKeyId": key}}])


def test_a_replica_that_loses_its_key_while_it_joins_does_not_hold_its_table_for_good(cluster):
    scale(cluster, "x1000000")
    name, key = create(cluster, new_key(cluster)), new_key(cluster, EU)
    cluster.put(name, US, "held")
    pause = cluster.fault("pause-replication", US, EU)
    add_replica(cluster, name, key)
    kms(cluster, EU).disable_key(KeyId=key)
    cluster.heal(pause)
    wait_until(lambda: cluster.replicas(name, US) == {} and cluster.status(name, EU) == "ARCHIVED")


def test_a_global_table_uses_a_multi_region_key_whose_states_are_regional(cluster):
    scale(cluster, "real")
    keys, tags = kms(cluster), [{"TagKey": "team", "TagValue": "a"}]
    primary = keys.create_key(MultiRegion=True, Description="primary")["KeyMetadata"]
    key, arn = primary["KeyId"], primary["Arn"].replace(US, EU)
    assert key.startswith("mrk-") and len(key) == 36 and primary["MultiRegion"]
    assert EU in error_of(keys.replicate_key, KeyId=key, ReplicaRegion="sa-east-1")[1]
    single = error_of(keys.replicate_key, KeyId=new_key(cluster), ReplicaRegion=EU)
    assert "not a multi-Region key" in single[1]
    reply = keys.replicate_key(KeyId=key, ReplicaRegion=EU, Tags=tags)
    replica = reply["ReplicaKeyMetadata"]
    assert (replica["Arn"], replica["Description"], reply["ReplicaTags"]) == (arn, "", tags)
    assert replica["MultiRegionConfiguration"] == {
        "MultiRegionKeyType": "REPLICA",
        "PrimaryKey": {"Arn": primary["Arn"], "Region": US},
        "ReplicaKeys": [{"Arn": arn, "Region": EU}],
    }
    name = create(cluster, key)
    kms(cluster, EU).disable_key(KeyId=key)
    assert f"{arn} is disabled." in error_of(add_replica, cluster, name, key)[1]
    kms(cluster, EU).enable_key(KeyId=key)
    add_replica(cluster, name, key)
    cluster.wait_for_replica(name, US, EU)
    assert (key_of(cluster, name), key_of(cluster, name, EU)) == (primary["Arn"], arn)


def test_no_other_region_frees_a_replica_of_its_key(cluster):
    scale(cluster, "real")
    name, key = create(cluster, new_key(cluster)), new_key(cluster, EU)
    add_replica(cluster, name, key)
    cluster.wait_for_replica(name, US, EU)
    kms(cluster, EU).disable_key(KeyId=key)
    error = error_of(cluster.client(US).update_table, TableName=name, SSESpecification={"Enabled": False})
    assert f"for region {EU}" in error[1] and f"{key} is disabled." in error[1]
    files = {"S3Bucket": "never", "S3KeyPrefix": "in"}
    assert is_disabled(error_of(
        cluster.client(EU).start_bulk_put_items, TableName=name,
        InputS3Configuration={**files, "InputFormat": "DYNAMODB_JSON"},
        OutputS3Configuration={**files, "OutputType": ["ERROR"]}), key)


def test_a_change_that_nodes_cannot_come_to_know_is_refused(cluster):
    keys, key = cluster.client(US, service="kms", retries=0), new_key(cluster)
    file = cluster.cluster_directory / "services" / "kms.json"
    file.unlink()
    file.mkdir()
    assert error_of(keys.disable_key, KeyId=key)[0] == "KMSInternalException"
    assert keys.describe_key(KeyId=key)["KeyMetadata"]["Enabled"]
    file.rmdir()
    keys.disable_key(KeyId=key)
    assert is_disabled(error_of(create, cluster, key), key)
