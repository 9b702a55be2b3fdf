"""Application Auto Scaling, the rules for changes of capacity, and `atoll run step-in-load`.

What alarms and schedules do over hours is tested in virtual time: Tests/AWS/AutoScalingServiceTests.
"""
import datetime
import json
import os
import subprocess
import time
import zoneinfo

import pytest
import rawhttp
import response_shapes
from conftest import BINARY, ROOT, Cluster, error_of, regions_text, unique, wait_until

US, EU = "us-east-1", "eu-west-1"
KEYS = [{"AttributeName": "pk", "KeyType": "HASH"}]


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU, capacity="real", partitions_per_table=1))
    response_shapes.watch(cluster.client(US).meta.events)
    yield cluster
    cluster.close()


def scaling(cluster, region=US):
    return cluster.client(region, service="application-autoscaling", timeout=40)


def units(reads, writes):
    return {"ReadCapacityUnits": reads, "WriteCapacityUnits": writes}


def make_table(cluster, name="scaled"):
    """With 10 units of each kind, as has its index."""
    name = unique(name)
    cluster.client(US).create_table(
        TableName=name, KeySchema=KEYS, ProvisionedThroughput=units(10, 10),
        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
        GlobalSecondaryIndexes=[{
            "IndexName": "turned", "KeySchema": KEYS, "Projection": {"ProjectionType": "ALL"},
            "ProvisionedThroughput": units(10, 10)}])
    wait_until(lambda: cluster.status(name, US) == "ACTIVE", 60)
    return name


def provisioned(cluster, table, region=US):
    """Reads and writes of the table, then of its index."""
    described = cluster.describe(table, region)
    return [
        owner["ProvisionedThroughput"][f"{way}CapacityUnits"]
        for owner in (described, *described["GlobalSecondaryIndexes"]) for way in ("Read", "Write")]


def key(table, way="Write", index=False):
    return {
        "ServiceNamespace": "dynamodb", "ResourceId": f"table/{table}" + "/index/turned" * index,
        "ScalableDimension": f"dynamodb:{'index' if index else 'table'}:{way}CapacityUnits"}


def track(client, table, way="Write", index=False, least=1):
    client.register_scalable_target(**key(table, way, index), MinCapacity=least, MaxCapacity=100)
    return client.put_scaling_policy(
        **key(table, way, index), PolicyName="track", PolicyType="TargetTrackingScaling",
        TargetTrackingScalingPolicyConfiguration={
            "TargetValue": 70.0, "ScaleInCooldown": 60, "PredefinedMetricSpecification": {
                "PredefinedMetricType": f"DynamoDB{way}CapacityUtilization"}})


def bounds(cluster, region, resource):
    targets = scaling(cluster, region).describe_scalable_targets(
        ServiceNamespace="dynamodb", ResourceIds=[resource])["ScalableTargets"]
    return [(target["MinCapacity"], target["MaxCapacity"]) for target in targets]


def ended(client, named, count=1):
    """The activities, the latest first, once so many have ended."""
    def activities():
        found = client.describe_scaling_activities(**named)["ScalingActivities"]
        return len(found) >= count and all("EndTime" in one for one in found) and found
    return wait_until(activities, 60, "the end of the activities")


def test_registering_moves_the_capacity_into_the_bounds(cluster):
    table, client = make_table(cluster), scaling(cluster)
    client.register_scalable_target(**key(table), MinCapacity=25, MaxCapacity=50)
    client.register_scalable_target(**key(table, "Read", index=True), MinCapacity=1, MaxCapacity=4)
    (activity,) = ended(client, key(table))
    ended(client, key(table, "Read", index=True))
    assert provisioned(cluster, table) == [10, 25, 4, 10]
    assert (activity["Cause"], activity["Description"], activity["StatusCode"]) == (
        "minimum capacity was set to 25", "Setting write capacity units to 25.", "Successful")
    events = [event["text"] for event in cluster.json("status")["events"]]
    assert any(f"table/{table}: write capacity 10 → 25" in event for event in events), events


def test_what_cannot_be_scaled_is_refused(cluster):
    client, bounds = scaling(cluster), {"MinCapacity": 1, "MaxCapacity": 2}
    assert error_of(client.register_scalable_target, **key("nowhere"), **bounds) == (
        "ValidationException", "DynamoDB table does not exist: table/nowhere")
    cluster.create_table("on-demand")
    assert error_of(client.register_scalable_target, **key("on-demand"), **bounds)[1].endswith(
        "PAY_PER_REQUEST table mode is not scalable.")
    assert error_of(client.deregister_scalable_target, **key("on-demand"))[0] == \
        "ObjectNotFoundException"
    for name in ("x", "a b", "é" * 300):
        assert error_of(client.register_scalable_target, **key(name), **bounds)[0] == \
            "ValidationException"


def test_a_policy_has_its_alarms_in_cloudwatch(cluster):
    table, client = make_table(cluster), scaling(cluster)
    policy = track(client, table, "Read", index=True)

    def alarms():
        return cluster.client(US, service="cloudwatch").describe_alarms(
            AlarmNamePrefix=f"TargetTracking-table/{table}/index/turned-")["MetricAlarms"]

    assert [alarm["AlarmArn"] for alarm in alarms()] == [one["AlarmARN"] for one in policy["Alarms"]]
    assert [(alarm["MetricName"], alarm["Threshold"]) for alarm in alarms()] == [
        ("ConsumedReadCapacityUnits", 420), ("ConsumedReadCapacityUnits", 300),
        ("ProvisionedReadCapacityUnits", 10), ("ProvisionedReadCapacityUnits", 10)]
    client.deregister_scalable_target(**key(table, "Read", index=True))
    assert alarms() == []


def test_a_scheduled_action_is_read_in_its_time_zone(cluster):
    table, client = make_table(cluster), scaling(cluster)
    client.register_scalable_target(**key(table), MinCapacity=1, MaxCapacity=50)

    def is_done():
        """Put again until it was in time: a machine may stall for longer than the lead."""
        soon = datetime.datetime.now(zoneinfo.ZoneInfo("Asia/Kolkata")) + datetime.timedelta(seconds=2)
        client.put_scheduled_action(
            **key(table), ScheduledActionName="soon", Schedule=f"at({soon:%Y-%m-%dT%H:%M:%S})",
            Timezone="Asia/Kolkata", ScalableTargetAction={"MinCapacity": 30})
        return datetime.datetime.now(soon.tzinfo) < soon - datetime.timedelta(seconds=1)

    wait_until(is_done, 60)
    causes = [activity["Cause"] for activity in ended(client, key(table), 2)]
    assert causes == ["minimum capacity was set to 30", "scheduled action name soon was triggered"]
    assert provisioned(cluster, table)[1] == 30
    for zone in ("Europe/../../../etc/passwd", "Europe", "europe/london"):
        assert error_of(
            client.put_scheduled_action, **key(table), ScheduledActionName="soon", Timezone=zone,
        ) == ("ValidationException", f"Invalid schedule timezone: {zone}")


def test_the_fifth_decrease_is_refused_and_auto_scaling_says_so(cluster):
    table, client = make_table(cluster), scaling(cluster)
    left = iter(range(9, 0, -1))
    # A midnight between them begins the count anew.
    while cluster.describe(table, US)["ProvisionedThroughput"]["NumberOfDecreasesToday"] < 4:
        cluster.client(US).update_table(TableName=table, ProvisionedThroughput=units(next(left), 10))
    client.register_scalable_target(**key(table), MinCapacity=1, MaxCapacity=2)
    (activity,) = ended(client, key(table))
    assert activity["StatusCode"] == "Failed" and provisioned(cluster, table)[1] == 10
    assert activity["StatusMessage"].startswith(
        "Failed to set write capacity units to 2. Reason: Failed updating table: Subscriber limit "
        "exceeded: Provisioned throughput decreases are limited within a given UTC day.")


def test_a_global_table_scales_its_writes_everywhere_and_its_reads_in_each_region(cluster):
    table, client = make_table(cluster), cluster.client(US)
    adding = {"TableName": table, "ReplicaUpdates": [{"Create": {"RegionName": EU}}]}
    for index, what in ((False, "Table"), (True, "GSI")):
        assert error_of(client.update_table, **adding)[1] == \
            f"{what} write capacity should either be Pay-Per-Request or AutoScaled."
        track(scaling(cluster), table, index=index)
    cluster.add_replica(table, US, EU)

    def policies():
        return scaling(cluster, EU).describe_scaling_policies(**key(table))["ScalingPolicies"]

    assert [policy["PolicyName"] for policy in wait_until(policies, 60)] == ["track"]
    track(scaling(cluster, EU), table, "Read", least=40)
    ended(scaling(cluster, EU), key(table, "Read"))
    scaling(cluster, EU).register_scalable_target(**key(table), MinCapacity=20)
    wait_until(lambda: provisioned(cluster, table, US) == [10, 20, 10, 10], 60)
    assert provisioned(cluster, table, EU) == [40, 20, 10, 10]
    (replica,) = cluster.describe(table, US)["Replicas"]
    assert replica["ProvisionedThroughputOverride"] == {"ReadCapacityUnits": 40}

    def least():
        told = client.describe_table_replica_auto_scaling(TableName=table)
        return {
            replica["RegionName"]: [
                replica[f"ReplicaProvisioned{way}CapacityAutoScalingSettings"].get("MinimumUnits")
                for way in ("Read", "Write")]
            for replica in told["TableAutoScalingDescription"]["Replicas"]}

    wait_until(lambda: least() == {US: [None, 1], EU: [40, 20]}, 60)

    # DynamoDB's own way to the same.
    def settings(units):
        return {"MinimumUnits": units, "MaximumUnits": 90, "ScalingPolicyUpdate": {
            "TargetTrackingScalingPolicyConfiguration": {"TargetValue": 50.5}}}

    update, reads = client.update_table_replica_auto_scaling, \
        "ReplicaProvisionedReadCapacityAutoScalingUpdate"
    update(
        TableName=cluster.describe(table, US)["TableArn"],
        ProvisionedWriteCapacityAutoScalingUpdate=settings(5), ReplicaUpdates=[
            {"RegionName": US, reads: settings(6)},
            {"RegionName": EU, reads: {"AutoScalingDisabled": True}}])
    wait_until(lambda: least() == {US: [6, 5], EU: [None, 5]}, 60)
    assert [policy["PolicyName"] for policy in policies()] == [
        f"DynamoDBWriteCapacityUtilization:table/{table}"]
    assert error_of(
        update, TableName="nowhere", ProvisionedWriteCapacityAutoScalingUpdate=settings(5),
    ) == ("ResourceNotFoundException", "Global table with name: 'nowhere' does not exist.")
    assert error_of(update, TableName=table, ProvisionedWriteCapacityAutoScalingUpdate=settings(91)) \
        == ("ValidationException", "Maximum capacity cannot be less than minimum capacity")

    # What one region refuses changes no other: here it has not heard of an index yet.
    cluster.atoll("fault", "partition", US, EU)
    try:
        cluster.client(EU).update_table(
            TableName=table, AttributeDefinitions=[{"AttributeName": "late", "AttributeType": "S"}],
            GlobalSecondaryIndexUpdates=[{"Create": {
                "IndexName": "late", "KeySchema": [{"AttributeName": "late", "KeyType": "HASH"}],
                "Projection": {"ProjectionType": "KEYS_ONLY"},
                "ProvisionedThroughput": {"ReadCapacityUnits": 5, "WriteCapacityUnits": 5}}}])
        wait_until(lambda: {index["IndexStatus"] for index in cluster.describe(table, EU)[
            "GlobalSecondaryIndexes"]} == {"ACTIVE"}, 60)
        code, message = error_of(
            cluster.client(EU).update_table_replica_auto_scaling, TableName=table,
            GlobalSecondaryIndexUpdates=[
                {"IndexName": "late", "ProvisionedWriteCapacityAutoScalingUpdate": settings(7)}])
        assert code == "ValidationException" and US in message and "late" in message
        # The index keeps the bounds that it took from its table.
        assert bounds(cluster, EU, f"table/{table}/index/late") == [(5, 90)]
    finally:
        cluster.atoll("heal", "--all")
    wait_until(lambda: bounds(cluster, US, f"table/{table}/index/late") == [(5, 90)], 60)


def test_a_global_table_that_is_switched_to_provisioned_gets_write_scaling(cluster):
    table, client = unique("switched"), cluster.client(US)
    cluster.create_table(table, regions=[EU])
    client.update_table(TableName=table, BillingMode="PROVISIONED", ProvisionedThroughput=units(10, 20))
    for region in (US, EU):
        wait_until(lambda: bounds(cluster, region, f"table/{table}") == [(20, 40_000)], 60)

    def described(way):
        replicas = client.describe_table_replica_auto_scaling(TableName=table)[
            "TableAutoScalingDescription"]["Replicas"]
        return [one[f"ReplicaProvisioned{way}CapacityAutoScalingSettings"] for one in replicas]

    # Every member of an update is read back in both regions.
    role = wait_until(lambda: described("Write")[0].get("AutoScalingRoleArn"), 60)
    policy = {"PolicyName": "mine", "TargetTrackingScalingPolicyConfiguration": {
        "DisableScaleIn": True, "ScaleInCooldown": 30, "ScaleOutCooldown": 40, "TargetValue": 55.5}}
    settings = {"MinimumUnits": 2, "MaximumUnits": 30, "AutoScalingRoleArn": role}
    update = client.update_table_replica_auto_scaling
    update(TableName=table,
           ProvisionedWriteCapacityAutoScalingUpdate={**settings, "ScalingPolicyUpdate": policy})
    wait_until(lambda: described("Write") == [{**settings, "ScalingPolicies": [policy]}] * 2, 60)
    assert described("Read") == [{"AutoScalingDisabled": True, "ScalingPolicies": []}] * 2

    # The update describes the table again before it responds, and must not restore the defaults.
    update(TableName=table, ProvisionedWriteCapacityAutoScalingUpdate={"AutoScalingDisabled": True})
    assert [bounds(cluster, region, f"table/{table}") for region in (US, EU)] == [[], []]


def test_every_replica_and_index_is_updating_until_its_new_units_serve(cluster_factory):
    slow = cluster_factory(text=regions_text(US, EU, control_plane_delay="2s", partitions_per_table=1))
    table = make_table(slow)
    for index in (False, True):
        track(scaling(slow), table, index=index)
    slow.add_replica(table, US, EU)
    wait_until(lambda: [slow.status(table, region) for region in (US, EU)] == ["ACTIVE"] * 2)
    name = slow.describe(table, US)["GlobalSecondaryIndexes"][0]["IndexName"]
    asked = time.monotonic()
    slow.client(US).update_table(TableName=table, GlobalSecondaryIndexUpdates=[{"Update": {
        "IndexName": name,
        "ProvisionedThroughput": {"ReadCapacityUnits": 10, "WriteCapacityUnits": 30}}}])

    def is_through(region):
        described = slow.describe(table, region)
        (index,) = described["GlobalSecondaryIndexes"]
        units = index["ProvisionedThroughput"]["WriteCapacityUnits"]
        assert described["TableStatus"] == index["IndexStatus"]
        assert units == 10 or index["IndexStatus"] == "ACTIVE" and time.monotonic() > asked + 1.5
        return units == 30

    wait_until(lambda: all([is_through(US), is_through(EU)]))


def test_only_the_supervisor_tells_nodes_what_is_scaled(cluster):
    def refusal(port, header=b""):
        asked = rawhttp.request("NoteAutoScaling", {"TableName": "nowhere", "Notes": []})
        with rawhttp.Connection(port) as connection:
            connection.send(asked.replace(b"Host:", header + b"Host:"))
            return connection.answer().error

    node, control = cluster.nodes(US)[0]["port"], b"X-Atoll-Control: 1\r\n"
    assert refusal(node, control) == "ResourceNotFoundException"
    assert refusal(node) == refusal(cluster.region_port(US), control) == "UnknownOperationException"


def test_contributor_insights_are_switched_for_a_table_and_for_an_index(cluster):
    table, client = make_table(cluster), cluster.client(US)
    told = client.update_contributor_insights(TableName=table, ContributorInsightsAction="ENABLE")
    assert told["ContributorInsightsStatus"] == "ENABLING"
    client.update_contributor_insights(
        TableName=table, IndexName="turned", ContributorInsightsAction="ENABLE",
        ContributorInsightsMode="THROTTLED_KEYS")

    def rules(**index):
        told = client.describe_contributor_insights(TableName=table, **index)
        return [rule.rpartition("-")[0] for rule in told.get("ContributorInsightsRuleList", [])]

    assert rules() == [f"DynamoDBContributorInsights-{kind}-{table}" for kind in ("PKC", "PKT")]
    assert rules(IndexName="turned") == [f"DynamoDBContributorInsights-PKT-{table}-turned"]
    first = client.list_contributor_insights(MaxResults=1)
    second = client.list_contributor_insights(NextToken=first["NextToken"])
    listed = first["ContributorInsightsSummaries"] + second["ContributorInsightsSummaries"]
    assert [(one.get("IndexName"), one["ContributorInsightsStatus"]) for one in listed] == [
        (None, "ENABLED"), ("turned", "ENABLED")]
    client.update_contributor_insights(TableName=table, ContributorInsightsAction="DISABLE")
    assert rules() == []
    assert len(client.list_contributor_insights(TableName=table)["ContributorInsightsSummaries"]) == 1


def test_all_of_it_outlives_the_cluster_s_processes(cluster):
    table, client = make_table(cluster), scaling(cluster)
    track(client, table, least=11)
    client.put_scheduled_action(
        **key(table), ScheduledActionName="night", Schedule="cron(0 3 1 1 ? 2099)",
        Timezone="Europe/London", ScalableTargetAction={"MaxCapacity": 30})
    ended(client, key(table))
    named = {"ServiceNamespace": "dynamodb", "ResourceIds": [f"table/{table}"]}
    arn = client.describe_scalable_targets(**named)["ScalableTargets"][0]["ScalableTargetARN"]
    client.tag_resource(ResourceARN=arn, Tags={"team": "shop", "old": "yes"})
    client.untag_resource(ResourceARN=arn, TagKeys=["old"])

    def everything():
        return [
            client.describe_scalable_targets(**named)["ScalableTargets"],
            client.describe_scaling_policies(**key(table))["ScalingPolicies"],
            client.describe_scheduled_actions(**key(table))["ScheduledActions"],
            client.describe_scaling_activities(**key(table))["ScalingActivities"],
            client.list_tags_for_resource(ResourceARN=arn)["Tags"]]

    before = everything()
    assert all(before) and before[-1] == {"team": "shop"}
    cluster.stop()
    cluster.start()
    assert everything() == before
    names = [alarm["AlarmName"] for alarm in before[1][0]["Alarms"]]
    watch = cluster.client(US, service="cloudwatch")
    assert len(watch.describe_alarms(AlarmNames=names)["MetricAlarms"]) == 4


# In virtual time

STEP = (ROOT / "scripts" / "experiments" / "step-in-load.yaml").read_text()


def run(folder, text, *options):
    (folder / "day.yaml").write_text(text)
    return subprocess.run(
        [BINARY, "run", "day.yaml", *options], cwd=folder, env={**os.environ, "NO_COLOR": "1"},
        capture_output=True, text=True, timeout=200)


def test_the_step_in_load_is_as_its_page_shows_it(tmp_path):
    done = run(tmp_path, STEP)
    assert done.returncode == 0, done.stdout + done.stderr
    page = (ROOT / "docs/how-to/capacity.md").read_text()
    shown = page.partition("$ atoll run step-in-load\n")[2].partition("```")[0]
    assert shown and all(part in done.stdout for part in shown.split("…\n")), done.stdout


def test_a_schedule_takes_the_cost_out_of_the_step(tmp_path):
    scheduled = STEP.replace("# schedule:", "schedule:").replace("#   - {when", "  - {when")
    late, early = (run(tmp_path, text, "--json", "--expect", "refused = 0") for text in (STEP, scheduled))
    assert (late.returncode, early.returncode) == (1, 0)
    report = json.loads(late.stdout)
    # 300 s of 150 units were saved, and 850 a second were missing.
    (shortage,) = report["shortages"]
    assert shortage["refusedFrom"] - shortage["from"] == 300 * 150 // 850
    refused = sum(minute["asked"] - minute["served"] for minute in report["minutes"])
    assert refused == report["totals"]["refusedUnits"] == shortage["refusedUnits"]


@pytest.mark.parametrize("old, new, said", [
    ("target: 70%", "target: 95%", "expected 10% to 90%"),
    ("max: 4000", "max: 4", "Maximum capacity cannot be less than minimum capacity"),
    ("at: 9h", "at: 0h", "must start later"),
    ("reaction <", "speed <", "metrics are refused, throttled"),
])
def test_a_mistake_in_the_file_is_named(tmp_path, old, new, said):
    done = run(tmp_path, STEP.replace(old, new))
    assert done.returncode == 2 and said in done.stderr and "day.yaml:" in done.stderr, done.stderr
