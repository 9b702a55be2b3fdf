"""OpenTelemetry traces, read by OpenTelemetry's own protobuf classes, of its instrumented boto3."""
import contextlib
import http.server
import socket
import threading
import time
import types

import pytest
from botocore.exceptions import ClientError
from conftest import Cluster, regions_text, typed, wait_until
from opentelemetry.instrumentation.botocore import BotocoreInstrumentor
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.proto.trace.v1.trace_pb2 import Status
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

US, EU = "us-east-1", "eu-west-1"
# One partition on three of four nodes: there are a leader, followers, and a node without a copy.
TOPOLOGY = f"""
name: traced
regions: [{{name: {US}, nodes: 4}}, {{name: {EU}, nodes: 3}}]
partitions-per-table: 1
clocks: {{{EU}: {{offset: -3600s}}}}
"""


def values(attributes):
    def value(any_value):
        found = getattr(any_value, any_value.WhichOneof("value"))
        return [value(one) for one in found.values] if hasattr(found, "values") else found

    return {attribute.key: value(attribute.value) for attribute in attributes}


class Collector(http.server.ThreadingHTTPServer):
    """Takes OTLP over HTTP; `status` is what it answers, and while `open` is clear it does not."""

    def __init__(self, port=0):
        super().__init__(("127.0.0.1", port), self.Handler)
        self.spans, self.status, self.asked = [], 200, 0
        self.open = threading.Event()
        self.open.set()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, request, address):
        """A process that ends hangs up."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            self.server.asked += 1
            self.server.open.wait()
            assert (self.path, self.headers["Content-Type"]) == ("/v1/traces", "application/x-protobuf")
            status = self.server.status
            if status == 200:
                self.server.take(ExportTraceServiceRequest.FromString(body))
            self.send_response(status)
            self.end_headers()

        def log_message(self, *_):
            pass

    def take(self, request):
        for process in request.resource_spans:
            resource = values(process.resource.attributes)
            self.spans += [
                types.SimpleNamespace(
                    name=span.name, trace=span.trace_id.hex(), id=span.span_id.hex(),
                    parent=span.parent_span_id.hex(), start=span.start_time_unix_nano,
                    end=span.end_time_unix_nano, attributes=values(span.attributes),
                    events={event.name: event.time_unix_nano for event in span.events},
                    failed=span.status.code == Status.STATUS_CODE_ERROR,
                    service=resource["service.name"], node=resource.get("service.instance.id"))
                for scope in process.scope_spans for span in scope.spans]

    def path(self, parent, *names):
        """Waits for spans of these names, each under the one before; a name in brackets may lack."""
        def find(parent, names):
            if not names:
                return []
            for span in list(self.spans):
                if span.parent == parent and span.name == names[0].strip("[]"):
                    if (rest := find(span.id, names[1:])) is not None:
                        return [span, *rest]
            return find(parent, names[1:]) if names[0].startswith("[") else None

        try:
            return wait_until(lambda: find(parent, names), 30, " > ".join(names))
        except AssertionError as error:
            seen = [(span.name, span.id, span.parent, span.node) for span in self.spans[-40:]]
            raise AssertionError(f"{error}; under {parent}, of {seen}") from None

    def close(self):
        self.open.set()
        self.shutdown()
        self.server_close()


@pytest.fixture(scope="module")
def collector():
    with contextlib.closing(Collector()) as collector:
        yield collector


@pytest.fixture(scope="module")
def cluster(collector):
    options = ("--traces", f"http://localhost:{collector.server_port}", "--trace-share", "0%")
    with contextlib.closing(Cluster(text=TOPOLOGY, options=options)) as cluster:
        cluster.create_table("orders", US, regions=[EU])
        yield cluster


@contextlib.contextmanager
def traced(client, flags="01"):
    """Sends a `traceparent` with the client's requests; gives the id of the span that it names."""
    span = f"{time.time_ns():016x}"

    def add(request, **_):
        request.headers["traceparent"] = f"00-{span}{span}-{span}-{flags}"

    client.meta.events.register("before-send", add)
    try:
        yield span
    finally:
        client.meta.events.unregister("before-send", add)


def bystander(cluster):
    """A client of the node that has no copy of the table."""
    reports, = cluster.partitions("orders", US).values()
    node, = [name for name, report in reports.items() if report["role"] not in ("leader", "follower")]
    return node, cluster.client(US, cluster.node_endpoint(node))


def spans_line(cluster):
    return next(line for line in cluster.atoll("status").stdout.splitlines() if "spans to" in line)


def test_an_instrumented_client_sees_its_write_through_to_the_other_region(cluster, collector):
    own = InMemorySpanExporter()
    provider = TracerProvider()
    provider.add_span_processor(SimpleSpanProcessor(own))
    BotocoreInstrumentor().instrument(tracer_provider=provider)
    try:
        cluster.put("orders", US, "first", n=1)
    finally:
        BotocoreInstrumentor().uninstrument()
    client, = own.get_finished_spans()

    gateway, asked, *_, shipped, arrived, log = collector.path(
        f"{client.context.span_id:016x}", "DynamoDB.PutItem", "PutItem orders", "[hand over]",
        "[carry out orders]", f"replicate to {EU}", "[pass on]", f"apply from {US}", "log")
    assert {gateway.trace, log.trace} == {f"{client.context.trace_id:032x}"}
    assert [span.service for span in (gateway, asked, log)] == ["atoll-gateway", f"atoll-{US}", f"atoll-{EU}"]
    assert asked.attributes.items() >= {
        "db.system.name": "aws.dynamodb", "db.operation.name": "PutItem", "db.collection.name": "orders",
        "aws.dynamodb.table_names": ["orders"], "db.response.status_code": "200"}.items()
    # The other region's clock is an hour behind, and its spans are not.
    assert client.start_time < shipped.events["shipped"] < arrived.start < log.end < shipped.end
    assert shipped.end < time.time_ns()


def test_a_write_is_followed_to_its_leader_and_into_the_log(cluster, collector):
    node, client = bystander(cluster)
    with traced(client) as parent:
        client.put_item(TableName="orders", Item=typed({"pk": "handed"}))
    asked, call, leader, log = collector.path(parent, "PutItem orders", "hand over", "carry out orders", "log")
    assert (asked.node, call.attributes["atoll.peer"]) == (node, leader.node)
    assert asked.start <= call.start < leader.start <= log.start < log.end <= leader.end < call.end
    append, = collector.path(log.id, "append")
    assert append.attributes["atoll.peer"] not in (node, leader.node) and log.start <= append.start < log.end


def test_batches_transactions_and_statements_show_their_parts(cluster, collector):
    _, client = bystander(cluster)
    puts = [{"Item": typed({"pk": key})} for key in "ab"]
    with traced(client) as parent:
        client.batch_write_item(RequestItems={"orders": [{"PutRequest": put} for put in puts]})
        client.transact_write_items(TransactItems=[{"Put": {"TableName": "orders", **put}} for put in puts])
        client.execute_statement(Statement="INSERT INTO orders VALUE {'pk': 'c'}")
    collector.path(parent, "BatchWriteItem orders", "ask to write", "write", f"replicate to {EU}")
    collector.path(parent, "TransactWriteItems orders", "ask to prepare", "prepare", "log")
    collector.path(parent, "ExecuteStatement orders", "hand over", "carry out", "log")


def test_a_change_that_waits_shows_for_how_long(cluster, collector):
    fault = cluster.fault("pause-replication", US)
    _, client = bystander(cluster)
    with traced(client) as parent:
        client.put_item(TableName="orders", Item=typed({"pk": "late"}))
    held_until = time.time_ns()
    cluster.heal(fault)
    *_, shipment = collector.path(parent, "PutItem orders", "hand over", "carry out orders", f"replicate to {EU}")
    assert shipment.start < held_until < shipment.events["shipped"]


def test_only_what_the_service_is_to_blame_for_is_a_failure(cluster, collector):
    client = cluster.client(US, retries=0)
    with traced(client) as parent, pytest.raises(ClientError):
        client.delete_item(TableName="orders", Key=typed({"pk": "none"}), ConditionExpression="attribute_exists(pk)")
    span, = collector.path(parent, "DynamoDB.DeleteItem")
    assert (span.attributes["error.type"], span.failed) == ("ConditionalCheckFailedException", False)

    fault = cluster.fault("endpoint", US, "--shape", "errors")
    with traced(client) as parent, pytest.raises(ClientError):
        client.list_tables()
    cluster.heal(fault)
    span, = collector.path(parent, "DynamoDB.ListTables")
    assert (span.attributes["http.response.status_code"], span.failed) == (503, True)


def test_what_is_not_sampled_leaves_no_span(cluster, collector):
    client = cluster.client(US)
    client.describe_limits()
    with traced(client, flags="00"):
        client.describe_limits()
    with traced(client) as parent:
        client.describe_limits()
    # A process sends its spans in the order of their ends.
    collector.path(parent, "DynamoDB.DescribeLimits", "DescribeLimits")
    assert [span.parent for span in collector.spans if span.name == "DynamoDB.DescribeLimits"] == [parent]


def test_a_collector_that_is_absent_hangs_or_refuses_holds_nobody_up():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
    options = ("--traces", f"http://localhost:{port}")
    with contextlib.closing(Cluster(text=regions_text(US), options=options)) as cluster:
        client = cluster.client(US)
        client.list_tables()
        wait_until(lambda: "0 sent, 2 waiting; the connection failed" in spans_line(cluster))

        with contextlib.closing(Collector(port)) as collector:
            collector.path("", "DynamoDB.ListTables", "ListTables")

            collector.open.clear()
            collector.status, asked = 400, collector.asked
            client.describe_limits()
            wait_until(lambda: collector.asked == asked + 2)
            client.describe_limits()
            collector.open.set()
            wait_until(lambda: "2 sent, 0 waiting, 4 dropped; it returned status 400" in spans_line(cluster))
            wait_until(lambda: "dropped; check the collector: it returned" in cluster.output())

            collector.status = 200
            client.describe_endpoints()
            cluster.stop()
            collector.path("", "DynamoDB.DescribeEndpoints", "DescribeEndpoints")


def test_an_address_elsewhere_is_refused(cluster):
    done = cluster.atoll("up", "two-small", "--traces", "https://example.org:4318", check=False)
    assert done.returncode != 0 and "must be an HTTP address on this machine" in done.stderr
