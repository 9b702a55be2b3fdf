"""Tests a program without pytest, and so without call sites. Usage: main.py bug|fixed"""

import importlib
import os
import pathlib
import sys

import boto3

program = importlib.import_module(pathlib.Path(sys.argv[1]).stem)
dynamodb = boto3.resource(
    "dynamodb", region_name="us-east-1", endpoint_url=os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
)
table = dynamodb.create_table(
    TableName="accounts",
    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
    BillingMode="PAY_PER_REQUEST",
)
table.wait_until_exists()

table.put_item(Item={"pk": "ann", "balance": 100})
table.put_item(Item={"pk": "bob", "balance": 10})
program.transfer(table, "ann", "bob", 30)
items = table.scan(ConsistentRead=True)["Items"]
assert {item["pk"]: item["balance"] for item in items} == {"ann": 70, "bob": 40}
