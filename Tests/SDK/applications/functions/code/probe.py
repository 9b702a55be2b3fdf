"""Does what the query's `do` names, and reports the result."""

import json
import os
import sys
import time
from pathlib import Path


def call_aws(service):
    import boto3

    client = boto3.client(service)
    # A missed redirect must fail here, instead of leaving the machine.
    assert client.meta.endpoint_url.startswith("http://127.0.0.1:")
    if service == "sqs":
        client.send_message(QueueUrl=os.environ["QUEUE"], MessageBody="hello")
        found = client.get_queue_attributes(QueueUrl=os.environ["QUEUE"], AttributeNames=["All"])
        return int(found["Attributes"]["ApproximateNumberOfMessages"])
    if service == "sns":
        return "MessageId" in client.publish(TopicArn=os.environ["TOPIC"], Message="hello")
    client.put_object(Bucket=os.environ["BUCKET"], Key="a", Body=b"hello")
    return client.get_object(Bucket=os.environ["BUCKET"], Key="a")["Body"].read().decode()


def wait_at(gate):
    Path(gate, str(os.getpid())).touch()
    while not Path(gate, "open").exists():
        time.sleep(0.02)
    return os.getpid()


def handler(event, context):
    query = event.get("queryStringParameters") or {}
    action, value = query.get("do"), event
    if action == "return":
        return json.loads(query["value"])
    if action == "raise":
        raise KeyError("missing")
    if action == "crash":
        os._exit(3)
    if action == "wait":
        value = wait_at(query["gate"])
    if action == "aws":
        try:
            value = call_aws(query["name"])
        except Exception as error:
            value = str(error)
    if action == "world":
        import greeting

        value = {
            "variables": dict(os.environ),
            "layer": greeting.TEXT,
            "remaining": context.get_remaining_time_in_millis(),
            "arn": context.invoked_function_arn,
            "client": "awslambdaric" in sys.modules,
        }
    return {"statusCode": 200, "body": json.dumps(value)}
