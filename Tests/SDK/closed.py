"""Clusters whose topology has `security`, their keys, and policies as dictionaries."""
import json
import os
import signal

import boto3
from botocore.config import Config

from conftest import Cluster, regions_text, unique, wait_until

US, EU = "us-east-1", "eu-west-1"
ACCOUNT = "000000000000"


class Key:
    """Credentials as `atoll key env --json` prints them, and clients that sign with them."""

    def __init__(self, cluster, name, printed, principal=None):
        self.cluster, self.name, self.printed, self.arn = cluster, name, printed, principal
        self.id, self.secret = printed["AccessKeyId"], printed["SecretAccessKey"]
        self.token = printed.get("SessionToken")
        self.clients = {}

    def but(self, **changed):
        return Key(self.cluster, self.name, {**self.printed, **changed}, self.arn)

    def client(self, region=US, endpoint=None, retries=0, timeout=20, service="dynamodb"):
        wanted = (region, endpoint, retries, timeout, service)
        if wanted not in self.clients:
            self.clients[wanted] = boto3.client(
                service, region_name=region, endpoint_url=endpoint or self.cluster.endpoint,
                aws_access_key_id=self.id, aws_secret_access_key=self.secret,
                aws_session_token=self.token, config=Config(
                    retries={"total_max_attempts": retries + 1, "mode": "standard"},
                    read_timeout=timeout, connect_timeout=timeout))
        return self.clients[wanted]

    @property
    def db(self):
        return self.client()

    @property
    def streams(self):
        return self.client(service="dynamodbstreams")


class ClosedCluster(Cluster):
    """What a `Cluster` does by itself, it does as the root."""

    def __init__(self, security, regions=(US,), **settings):
        super().__init__(text=regions_text(*regions, security=security, **settings))
        try:
            self.root = self.key("root", principal=f"arn:aws:iam::{ACCOUNT}:root")
        except BaseException:
            self.close()
            raise

    def client(self, region, endpoint=None, retries=8, timeout=20, service="dynamodb"):
        return self.root.client(region, endpoint, retries, timeout, service)

    @property
    def keys_file(self):
        return self.cluster_directory / "keys.json"

    def file(self, document, name="policy"):
        path = self.directory / f"{name}.json"
        path.write_text(json.dumps(document))
        return path

    def key(self, name, *options, principal=None):
        return Key(self, name, self.json("key", "env", name, *options), principal)

    def grant(self, name, *statements, options=()):
        """Makes a user or a role, or gives one these statements in place of its former ones."""
        granted = ["--policy", self.file(policy(*statements), "granted")] if statements else []
        self.atoll("key", "add", name, *granted, *options)

    def user(self, *statements, options=(), account=ACCOUNT):
        name = unique("user")
        self.grant(name, *statements, options=[*options, "--account", account])
        return self.key(name, principal=f"arn:aws:iam::{account}:user/{name}")

    def role(self, *statements, options=()):
        name = unique("role")
        self.grant(name, *statements, options=[*options, "--role"])
        return name

    def session(self, role, *statements, options=()):
        narrowed = ["--policy", self.file(policy(*statements), "narrowed")] if statements else []
        return self.key(
            role, "--session", "visit", *narrowed, *options,
            principal=f"arn:aws:sts::{ACCOUNT}:assumed-role/{role}/visit")

    def new_table(self, name=None, key="pk", **more):
        """The name of an active table that has a partition key alone, unless `more` differs."""
        name = name or unique("table")
        self.client(US).create_table(**{**definition(name, key), **more})
        wait_until(lambda: self.status(name, US) == "ACTIVE", 20, f"{name} being active")
        return name

    def stream(self, table):
        """The ARN of a table's stream, once it is enabled."""
        stream = self.describe(table, US)["LatestStreamArn"]
        wait_until(lambda: self.root.streams.describe_stream(
            StreamArn=stream)["StreamDescription"]["StreamStatus"] == "ENABLED", 20, "the stream")
        return stream

    def drop(self, table):
        self.client(US).delete_table(TableName=table)
        wait_until(
            lambda: table not in self.client(US).list_tables()["TableNames"], 20, "the table's end")

    def replace_gateway(self):
        """Kills the gateway, and returns when another serves."""
        pid = self.state["gatewayPid"]
        os.kill(pid, signal.SIGKILL)

        def is_another():
            report = self.json("status", check=False)["gateway"]
            return report["state"] == "ready" and report["pid"] != pid

        wait_until(is_another, 20, "another gateway")


STREAMED = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}}


def definition(name, key="pk"):
    return {
        "TableName": name, "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": key, "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": key, "AttributeType": "S"}]}


def iterators(streams, stream):
    """One for each shard, from its beginning."""
    shards = streams.describe_stream(StreamArn=stream)["StreamDescription"]["Shards"]
    return [
        streams.get_shard_iterator(
            StreamArn=stream, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON",
        )["ShardIterator"] for shard in shards]


def arn(table, region=US):
    return f"arn:aws:dynamodb:{region}:{ACCOUNT}:table/{table}"


def policy(*statements):
    return {"Version": "2012-10-17", "Statement": list(statements)}


def allow(actions, resource="*", condition=None, **more):
    """A statement; `actions` are DynamoDB's, with blanks between them."""
    return {
        "Effect": "Allow", "Action": [f"dynamodb:{action}" for action in actions.split()],
        "Resource": resource, **({"Condition": condition} if condition else {}), **more}


def deny(*arguments, **more):
    return {**allow(*arguments, **more), "Effect": "Deny"}
