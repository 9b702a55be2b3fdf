"""A flawed function: it rejects every third order, and never finds one with an even number."""

import json

from api import count


def main(event, context):
    if event["httpMethod"] == "POST":
        number = json.loads(event["body"])["n"]
        count(event["path"])
        return {"statusCode": 201 if number % 3 else 500, "body": json.dumps({"id": number})}
    number = int(event["path"].rpartition("/")[2])
    return {"statusCode": 200 if number % 2 else 404, "body": f"order {number}"}
