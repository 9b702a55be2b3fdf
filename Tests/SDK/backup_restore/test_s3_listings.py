"""ImportTable from an S3 whose listings are unusual or broken."""

import http.server
import json
import threading
import urllib.parse

import pytest
from conftest import Cluster, regions_text, unique, wait_until

US = "us-east-1"


def page(*keys, token=None, truncated=None, encoding="", size=64):
    more = str(bool(token)).lower() if truncated is None else truncated
    return (
        f'<ListBucketResult xmlns="x">{encoding}<IsTruncated>{more}</IsTruncated>'
        + (f"<NextContinuationToken>{token}</NextContinuationToken>" if token else "")
        + "".join(f"<Contents><Key>{key}</Key><Size>{size}</Size></Contents>" for key in keys)
        + "</ListBucketResult>"
    )


# Each bucket's pages by their continuation token, and the imported keys or the error.
BUCKETS = {
    "empty-pages": (
        {
            None: page(token="1"),
            "1": page("a", token="+/=&amp;"),
            "+/=&": page(token="3"),
            "3": page("b"),
        },
        ["a", "b"],
    ),
    "overlapping": ({None: page("b", "c", token="1"), "1": page("a", "c")}, ["a", "b", "c"]),
    "last-token": ({None: page("a", token="unused", truncated="false")}, ["a"]),
    "xml-escapes": ({None: page("a&amp;b", "c%20+&#x44;")}, ["a&b", "c%20+D"]),
    "url-escapes": (
        {None: page("a+%2B%01%C3%A9", encoding="<EncodingType>url</EncodingType>")},
        ["a +\x01é"],
    ),
    "no-token": ({None: page("a", truncated="true")}, "has no NextContinuationToken"),
    "same-token": ({None: page("a", token="1"), "1": page("b", token="1")}, "token repeats"),
    "cut-off": ({None: page("a", "b")[:-40]}, "cut off or malformed"),
    "huge-size": ({None: page("a", "b", size=2**63 - 1)}, "no valid Size"),
}


class S3(http.server.BaseHTTPRequestHandler):
    """Every object holds one item, whose partition key is the object's key."""

    def do_GET(self):
        address = urllib.parse.urlsplit(self.path)
        bucket, _, key = urllib.parse.unquote(address.path[1:]).partition("/")
        token = dict(urllib.parse.parse_qsl(address.query)).get("continuation-token")
        item = json.dumps({"Item": {"pk": {"S": key}}}).ljust(63) + "\n"
        body = (item if key else BUCKETS[bucket][0][token]).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass


@pytest.fixture(scope="module")
def cluster():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), S3) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cluster = Cluster(text=regions_text(US, s3=f"http://127.0.0.1:{server.server_port}"))
        yield cluster
        cluster.close()
        server.shutdown()


@pytest.mark.parametrize("bucket", BUCKETS)
def test_an_import_is_complete_or_fails(cluster, bucket):
    client, table, expected = cluster.client(US), unique("imported"), BUCKETS[bucket][1]
    arn = client.import_table(
        S3BucketSource={"S3Bucket": bucket},
        InputFormat="DYNAMODB_JSON",
        TableCreationParameters={
            "TableName": table,
            "BillingMode": "PAY_PER_REQUEST",
            "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
            "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
        },
    )["ImportTableDescription"]["ImportArn"]

    def described():
        return client.describe_import(ImportArn=arn)["ImportTableDescription"]

    wait_until(lambda: described()["ImportStatus"] != "IN_PROGRESS", 60, "the import")
    done = described()
    if isinstance(expected, str):
        assert (done["ImportStatus"], done["FailureCode"]) == ("FAILED", "S3InvalidListing")
        assert expected in done["FailureMessage"]
    else:
        assert (done["ImportStatus"], done["ProcessedItemCount"]) == ("COMPLETED", len(expected))
        assert sorted(cluster.items(table, US)) == expected
