"""DynamoDB by boto3: prefers one region, falls back to the next, and comes back.

    dynamodb = Failover(["us-east-1", "eu-west-1"])
    dynamodb.call("get_item", TableName="orders", Key=key, repeatable=True)

Set `repeatable` for reads, and for writes that do no harm when they happen twice. Any other write
goes only to a region that has just responded to a probe. If it then gets no clear response, it
raises UnknownFate and is not sent again. Client errors, including throttling, are raised unchanged.
Copy this file; docs/how-to/failover.md describes its behavior.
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
            may_have_arrived = False
            try:
                if not repeatable:
                    region.probe()
                    may_have_arrived = True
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
            if may_have_arrived and not never_sent:
                raise UnknownFate(f"{operation} in {region.name}") from failure
        raise failure


class Region:
    def __init__(self, name, config):
        self.name = name
        self.client = boto3.client("dynamodb", region_name=name, config=config)
        self.failures = 0
        self.rests_until = 0.0

    def probe(self):
        """Raises if the region is down.

        A dead region behind a proxy closes the connection, and an unresponsive one times out.
        After either, nothing shows whether a write was executed, so a read goes first.
        """
        try:
            self.client.describe_endpoints()
        except exceptions.ClientError as error:
            if error.response["ResponseMetadata"]["HTTPStatusCode"] >= 500:
                raise
