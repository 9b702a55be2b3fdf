"""The attributes of queues, Lambda's poller, destinations, and calls between functions."""

import json

import boto3
import pytest
from conftest import wait_until

from applications.test_deployed_tables import table, write
from applications.test_function_host import ENV, deployed
from applications.test_functions import arn, resource
from applications.test_lost_write_export import US
from applications.test_messages import MOTO, notes

# Each function notes its events, and then acts by its name.
CODE = """
import json, os, time
def handler(event, context):
    name = context.function_name
    with open(f"{os.environ['NOTES']}/{name}.jsonl", "a") as file:
        file.write(json.dumps({"event": event, "id": context.aws_request_id}) + "\\n")
    if name == "Front":
        import boto3
        call = json.loads(event["body"])
        response = boto3.client("lambda").invoke(**call)
        result = [response["StatusCode"], response.get("FunctionError")]
        result.append(response["Payload"].read().decode())
        return {"statusCode": 200, "body": json.dumps(result)}
    while name == "Reserved" and not os.path.exists(os.environ["NOTES"] + "/go"):
        time.sleep(0.05)
    if name == "Postpone" and event["Records"][0]["attributes"]["ApproximateReceiveCount"] == "1":
        while not os.path.exists(os.environ["NOTES"] + "/postponed"):
            time.sleep(0.05)
        raise ValueError()
    if name.startswith("Fail"):
        raise ValueError()
    return name
"""
INVOKING = {"LambdaInvokePolicy": {"FunctionName": "*"}}
ATTRIBUTES = {"DelaySeconds": 4, "MaximumMessageSize": 2048, "MessageRetentionPeriod": 600}
ATTRIBUTES |= {"ReceiveMessageWaitTimeSeconds": 2, "VisibilityTimeout": 3}


def function(kind=None, timeout=30, event=None, **properties):
    events = {"Events": {"Event": {"Type": kind, "Properties": event}}} if kind else {}
    code = {"Runtime": "python3.12", "Handler": "index.handler", "CodeUri": ".", "Timeout": timeout}
    return resource("Serverless::Function", **code, **events, **properties)


def consumer(queue, timeout=30, mapping=(), **properties):
    return function("SQS", timeout, {"Queue": arn(queue), **dict(mapping)}, **properties)


def queue(dead_letters=None, **properties):
    if dead_letters:
        policy = {"deadLetterTargetArn": arn(dead_letters), "maxReceiveCount": 1}
        properties["RedrivePolicy"] = policy
    return resource("SQS::Queue", **properties)


def sending(name, **destinations):
    """Returns a function that others can invoke, and that has no retries."""
    config = {key: {"Destination": value} for key, value in destinations.items()}
    config = {"MaximumRetryAttempts": 0, "DestinationConfig": config}
    return function(FunctionName=name, EventInvokeConfig=config)


def define_resources():
    cart = table("cart")
    cart["Properties"]["StreamSpecification"] = {"StreamViewType": "KEYS_ONLY"}
    stream = {"Stream": {"Fn::GetAtt": "Cart.StreamArn"}, "MaximumRetryAttempts": 0}
    stream["DestinationConfig"] = {"OnFailure": {"Destination": arn("Discarded")}}
    window = {"MaximumBatchingWindowInSeconds": 7}
    own_account = {"source": ["lambda"], "account": [{"Ref": "AWS::AccountId"}]}
    return {
        "Unread": queue("Dead", **ATTRIBUTES),
        "Dead": queue(),
        "Strict": queue(FifoQueue=True),
        "Brief": queue(MessageRetentionPeriod=60, VisibilityTimeout=120),
        "FailLate": consumer("Brief"),
        "Batched": queue("Unbatched", VisibilityTimeout=5),
        "Unbatched": queue(),
        "Window": consumer("Batched", 5, window),
        "Crowded": queue("Throttled", VisibilityTimeout=600),
        "Throttled": queue(),
        "Reserved": consumer("Crowded", 300, {"BatchSize": 1}, ReservedConcurrentExecutions=1),
        "Turns": queue(FifoQueue=True, ContentBasedDeduplication=True, VisibilityTimeout=5),
        "Postpone": consumer("Turns", 5),
        "Front": function("HttpApi", event={"Path": "/", "Method": "post"}, Policies=[INVOKING]),
        "Alerts": resource("SNS::Topic"),
        "Silent": resource("SNS::Topic"),
        "Bus": resource("Events::EventBus", Name="shop"),
        "FailToTopic": sending("FailToTopic", OnFailure={"Ref": "Alerts"}),
        "FailToNobody": sending("FailToNobody", OnFailure={"Ref": "Silent"}),
        "FailToFunction": sending("FailToFunction", OnFailure=arn("Rescue")),
        "Succeed": sending("Succeed", OnSuccess=arn("Bus")),
        "FailTwice": function(FunctionName="FailTwice"),
        "Subscriber": function("SNS", event={"Topic": {"Ref": "Alerts"}}),
        "Rescue": function(),
        "Listener": function(
            "EventBridgeRule", event={"EventBusName": {"Ref": "Bus"}, "Pattern": own_account}
        ),
        "Cart": cart,
        "Discarded": queue(),
        "FailOnStream": function("DynamoDB", event=stream),
    }


class Application:
    def __init__(self, run):
        self.run, self.place = run, run.place
        keys = {"aws_access_key_id": "a", "aws_secret_access_key": "b"}
        url = run.variables["ATOLL_AWS_US_EAST_1_URL"]
        self.sqs = boto3.client("sqs", US, endpoint_url=url, **keys)
        url = (run.place / "endpoint").read_text().strip()
        self.db = boto3.client("dynamodb", US, endpoint_url=url, **keys)

    def url(self, name):
        return self.sqs.get_queue_url(QueueName=name)["QueueUrl"]

    def send(self, name, body="a", **members):
        self.sqs.send_message(QueueUrl=self.url(name), MessageBody=body, **members)

    def invoke(self, name, **members):
        body = json.dumps({"FunctionName": name, **members}).encode()
        return self.run.value("/", "POST", body, [("Content-Type", "application/json")])

    def events(self, name, count=1):
        wait_until(lambda: len(notes(self.place, name)) >= count, 120, f"an event for {name}")
        return [note["event"] for note in notes(self.place, name)]


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    place = tmp_path_factory.mktemp("messages")
    write(place / "app.json", {"Resources": define_resources()})
    (place / "index.py").write_text(CODE)
    api = {"template": "app.json", "env": ENV | {"NOTES": str(place)}, "regions": [US]}
    endpoint = {"command": "echo $AWS_ENDPOINT_URL_DYNAMODB > endpoint; exec sleep 600"}
    services = {"aws": MOTO | {"regions": [US]}, "endpoint": endpoint | {"regions": [US]}}
    with deployed(place, **services, api=api) as run:
        yield Application(run)


def test_a_queue_without_a_function_has_its_attributes_and_the_templates_account(app):
    found = app.sqs.get_queue_attributes(QueueUrl=app.url("Unread"), AttributeNames=["All"])
    found = found["Attributes"]
    assert {key: int(found[key]) for key in ATTRIBUTES} == ATTRIBUTES
    target = json.loads(found["RedrivePolicy"])["deadLetterTargetArn"]
    assert target == f"arn:aws:sqs:{US}:000000000000:Dead"
    with pytest.raises(app.sqs.exceptions.ClientError, match="ContentBasedDeduplication"):
        app.send("Strict.fifo", MessageGroupId="all")


def test_a_function_postpones_its_fifo_group_and_a_window_hides_its_messages(app):
    entries = [{"Id": text, "MessageBody": text, "MessageGroupId": "all"} for text in "abc"]
    app.sqs.send_message_batch(QueueUrl=app.url("Turns.fifo"), Entries=entries)
    first = app.events("Postpone")[0]["Records"][0]
    handle = {"QueueUrl": app.url("Turns.fifo"), "ReceiptHandle": first["receiptHandle"]}
    app.sqs.change_message_visibility(**handle, VisibilityTimeout=600)
    (app.place / "postponed").touch()
    # This window is longer than the visibility timeout of both queues.
    app.send("Batched")
    (record,) = app.events("Window")[0]["Records"]
    assert record["attributes"]["ApproximateReceiveCount"] == "1"
    assert len(app.events("Postpone")) == 1
    app.sqs.change_message_visibility(**handle, VisibilityTimeout=0)
    assert [record["body"] for record in app.events("Postpone", 2)[1]["Records"]] == [*"abc"]


def test_a_function_invokes_another(app):
    assert app.invoke("Succeed", Payload='{"n": 1}') == [200, None, '"Succeed"']
    assert app.invoke(f"arn:aws:lambda:{US}:000000000000:function:FailTwice")[1] == "Unhandled"
    assert app.events("Succeed") == [{"n": 1}] and not notes(app.place, "Listener")


def test_each_destination_gets_its_record(app):
    for name in ("FailToTopic", "FailToNobody", "FailToFunction", "Succeed", "FailTwice"):
        assert app.invoke(name, InvocationType="Event", Payload='{"n": 2}')[0] == 202
    records = [
        json.loads(app.events("Subscriber")[0]["Records"][0]["Sns"]["Message"]),
        app.events("Rescue")[0],
        app.events("Listener")[0]["detail"],
    ]
    assert [record["requestPayload"] for record in records] == [{"n": 2}] * 3
    conditions = [record["requestContext"]["condition"] for record in records]
    assert conditions == ["RetriesExhausted", "RetriesExhausted", "Success"]
    app.db.put_item(TableName="cart", Item={"id": {"S": "a"}})
    found = []

    def receive():
        response = app.sqs.receive_message(QueueUrl=app.url("Discarded"), WaitTimeSeconds=5)
        found.extend(response.get("Messages", []))
        return found

    wait_until(receive, 120, "the record of a discarded batch")
    assert json.loads(found[0]["Body"])["DDBStreamBatchInfo"]["batchSize"] == 1


def test_the_report_counts_what_aws_would_lose(app):
    app.send("Brief")
    app.events("FailLate")
    for text in "ab":
        app.send("Crowded", text)
    log = next(app.place.rglob(f"api@{US}.log"))
    wait_until(lambda: "Reserved: throttled" in log.read_text(), 120, "a throttled batch")
    (app.place / "go").touch()
    rows = {row["function"]: row for row in app.run.finish()["messages"]}
    counts = {
        name: [rows[name][key] for key in ("processed", "failed", "deadLetters")] for name in rows
    }
    assert counts["FailLate"] == [0, 1, 0] and len(notes(app.place, "FailLate")) == 1
    assert counts["Reserved"] == [1, 0, 1]
    assert counts["Window"] == [1, 0, 0]
    assert counts["FailToTopic"] == counts["FailToFunction"] == [0, 0, 0]
    assert (counts["FailToNobody"], counts["FailTwice"]) == ([0, 0, 1], [0, 1, 0])
    attempts = [note["id"] for note in notes(app.place, "FailTwice") if note["event"]]
    assert len(attempts) == 3 and len(set(attempts)) == 1
