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
    TableName="downloads",
    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
    BillingMode="PAY_PER_REQUEST",
)
table.wait_until_exists()

program.count_download(table, "manual.pdf")
assert table.get_item(Key={"pk": "manual.pdf"}, ConsistentRead=True)["Item"]["downloads"] == 1
