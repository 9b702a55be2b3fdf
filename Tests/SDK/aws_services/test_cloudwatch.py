"""CloudWatch at the cluster's endpoint, asked by unmodified SDKs in its three protocols.

What alarms decide over time is tested in virtual time: Tests/AWS/CloudWatchServiceTests.
"""
import datetime
import http.client
import http.server
import json
import queue
import subprocess
import threading

import boto3
import botocore.loaders
import botocore.session
import pytest
from botocore.exceptions import ClientError

from conftest import Cluster, regions_text, unique, wait_until

US, EU = "us-east-1", "eu-west-1"
MINUTE = datetime.timedelta(minutes=1)
PROTOCOLS = {
    "smithy-rpc-v2-cbor": "application/cbor", "query": "text/xml",
    "json": "application/x-amz-json-1.0"}
TOPIC = "arn:aws:sns:us-east-1:123456789012:on-call"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU))
    yield cluster
    cluster.close()


@pytest.fixture(scope="module", params=PROTOCOLS)
def watch(request, cluster):
    """A client whose model names one protocol only, as those of older SDKs do."""
    class Loader(botocore.loaders.Loader):
        def load_service_model(self, service_name, type_name, api_version=None):
            model = super().load_service_model(service_name, type_name, api_version)
            if type_name == "service-2":
                model["metadata"].update(protocol=request.param, protocols=[request.param])
            return model

    session = botocore.session.get_session()
    session.register_component("data_loader", Loader())
    client = boto3.Session(botocore_session=session).client(
        "cloudwatch", region_name=US, endpoint_url=cluster.endpoint, aws_access_key_id="local",
        aws_secret_access_key="local")
    headers = client.describe_alarms()["ResponseMetadata"]["HTTPHeaders"]
    assert headers["content-type"] == PROTOCOLS[request.param]
    return client


def now():
    return datetime.datetime.now(datetime.timezone.utc)


def past(minutes):
    return now().replace(second=0, microsecond=0) - minutes * MINUTE


def alarm(name, **others):
    """Without data it keeps the state that a test gives it."""
    return {
        "AlarmName": name, "Namespace": "Shop", "MetricName": name, "Statistic": "Sum",
        "Period": 60, "EvaluationPeriods": 1, "Threshold": 10.0, "TreatMissingData": "ignore",
        "ComparisonOperator": "GreaterThanThreshold", **others}


def described(watch, name):
    (found,) = watch.describe_alarms(AlarmNames=[name])["MetricAlarms"]
    return found


def actions(watch, name):
    items = watch.describe_alarm_history(
        AlarmName=name, HistoryItemType="Action", ScanBy="TimestampAscending")
    return [item["HistorySummary"] for item in items["AlarmHistoryItems"]]


def refusal(call, **arguments):
    with pytest.raises(ClientError) as caught:
        call(**arguments)
    return caught.value


def test_metrics_are_put_listed_and_read(watch, cluster):
    space, start = unique("Shop"), past(5)
    dimensions = [{"Name": "Page", "Value": "<cart> & ü"}, {"Name": "Zone", "Value": "a"}]
    metric = {"Namespace": space, "MetricName": "Wait", "Dimensions": dimensions}
    datum = {"MetricName": "Wait", "Dimensions": dimensions[::-1], "Unit": "Milliseconds"}
    watch.put_metric_data(Namespace=space, MetricData=[
        {**datum, "Timestamp": start, "Values": [1, 2.5, 100], "Counts": [90, 8, 2]},
        {**datum, "Timestamp": start + MINUTE, "Value": 30},
        {"MetricName": "Other", "Value": 1}])
    assert watch.list_metrics(Namespace=space, Dimensions=[{"Name": "Zone"}])["Metrics"] == [metric]
    assert cluster.client(EU, service="cloudwatch").list_metrics(Namespace=space)["Metrics"] == []

    span = {"StartTime": start, "EndTime": start + 3 * MINUTE}
    points = watch.get_metric_statistics(
        **metric, **span, Period=60, Statistics=["Sum", "SampleCount"],
        ExtendedStatistics=["p95", "p99.0"])["Datapoints"]
    assert points[0] == {
        "Timestamp": start, "Sum": 310, "SampleCount": 100, "Unit": "Milliseconds",
        "ExtendedStatistics": {"p95": 2.5, "p99.0": 100}}
    (result,) = watch.get_metric_data(**span, MetricDataQueries=[
        {"Id": "m", "MetricStat": {"Metric": metric, "Period": 60, "Stat": "Maximum"},
         "ReturnData": False},
        {"Id": "e", "Expression": "FILL(m, 0) / 10", "Label": "tenth"}])["MetricDataResults"]
    assert result == {
        "Id": "e", "Label": "tenth", "StatusCode": "Complete", "Values": [0, 3, 10],
        "Timestamps": [start + 2 * MINUTE, start + MINUTE, start]}


def test_a_large_request_is_compressed_and_lists_have_pages(watch):
    space, codings = unique("Many"), []

    def look(request, **_):
        codings.append(request.headers.get("Content-Encoding"))

    watch.meta.events.register("before-send.*.PutMetricData", look)
    watch.put_metric_data(
        Namespace=space, MetricData=[{"MetricName": f"m{n}", "Value": n} for n in range(700)])
    assert codings == [b"gzip"]
    pages = list(watch.get_paginator("list_metrics").paginate(Namespace=space))
    assert [len(page["Metrics"]) for page in pages] == [500, 200]
    assert len({metric["MetricName"] for page in pages for metric in page["Metrics"]}) == 700


def test_an_alarm_through_its_life(watch):
    name = unique("late & <slow>")
    definition = alarm(
        name, EvaluationPeriods=3, DatapointsToAlarm=2, AlarmActions=[TOPIC], OKActions=[],
        AlarmDescription="two\nlines", Dimensions=[{"Name": "a", "Value": "b"}], Unit="Count")
    watch.put_metric_alarm(**definition, Tags=[{"Key": "team", "Value": ""}])
    found = described(watch, name)
    assert {key: found[key] for key in definition} == definition
    assert found["StateValue"] == "INSUFFICIENT_DATA" and found["ActionsEnabled"] is True
    assert found["AlarmArn"] == f"arn:aws:cloudwatch:{US}:000000000000:alarm:{name}"
    assert watch.describe_alarms_for_metric(
        Namespace="Shop", MetricName=name, Dimensions=definition["Dimensions"],
    )["MetricAlarms"] == [found]

    watch.tag_resource(ResourceARN=found["AlarmArn"], Tags=[{"Key": "tier", "Value": "1"}])
    watch.untag_resource(ResourceARN=found["AlarmArn"], TagKeys=["team"])
    assert watch.list_tags_for_resource(ResourceARN=found["AlarmArn"])["Tags"] == [
        {"Key": "tier", "Value": "1"}]

    watch.disable_alarm_actions(AlarmNames=[name])
    watch.set_alarm_state(AlarmName=name, StateValue="ALARM", StateReason="a drill")
    assert described(watch, name)["StateUpdatedTimestamp"] > found["StateUpdatedTimestamp"]
    watch.delete_alarms(AlarmNames=[name])
    pages = watch.get_paginator("describe_alarm_history").paginate(
        AlarmName=name, PaginationConfig={"PageSize": 3})
    assert [item["HistorySummary"] for page in pages for item in page["AlarmHistoryItems"]] == [
        f'Alarm "{name}" deleted', "Alarm updated from INSUFFICIENT_DATA to ALARM",
        f'Alarm "{name}" updated', f'Alarm "{name}" created']


def test_alarms_have_pages(watch):
    prefix = unique("page")
    for number in (2, 0, 1):
        watch.put_metric_alarm(**alarm(f"{prefix}-{number}"))
    pages = watch.get_paginator("describe_alarms").paginate(
        AlarmNamePrefix=prefix, PaginationConfig={"PageSize": 2})
    assert [[a["AlarmName"][-1] for a in page["MetricAlarms"]] for page in pages] == [
        ["0", "1"], ["2"]]


def test_errors_are_typed_and_have_the_codes_of_the_service(watch):
    error = refusal(
        watch.get_metric_statistics, Namespace="Shop", MetricName="m", Period=60,
        Statistics=["Sum"], StartTime=past(1), EndTime=past(2))
    assert isinstance(error, watch.exceptions.InvalidParameterValueException)
    assert error.response["Error"]["Code"] == "InvalidParameterValue"
    assert error.response["Error"]["Message"] == (
        "The parameter StartTime must be less than the parameter EndTime.")
    error = refusal(watch.set_alarm_state, AlarmName="none", StateValue="OK", StateReason="")
    assert isinstance(error, watch.exceptions.ResourceNotFound)
    assert error.response["ResponseMetadata"]["HTTPStatusCode"] == 404
    error = refusal(watch.list_metric_streams).response["Error"]
    assert error["Code"] == "InvalidAction" and "'ListMetricStreams'" in error["Message"]


def test_a_dashboard_is_kept_for_all_regions(watch, cluster):
    name, body = unique("board"), json.dumps({"widgets": [{"type": "text", "x": "<&>"}]})
    put = watch.put_dashboard(DashboardName=name, DashboardBody=body)
    assert put["DashboardValidationMessages"] == []
    found = cluster.client(EU, service="cloudwatch").get_dashboard(DashboardName=name)
    assert found["DashboardBody"] == body
    (entry,) = watch.list_dashboards(DashboardNamePrefix=name)["DashboardEntries"]
    assert entry["Size"] == len(body) and entry["LastModified"] > past(60)
    tags = [{"Key": "team", "Value": "shop"}]
    watch.tag_resource(ResourceARN=entry["DashboardArn"], Tags=tags)
    assert watch.list_tags_for_resource(ResourceARN=entry["DashboardArn"])["Tags"] == tags
    error = refusal(watch.put_dashboard, DashboardName=name, DashboardBody="{")
    assert error.response["Error"]["Code"] == "InvalidParameterInput"
    watch.delete_dashboards(DashboardNames=[name])
    error = refusal(watch.get_dashboard, DashboardName=name)
    assert error.response["Error"]["Code"] == "ResourceNotFound"


def test_debians_cli_speaks_the_query_protocol(cluster):
    done = subprocess.run(
        ["/usr/bin/aws", "cloudwatch", "describe-alarms", "--alarm-name-prefix", "none",
         "--endpoint-url", cluster.endpoint],
        env=cluster.client_environment(), capture_output=True, text=True, timeout=60)
    assert json.loads(done.stdout) == {"MetricAlarms": [], "CompositeAlarms": []}, done.stderr


@pytest.fixture
def subscriber():
    """An address and what is posted to it; below /broken it answers 500."""
    messages = queue.Queue()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            messages.put((self.path, json.loads(body)))
            self.send_response(500 if self.path == "/broken" else 200)
            self.end_headers()

        def log_message(self, *_):
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield f"http://localhost:{server.server_port}", messages
        server.shutdown()


def test_data_raise_an_alarm_whose_topic_is_an_address(cluster, subscriber):
    (address, messages), name = subscriber, unique("orders")
    watch = cluster.client(US, service="cloudwatch")
    watch.put_metric_alarm(**alarm(name, Period=10, AlarmActions=[TOPIC]))
    assert f"notifications for {TOPIC} have no route" in cluster.atoll("alarms").stdout
    cluster.atoll("alarm", "route", "on-call", f"{address}/sns")
    # For each period from the last one on, however long the machine stalls.
    watch.put_metric_data(Namespace="Shop", MetricData=[
        {"MetricName": name, "Value": 11, "StorageResolution": 1,
         "Timestamp": now() + datetime.timedelta(seconds=10 * step)} for step in range(-2, 12)])

    path, envelope = messages.get(timeout=90)
    assert (path, envelope["Type"], envelope["TopicArn"]) == ("/sns", "Notification", TOPIC)
    message = json.loads(envelope["Message"])
    assert (message["AlarmName"], message["NewStateValue"]) == (name, "ALARM")
    assert message["Trigger"]["Threshold"] == 10 and "[11.0 (" in message["NewStateReason"]
    assert wait_until(lambda: actions(watch, name)) == [f"Successfully executed action {TOPIC}"]
    assert f"alarm {name} in {US} is ALARM" in cluster.output()
    (row,) = [line for line in cluster.atoll("alarms").stdout.splitlines() if name in line]
    assert row.split()[:3] == [US, name, "ALARM"] and f"Sum {name} > 10, 1 of 1 × 10 s" in row
    cluster.atoll("alarm", "route", "on-call", "--remove")


def test_actions_that_fail_say_so(cluster, subscriber):
    (address, _), name = subscriber, unique("failing")
    watch = cluster.client(EU, service="cloudwatch")
    watch.put_metric_alarm(**alarm(name, OKActions=["http://example.com/", f"{address}/broken"]))
    watch.set_alarm_state(AlarmName=name, StateValue="OK", StateReason="a drill")
    wait_until(lambda: len(actions(watch, name)) == 2)
    elsewhere, broken = actions(watch, name)
    assert elsewhere.startswith("Failed to execute") and "the action has no route" in elsewhere
    assert broken.startswith("Failed to execute") and "status 500" in broken
    done = cluster.atoll("alarm", "route", "*", "http://example.com/", check=False)
    assert done.returncode == 1 and "not an address on this machine" in done.stderr


def ask(cluster, path, body, **headers):
    connection = http.client.HTTPConnection("127.0.0.1", 8000 + cluster.offset, timeout=30)
    try:
        connection.request(
            "POST", path, body, {name.replace("_", "-"): headers[name] for name in headers})
        return connection.getresponse().status
    finally:
        connection.close()


def test_scripts_need_no_signature_and_pages_and_garbage_are_refused(cluster):
    target = "GraniteServiceVersion20100801.ListMetrics"
    path = "/service/GraniteServiceVersion20100801/operation/ListMetrics"
    assert ask(cluster, "/", "{}", X_Amz_Target=target) == 200
    assert ask(cluster, path, b"\xa0") == 200
    assert ask(cluster, path, b"\xa0", Origin="http://example.com") == 403
    assert ask(cluster, "/experiments", "{}", Origin="null") == 403
    assert ask(cluster, path, b"\x81" * 100_000) == 400
    assert ask(cluster, path, b"no gzip", Content_Encoding="gzip") == 400
    assert ask(cluster, path, bytes(5 << 20)) == 413


def test_it_answers_while_the_endpoint_of_its_region_fails(cluster):
    fault = cluster.fault("endpoint", EU, "--shape", "errors")
    try:
        watch = cluster.client(EU, service="cloudwatch", retries=0)
        assert watch.list_metrics(Namespace="None")["Metrics"] == []
    finally:
        cluster.heal(fault)


def test_alarms_and_routes_outlast_a_stop_and_not_a_fresh_start(cluster):
    watch, name = cluster.client(EU, service="cloudwatch"), unique("kept")
    watch.put_metric_alarm(**alarm(name))
    watch.set_alarm_state(AlarmName=name, StateValue="OK", StateReason="a drill")
    watch.put_dashboard(DashboardName=name, DashboardBody='{"widgets": []}')
    cluster.atoll("alarm", "route", "kept", "http://localhost:9/")
    cluster.stop()
    cluster.start()
    assert watch.get_dashboard(DashboardName=name)["DashboardBody"] == '{"widgets": []}'
    found = described(watch, name)
    assert (found["Threshold"], found["StateValue"]) == (10, "INSUFFICIENT_DATA")
    assert cluster.json("alarms")["routes"]["kept"] == "http://localhost:9/"
    cluster.stop()
    cluster.start("--fresh")
    kept = cluster.json("alarms")
    assert (kept["alarms"], kept["routes"]) == ([], {})
