"""DynamoDB by boto3: prefers one region, falls back to the next, and comes back.

    dynamodb = Failover(["us-east-1", "eu-west-1"])
    dynamodb.call("get_item", TableName="orders", Key=key, repeatable=True)

Say `repeatable` of reads, and of writes that do no harm when they happen twice. Any other write
that may have arrived is not sent again: it raises UnknownFate. Errors that are the caller's own,
throttling among them, are raised as they are. Copy this file; docs/how-to/failover.md has what it gains.
"""
import time

import boto3
from botocore import exceptions
from botocore.config import Config

# Failures in a row after which a region is left alone.
FAILURES_MAX = 2


class UnknownFate(Exception):
    """A write got no clear answer: it has happened, or not, or will when its region is back."""


class Failover:
    def __init__(self, regions, timeout=1.0, rest=30.0):
        """Waits `timeout` seconds for an answer; tries a region that failed again after `rest`."""
        # The SDK's own retries stay in the region, and send a write again without a word.
        config = Config(
            connect_timeout=timeout, read_timeout=timeout, retries={"total_max_attempts": 1})
        self.regions = [Region(name, config) for name in regions]
        self.rest = rest

    def call(self, operation, *, repeatable=False, **request):
        for _ in range(FAILURES_MAX * len(self.regions)):
            # The first that does not rest; if all do, the one whose rest ends first.
            now = time.monotonic()
            region = min(self.regions, key=lambda region: max(region.rests_until, now))
            try:
                answer = getattr(region.client, operation)(**request)
                region.failures = 0
                return answer
            except exceptions.ClientError as error:
                if error.response["ResponseMetadata"]["HTTPStatusCode"] < 500:
                    region.failures = 0
                    raise
                failure = error
            except (exceptions.ConnectionError, exceptions.HTTPClientError) as error:
                failure = error
            # The count outlasts a rest: after it one failure is enough.
            region.failures += 1
            if region.failures >= FAILURES_MAX:
                region.rests_until = time.monotonic() + self.rest
            never_sent = isinstance(
                failure, (exceptions.EndpointConnectionError, exceptions.ConnectTimeoutError))
            if not (repeatable or never_sent):
                raise UnknownFate(f"{operation} in {region.name}") from failure
        raise failure


class Region:
    def __init__(self, name, config):
        self.name = name
        self.client = boto3.client("dynamodb", region_name=name, config=config)
        self.failures = 0
        self.rests_until = 0.0
