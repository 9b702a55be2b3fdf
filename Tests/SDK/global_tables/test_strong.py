"""Global tables with multi-region strong consistency, on real processes.

The texts of refusals are those that AWS gives; what is assumed is marked in docs/reference/fidelity.md.
"""
import collections
import concurrent.futures
import gzip
import json
import os
import re
import signal

import pytest
from backup_restore import test_backups as backups
from botocore.exceptions import ClientError
from conftest import Cluster, error_of, plain, regions_text, typed, unique, wait_until
from aws_services.test_fis import Experiment, pause_of
from aws_services.test_scaling import key as target, scaling, track, units

REGIONS = ["us-east-1", "us-east-2", "us-west-2"]
HOME, NEAR, FAR = REGIONS
CONFLICT = ("ReplicatedWriteConflictException",
            "One or more items in this request are being modified by a request in another Region.")
OF_STRONG = "for global tables with MultiRegionConsistency set to STRONG"
ONLY_ONE = f"Deletion of only one table replica is not supported {OF_STRONG}."
STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}


def actions(kind, *regions):
    return [{kind: {"RegionName": region}} for region in regions]


def members(kind, witness):
    """The two other regions, as UpdateTable names them."""
    if not witness:
        return {"ReplicaUpdates": actions(kind, NEAR, FAR)}
    return {"ReplicaUpdates": actions(kind, NEAR), "GlobalTableWitnessUpdates": actions(kind, FAR)}


def create(cluster, name, *attributes, **options):
    cluster.client(HOME).create_table(**{
        "TableName": name, "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
        "AttributeDefinitions": [
            {"AttributeName": each, "AttributeType": "S"} for each in ("pk", *attributes)],
        **options})
    wait_until(lambda: cluster.status(name, HOME) == "ACTIVE", 20, f"{name} being active")
    return name


def make_strong(cluster, name, witness=False):
    """Returns the answer, once all regions call the table active."""
    answer = cluster.client(HOME).update_table(
        TableName=name, MultiRegionConsistency="STRONG", **members("Create", witness))
    for region in REGIONS[:2] if witness else REGIONS:
        wait_until(lambda: cluster.status(name, region) == "ACTIVE", 60, f"{name} in {region}")
    return answer["TableDescription"]


def key(text):
    return {"pk": {"S": text}}


def status_of(call, **request):
    """The HTTP status that a request is answered with."""
    try:
        return call(**request)["ResponseMetadata"]["HTTPStatusCode"]
    except ClientError as error:
        return error.response["ResponseMetadata"]["HTTPStatusCode"]


def write(cluster, table, region, name, **values):
    """Writes as soon as the region can."""
    put = cluster.client(region, retries=0).put_item
    wait_until(lambda: status_of(put, TableName=table, Item=typed({"pk": name, **values})) == 200,
               30, f"a write in {region}")


def first_strong_read(cluster, table, region, name):
    """What a region shows as soon as it shows anything."""
    def read():
        try:
            return cluster.client(region, retries=0).get_item(
                TableName=table, Key=key(name), ConsistentRead=True)
        except ClientError as error:
            assert error.response["Error"]["Code"] == "InternalServerError"

    return plain(wait_until(read, 30, f"a strong read in {region}").get("Item", {}))


def is_refused(cluster, table, region):
    """Whether writes and strong reads fail there; they are asked for at once."""
    client = cluster.client(region, retries=0)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        asked = [
            pool.submit(status_of, client.put_item, TableName=table, Item=key("refused")),
            pool.submit(status_of, client.get_item, TableName=table, Key=key("refused"),
                        ConsistentRead=True)]
    return [each.result() for each in asked] == [500, 500]


def standings(cluster, table):
    """What `atoll status` says of each region of a strong table."""
    [entry] = [each for each in cluster.json("status")["strong"] if each["table"] == table]
    return {each["region"]: each for each in entry["regions"]}


def states(cluster, table):
    return {region: each["state"] for region, each in standings(cluster, table).items()}


def wait_for_states(cluster, table, *expected):
    wait_until(lambda: states(cluster, table) == dict(zip(REGIONS, expected)), 30, f"{table}: {expected}")


@pytest.fixture(scope="module")
def shared():
    """`three` has three replicas, an index and a stream; `two` has two, and a witness."""
    cluster = Cluster(text=regions_text(*REGIONS, nodes=3, partitions_per_table=2))
    try:
        index = {"IndexName": "by-team", "Projection": {"ProjectionType": "ALL"},
                 "KeySchema": [{"AttributeName": "team", "KeyType": "HASH"}]}
        create(cluster, "three", "team", GlobalSecondaryIndexes=[index], StreamSpecification=STREAM)
        make_strong(cluster, "three")
        make_strong(cluster, create(cluster, "two"), witness=True)
        yield cluster
    finally:
        cluster.close()


@pytest.fixture
def cluster(shared):
    yield shared
    if shared.json("faults")["faults"]:
        shared.heal()


# The life of a strong table

@pytest.mark.parametrize("witness", [False, True], ids=["three replicas", "a witness"])
def test_it_is_made_described_and_dissolved(cluster, witness):
    name, home = create(cluster, unique("life")), cluster.client(HOME)
    answer = make_strong(cluster, name, witness)
    assert (answer["TableStatus"], answer["MultiRegionConsistency"]) == ("UPDATING", "STRONG")
    replicas = REGIONS[:2] if witness else REGIONS
    for region in replicas:
        described = cluster.describe(name, region)
        assert described["MultiRegionConsistency"] == "STRONG"
        assert described["GlobalTableVersion"] == "2019.11.21"
        assert {r["RegionName"]: r["ReplicaStatus"] for r in described["Replicas"]} \
            == {other: "ACTIVE" for other in replicas if other != region}
        assert described.get("GlobalTableWitnesses") \
            == ([{"RegionName": FAR, "WitnessStatus": "ACTIVE"}] if witness else None)
        assert "StreamSpecification" not in described
    cluster.put(name, NEAR, "kept", n=1)

    home.update_table(TableName=name, **members("Delete", witness))
    wait_until(lambda: cluster.status(name, HOME) == "ACTIVE", 60, "the table being alone")
    assert not {"MultiRegionConsistency", "GlobalTableVersion", "Replicas", "GlobalTableWitnesses"} \
        & set(cluster.describe(name, HOME))
    wait_until(lambda: all(table["name"] != name for report in cluster.reports().values()
                           for table in report["tables"] + report["strongTables"]
                           if report["region"] != HOME), 30, "nothing being left elsewhere")
    # It is a table like any other again.
    home.transact_write_items(TransactItems=[{"Put": {"TableName": name, "Item": key("later")}}])
    cluster.add_replica(name, HOME, FAR)
    assert cluster.items(name, FAR) == {"kept": {"pk": "kept", "n": 1}, "later": {"pk": "later"}}
    assert "MultiRegionConsistency" not in cluster.describe(name, FAR)


def test_a_provisioned_table_is_scaled_in_its_replicas_and_not_in_its_witness(cluster):
    name = create(
        cluster, unique("scaled"), BillingMode="PROVISIONED", ProvisionedThroughput=units(10, 10))
    assert error_of(make_strong, cluster=cluster, name=name)[1] == \
        "Table write capacity should either be Pay-Per-Request or AutoScaled."
    track(scaling(cluster, HOME), name)
    make_strong(cluster, name, witness=True)

    def policies(region):
        return scaling(cluster, region).describe_scaling_policies(**target(name))["ScalingPolicies"]

    def writes(region):
        return cluster.describe(name, region)["ProvisionedThroughput"]["WriteCapacityUnits"]

    wait_until(lambda: policies(NEAR), 30, "a copy of the policy")
    scaling(cluster, NEAR).register_scalable_target(**target(name), MinCapacity=20)
    wait_until(lambda: writes(HOME) == writes(NEAR) == 20, 30, "more units in both replicas")
    write(cluster, name, NEAR, "scaled")
    assert first_strong_read(cluster, name, HOME, "scaled") == {"pk": "scaled"}
    assert policies(FAR) == []


def test_of_two_regions_that_delete_each_other_across_a_cut_that_with_a_quorum_keeps_all(cluster):
    name = create(cluster, unique("rivals"))
    make_strong(cluster, name)
    cluster.put(name, FAR, "before")

    def dissolve(region):
        others = actions("Delete", *(other for other in REGIONS if other != region))
        update = cluster.client(region, retries=0).update_table
        return status_of(update, TableName=name, ReplicaUpdates=others)

    # At once: the region that led does not know yet that it is alone.
    cluster.fault("partition", HOME, NEAR)
    cluster.fault("partition", HOME, FAR)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        alone = pool.submit(dissolve, HOME)
        wait_until(lambda: dissolve(NEAR) == 200, 30, "the two others deciding")
        write(cluster, name, NEAR, "after")
    assert alone.result() == 500
    cluster.heal()
    wait_until(lambda: cluster.status(name, NEAR) == "ACTIVE", 60, "the table being alone")
    assert set(cluster.items(name, NEAR)) == {"before", "after"}
    assert name not in cluster.client(HOME).list_tables()["TableNames"]
    assert "\nformat 16\n" in (cluster.data(f"{NEAR}-a") / "identity").read_text()


def test_when_the_region_that_was_to_keep_it_is_given_up_another_one_does(cluster_factory):
    cluster = cluster_factory(text=regions_text(*REGIONS, nodes=1, partitions_per_table=2))
    make_strong(cluster, create(cluster, "orphan"))
    cluster.put("orphan", HOME, "kept")
    # So the others cannot have left by the time that it stops.
    cluster.fault("slow", HOME, "rest", "--latency", "350ms")
    [node] = cluster.nodes(HOME)
    cluster.client(HOME).update_table(TableName="orphan", **members("Delete", witness=False))
    os.kill(node["pid"], signal.SIGSTOP)
    cluster.fault("region-down", HOME)
    cluster.stop()
    cluster.start("--fresh-region", HOME)

    def holders():
        return [region for region in REGIONS if cluster.client(region).list_tables()["TableNames"]]

    wait_until(lambda: len(holders()) == 1, 60, "one region being left")
    [survivor] = holders()
    write(cluster, "orphan", survivor, "later")
    assert set(cluster.items("orphan", survivor)) == {"kept", "later"}


def test_what_cannot_be_made_strong(cluster):
    name = create(cluster, unique("refused"))

    def refusal(table=name, mode="STRONG", replicas=(), witnesses=(), **more):
        request = {"MultiRegionConsistency": mode, "ReplicaUpdates": actions("Create", *replicas),
                   "GlobalTableWitnessUpdates": actions("Create", *witnesses), **more}
        code, message = error_of(cluster.client(HOME).update_table, TableName=table,
                                 **{field: value for field, value in request.items() if value})
        assert code == "ValidationException", message
        return message

    assert f"Unsupported replica count {OF_STRONG}." in refusal(replicas=[NEAR])
    assert "At least one of ProvisionedThroughput" in refusal(witnesses=[FAR])
    for mode in (None, "EVENTUAL"):
        assert "MultiRegionConsistency must be set as STRONG when GlobalTableWitnessUpdates " \
            "parameter is present." in refusal(mode=mode, replicas=[NEAR], witnesses=[FAR])
    assert "Cannot target multiple regions with the same action" \
        in refusal(replicas=[NEAR], witnesses=[NEAR])
    assert "Cannot add a witness in the same region as an existing replica when creating a global " \
        "table with MultiRegionConsistency set to STRONG." in refusal(replicas=[NEAR], witnesses=[HOME])
    assert "Member must have length less than or equal to 1" \
        in refusal(replicas=[NEAR], witnesses=[FAR, HOME])
    assert "Requests that modify replicas or witnesses must not also modify other fields" \
        in refusal(replicas=[NEAR], witnesses=[FAR], DeletionProtectionEnabled=True)
    assert "more than one create or delete replica actions not allowed" \
        in refusal(mode=None, replicas=[NEAR, FAR])
    assert "mars-north-1" in refusal(replicas=[NEAR], witnesses=["mars-north-1"])
    assert "Replicas" not in cluster.describe(name, HOME)

    keys = [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}]
    local = {"IndexName": "local", "Projection": {"ProjectionType": "ALL"},
             "KeySchema": [keys[0], {"AttributeName": "other", "KeyType": "RANGE"}]}
    indexed = create(cluster, unique("local"), "sk", "other", KeySchema=keys, LocalSecondaryIndexes=[local])
    assert OF_STRONG in refusal(indexed, replicas=[NEAR, FAR])
    cluster.client(HOME).update_time_to_live(
        TableName=name, TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
    assert f"Time To Live is not supported {OF_STRONG}." in refusal(replicas=[NEAR, FAR])


def test_a_table_with_items_stays_as_it_is(cluster):
    name = create(cluster, unique("occupied"))
    cluster.put(name, HOME, "there", n=1)
    code, message = error_of(cluster.client(HOME).update_table, TableName=name,
                             MultiRegionConsistency="STRONG", **members("Create", witness=False))
    assert code == "ValidationException" and "contain items" in message
    wait_until(lambda: cluster.status(name, HOME) == "ACTIVE", 60, "the table being at rest")
    assert "MultiRegionConsistency" not in cluster.describe(name, HOME)
    cluster.put(name, HOME, "next", n=2)
    assert set(cluster.items(name, HOME)) == {"there", "next"}


def test_what_a_strong_table_refuses(cluster):
    home = cluster.client(HOME)

    def refusal(call, table, **request):
        code, message = error_of(call, **({"TableName": table} if table else {}), **request)
        assert code == "ValidationException", message
        return message

    def update(table, **request):
        return refusal(home.update_table, table, **request)

    assert "Cannot add replicas to a global table with strong MultiRegionConsistency" \
        in update("two", ReplicaUpdates=actions("Create", FAR))
    assert "Update table delete operation does not include all witnesses." \
        in update("two", ReplicaUpdates=actions("Delete", NEAR))
    assert "At least one of" in update("two", GlobalTableWitnessUpdates=actions("Delete", FAR))
    assert "MultiRegionConsistency parameter is unsupported on existing global table" \
        in update("two", MultiRegionConsistency="EVENTUAL", ReplicaUpdates=actions("Create", FAR))
    assert "Only Replica Create actions are supported when MultiRegionConsistency parameter is " \
        "provided." in update("three", MultiRegionConsistency="STRONG", **members("Delete", False))
    assert "one or more witnesses were not part of the global table. Please retry the request " \
        f"without these witnesses: [{FAR}]." in update("three", **members("Delete", witness=True))
    assert ONLY_ONE in update("three", ReplicaUpdates=actions("Delete", NEAR))
    for table in ("two", "three"):
        for region in (HOME, NEAR):
            assert ONLY_ONE in refusal(cluster.client(region).delete_table, table)
    assert f"Time To Live is not supported {OF_STRONG}." in refusal(
        home.update_time_to_live, "two", TimeToLiveSpecification={"Enabled": True, "AttributeName": "t"})
    for call, request in [
        (home.transact_write_items, {"TransactItems": [{"Put": {"TableName": "two", "Item": key("t")}}]}),
        (home.transact_get_items, {"TransactItems": [{"Get": {"TableName": "two", "Key": key("t")}}]}),
        (home.execute_transaction, {"TransactStatements": [{"Statement": "INSERT INTO two VALUE {'pk': 't'}"}]}),
    ]:
        assert OF_STRONG in refusal(call, None, **request)
    assert cluster.get("two", HOME, "t") is None


def test_the_witness_is_no_table_and_its_name_is_free(cluster):
    name, far = create(cluster, unique("witnessed")), cluster.client(FAR)
    make_strong(cluster, name, witness=True)
    cluster.put(name, HOME, "whose", owner="strong")
    assert name not in far.list_tables()["TableNames"]
    arn = cluster.describe(name, HOME)["TableArn"].replace(HOME, FAR)
    for call, request in [(far.describe_table, {"TableName": name}),
                          (far.delete_table, {"TableName": name}),
                          (far.get_item, {"TableName": name, "Key": key("whose")}),
                          (far.put_item, {"TableName": name, "Item": key("whose")}),
                          (far.list_tags_of_resource, {"ResourceArn": arn})]:
        assert error_of(call, **request)[0] == "ResourceNotFoundException"
    cluster.create_table(name, FAR)
    cluster.put(name, FAR, "whose", owner="namesake")
    cluster.put(name, NEAR, "other")
    assert cluster.items(name, FAR) == {"whose": {"pk": "whose", "owner": "namesake"}}
    assert cluster.get(name, NEAR, "whose")["owner"] == "strong"
    assert standings(cluster, name)[FAR]["role"] == "witness"
    far.delete_table(TableName=name)
    wait_until(lambda: name not in far.list_tables()["TableNames"], 20, "the namesake's end")


# Items

def test_every_strong_read_is_the_newest_in_every_region(cluster):
    where = {"TableName": "three", "ConsistentRead": True}
    equals = {"ExpressionAttributeValues": {":k": {"S": "newest"}}}
    statement = {"Statement": "SELECT * FROM three WHERE pk = 'newest'", "ConsistentRead": True}
    reads = [
        lambda c: c.get_item(Key=key("newest"), **where)["Item"],
        lambda c: c.query(KeyConditionExpression="pk = :k", **equals, **where)["Items"][0],
        lambda c: c.scan(FilterExpression="pk = :k", **equals, **where)["Items"][0],
        lambda c: c.batch_get_item(RequestItems={
            "three": {"Keys": [key("newest")], "ConsistentRead": True}})["Responses"]["three"][0],
        lambda c: c.execute_statement(**statement)["Items"][0],
        lambda c: c.batch_execute_statement(Statements=[statement])["Responses"][0]["Item"],
    ]
    # Two regions answer a write long before the third can have heard of it.
    cluster.fault("slow", "rest", FAR, "--latency", "60ms", "--one-way")
    for n, read in enumerate(reads):
        cluster.put("three", HOME, "newest", n=n)
        assert plain(read(cluster.client(FAR)))["n"] == n
    cluster.put("three", FAR, "newest", n=9)
    assert [plain(reads[0](cluster.client(region)))["n"] for region in REGIONS] == [9, 9, 9]


def test_conditions_are_judged_on_the_newest_version(cluster):
    home, near, far = map(cluster.client, REGIONS)
    item = {"TableName": "three", "Key": key("claim")}
    claim = {"TableName": "three", "ConditionExpression": "attribute_not_exists(pk)"}
    home.put_item(Item=typed({"pk": "claim", "by": HOME, "n": 1}), **claim)
    with pytest.raises(far.exceptions.ConditionalCheckFailedException) as failed:
        far.put_item(Item=key("claim"), ReturnValuesOnConditionCheckFailure="ALL_OLD", **claim)
    assert plain(failed.value.response["Item"])["by"] == HOME
    # The parameters of before expressions, and PartiQL, take the same way.
    added = {"AttributeUpdates": {"n": {"Action": "ADD", "Value": {"N": "1"}}},
             "Expected": {"n": {"Value": {"N": "1"}}}, "ReturnValues": "UPDATED_NEW"}
    assert plain(far.update_item(**item, **added)["Attributes"]) == {"n": 2}
    assert error_of(near.update_item, **item, **added)[0] == "ConditionalCheckFailedException"
    near.execute_statement(Statement="UPDATE three SET n = n + 1 WHERE pk = 'claim' AND n = 2")
    assert error_of(far.execute_statement, Statement="INSERT INTO three VALUE {'pk': 'claim'}")[0] \
        == "DuplicateItemException"
    assert error_of(far.update_item, **item, UpdateExpression="SET n = absent")[0] == "ValidationException"
    assert plain(home.delete_item(**item, ReturnValues="ALL_OLD")["Attributes"])["n"] == 3
    assert cluster.get("three", FAR, "claim") is None


def test_batches_and_global_indexes(cluster):
    names = [f"member-{n}" for n in range(25)]
    puts = [{"PutRequest": {"Item": typed({"pk": name, "team": "blue"})}} for name in names]
    assert not cluster.client(FAR).batch_write_item(RequestItems={"three": puts})["UnprocessedItems"]
    deletes = [{"DeleteRequest": {"Key": key(name)}} for name in names[:5]]
    assert not cluster.client(NEAR).batch_write_item(RequestItems={"three": deletes})["UnprocessedItems"]
    found = cluster.client(HOME).batch_get_item(
        RequestItems={"three": {"Keys": list(map(key, names)), "ConsistentRead": True}})
    assert {item["pk"]["S"] for item in found["Responses"]["three"]} == set(names[5:])
    for region in REGIONS:
        wait_until(lambda: set(names[5:]) == {item["pk"]["S"] for item in cluster.client(region).query(
            TableName="three", IndexName="by-team", KeyConditionExpression="team = :t",
            ExpressionAttributeValues={":t": {"S": "blue"}})["Items"]}, 20, f"the index in {region}")


def test_a_counter_of_all_regions_is_exact_and_their_streams_are_equal(cluster):
    seen, conflicts = [], []

    def count(region):
        """Until regions have met, and each has counted ten times."""
        client, done = cluster.client(region, retries=0), 0
        for _ in range(2_000):
            try:
                answer = client.update_item(
                    TableName="three", Key=key("counter"), UpdateExpression="ADD n :one",
                    ExpressionAttributeValues={":one": {"N": "1"}}, ReturnValues="UPDATED_NEW")
                seen.append(plain(answer["Attributes"])["n"])
                done += 1
            except ClientError as error:
                assert (error.response["Error"]["Code"], error.response["Error"]["Message"]) == CONFLICT
                conflicts.append(region)
            if done >= 10 and conflicts:
                return
        raise AssertionError(f"{region} counted {done} times, with {len(conflicts)} conflicts")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(count, REGIONS))
    assert sorted(seen) == list(range(1, len(seen) + 1))
    assert [cluster.get("three", region, "counter")["n"] for region in REGIONS] == [len(seen)] * 3
    cluster.converged("three")
    assert cluster.conflicts("three") == [] and cluster.backlog("three") == {}

    def changes(region):
        """By key, in the order of the stream."""
        streams, found = cluster.client(region, service="dynamodbstreams"), collections.defaultdict(list)
        arn = cluster.describe("three", region)["LatestStreamArn"]
        for shard in streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]:
            iterator = streams.get_shard_iterator(
                StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
            for record in streams.get_records(ShardIterator=iterator)["Records"]:
                change = record["dynamodb"]
                found[change["Keys"]["pk"]["S"]].append(
                    (record["eventName"], change.get("OldImage"), change.get("NewImage")))
        return found

    wait_until(lambda: changes(HOME) == changes(NEAR) == changes(FAR), 20, "equal streams")
    assert [plain(new)["n"] for _, _, new in changes(FAR)["counter"]] == sorted(seen)


def test_bills_metrics_and_plans_know_a_strong_table(cluster):
    cluster.put("two", HOME, "billed")
    assert cluster.get("two", NEAR, "billed")
    assert {each["region"] for each in cluster.json("partitions", "two")["tables"]} == {HOME, NEAR}
    assert [each["region"] for each in cluster.converged("two")["tables"][0]["regions"]] == [HOME, NEAR]
    uses = cluster.json("cost")["observation"]["resources"]
    assert {use["region"] for use in uses if use["table"] == "two"} == {HOME, NEAR}
    assert "(MRSC), no replication lag" in cluster.atoll("lag").stdout

    def metrics(region):
        found = cluster.client(region, service="cloudwatch").list_metrics(
            Dimensions=[{"Name": "TableName", "Value": "two"}])["Metrics"]
        return {metric["MetricName"] for metric in found}

    wait_until(lambda: "ConsumedWriteCapacityUnits" in metrics(NEAR), 20, "the replica's metrics")
    assert "ReplicationLatency" not in metrics(HOME) and metrics(FAR) == set()

    def plan(*regions):
        file = cluster.directory / "wished.yaml"
        file.write_text(regions_text(*regions, nodes=3, partitions_per_table=2))
        done = cluster.atoll("cluster", "plan", file, check=False)
        return " ".join((done.stdout + done.stderr).split())

    assert "joins without tables" in plan(*REGIONS, "eu-west-1")
    assert re.search(
        rf"{FAR} is one of the three regions of MRSC tables (\S+, )*three, two", plan(HOME, NEAR))


# Regions that are lost

def test_a_cut_between_two_regions_is_gone_round_by_way_of_the_third(cluster):
    cluster.fault("partition", HOME, NEAR)
    for table in ("two", "three"):
        for n, (writer, reader) in enumerate([(HOME, NEAR), (NEAR, HOME)]):
            write(cluster, table, writer, f"round-{n}", n=n)
            assert first_strong_read(cluster, table, reader, f"round-{n}")["n"] == n


def test_a_replica_that_fis_isolates_serves_old_reads_while_two_go_on_and_catches_up(cluster):
    cluster.put("three", HOME, "lost", n=1)
    experiment = Experiment(cluster, pause_of("three", region=HOME), HOME)
    experiment.until("running")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        refused = pool.submit(is_refused, cluster, "three", HOME)
        write(cluster, "three", NEAR, "lost", n=2)
        assert first_strong_read(cluster, "three", FAR, "lost")["n"] == 2
    assert refused.result()
    assert cluster.get("three", HOME, "lost", consistent=False)["n"] == 1
    wait_for_states(cluster, "three", "no quorum", "level", "level")
    # It cannot give up the two that go on.
    dissolve = cluster.client(HOME, retries=0).update_table
    assert status_of(dissolve, TableName="three", **members("Delete", witness=False)) == 500
    assert standings(cluster, "three")[HOME]["leads"] == 0
    assert standings(cluster, "three")[HOME]["entriesBehind"] > 0
    told = cluster.atoll("status", check=False).stdout
    assert "no quorum" in told and "degraded" in told
    cluster.put("two", HOME, "unpaused")
    experiment.stop()
    assert first_strong_read(cluster, "three", HOME, "lost")["n"] == 2
    cluster.converged("three")


def test_backups_restores_and_exports_wait_for_a_quorum_and_lack_no_acknowledged_write(cluster):
    table, far = create(cluster, unique("saved")), backups.client_of(cluster, FAR)
    make_strong(cluster, table)
    far.update_continuous_backups(
        TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    wait_until(lambda: "EarliestRestorableDateTime" in backups.window(cluster, table, FAR), 60)
    (bucket := cluster.cluster_directory / "buckets" / table).mkdir(parents=True)
    cluster.fault("partition", FAR, "rest")
    cut, keys = backups.now(), {f"k{number}" for number in range(6)}
    for name in keys:
        write(cluster, table, HOME, name)
    acknowledged = backups.now()
    write(cluster, table, HOME, "later")
    past = backups.restore(cluster, FAR, SourceTableName=table, RestoreDateTime=acknowledged)
    far.export_table_to_point_in_time(
        TableArn=cluster.describe(table, FAR)["TableArn"], S3Bucket=table, ExportTime=acknowledged)
    arn = far.create_backup(TableName=table, BackupName="cut")["BackupDetails"]["BackupArn"]
    report = backups.report(cluster, table)
    assert [backup["status"] for backup in report["backups"]] == ["CREATING"]
    assert "ItemCount" in far.describe_backup(BackupArn=arn)["BackupDescription"]["SourceTableDetails"]
    assert report["windows"][0]["latestNs"] <= cut.timestamp() * 1e9
    assert not list(bucket.rglob("*.json.gz")) and cluster.status(past, FAR) == "CREATING"

    cluster.heal()
    wait_until(lambda: all(job["status"] == "done" for job in backups.report(cluster, table)["jobs"]),
               backups.PATIENCE, "the backup and the export")
    # The writes arrived after the restore time, but were acknowledged before it.
    assert set(backups.restored(cluster, past, FAR)) == keys
    lines = [line for path in bucket.rglob("*.json.gz") for line in gzip.open(path)]
    assert {json.loads(line)["Item"]["pk"]["S"] for line in lines} == keys
    again = backups.restore(cluster, FAR, BackupArn=arn)
    assert set(backups.restored(cluster, again, FAR)) == keys | {"later"}


def test_what_was_answered_outlives_a_region_and_a_restart_of_all(cluster):
    write(cluster, "two", HOME, "durable", n=1)
    cluster.fault("region-down", HOME)
    # The second vote is the witness's.
    assert first_strong_read(cluster, "two", NEAR, "durable")["n"] == 1
    write(cluster, "two", NEAR, "durable", n=2)
    wait_for_states(cluster, "two", "unknown", "level", "level")
    cluster.stop()
    cluster.start()
    assert first_strong_read(cluster, "two", HOME, "durable")["n"] == 2
    # The latter once a table was dissolved.
    assert re.search(r"\nformat (15|16)\n", (cluster.data(f"{FAR}-a") / "identity").read_text())


def test_a_described_strong_table_is_made_strong(cluster, tmp_path):
    name = create(cluster, unique("described"))
    make_strong(cluster, name, witness=True)
    described = cluster.client(HOME).describe_table(TableName=name)["Table"]
    described["TableName"] = copy = unique("copy")
    file = tmp_path / "table.json"
    file.write_text(json.dumps({"Table": described}, default=str))
    cluster.atoll("table", "create", file)
    made = cluster.client(NEAR).describe_table(TableName=copy)["Table"]
    assert made["MultiRegionConsistency"] == "STRONG"
    assert [each["RegionName"] for each in made["GlobalTableWitnesses"]] == [FAR]
