"""Functions that streams call, as AWS Lambda's event source mappings do it."""
import contextlib
import json
import os
import pathlib
import re
import socket
import struct
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace

import pytest
from aws_lambda_powertools.utilities.batch import (
    BatchProcessor, EventType, process_partial_response)
from aws_lambda_powertools.utilities.data_classes import DynamoDBStreamEvent
from botocore.exceptions import ClientError
from conftest import ROOT, Cluster, error_of, regions_text, unique, wait_until

US, EU = "us-east-1", "eu-west-1"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU, nodes=3, network="{latency: 5ms}"))
    yield cluster
    cluster.close()


class Function:
    """A function behind a port, as Lambda's runtime emulator has it."""

    def __init__(self, handler=lambda event: None):
        self.handler = handler
        self.events = []
        self.tells_length = True
        self.resets = 0
        function = self

        class Requests(BaseHTTPRequestHandler):
            def do_POST(self):
                event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                function.events.append(event)
                try:
                    answer = function.handler(event)
                except Exception as error:  # as the emulator reports it
                    answer = {"errorMessage": str(error), "errorType": type(error).__name__}
                body = json.dumps(answer).encode()
                self.send_response(200)
                if function.tells_length:
                    self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                if len(function.events) > function.resets:
                    return self.wfile.write(body)
                self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                os.close(self.connection.detach())

            def log_message(self, *arguments):
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Requests)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    @property
    def address(self):
        return f"http://localhost:{self.server.server_port}"

    @property
    def records(self):
        return [record for event in self.events for record in event.get("Records", [])]

    def values(self, key="a"):
        """What an item became, call by call."""
        return [int(record["dynamodb"]["NewImage"]["v"]["N"]) for record in self.records
                if record["dynamodb"]["Keys"]["pk"]["S"] == key]


@pytest.fixture
def function():
    function = Function()
    yield function
    function.server.shutdown()
    function.server.server_close()


class Source:
    """A table whose changes a function gets."""

    def __init__(self, cluster, function=None, region=US, regions=(), **settings):
        self.cluster, self.region, self.table = cluster, region, unique("triggered")
        cluster.create_table(self.table, region, regions=regions)
        self.items = cluster.client(region)
        if not regions:
            self.items.update_table(TableName=self.table, StreamSpecification={
                "StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"})
        self.arn = cluster.describe(self.table, region)["LatestStreamArn"]
        self.functions = cluster.client(region, service="lambda")
        streams = cluster.client(region, service="dynamodbstreams")
        wait_until(lambda: streams.describe_stream(
            StreamArn=self.arn)["StreamDescription"]["StreamStatus"] == "ENABLED", 20, "the stream")
        if function:
            self.call(function, **settings)

    def call(self, function, **settings):
        self.mapping = self.functions.create_event_source_mapping(
            EventSourceArn=self.arn, FunctionName=function.address,
            StartingPosition="TRIM_HORIZON", **settings)["UUID"]

    def put(self, key, value):
        self.items.put_item(
            TableName=self.table, Item={"pk": {"S": key}, "v": {"N": str(value)}})

    @property
    def report(self):
        triggers = self.cluster.json("triggers")["triggers"]
        return next(trigger for trigger in triggers if trigger["table"] == self.table)


def test_a_function_gets_what_happens(cluster, function):
    source = Source(cluster, function)
    for value in (1, 2, 2, 3):
        source.put("a", value)
    source.items.delete_item(TableName=source.table, Key={"pk": {"S": "a"}})
    wait_until(lambda: len(function.records) == 4, 10, "the changes")
    assert [record["eventName"] for record in function.records] == [
        "INSERT", "MODIFY", "MODIFY", "REMOVE"]
    for record in DynamoDBStreamEvent(function.events[0]).records:
        assert record.event_source_arn == source.arn
        assert record.aws_region == US
        assert record.dynamodb.keys == {"pk": "a"}

    def is_done(report):
        # The partitions without changes get their readers when they like.
        return report["known"] and report["taken"] == 4 and report["oldestAgeNs"] is None

    wait_until(lambda: is_done(source.report), 10, "the report")


def test_an_answer_may_end_with_its_connection(cluster, function):
    """As it does with the simplest servers; what it says counts as any other's."""
    function.tells_length = False
    function.handler = lambda event: 1 / (len(function.events) - 1)
    source = Source(cluster, function)
    source.put("a", 1)
    wait_until(lambda: source.report["taken"] == 1, 10, "the change being taken")
    assert function.values() == [1, 1]


def test_an_answer_that_is_cut_off_is_none(cluster, function):
    """Without a length only the way in which its connection ends tells."""
    function.tells_length = False
    function.resets = 1
    source = Source(cluster, function)
    source.put("a", 1)
    wait_until(lambda: source.report["taken"] == 1, 10, "the change being taken")
    assert function.values() == [1, 1]


def test_the_api_keeps_mappings(cluster, function):
    source = Source(cluster)
    made = source.functions.create_event_source_mapping(
        EventSourceArn=source.arn, FunctionName="mailer", StartingPosition="LATEST",
        BatchSize=7, Enabled=False)
    assert made["State"] == "Creating"
    assert made["FunctionArn"] == f"arn:aws:lambda:{US}:000000000000:function:mailer"
    name = made["UUID"]
    found = source.functions.get_event_source_mapping(UUID=name)
    assert found["State"] == "Disabled" and found["BatchSize"] == 7
    listed = source.functions.list_event_source_mappings(
        EventSourceArn=source.arn)["EventSourceMappings"]
    assert [mapping["UUID"] for mapping in listed] == [name]
    again = error_of(
        source.functions.create_event_source_mapping, EventSourceArn=source.arn,
        FunctionName=made["FunctionArn"], StartingPosition="LATEST")
    assert again[0] == "ResourceConflictException"
    source.functions.update_event_source_mapping(
        UUID=name, FunctionName=function.address, Enabled=True, MaximumRetryAttempts=3)
    source.put("a", 1)
    wait_until(lambda: function.values() == [1], 10, "the change")
    source.functions.delete_event_source_mapping(UUID=name)
    with pytest.raises(ClientError) as caught:
        source.functions.get_event_source_mapping(UUID=name)
    assert caught.value.response["Error"]["Code"] == "ResourceNotFoundException"
    assert caught.value.response["ResponseMetadata"]["HTTPStatusCode"] == 404


@pytest.mark.parametrize("wrong, code", [
    ({"EventSourceArn": "arn:aws:sqs:us-east-1:000000000000:q"}, "InvalidParameterValueException"),
    ({"EventSourceArn": ""}, "ValidationException"),
    ({"FilterCriteria": {"Filters": [{"Pattern": f'{{"eventID": ["{n}"]}}'} for n in range(11)]}},
     "ValidationException"),
    ({"StartingPosition": "NEWEST"}, "ValidationException"),
    ({"BatchSize": 10_001}, "ValidationException"),
    ({"MaximumRecordAgeInSeconds": 59}, "InvalidParameterValueException"),
    ({"FunctionName": "http://example.org/f"}, "InvalidParameterValueException"),
    ({"FunctionName": "localhost:9000"}, "InvalidParameterValueException"),
    ({"FunctionResponseTypes": ["Report"]}, "InvalidParameterValueException"),
    ({"DestinationConfig": {"OnFailure": {"Destination": "arn:aws:sqs:us-east-1:0:q"}}},
     "InvalidParameterValueException"),
    ({"FilterCriteria": {"Filters": [{"Pattern": '{"eventName": "INSERT"}'}]}},
     "InvalidParameterValueException"),
    ({"FilterCriteria": {"Filters": [{"Pattern": "INSERT"}]}}, "InvalidParameterValueException")])
def test_what_cannot_be_is_refused(cluster, wrong, code):
    source = Source(cluster)
    sound = {"EventSourceArn": source.arn, "FunctionName": "f", "StartingPosition": "LATEST"}
    assert error_of(source.functions.create_event_source_mapping, **{**sound, **wrong})[0] == code


def test_a_failure_holds_up_its_shard(cluster, function):
    repaired = threading.Event()

    def handler(event):
        if not repaired.is_set():
            raise KeyError("price")

    function.handler = handler
    source = Source(cluster, function, BatchSize=1)
    source.put("a", 1)
    source.put("a", 2)
    wait_until(lambda: (source.report["failures"] or 0) >= 2, 10, "two failures")
    assert set(function.values()) == {1}
    assert "KeyError" in source.report["lastError"]
    assert "its shard is blocked" in cluster.atoll("triggers").stdout
    repaired.set()
    wait_until(lambda: function.values()[-1] == 2, 10, "the next change")
    wait_until(lambda: source.report["oldestAgeNs"] is None, 10, "an empty shard")


def test_a_function_names_what_it_failed_at(cluster, function):
    """By a library that many functions use."""
    processor = BatchProcessor(event_type=EventType.DynamoDBStreams)
    taken, failed_once = [], set()

    def take(record):
        value = int(record.dynamodb.new_image["v"])
        if value == 3 and value not in failed_once:
            failed_once.add(value)
            raise ValueError("not yet")
        taken.append(value)

    class Context:
        def get_remaining_time_in_millis(self):
            return 60_000

    function.handler = lambda event: process_partial_response(
        event=event, record_handler=take, processor=processor, context=Context())
    source = Source(cluster)
    for value in range(1, 6):
        source.put("a", value)
    source.call(function, FunctionResponseTypes=["ReportBatchItemFailures"],
                MaximumBatchingWindowInSeconds=1)
    wait_until(lambda: taken.count(5) == 2, 15, "all changes")
    # What came before the failure is not repeated.
    assert taken == [1, 2, 4, 5, 3, 4, 5]


def test_what_is_given_up_is_told(cluster, function):
    function.handler = lambda event: 1 / 0
    lost = Function()
    source = Source(cluster)
    source.put("a", 1)
    source.put("a", 2)
    source.call(
        function, MaximumRetryAttempts=1, BisectBatchOnFunctionError=True,
        MaximumBatchingWindowInSeconds=1,
        DestinationConfig={"OnFailure": {"Destination": lost.address}})
    wait_until(lambda: len(lost.events) == 2, 15, "both changes")
    for event in lost.events:
        assert event["requestContext"]["condition"] == "RetryAttemptsExhausted"
        assert event["DDBStreamBatchInfo"]["batchSize"] == 1
        assert event["DDBStreamBatchInfo"]["streamArn"] == source.arn
    # Both, each half twice.
    assert sorted(function.values()) == [1, 1, 1, 2, 2, 2]
    assert source.report["abandoned"] == 2


def test_filters_choose(cluster, function):
    patterns = [{"eventName": ["REMOVE"]},
                {"dynamodb": {"NewImage": {"v": {"N": ["2", "4"]}}}}]
    source = Source(cluster, function, FilterCriteria={
        "Filters": [{"Pattern": json.dumps(pattern)} for pattern in patterns]})
    for value in range(1, 6):
        source.put("a", value)
    source.items.delete_item(TableName=source.table, Key={"pk": {"S": "a"}})
    wait_until(lambda: len(function.records) == 3, 10, "three changes")
    assert [record["eventName"] for record in function.records] == ["MODIFY", "MODIFY", "REMOVE"]
    wait_until(lambda: source.report["skipped"] == 3, 10, "the others")


def test_a_window_carries_its_state(cluster, function):
    sums = []

    def handler(event):
        state = {"sum": event["state"].get("sum", 0) + sum(
            int(record["dynamodb"]["NewImage"]["v"]["N"]) for record in event["Records"])}
        if event["isFinalInvokeForWindow"]:
            sums.append(state["sum"])
            return {}
        return {"state": state}

    function.handler = handler
    source = Source(cluster, function, TumblingWindowInSeconds=2, BatchSize=1)
    for value in range(1, 6):
        source.put("a", value)
    wait_until(lambda: sum(sums) == 15, 15, "the ends of all windows")


def test_a_command_gets_events(cluster, tmp_path):
    source = Source(cluster)
    (tmp_path / "handler.py").write_text(
        "import json, os, sys\n"
        "event = json.load(sys.stdin)\n"
        "print('called in', os.environ['AWS_REGION'])\n"
        "with open('seen.txt', 'a') as seen:\n"
        "    for record in event['Records']:\n"
        "        print(record['dynamodb']['NewImage']['v']['N'], file=seen)\n")
    seen = tmp_path / "seen.txt"
    cluster.atoll("trigger", "add", source.table, "--from-start", "--exec",
                  f"env -C '{tmp_path}' '{sys.executable}' handler.py")
    source.put("a", 1)
    source.put("a", 2)
    wait_until(lambda: seen.exists() and seen.read_text() == "1\n2\n", 20, "both changes")
    name = source.report["function"]
    log = cluster.cluster_directory / "functions" / f"{name}.log"
    wait_until(lambda: log.exists() and f"called in {US}" in log.read_text(), 20, "its log")
    cluster.atoll("trigger", "remove", name)
    wait_until(lambda: name not in cluster.atoll("triggers").stdout, 20, "its end")


def test_a_trigger_is_found_behind_a_page_of_others(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    sources = [Source(cluster) for _ in range(11)]
    for number in range(101):
        source = sources[number // 10]
        source.functions.create_event_source_mapping(
            EventSourceArn=source.arn, FunctionName=f"f{number}", StartingPosition="LATEST",
            Enabled=False)
    marker = source.functions.list_event_source_mappings()["NextMarker"]
    (last,) = source.functions.list_event_source_mappings(Marker=marker)["EventSourceMappings"]
    assert "removed the trigger" in cluster.atoll("trigger", "remove", last["UUID"]).stdout


def processes(path):
    """Those that were started with this path."""
    found = subprocess.run(["pgrep", "-f", str(path)], capture_output=True, text=True)
    return found.stdout.split()


def test_commands_end_with_whoever_waits_for_them(cluster, tmp_path):
    source = Source(cluster)
    handler = tmp_path / "hangs.py"
    handler.write_text("import time\ntime.sleep(3600)\n")
    add = ["trigger", "add", source.table, "--from-start", "--exec", f"{sys.executable} {handler}"]
    source.put("a", 1)
    for end in ("trigger", "node"):
        cluster.atoll(*add)
        (first,) = wait_until(lambda: processes(handler), 10, "the call")
        if end == "node":
            parent = int(pathlib.Path(f"/proc/{first}/stat").read_text().split()[3])
            node = next(node["name"] for node in cluster.nodes() if node["pid"] == parent)
            cluster.fault("kill", node)
            wait_until(lambda: first not in processes(handler), 10, "the end with the node")
            cluster.fault("restart", node)
        cluster.atoll("trigger", "remove", "hangs")
        wait_until(lambda: not processes(handler), 10, "the end with the trigger")


def test_what_a_command_has_started_ends_with_it(cluster, tmp_path):
    """Its name is also a word of ARNs."""
    source = Source(cluster)
    (tmp_path / "hangs.py").write_text("import time\ntime.sleep(3600)\n")
    (tmp_path / "function.sh").write_text(f"({sys.executable} {tmp_path}/hangs.py; true); true\n")
    cluster.atoll("trigger", "add", source.table, "--exec", f"sh {tmp_path}/function.sh")
    source.put("a", 1)
    wait_until(lambda: processes(tmp_path / "hangs.py"), 20, "the call")
    cluster.atoll("trigger", "remove", "function")
    wait_until(lambda: not processes(tmp_path), 20, "the end of all three")


def test_commands_end_when_the_supervisor_is_killed(cluster_factory, tmp_path):
    """The command's children end too, although the supervisor cannot kill the node's group."""
    cluster = cluster_factory(text=regions_text(US))
    source = Source(cluster)
    handler = tmp_path / "hangs.py"
    handler.write_text("import time\ntime.sleep(60)\n")
    (tmp_path / "function.sh").write_text(f"{sys.executable} {handler} & wait\n")
    cluster.atoll("trigger", "add", source.table, "--exec", f"sh {tmp_path}/function.sh")
    source.put("a", 1)
    wait_until(lambda: processes(handler), 10, "the call")
    cluster.process.kill()
    wait_until(lambda: not processes(tmp_path), 10, "the end with the cluster")


def test_the_last_line_is_the_answer_however_long_the_log(cluster, tmp_path):
    source = Source(cluster)
    handler = tmp_path / "talks.py"
    handler.write_text(
        "import json, sys\n"
        "event = json.load(sys.stdin)\n"
        "for _ in range(100_000): print('x' * 99)\n"
        "print(json.dumps({'batchItemFailures': [\n"
        "    {'itemIdentifier': r['dynamodb']['SequenceNumber']} for r in event['Records']]}))\n")
    cluster.atoll("trigger", "add", source.table, "--from-start", "--exec",
                  f"{sys.executable} {handler}")
    source.put("a", 1)
    wait_until(lambda: source.report["failures"], 20, "the failure")
    assert source.report["taken"] == 0
    cluster.atoll("trigger", "remove", "talks")


def test_the_page_is_as_it_says(cluster, function, tmp_path):
    """docs/how-to/streams.md: its handler, what it prints about a mistake, and its program."""
    _, handler, program = re.findall(
        r"```python\n(.*?)```", (ROOT / "docs/how-to/streams.md").read_text(), re.DOTALL)
    source = Source(cluster)
    (tmp_path / "handler.py").write_text(handler)
    cluster.atoll("trigger", "add", source.table, "--exec",
                  f"env -C '{tmp_path}' '{sys.executable}' handler.py")
    source.items.put_item(
        TableName=source.table, Item={"pk": {"S": "1"}, "customer": {"S": "Ann"}})
    source.items.put_item(TableName=source.table, Item={"pk": {"S": "1"}})
    wait_until(lambda: (source.report["failures"] or 0) >= 2, 20, "two failures")
    shown = cluster.atoll("triggers").stdout
    assert "KeyError: 'customer' (exit status 1)" in shown
    log = re.search(r"function log: (.*)", shown)[1]
    assert "mail to Ann" in open(log).read()
    program = program.replace("orders", source.table).replace(
        "http://localhost:9000", function.address)
    subprocess.run(
        [sys.executable, "-c", program], check=True, timeout=60, env=cluster.client_environment(
            AWS_ENDPOINT_URL_LAMBDA=cluster.endpoint))
    wait_until(lambda: len(function.records) == 2, 10, "both changes")


def test_nothing_is_left_out_when_leaders_die(cluster, function):
    """A change may come twice, and none is missing, or late behind a newer one of its item."""
    source = Source(cluster, function, BatchSize=3)
    keys = [f"k{number}" for number in range(12)]
    for value in range(1, 31):
        for key in keys:
            source.put(key, value)
        if value % 10 == 5:
            cluster.fault("restart", next(iter(cluster.leaders(source.table, US).values())))
    wanted = list(range(1, 31))
    wait_until(lambda: all(function.values(key)[-1:] == [30] for key in keys), 60, "the end")
    for key in keys:
        firsts = list(dict.fromkeys(function.values(key)))
        assert firsts == wanted, key


def test_a_leader_that_is_cut_off_is_not_believed(cluster, function):
    """The last leader to be asked is the one whose word is old."""
    source = Source(cluster, function)
    wait_until(lambda: source.report["known"], 30, "its readers")
    former = max(wait_until(lambda: cluster.leaders(source.table, US)).values())
    other = cluster.node_endpoint(next(n["name"] for n in cluster.nodes(US) if n["name"] != former))
    cluster.fault("partition", former, "rest")
    try:
        source.items = cluster.client(US, other)
        for number in range(30):
            source.put(f"k{number}", 1)
        wait_until(lambda: (report := source.report)["known"] and report["taken"] >= 30)
        functions = cluster.client(US, other, service="lambda")
        functions.delete_event_source_mapping(UUID=source.mapping)
        wait_until(lambda: all(
            trigger["table"] != source.table for trigger in cluster.json("triggers")["triggers"]))
    finally:
        cluster.heal()


def test_a_leader_without_a_lease_says_so(cluster, function):
    source = Source(cluster, function)
    wait_until(lambda: source.report["known"], 20, "its readers")
    for node in ("us-east-1-a", "us-east-1-b"):
        cluster.fault("slow", node, "rest", "--latency", "230ms")
    try:
        wait_until(lambda: "has no lease" in " ".join(cluster.atoll("triggers").stdout.split()))
    finally:
        cluster.heal()
    wait_until(lambda: source.report["known"], 20, "the leases")


def test_each_region_calls(cluster, function):
    """One write, and a function in each of two regions: the double e-mail."""
    source = Source(cluster, function, regions=[EU])
    other = cluster.client(EU, service="lambda")
    other.create_event_source_mapping(
        EventSourceArn=cluster.describe(source.table, EU)["LatestStreamArn"],
        FunctionName=function.address, StartingPosition="TRIM_HORIZON")
    source.put("a", 1)
    wait_until(lambda: len(function.records) == 2, 15, "two calls")
    assert {record["awsRegion"] for record in function.records} == {US, EU}


def test_a_connection_ends_with_whoever_waits_for_it(cluster):
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(30)
        # A function without reserved concurrency; see test_mappings.py for the others.
        address = address_of(server) + "/2015-03-31/functions/mailer/invocations"
        source = Source(cluster, SimpleNamespace(address=address))
        source.put("a", 1)
        connection, _ = server.accept()
        with connection:
            source.functions.delete_event_source_mapping(UUID=source.mapping)
            read_to_end(connection)


def test_a_trigger_is_removed_while_another_region_is_down(cluster, function):
    source = Source(cluster, function)
    source.items.delete_table(TableName=source.table)
    cluster.fault("region-down", EU, "--shape", "errors")
    try:
        cluster.atoll("trigger", "remove", source.mapping[:8])
    finally:
        cluster.heal()
    assert not source.functions.list_event_source_mappings(
        EventSourceArn=source.arn)["EventSourceMappings"]


def address_of(server):
    return f"http://localhost:{server.getsockname()[1]}"


def read_to_end(connection):
    connection.settimeout(20)
    with contextlib.suppress(ConnectionResetError):
        while connection.recv(65_536):
            pass
