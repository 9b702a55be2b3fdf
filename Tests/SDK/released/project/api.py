"""A flawed service: it counts calls in one item, repeats a failed update, and hides its errors."""

import http.server
import json
import os
import urllib.request

SCOPE = f"local/20270101/{os.environ['AWS_REGION']}/dynamodb/aws4_request"
HEADERS = {
    "X-Amz-Target": "DynamoDB_20120810.UpdateItem",
    "Content-Type": "application/x-amz-json-1.0",
    "Authorization": f"AWS4-HMAC-SHA256 Credential={SCOPE}, SignedHeaders=host, Signature=0",
}
UPDATE = {
    "TableName": "shop",
    "Key": {"pk": {"S": "calls"}},
    "UpdateExpression": "ADD n :one SET path_ = :path",
}


def count(path):
    values = {"ExpressionAttributeValues": {":one": {"N": "1"}, ":path": {"S": path}}}
    body = json.dumps(UPDATE | values).encode()
    request = urllib.request.Request(os.environ["AWS_ENDPOINT_URL_DYNAMODB"], body, HEADERS)
    for _ in range(2):
        try:
            urllib.request.urlopen(request, timeout=30).close()
            return
        except OSError as error:
            print(error)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path != "/health":
            count(self.path)
        self.send_response(200)
        self.end_headers()


if __name__ == "__main__":
    http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
