"""Makes a project with the files of `atoll explore`: replays, accepted findings and tests."""

import json
import pathlib
import subprocess
import tempfile

from conftest import ROOT
from released_archives import create, pack, pack_expected
from user_project import Project

SHOP = """\
def restock(table):
    # Two requests of one operation, so that a replay must tell them apart by their shapes.
    table.update_item(Key={"pk": "log"}, UpdateExpression="SET done = :y",
                      ExpressionAttributeValues={":y": True})
    table.update_item(Key={"pk": "stock#1"}, UpdateExpression="ADD qty :n",
                      ConditionExpression="attribute_not_exists(closed)",
                      ExpressionAttributeValues={":n": 2})


def sign_up(table):
    table.put_item(Item={"pk": "user#1", "email": "ada"})
    return table.query(IndexName="by-email", KeyConditionExpression="email = :e",
                       ExpressionAttributeValues={":e": "ada"})["Count"]


def claim(table, user):
    try:
        table.put_item(Item={"pk": "seat", "user": user},
                       ConditionExpression="attribute_not_exists(pk) OR #u = :u",
                       ExpressionAttributeNames={"#u": "user"},
                       ExpressionAttributeValues={":u": user})
    except table.meta.client.exceptions.ConditionalCheckFailedException:
        pass
"""
TESTS = """\
import boto3
import shop

table = boto3.resource("dynamodb").create_table(
    TableName="shop", BillingMode="PAY_PER_REQUEST",
    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
    AttributeDefinitions=[{"AttributeName": n, "AttributeType": "S"} for n in ("pk", "email")],
    GlobalSecondaryIndexes=[{
        "IndexName": "by-email", "Projection": {"ProjectionType": "KEYS_ONLY"},
        "KeySchema": [{"AttributeName": "email", "KeyType": "HASH"}]}])


def test_restock():
    shop.restock(table)


def test_sign_up():
    assert shop.sign_up(table) == 1


def test_claim():
    shop.claim(table, "ada")
    shop.claim(table, "bob")
"""
# A whole command, whose findings have no call site. It retries once, as an SDK would.
VISITS = """\
call() {
  curl -sf --noproxy '*' "$AWS_ENDPOINT_URL_DYNAMODB" -H "X-Amz-Target: DynamoDB_20120810.$1" \\
    -H 'Content-Type: application/x-amz-json-1.0' -d "$2"
}
call CreateTable '{"TableName": "visits", "BillingMode": "PAY_PER_REQUEST",
  "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
  "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}]}' || exit
visit='{"TableName": "visits", "Key": {"pk": {"S": "page#1"}}, "UpdateExpression": "ADD n :one",
  "ExpressionAttributeValues": {":one": {"N": "1"}}}'
call UpdateItem "$visit" || call UpdateItem "$visit"
"""
BANK = """\
def deposit(table):
    item = table.get_item(Key={"pk": "ada"}, ConsistentRead=True)["Item"]
    table.put_item(Item={"pk": "ada", "balance": item["balance"] + 5})


def transfer(table):
    for owner, amount in (("bob", -3), ("eve", 3)):
        table.update_item(Key={"pk": owner}, UpdateExpression="ADD balance :n",
                          ExpressionAttributeValues={":n": amount})
"""
BANK_TESTS = """\
import bank
from test_shop import table


def test_deposit():
    table.put_item(Item={"pk": "ada", "balance": 10})
    bank.deposit(table)


def test_transfer():
    for owner in ("bob", "eve"):
        table.put_item(Item={"pk": owner, "balance": 10})
    bank.transfer(table)
"""
RACES = "--effect race,crash -- python3 -m pytest test_bank.py"
EXPLORATIONS = {
    "pytest": "--effect lost-response,stale-index,failover -- python3 -m pytest test_shop.py",
    "command": "--effect lost-response -- sh visits.sh",
}


def explore(project, *words, status):
    done = project.atoll("explore", "--json", "--timeout", "5m", *words)
    assert done.returncode == status, done.stdout + done.stderr
    return json.loads(done.stdout)


def make_fixture(release, binary):
    with tempfile.TemporaryDirectory() as name, create(f"{release}-explore") as archive:
        folder = pathlib.Path(name)
        # The plugin reports the call sites, so it must be the released one too.
        plugin = subprocess.check_output(["git", "archive", release, "scripts/python"], cwd=ROOT)
        subprocess.run(["tar", "x"], input=plugin, cwd=folder, check=True)
        project = Project(folder, binary, folder / "scripts" / "python")
        sources = {"shop.py": SHOP, "test_shop.py": TESTS, "visits.sh": VISITS}
        lines = dict(EXPLORATIONS)
        if release != "1d7b5777":
            sources |= {"bank.py": BANK, "test_bank.py": BANK_TESTS}
            lines["races"] = RACES
        project.write(sources)
        explorations = {}
        for kind, line in lines.items():
            report = explore(project, "--emit-test", "--accept", *line.split(), status=0)
            explorations[kind] = {"arguments": line.split(), "findings": report["accepted"]}
        written = [*folder.glob("test_atoll_*"), *folder.glob(".atoll/findings/*.json")]
        names = sorted(path.relative_to(folder) for path in written)
        pack(archive, folder, *sources, "atoll-accepted.txt", *names)
        pack_expected(archive, folder, explorations=explorations)
