"""Stores orders, and mails each one from every region, or only from the one that wrote it."""

import os
import urllib.request

import boto3

REGION = os.environ["AWS_REGION"]
table = boto3.resource("dynamodb").Table(os.environ["TABLE"])


def serve(event, context):
    key = {"id": event["pathParameters"]["key"]}
    if event["httpMethod"] == "POST":
        table.put_item(Item=key | {"origin": REGION})
    return {"statusCode": 200 if "Item" in table.get_item(Key=key) else 404, "body": "{}"}


def mail(event, context):
    for record in event["Records"]:
        if os.environ["MAILS"] == "all" or record["dynamodb"]["NewImage"]["origin"]["S"] == REGION:
            urllib.request.urlopen(os.environ["ATOLL_MAIL_URL"], b"{}").close()
