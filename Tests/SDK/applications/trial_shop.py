"""A service whose routes each have one flaw that one copy never shows, unless SOUND is set."""

import email.utils
import http.server
import itertools
import json
import os
import random
import threading
import time
import urllib.error
import urllib.request
import uuid
import zlib

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError

REGION = os.environ["AWS_REGION"]
REGIONS = ["us-east-1", "eu-west-1"]
IS_SOUND = bool(os.environ.get("SOUND"))
db = boto3.client("dynamodb")
impatient = Config(connect_timeout=1, read_timeout=1, retries={"total_max_attempts": 1})
home_db = boto3.client("dynamodb", REGIONS[0], config=impatient)
Refused = db.exceptions.ConditionalCheckFailedException


def item(key, **attributes):
    return {name: {"S": str(value)} for name, value in {"pk": key, **attributes}.items()}


def put(key, condition=None, **attributes):
    extra = {"ConditionExpression": condition} if condition else {}
    db.put_item(TableName="shop", Item=item(key, **attributes), **extra)


def get(key):
    found = db.get_item(TableName="shop", Key=item(key), ConsistentRead=True).get("Item")
    return found and {name: next(iter(value.values())) for name, value in found.items()}


def add(key):
    change = {"count": {"Action": "ADD", "Value": {"N": "1"}}}
    db.update_item(TableName="shop", Key=item(key), AttributeUpdates=change)


def count(key):
    return int((get(key) or {}).get("count", 0))


def labelled(label):
    condition = {"label": {"ComparisonOperator": "EQ", "AttributeValueList": [{"S": label}]}}
    return db.query(TableName="shop", IndexName="by-label", KeyConditions=condition)["Items"]


def post(url, timeout=5, **body):
    try:
        with urllib.request.urlopen(url, json.dumps(body).encode(), timeout) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as error:
        return error.code, json.load(error)


def post_names(name, owner):
    home = REGIONS[zlib.crc32(name.encode()) % 2]
    if IS_SOUND and home != REGION:
        variable = f"ATOLL_API_{home}_URL".upper().replace("-", "_")
        return post(f"{os.environ[variable]}/names/{name}/{owner}")
    try:
        put(name, "attribute_not_exists(pk)", owner=owner)
    except Refused:
        return 409, {}
    return 201, {}


def post_items(key):
    put(key, count=1)
    return 201, {}


def get_items(key):
    found = get(key)
    return (200, found) if found else (404, {})


def get_padded(key):
    return 200, {"padding": "x" * 70_000, "item": get(key)}


def post_handles(name, owner):
    if IS_SOUND:
        try:
            put("handle" + name, "attribute_not_exists(pk)")
        except Refused:
            return 409, {}
    elif labelled(name):
        return 409, {}
    put(owner, label=name)
    return 201, {}


def get_labels(label):
    return 200, {"count": len(labelled(label))}


def post_likes():
    add("likes" + REGION * IS_SOUND)
    return 200, {}


def get_likes():
    return 200, {"total": sum(count("likes" + suffix) for suffix in ["", *REGIONS])}


def post_stock(key):
    if IS_SOUND:
        add(key)
    else:
        put(key, count=count(key) + 1)
    return 200, {}


def post_carts(key):
    keys = [key + "debit", key + "order"]
    if IS_SOUND:
        puts = [{"Put": {"TableName": "shop", "Item": item(key)}} for key in keys]
        db.transact_write_items(TransactItems=puts)
    else:
        for key in keys:
            put(key)
    return 201, {}


def get_carts(key):
    return 200, {part: bool(get(key + part)) for part in ("debit", "order")}


def post_invoices(key):
    parts = [item(key), item(key + "line", count=42)]
    db.transact_write_items(
        TransactItems=[{"Put": {"TableName": "shop", "Item": part}} for part in parts]
    )
    return 201, {}


def put_invoices(key):
    if not get(key) or (IS_SOUND and not get(key + "line")):
        return 404, {}
    put(key + "issued", total=count(key + "line"))
    return 200, {}


def post_payments(key):
    if not get(key):
        token = key if IS_SOUND else str(uuid.uuid4())
        post(os.environ["ATOLL_BANK_URL"], key=token)
        put(key)
    return 200, {}


def post_notes():
    key = str(uuid.uuid4())
    put(key, text="draft", created=email.utils.formatdate(), at=time.time())
    return 201, {"id": key}


def put_notes(key):
    if not get(key):
        return 404, {}
    put(key, text="final")
    return 200, {}


def delete_notes(key):
    if IS_SOUND:
        put(key + "deleted")
    else:
        db.delete_item(TableName="shop", Key=item(key))
    return 200, {}


def get_notes(key):
    return (404, {}) if get(key + "deleted") else get_items(key)


def post_jobs(key):
    put(key + "job", label="job", origin=REGION, order=key)
    return 202, {}


def work():
    done = set()
    while not time.sleep(0.05):
        for job in labelled("job"):
            key = job["order"]["S"]
            if key not in done and (not IS_SOUND or job["origin"]["S"] == REGION):
                done.add(key)
                post(os.environ["ATOLL_BANK_URL"], key=str(uuid.uuid4()))


def claim_jobs():
    while not time.sleep(0.3):
        for job in labelled("job"):
            if not IS_SOUND or job["origin"]["S"] == REGION:
                put(job["pk"]["S"], label="claimed")
                post(os.environ["ATOLL_BANK_URL"], key=str(uuid.uuid4()))


def post_sessions(key):
    expiry = {"expires": {"N": str(int(time.time()) + 1)}}
    db.put_item(TableName="shop", Item=item(key) | expiry)
    return 201, {}


def post_holds(key):
    expiry = {"expires": {"N": str(int(time.time()) + int(os.environ["TTL"]))}}
    db.put_item(TableName="shop", Item=item(key + "hold" * IS_SOUND, state="held") | expiry)
    return 201, {}


def put_holds(key):
    put(key, state="booked")
    return 200, {}


def post_transfers(key):
    if IS_SOUND:
        return post_carts(key)
    put(key + "debit")
    try:
        put(key + "order")
    except Exception:
        db.delete_item(TableName="shop", Key=item(key + "debit"))
        raise
    return 201, {}


def post_orders(key, state):
    if IS_SOUND and REGIONS[0] != REGION:
        return post(f"{os.environ['ATOLL_API_US_EAST_1_URL']}/orders/{key}/{state}")
    if state == "placed":
        put(key, state=state)
        return 201, {}
    placed = {"state": {"Value": {"S": "placed"}}}
    try:
        db.put_item(TableName="shop", Item=item(key, state=state), Expected=placed)
    except Refused:
        return 409, {}
    return 200, {}


def post_vouchers(key, owner):
    region = "us-east-1" if os.environ.get("DIRECT") else REGION
    try:
        if region != REGION or REGIONS[0] == REGION:
            home_db.put_item(
                TableName="shop",
                Item=item(key, owner=owner),
                ConditionExpression="attribute_not_exists(pk)",
            )
            return 201, {}
        return post(f"{os.environ['ATOLL_API_US_EAST_1_URL']}/vouchers/{key}/{owner}", timeout=1)
    except home_db.exceptions.ConditionalCheckFailedException:
        return 409, {}
    except (OSError, BotoCoreError):
        return (503, {}) if IS_SOUND else post_names(key, owner)


def post_votes(key):
    add(key + REGION)
    return get_votes(key)


def get_votes(key):
    return 200, {"total": sum(count(key + region) for region in REGIONS)}


def get_strict(key, reaction):
    if not get(key):
        os._exit(3) if reaction == "exit" else threading.Event().wait()
    return 200, {}


def post_limited(key, turns=itertools.count()):  # noqa: B008
    return post_names(key, "owner") if next(turns) < 5 else (429, {})


def get_visited(key):
    body = {"count": count(key)}
    threading.Timer(0.03, add, [key + REGION]).start()
    return 200, body


def get_tags(key, turns=itertools.count()):  # noqa: B008
    tags = [key, "a", "b", "c", "d", "e", "f"]
    return 200, {"tags": random.Random(next(turns) + os.getpid()).sample(tags, len(tags))}


class Handler(http.server.BaseHTTPRequestHandler):
    disable_nagle_algorithm = True

    def do_GET(self):
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        _, route, *rest = self.path.split("/")
        try:
            status, body = globals()[f"{self.command.lower()}_{route}"](*rest)
        except Exception as error:
            status, body = 500, {"error": str(error)}
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", len(text))
        self.end_headers()
        self.wfile.write(text)

    do_POST = do_PUT = do_DELETE = do_GET


if os.environ.get("TTL") and REGIONS[0] == REGION:
    expiry = {"AttributeName": "expires", "Enabled": True}
    db.update_time_to_live(TableName="shop", TimeToLiveSpecification=expiry)
if os.environ.get("WORKER"):
    threading.Thread(target=globals()[os.environ["WORKER"]], daemon=True).start()
http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
