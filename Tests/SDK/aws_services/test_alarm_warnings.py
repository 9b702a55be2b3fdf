"""An alarm gets a warning if and only if no published metric can match it."""

import contextlib

import boto3
import pytest
from botocore.exceptions import ClientError
from conftest import Cluster, regions_text, wait_until

US, EU = "us-east-1", "eu-west-1"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU))
    yield cluster
    cluster.close()


@pytest.fixture
def watch(cluster):
    keys = {"aws_access_key_id": "local", "aws_secret_access_key": "local"}
    client = boto3.client("cloudwatch", region_name=US, endpoint_url=cluster.endpoint, **keys)
    yield client
    for page in list(client.get_paginator("describe_alarms").paginate()):
        client.delete_alarms(AlarmNames=[alarm["AlarmName"] for alarm in page["MetricAlarms"]])


def put_alarm(watch, name, **metric):
    watch.put_metric_alarm(
        AlarmName=name,
        Statistic="Sum",
        Period=60,
        EvaluationPeriods=1,
        Threshold=1,
        ComparisonOperator="GreaterThanThreshold",
        **{"Namespace": "AWS/DynamoDB"} | metric,
    )


def test_an_alarm_that_cannot_get_data_has_a_warning(cluster, watch):
    table = [{"Name": "TableName", "Value": "orders"}]
    operation = [*table, {"Name": "Operation", "Value": "PutItem"}]
    put_alarm(watch, "broken", MetricName="SystemErrors", Dimensions=table)
    put_alarm(watch, "misspelled", MetricName="SystemError", Dimensions=operation)
    put_alarm(watch, "sound", MetricName="SystemErrors", Dimensions=operation)
    put_alarm(watch, "own", MetricName="SystemErrors", Namespace="Shop")
    reasons = {
        one["AlarmName"]: one.get("NeverHasData") for one in cluster.json("alarms")["alarms"]
    }
    assert "TableName and Operation" in reasons["broken"]
    assert "SystemErrors" in reasons["misspelled"]
    assert reasons["sound"] is None and reasons["own"] is None
    assert "alarm broken in us-east-1 can never get data" in cluster.atoll("alarms").stdout


def test_no_published_metric_has_a_warning(cluster, watch):
    cluster.create_table("orders", regions=[EU])
    client = cluster.client(US)

    def published():
        cluster.put("orders", US, "a")
        client.scan(TableName="orders")
        client.execute_statement(Statement="SELECT * FROM orders WHERE pk = 'a'")
        with contextlib.suppress(ClientError):
            client.delete_item(
                TableName="orders",
                Key={"pk": {"S": "a"}},
                ConditionExpression="attribute_not_exists(pk)",
            )
        metrics = watch.list_metrics(Namespace="AWS/DynamoDB")["Metrics"]
        wanted = {"ReplicationLatency", "ConditionalCheckFailedRequests", "ReturnedItemCount"}
        return wanted <= {metric["MetricName"] for metric in metrics} and metrics

    metrics = wait_until(published, 150)
    for number, metric in enumerate(metrics):
        put_alarm(watch, f"alarm-{number}", **metric)
    alarms = cluster.json("alarms")["alarms"]
    assert len(alarms) == len(metrics)
    assert [alarm for alarm in alarms if alarm.get("NeverHasData")] == []
