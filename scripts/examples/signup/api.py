"""POST /users/NAME claims a user name with a conditional write, and GET /users/NAME looks it up."""

import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import boto3

db = boto3.client("dynamodb")


class API(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        user = {"id": {"S": self.path.removeprefix("/users/")}}
        try:
            db.put_item(
                TableName="users", Item=user, ConditionExpression="attribute_not_exists(id)"
            )
            self.send_response(201)
        except db.exceptions.ConditionalCheckFailedException:
            self.send_response(409)
        self.end_headers()

    def do_GET(self) -> None:
        key = {"id": {"S": self.path.removeprefix("/users/")}}
        found = db.get_item(TableName="users", Key=key, ConsistentRead=True)
        self.send_response(200 if "Item" in found else 404)
        self.end_headers()


ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), API).serve_forever()
