"""Functions that send and consume messages, and note each delivery in a file."""

import json
import os
import time
from pathlib import Path

import boto3

PLACE = Path(os.environ["NOTES"])


def note(name, value):
    with (PLACE / f"{name}.jsonl").open("a") as file:
        file.write(json.dumps(value) + "\n")


def accept(event, context):
    """Confirms an order as soon as it is in the queue."""
    key = event["path"].rsplit("/", 1)[1]
    if event["httpMethod"] == "GET":
        found = boto3.client("dynamodb").get_item(
            TableName="shop", Key={"pk": {"S": key}}, ConsistentRead=True
        )
        return {"statusCode": 200 if "Item" in found else 404}
    queues = boto3.client("sqs")
    queues.send_message(
        QueueUrl=queues.get_queue_url(QueueName="orders")["QueueUrl"], MessageBody=key
    )
    note("accepted", key)
    return {"statusCode": 202}


def store(event, context):
    for record in event["Records"]:
        boto3.client("dynamodb").put_item(TableName="shop", Item={"pk": {"S": record["body"]}})


def store_on_retry(event, context):
    if any(record["attributes"]["ApproximateReceiveCount"] == "1" for record in event["Records"]):
        raise ValueError("not yet")
    store(event, context)


def hang_with_lock(event, context):
    """The first invocation locks the message until its timeout, and later ones respect that."""
    lock = PLACE / "lock.jsonl"
    if not lock.exists():
        note("lock", time.time() + context.get_remaining_time_in_millis() / 1000)
        hang(event, context)
    if time.time() < float(lock.read_text()):
        raise ValueError("in progress")


def hang(event, context):
    time.sleep(900)


def consume(event, context):
    """Fails a message that says "always", and the first delivery of one that says "once"."""
    note(context.function_name, event)
    records = event.get("Records", [{}])
    if "body" not in records[0]:
        if "always" in json.dumps(event):
            raise ValueError("cannot take this")
        return None
    failures = []
    for record in records:
        is_first = record["attributes"]["ApproximateReceiveCount"] == "1"
        is_blocked = failures and "MessageGroupId" in record["attributes"]
        if "always" in record["body"] or ("once" in record["body"] and is_first) or is_blocked:
            failures.append({"itemIdentifier": record["messageId"]})
        else:
            note(context.function_name + "-done", record["body"])
    return {"batchItemFailures": failures}
