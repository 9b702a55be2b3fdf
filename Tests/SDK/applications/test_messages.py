"""Functions that queues, topics, buses and schedules invoke."""

import json

import boto3
import pytest
from aws_lambda_powertools.utilities.parser import models
from conftest import wait_until

from applications.test_deployed_tables import check
from applications.test_function_host import ADDRESSES, ENV, FOLDER, Deployment
from applications.test_lost_write_export import EU, US, figure
from applications.test_services import PYTHON, holding, rehearse

CODE = FOLDER / "messages"
MOTO = {"command": f"{PYTHON} -m moto.server -p $PORT", "provides": ["sqs", "sns", "events"]}
ACCOUNT = f"{US}:123456789012"
OPEN = "import os, urllib.request as r; r.urlopen(os.environ['ATOLL_API_US_EAST_1_URL'] + '/1'"
GET, POST = (f'{PYTHON} -c "{OPEN}, {body})"' for body in ("None", "b''"))
# A rule like the template's, which must not double its events.
OWN_RULE = f"""
import boto3, os
events = boto3.client("events", "{US}", endpoint_url=os.environ["ATOLL_AWS_US_EAST_1_URL"])
events.put_rule(Name="own", EventPattern='{{"source": ["copied"]}}')
events.put_targets(Rule="own", Targets=[{{"Id": "1", "Arn": "arn:aws:sqs:{ACCOUNT}:Copies"}}])
"""


def notes(place, name):
    path = place / f"{name}.jsonl"
    return [json.loads(line) for line in path.read_text().splitlines()] if path.exists() else []


def send_everything(url):
    sqs, sns, events = (
        boto3.client(name, US, endpoint_url=url, aws_access_key_id="a", aws_secret_access_key="b")
        for name in ("sqs", "sns", "events")
    )
    jobs, steps = (sqs.get_queue_url(QueueName=name)["QueueUrl"] for name in ("Jobs", "Steps.fifo"))
    kind = {"kind": {"DataType": "String", "StringValue": "mail"}}
    for size, text in enumerate(["filtered", "once", "always", *"abcdefghijk"]):
        body = json.dumps({"size": size, "text": text})
        sqs.send_message(QueueUrl=jobs, MessageBody=body, MessageAttributes=kind)
    entries = [
        {"Id": str(number), "MessageBody": text, "MessageGroupId": "one"}
        for number, text in enumerate(["1", "2 once", "3", "4"])
    ]
    sqs.send_message_batch(QueueUrl=steps, Entries=entries)
    for text, attributes in [("hello", kind), ("always", kind), ("unselected", {})]:
        sns.publish(
            TopicArn=f"arn:aws:sns:{ACCOUNT}:News", Message=text, MessageAttributes=attributes
        )
    details = [("shop", 1, "fine"), ("shop", 1, "always"), ("shop", 2, "no"), ("copied", 1, "copy")]
    events.put_events(
        Entries=[
            {"Source": source, "DetailType": "order", "Detail": json.dumps({"size": n, "is": text})}
            for source, n, text in details
        ]
    )


def test_each_source_delivers_as_on_aws(tmp_path):
    (tmp_path / "rule.py").write_text(OWN_RULE)
    env = ENV | {"NOTES": str(tmp_path)}
    api = {"template": str(CODE / "template.yaml"), "env": env, "regions": [US]}
    services = {"api": api, "aws": MOTO | {"regions": [US]}}
    plan = {"services": services, "after-start": f"{PYTHON} rule.py && {ADDRESSES}"}
    with holding(tmp_path, plan) as process:
        run = Deployment(tmp_path, process)
        send_everything(run.variables["ATOLL_AWS_US_EAST_1_URL"])
        wait_until(lambda: notes(tmp_path, "Work"), 120)
        report = run.finish()

    batches = [models.SqsModel(**event).Records for event in notes(tmp_path, "Work")]
    assert len(batches[0]) == 12
    assert batches[0][0].messageAttributes["kind"].stringValue == "mail"
    done = sorted(json.loads(body)["text"] for body in notes(tmp_path, "Work-done"))
    assert done == [*"abcdefghijk", "once"]
    assert notes(tmp_path, "Ordered-done") == ["1", "2 once", "3", "4"]
    copies = notes(tmp_path, "Copied-done")
    assert len(copies) == 3 and {"hello", "unselected"} < set(copies)
    topics = [models.SnsModel(**event).Records[0].Sns for event in notes(tmp_path, "Notify")]
    assert sorted(topic.Message for topic in topics) == ["always", "always", "hello"]
    events = [models.EventBridgeModel(**event) for event in notes(tmp_path, "React")]
    assert sorted(event.detail["is"] for event in events) == ["always"] * 3 + ["fine"]

    counts = {
        row["function"]: [row[key] for key in ("processed", "filtered", "failed", "deadLetters")]
        for row in report["messages"]
        if row["deliveries"]
    }
    assert counts == {
        "Work": [12, 1, 0, 1],
        "Ordered": [4, 0, 0, 0],
        "Copied": [3, 0, 1, 0],
        "Notify": [1, 0, 0, 1],
        "React": [1, 0, 1, 0],
    }
    assert {row["pending"] for row in report["messages"]} == {0}
    assert (report["verdict"], report["cause"]["kind"]) == ("broken", "failed-messages")
    assert "expect failed messages <= 2" in report["reason"]
    text = " ".join(report["notes"])
    for part in [
        "(dead letters: 2",
        "React of api never ran for its schedule rate(1 day), which did not come due",
        "Unbuilt of api never ran for its topic News",
        "Broken of api never ran for its topic News",
        "under the key skip of api",
    ]:
        assert part in text


def shop(place, worker, regions):
    shared = {"directory": str(CODE), "env": ENV | {"NOTES": str(place)}, "regions": regions}
    source = {"event-source": {"queue": "orders"}}
    services = {
        "api": {"handler": "consumers.accept", "timeout": "60s", **shared},
        "worker": {"handler": f"consumers.{worker}", "timeout": "900s", **source, **shared},
        "aws": MOTO | {"regions": regions},
    }
    return {"services": services}


def test_the_messages_of_a_lost_region_are_stranded(tmp_path):
    plan = shop(tmp_path, "hang", [US])
    plan["services"]["worker"]["concurrency"] = 1
    plan |= {
        "after-start": " && ".join([POST] * 4),
        "steps": [{"at": "1s", "fault": f"region-down {US}"}],
        "expect": ["stranded messages < 4"],
    }
    status, report = rehearse(tmp_path, plan)
    assert (status, figure(report, "stranded messages")) == (1, len(notes(tmp_path, "accepted")))
    assert report["cause"]["kind"] == "stranded-messages"


def test_verify_waits_for_a_batch_window(tmp_path):
    queue = f"arn:aws:sqs:{ACCOUNT}:orders"
    event = {"Queue": queue, "BatchSize": 100, "MaximumBatchingWindowInSeconds": 300}
    properties = {"Runtime": "python3.12", "Handler": "consumers.store", "CodeUri": str(CODE)}
    properties |= {"Timeout": 60, "Events": {"Orders": {"Type": "SQS", "Properties": event}}}
    resources = {
        "orders": {"Type": "AWS::SQS::Queue", "Properties": {"VisibilityTimeout": 3600}},
        "Store": {"Type": "AWS::Serverless::Function", "Properties": properties},
    }
    (tmp_path / "app.json").write_text(json.dumps({"Resources": resources}))
    plan = shop(tmp_path, "store", [US])
    env = plan["services"]["api"]["env"]
    plan["services"]["worker"] = {"template": "app.json", "env": env, "regions": [US]}
    plan |= {"after-start": POST, "verify": GET}
    _, report = rehearse(tmp_path, plan)
    assert report["verify"]["result"] == "held", report["reason"]


@pytest.mark.parametrize(
    ("source", "error"),
    [
        ({"bus": "default"}, f"nothing provides events in {EU}"),
        ({"queue": "a", "topic": "b"}, "must name one queue, topic or bus"),
        ({"queue": "a b"}, "must name one queue, topic or bus"),
        ("orders", "must name one queue, topic or bus"),
    ],
)
def test_a_bad_event_source_is_refused(tmp_path, source, error):
    worker = {"handler": "consumers.store", "directory": str(CODE), "event-source": source}
    assert error in check(tmp_path, services={"worker": worker, "aws": MOTO | {"regions": [US]}})
