"""Makes and reads a folder of `atoll local -dbPath`, with one database per key and region."""

import json
import os
import pathlib
import subprocess
import tempfile

import boto3
from botocore.config import Config
from conftest import end_with_parent, port_offset, wait_until
from released_archives import create, pack, pack_expected
from released_clusters import EVERY_TYPE, attributes, index, key_schema
from released_format_17 import stable

# Each owner is an access key and a region. The first one gets the main database.
OWNERS = ["first/local", "first/eu-west-1", "second/local"]


class Local:
    """Runs `atoll local -dbPath FOLDER/data` for the length of a `with` block."""

    def __init__(self, binary, folder, *flags):
        self.port = 8000 + port_offset()
        self.log = folder / "local.log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [binary, "local", "-dbPath", "data", "-port", str(self.port), *flags],
                cwd=folder,
                env={"PATH": os.environ["PATH"]},
                stdout=log,
                stderr=log,
                preexec_fn=end_with_parent,
            )

    def __enter__(self):
        wait_until(lambda: "Ctrl-C" in self.log.read_text() or self.process.poll() is not None, 60)
        assert self.process.poll() is None, self.log.read_text()
        return self

    def __exit__(self, *error):
        self.process.terminate()
        assert self.process.wait(60) == 0, self.log.read_text()

    def client(self, owner):
        key, region = owner.split("/")
        return boto3.client(
            "dynamodb",
            region_name=region,
            endpoint_url=f"http://127.0.0.1:{self.port}",
            aws_access_key_id=key,
            aws_secret_access_key="local",
            config=Config(retries={"total_max_attempts": 1}),
        )

    def contents(self, owner):
        """Returns the owner's tables with their settings, items and index entries, as JSON."""
        client = self.client(owner)

        def scan(name, **options):
            items = client.scan(TableName=name, **options)["Items"]
            return sorted(items, key=lambda item: item["pk"]["S"])

        def plain(value):
            return value.hex() if isinstance(value, bytes) else value.timestamp()

        tables = {
            name: {
                "description": stable(client.describe_table(TableName=name)["Table"]),
                "ttl": client.describe_time_to_live(TableName=name)["TimeToLiveDescription"],
                "items": scan(name),
                "index": scan(name, IndexName="by-owner"),
            }
            for name in client.list_tables()["TableNames"]
        }
        return json.loads(json.dumps(tables, default=plain))


def fill(client, owner):
    client.create_table(
        TableName="things",
        KeySchema=key_schema("pk"),
        AttributeDefinitions=attributes(pk="S", owner="S"),
        BillingMode="PAY_PER_REQUEST",
        GlobalSecondaryIndexes=[index("by-owner", "KEYS_ONLY", "owner")],
    )
    client.update_time_to_live(
        TableName="things", TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"}
    )
    for key in ("deleted", "kept", "other"):
        item = {"pk": {"S": key}, "owner": {"S": owner}, **EVERY_TYPE}
        client.put_item(TableName="things", Item=item)
    client.delete_item(TableName="things", Key={"pk": {"S": "deleted"}})


def make_fixture(release, binary):
    with tempfile.TemporaryDirectory() as name, create(f"{release}-local") as archive:
        folder = pathlib.Path(name)
        (folder / "data").mkdir()
        with Local(binary, folder) as local:
            for owner in OWNERS:
                fill(local.client(owner), owner)
            databases = {owner: local.contents(owner) for owner in OWNERS}
        pack(archive, folder, "data")
        pack_expected(archive, folder, databases=databases)
