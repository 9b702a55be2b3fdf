"""A node recovers by itself from an I/O error in a background flush."""

import os
import signal

from botocore.exceptions import BotoCoreError, ClientError
from conftest import regions_text, wait_until

US = "us-east-1"
NODE = f"{US}-a"


def test_writes_resume_after_a_failed_flush_and_none_is_lost(cluster_factory):
    cluster = cluster_factory(text=regions_text(US))
    cluster.create_table("big", US)
    client = cluster.client(US, retries=0)
    acknowledged = []

    def write():
        key = str(len(acknowledged))
        try:
            client.put_item(TableName="big", Item={"pk": {"S": key}, "b": {"B": bytes(380_000)}})
        except (BotoCoreError, ClientError):
            return False
        acknowledged.append(key)
        return True

    pid = cluster.node(NODE)["pid"]
    # Unlike a read-only directory, a missing one also stops root from creating files.
    database = cluster.data(NODE) / "db"
    aside = database.rename(database.with_name("aside"))
    wait_until(lambda: not write() and "disk writes are failing" in cluster.node_logs(), 120)
    aside.rename(database)
    wait_until(write, 60, "a write after the directory is back")
    assert cluster.node(NODE)["pid"] == pid

    os.kill(pid, signal.SIGKILL)
    cluster.fault("restart", NODE)
    pages = cluster.client(US).get_paginator("scan")
    scan = pages.paginate(TableName="big", ProjectionExpression="pk", ConsistentRead=True)
    assert {item["pk"]["S"] for page in scan for item in page["Items"]} >= set(acknowledged)
