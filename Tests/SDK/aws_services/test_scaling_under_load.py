"""From load to metrics, to a policy's alarm, to UpdateTable, to what nodes admit.

The alarm wants two whole minutes of the clock, so this waits for one to two, with next to no work.
In a file of its own, others run beside it.
"""
import time

from botocore.exceptions import ClientError
from conftest import regions_text, typed, wait_until

US = "us-east-1"
WRITES = {
    "ServiceNamespace": "dynamodb", "ResourceId": "table/busy",
    "ScalableDimension": "dynamodb:table:WriteCapacityUnits"}


def test_load_raises_the_capacity_and_the_new_one_is_enforced(cluster_factory):
    # At a tenth, ten units are one write a second.
    cluster = cluster_factory(text=regions_text(US, capacity="×0.1", partitions_per_table=1))
    client, scaling = cluster.client(US, retries=0), cluster.client(US, service="application-autoscaling")
    cluster.client(US).create_table(
        TableName="busy", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
        ProvisionedThroughput={"ReadCapacityUnits": 10, "WriteCapacityUnits": 10})
    wait_until(lambda: cluster.status("busy", US) == "ACTIVE")
    scaling.register_scalable_target(**WRITES, MinCapacity=10, MaxCapacity=50)
    scaling.put_scaling_policy(
        **WRITES, PolicyName="track", PolicyType="TargetTrackingScaling",
        TargetTrackingScalingPolicyConfiguration={"TargetValue": 10.0, "PredefinedMetricSpecification": {
            "PredefinedMetricType": "DynamoDBWriteCapacityUtilization"}})

    def drain():
        """Writes until the table refuses: how many it took, and between when it was refused."""
        for admitted in range(20_000):
            asked = time.monotonic()
            try:
                client.put_item(TableName="busy", Item=typed({"pk": "k"}))
            except ClientError as error:
                (reason,) = error.response["ThrottlingReasons"]
                if reason["reason"] == "TableWriteProvisionedThroughputExceeded":
                    return admitted, asked, time.monotonic()
        raise AssertionError("the table's capacity does not run out")

    def check_rate(rate, count):
        """Nothing is saved at a refusal, so between two the table takes its rate, however slow we are."""
        _, earliest, latest = drain()
        total = 0

        def has_enough():
            nonlocal total
            admitted, asked, refused = drain()
            total += admitted
            assert rate * (asked - latest) - 3 <= total <= rate * (refused - earliest) + 3
            return total >= count
        wait_until(has_enough, 60, f"{count} writes")

    def scaled():
        drain()
        activities = scaling.describe_scaling_activities(**WRITES)["ScalingActivities"]
        return [one for one in activities if one["StatusCode"] == "Successful"
                and one["Description"] == "Setting write capacity units to 50."]

    check_rate(1, 10)
    (activity,) = wait_until(scaled, 300, "more capacity")
    assert activity["Cause"].startswith("monitor alarm TargetTracking-table/busy-AlarmHigh-")
    assert cluster.describe("busy", US)["ProvisionedThroughput"]["WriteCapacityUnits"] == 50
    check_rate(5, 20)
