"""Functions that queues, topics, buses and schedules invoke."""

import json
import time

import boto3
import pytest
from aws_lambda_powertools.utilities.parser import models
from conftest import wait_until
from experiments.test_run import notices

from applications.test_deployed_tables import check
from applications.test_function_host import ADDRESSES, ENV, FOLDER, Deployment
from applications.test_lost_write_export import EU, US, figure
from applications.test_services import PYTHON, holding, rehearse

CODE = FOLDER / "messages"
MOTO = {"command": f"{PYTHON} -m moto.server -p $PORT", "provides": ["sqs", "sns", "events"]}
ACCOUNT = f"{US}:000000000000"
OPEN = "import os, urllib.request as r; r.urlopen(os.environ['ATOLL_API_US_EAST_1_URL'] + '/1'"
POST = f"""{PYTHON} -c "{OPEN}, b'')" """
# A rule like the template's, which must not double its events, and a message that must be kept.
OWN_RULE = f"""
import boto3, os
events = boto3.client("events", "{US}", endpoint_url=os.environ["ATOLL_AWS_US_EAST_1_URL"])
events.put_rule(Name="own", EventPattern='{{"source": ["copied"]}}')
events.put_targets(Rule="own", Targets=[{{"Id": "1", "Arn": "arn:aws:sqs:{ACCOUNT}:Copies"}}])
sns = boto3.client("sns", "{US}", endpoint_url=os.environ["ATOLL_AWS_US_EAST_1_URL"])
kind = {{"kind": {{"DataType": "String", "StringValue": "mail"}}}}
sns.publish(TopicArn="arn:aws:sns:{ACCOUNT}:News", Message="hello", MessageAttributes=kind)
"""


def notes(place, name):
    path = place / f"{name}.jsonl"
    text = path.read_text() if path.exists() else ""
    # A function may still be writing the last line.
    return [json.loads(line) for line in text.split("\n")[:-1]]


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
        for number, text in enumerate(["1", "2 once", "3"])
    ]
    sqs.send_message_batch(QueueUrl=steps, Entries=entries)
    sns.publish(TopicArn=f"arn:aws:sns:{ACCOUNT}:Turns.fifo", Message="4", MessageGroupId="one")
    for text, attributes in [("always", kind), ("unselected", {})]:
        sns.publish(
            TopicArn=f"arn:aws:sns:{ACCOUNT}:News", Message=text, MessageAttributes=attributes
        )
    details = [("shop", 1, "fine"), ("shop", 1, "always"), ("shop", 2, "no"), ("copied", 1, '"')]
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
    assert notes(tmp_path, "Shaped") == [{"is": '"', "text": '1 "'}]

    counts = {
        row["function"]: [row[key] for key in ("processed", "filtered", "failed", "deadLetters")]
        for row in report["messages"]
        if not row["source"].startswith("schedule")
    }
    assert counts == {
        "Work": [12, 1, 0, 1],
        "Ordered": [4, 0, 0, 0],
        "Copied": [3, 0, 1, 0],
        "Notify": [1, 0, 0, 1],
        "React": [1, 0, 1, 0],
        "Shaped": [1, 0, 0, 0],
    }
    assert {row["pending"] for row in report["messages"]} == {0}
    assert (report["verdict"], report["cause"]["kind"]) == ("broken", "failed-messages")
    assert "expect failed messages <= 2" in report["reason"]
    assert "expect dead letters <= 2" in report["reason"]
    text = notices(report)
    for part in [
        "React of api never ran for its schedule rate(1 day), which did not fire",
        "the emulator cannot transform its input",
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


def test_an_early_retry_outlasts_the_lock_of_a_killed_invocation(tmp_path):
    plan = shop(tmp_path, "hang_with_lock", [US]) | {"after-start": f"{POST} && {ADDRESSES}"}
    plan["services"]["worker"]["timeout"] = "12s"
    with holding(tmp_path, plan) as process:
        run = Deployment(tmp_path, process)
        wait_until(lambda: notes(tmp_path, "lock"), 120)
        log = next(tmp_path.rglob(f"worker@{US}.log"))
        run.atoll("fault", "region-down", US, "--for", "2s")
        wait_until(lambda: log.read_text().count("starting consumers") > 1, 120)
        (row,) = run.finish()["messages"]
    assert (row["processed"], row["failed"]) == (1, 0)


def slow_shop(place, regions, worker="store_on_retry"):
    """A shop whose worker would wait five minutes for a batch, and an hour for a retry."""
    queue = "arn:aws:sqs:${AWS::Region}:123456789012:orders"
    event = {"Queue": {"Fn::Sub": queue}, "BatchSize": 100, "MaximumBatchingWindowInSeconds": 300}
    resources = {
        "orders": {"Type": "AWS::SQS::Queue", "Properties": {"VisibilityTimeout": 3600}},
        "Store": consumer(worker, {"Orders": {"Type": "SQS", "Properties": event}}),
    }
    (place / "app.json").write_text(json.dumps({"Resources": resources}))
    plan = shop(place, worker, regions)
    env = plan["services"]["api"]["env"]
    plan["services"]["worker"] = {"template": "app.json", "env": env, "regions": regions}
    return plan | {"router": {"service": "api", "checks": "none"}}


def consumer(handler, events):
    code = {"Runtime": "python3.12", "Handler": f"consumers.{handler}", "CodeUri": str(CODE)}
    properties = code | {"Timeout": 60, "Events": events, "Policies": "AmazonDynamoDBFullAccess"}
    return {"Type": "AWS::Serverless::Function", "Properties": properties}


def test_verify_waits_for_windows_and_retries(tmp_path):
    plan = slow_shop(tmp_path, [US]) | {"router": None, "after-start": POST}
    # The message that verify itself sends must be finished too.
    plan["verify"] = f'{PYTHON} -c "{OPEN})" && {POST}'
    _, report = rehearse(tmp_path, plan)
    assert report["verify"]["result"] == "held", report["reason"]
    assert [(row["deliveries"], row["pending"]) for row in report["messages"]] == [(4, 0)]


def test_trials_wait_for_windows_and_retries(tmp_path):
    journey = [{"call": "POST /{n}"}, {"call": "GET /{n}", "recheck": True}]
    customers = {"journey": [step | {"timeout": "60s"} for step in journey]}
    plan = slow_shop(tmp_path, [US, EU]) | {"customers": customers}
    status, report = rehearse(tmp_path, plan, "--all-orders", "--trial", "move-1")
    assert status == 0, report["reason"]
    assert sum(row["processed"] for row in report["messages"]) == len(notes(tmp_path, "accepted"))


def test_schedules_still_fire_during_verify(tmp_path):
    # The single times only save waiting for the next full minute.
    times = [time.gmtime(time.time() + delay) for delay in range(4, 40, 3)]
    texts = ["cron(* * * * ? *)", *(time.strftime("at(%Y-%m-%dT%H:%M:%S)", at) for at in times)]
    events = {
        f"Time{number}": {"Type": "ScheduleV2", "Properties": {"ScheduleExpression": text}}
        for number, text in enumerate(texts)
    }
    template = {"Resources": {"Tick": consumer("consume", events)}}
    (tmp_path / "app.json").write_text(json.dumps(template))
    api = {"template": "app.json", "env": ENV | {"NOTES": str(tmp_path)}, "regions": [US]}
    audit = "rm -f Tick.jsonl; until test -s Tick.jsonl; do sleep 0.1; done"
    plan = {"services": {"api": api}, "verify": {"command": audit, "timeout": "150s"}}
    _, report = rehearse(tmp_path, plan)
    assert report["verify"]["result"] == "held", report["reason"]
    assert models.EventBridgeModel(**notes(tmp_path, "Tick")[0]).source == "aws.events"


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
