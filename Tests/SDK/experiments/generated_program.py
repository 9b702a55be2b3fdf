"""Runs a generated application, and then counts its lost writes from the stored items.

generated_program.py SURVIVING_REGION COMMAND...
"""

import json
import signal
import subprocess
import sys
from collections import Counter
from pathlib import Path

import boto3


def stored_items(client, table):
    try:
        pages = client.get_paginator("scan").paginate(TableName=table, ConsistentRead=True)
        return {item["pk"]["S"]: item for page in pages for item in page["Items"]}
    except client.exceptions.ResourceNotFoundException:
        return {}


def main(region, *command):
    client = boto3.client("dynamodb", region_name=region)
    application = subprocess.Popen(command)
    signal.signal(signal.SIGTERM, lambda *_: application.terminate())
    assert application.wait() == 0
    if region == "us-east-1":
        subprocess.run(["atoll", "diff", "--wait", "6s"], check=True)
    oracle = json.loads(Path("oracle.json").read_text())
    writes = Counter(map(tuple, oracle["writes"]))
    tables = {name: stored_items(client, name) for name in {table for table, _, _ in writes}}
    least = most = 0
    for (table, key, counter), count in writes.items():
        item = tables[table].get(key)
        if counter:
            least += max(0, count - (int(item[counter]["N"]) if item else 0))
        else:
            least += item is None
        # An unacknowledged write can take the place of a lost one on a shared item.
        most += count if count > 1 or item is None else 0
    oracle["bounds"]["lost"] = [least, most]
    Path("oracle.json").write_text(json.dumps(oracle))


if __name__ == "__main__":
    main(*sys.argv[1:])
