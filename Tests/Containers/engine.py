"""Starts containers with podman, and sends requests to their published ports."""

import contextlib
import http.client
import json
import pathlib
import re
import select
import shlex
import subprocess
import time
import urllib.parse

import boto3
from botocore.config import Config

ROOT = pathlib.Path(__file__).resolve().parents[2]
TIMEOUT = 180
ITEM = {"id": {"S": "a"}}


def run(*command, check=True, **options):
    streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    done = subprocess.run(command, text=True, timeout=TIMEOUT, **streams | options)
    assert not check or done.returncode == 0, (command, done.stdout)
    return done


def podman(*words):
    return run("podman", *words, stderr=None).stdout.strip()


def wait_until(condition):
    deadline = time.monotonic() + TIMEOUT
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition did not come true"
        select.select([], [], [], 0.5)
    return value


class Container:
    def __init__(self, name):
        self.name = name

    @classmethod
    def start(cls, line):
        """Takes the arguments of `podman run`."""
        ports = ["--publish=127.0.0.1::8000", "--publish=127.0.0.1::8090"]
        return cls(podman("run", "--detach", *ports, *shlex.split(line)))

    def is_healthy(self):
        status = run("podman", "healthcheck", "run", self.name, check=False).returncode
        assert status in (0, 1), "the container has exited, or has no health check"
        return status == 0

    def ready(self):
        wait_until(self.is_healthy)
        return self

    def exit_status(self):
        return int(podman("wait", self.name))

    def log(self):
        return run("podman", "logs", self.name).stdout

    def shell(self, line):
        return podman("exec", self.name, "/bin/sh", "-c", line)

    def url(self, port=8000):
        return "http://" + podman("port", self.name, str(port))


def dashboard_link(output):
    """The link in the output of `atoll status --link`."""
    return re.search(r"http://\S+\?token=\S+", output)[0]


def send(url, method="GET", body=None, **headers):
    """Returns the status and text of a response. Like a browser, follows a redirect's cookie."""
    parts = urllib.parse.urlsplit(url)
    target = url.partition(parts.netloc)[2]
    with contextlib.closing(http.client.HTTPConnection(parts.netloc, timeout=TIMEOUT)) as client:
        control = {} if method == "GET" else {"x-atoll-control": "1"}
        client.request(method, target, body and json.dumps(body), control | headers)
        response = client.getresponse()
        if location := response.getheader("Location"):
            cookie = response.getheader("Set-Cookie", "").partition(";")[0]
            return send(urllib.parse.urljoin(url, location), Cookie=cookie)
        return response.status, response.read().decode()


def dynamodb(url, region="us-east-1"):
    return boto3.client(
        "dynamodb",
        endpoint_url=url,
        region_name=region,
        aws_access_key_id="local",
        aws_secret_access_key="local",
        config=Config(retries={"total_max_attempts": 1}, proxies={}),
    )


def write_item(url):
    client = dynamodb(url)
    client.create_table(
        TableName="items",
        KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
        BillingMode="PAY_PER_REQUEST",
    )
    wait_until(lambda: client.describe_table(TableName="items")["Table"]["TableStatus"] == "ACTIVE")
    client.put_item(TableName="items", Item=ITEM)


def has_item(url):
    return dynamodb(url).scan(TableName="items", ConsistentRead=True)["Items"] == [ITEM]
