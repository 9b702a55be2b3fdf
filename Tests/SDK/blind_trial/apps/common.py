"""Plumbing that the applications share: Flask, one table, and calls between regions."""

import os
import re
import urllib.error
import urllib.request
import uuid
from http.client import HTTPException

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError
from flask import Flask, abort, request

REGION = os.environ["AWS_REGION"]
FLAWED = {"flawed": True, "sound": False}[os.environ["VARIANT"]]
FAILURES = (BotoCoreError, ClientError, HTTPException, OSError)
JSON = {"Content-Type": "application/json"}

app = Flask("app")
config = Config(connect_timeout=2, read_timeout=2, retries={"total_max_attempts": 1})
table = boto3.resource("dynamodb", region_name=REGION, config=config).Table("data")


def key(id, part="main"):
    return {"id": id, "part": part}


def get(id, part="main"):
    return table.get_item(Key=key(id, part), ConsistentRead=True).get("Item")


def need(id, part="main"):
    return get(id, part) or abort(404)


def put(id, part="main", **attributes):
    table.put_item(Item=key(id, part) | attributes)


def delete(id, part="main"):
    table.delete_item(Key=key(id, part))


def parts(id, prefix):
    """Return the items of `id` whose part starts with `prefix`."""
    condition = "#id = :id AND begins_with(#part, :prefix)"
    query = expressions({"id": id, "prefix": prefix}, KeyConditionExpression=condition)
    items = []
    while True:
        page = table.query(ConsistentRead=True, **query)
        items += page["Items"]
        if "LastEvaluatedKey" not in page:
            return items
        query["ExclusiveStartKey"] = page["LastEvaluatedKey"]


def expressions(values, **texts):
    """Return request parameters in which `#name` is that attribute and `:name` is that value."""
    texts = {name: text for name, text in texts.items() if text}
    names = re.findall(r"#\w+", " ".join(texts.values()))
    result = texts | {"ExpressionAttributeNames": {name: name[1:] for name in names}}
    if values:
        result["ExpressionAttributeValues"] = {f":{name}": v for name, v in values.items()}
    return result


def update(id, change, when=None, part="main", **values):
    """Update an item, and return whether the condition `when` held."""
    parameters = expressions(values, UpdateExpression=change, ConditionExpression=when)
    try:
        table.update_item(Key=key(id, part), **parameters)
    except table.meta.client.exceptions.ConditionalCheckFailedException:
        return False
    return True


def transact(*actions):
    """Run (kind, parameters) pairs as one transaction, and return whether its conditions held."""
    items = [{kind: {"TableName": table.name} | parameters} for kind, parameters in actions]
    try:
        table.meta.client.transact_write_items(TransactItems=items)
    except ClientError as error:
        reasons = error.response.get("CancellationReasons", [])
        if any(reason.get("Code") == "ConditionalCheckFailed" for reason in reasons):
            return False
        raise
    return True


def new_id():
    """Return a unique ID that names the region that made it."""
    return f"{REGION}_{uuid.uuid4().hex}"


def home(id):
    return id.partition("_")[0]


def forward(region):
    """Return another region's response to this request, or raise one of FAILURES."""
    base = os.environ.get(f"ATOLL_API_{region.upper().replace('-', '_')}_URL") or abort(404)
    url = base.rstrip("/") + request.path
    call = urllib.request.Request(url, request.get_data() or None, JSON, method=request.method)
    try:
        response = urllib.request.urlopen(call, timeout=2)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.read(), response.status, JSON


def unavailable(error):
    return {"error": type(error).__name__}, 503


@app.get("/health")
def health():
    put(f"health#{REGION}")
    return {"region": REGION}


def serve():
    for failure in FAILURES:
        app.register_error_handler(failure, unavailable)
    app.run(host="127.0.0.1", port=int(os.environ["PORT"]), threaded=True)
