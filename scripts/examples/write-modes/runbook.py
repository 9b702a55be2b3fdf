"""Makes the other region the writer, and then moves the customers there."""

import os
import subprocess

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

old = os.environ["ATOLL_FAILED_REGION"]
new = "eu-west-1" if old == "us-east-1" else "us-east-1"
config = Config(connect_timeout=1, read_timeout=1, retries={"total_max_attempts": 1})


def set_writer(region: str) -> None:
    boto3.resource("dynamodb", region_name=region, config=config).Table("points").update_item(
        Key={"pk": "user#0"},
        UpdateExpression="SET writer = :new",
        ExpressionAttributeValues={":new": new},
    )


try:
    set_writer(old)
except (BotoCoreError, ClientError):
    # The old writer is down. Taking over now gives up the points that it has not replicated.
    set_writer(new)
subprocess.run(["atoll", "route", "off", old], check=True)
