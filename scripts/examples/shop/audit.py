"""Checks that the region's sales counter equals the number of orders."""

import os
import sys
import time

import boto3

db = boto3.client("dynamodb", endpoint_url=os.environ["AWS_ENDPOINT_URL_DYNAMODB"])
scan = db.get_paginator("scan")
counters = ("sales", f"sales#{db.meta.region_name}")

# After a long outage the workers have a backlog, so wait for as long as the counter rises.
highest, deadline = -1, 0.0
while True:
    items = list(scan.paginate(TableName="shop", ConsistentRead=True).search("Items"))
    orders = sum(item["pk"]["S"].startswith("order#") for item in items)
    sold = sum(int(item["sold"]["N"]) for item in items if item["pk"]["S"] in counters)
    if orders == sold > 0:
        print(f"all {orders} orders are counted")
        break
    if sold > highest:
        highest, deadline = sold, time.monotonic() + 10
    if time.monotonic() > deadline:
        sys.exit(f"{orders} orders, but the counter shows {sold}")
    time.sleep(0.5)
