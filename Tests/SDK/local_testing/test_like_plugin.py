"""`pytest --atoll-like`, `--atoll` inside `atoll exec`, and the hints for failed tests."""

import socket
import sys

import pytest
from conftest import BINARY

from local_testing import test_plugin_suites

pytestmark = pytest.mark.release

run = test_plugin_suites.run

HELPERS = """
import boto3, functools, os, pytest, socket

@functools.cache
def db(region="us-east-1"):
    return boto3.client("dynamodb", region)

def create(name, region="us-east-1", attributes=("pk",), **more):
    return db(region).create_table(
        TableName=name, **THROUGHPUT,
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": n, "AttributeType": "S"} for n in attributes],
        **more)["TableDescription"]

INDEX = {"IndexName": "index", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
         "Projection": {"ProjectionType": "ALL"}}
THROUGHPUT = {"ProvisionedThroughput": {"ReadCapacityUnits": 5, "WriteCapacityUnits": 5}}

def create_without_index_throughput(name):
    create(name, GlobalSecondaryIndexes=[INDEX])

def tables(region="us-east-1"):
    return db(region).list_tables()["TableNames"]
"""

MOTO = """
import requests
from moto import mock_aws
from moto.dynamodb.models import dynamodb_backends as backends

@pytest.mark.parametrize("repeat", range(2))
def test_a_new_region_is_separate_and_cleaned_up(repeat):
    assert ":eu-central-1:123456789012:" in create("orders", "eu-central-1")["TableArn"]
    assert tables() == []

@mock_aws
def test_reset_of_one_region():
    create("orders")
    create("orders", "eu-west-1")
    backends["123456789012"]["eu-west-1"].reset()
    assert (tables(), tables("eu-west-1")) == (["orders"], [])

@mock_aws
@pytest.mark.parametrize("reset", [
    lambda: backends.reset(),
    lambda: [region.reset() for account in backends.values() for region in account.values()],
    lambda: requests.post("http://motoapi.amazonaws.com/moto-api/reset"),
], ids=["all", "each", "http"])
def test_reset(reset):
    create("orders")
    reset()
    assert tables() == []

@pytest.fixture(scope="class")
def long_mock():
    with mock_aws():
        yield

class TestTablesLastAsLongAsTheMock:
    def test_create(self, long_mock): create("orders")
    def test_use(self, long_mock): assert tables() == ["orders"]

@pytest.mark.parametrize("repeat", range(5))
def test_lax(repeat):
    create_without_index_throughput("orders")

def test_the_fixtures_have_their_usual_regions(atoll, atoll_table):
    assert atoll.regions == ["us-east-1", "eu-west-1", "ap-northeast-1"]
    assert atoll_table in tables("ap-northeast-1")
"""

FAILURES = """
def test_create(): create("earlier")
def test_deleted(): db().scan(TableName="earlier")
def test_never_created(): db().scan(TableName="unknown")
def test_rejected(): create_without_index_throughput("orders")
def test_unrelated(): assert tables() == ["orders"]
def test_arn():
    assert create("orders")["TableArn"] == "arn:aws:dynamodb:us-east-1:123456789012:table/orders"
def test_text():
    with pytest.raises(Exception, match="Cannot do operations on a non-existent table"):
        db().scan(TableName="unknown")
def test_number():
    create("orders")
    db().put_item(TableName="orders", Item={"pk": {"S": "a"}, "price": {"N": "5.50"}})
    assert db().scan(TableName="orders")["Items"][0]["price"]["N"] == "5.50"
def test_page():
    create("orders")
    db().put_item(TableName="orders", Item={"pk": {"S": "a"}})
    assert "LastEvaluatedKey" not in db().scan(TableName="orders", Limit=1)
def test_order():
    create("orders")
    items = [{"pk": {"S": str(number)}} for number in range(20)]
    for item in items:
        db().put_item(TableName="orders", Item=item)
    assert db().scan(TableName="orders")["Items"] == items
"""


def section(output: str, title: str) -> dict[str, list[str]]:
    """Returns the tests under each heading of a section of the summary."""
    assert title in output, output
    groups: dict[str, list[str]] = {}
    tests: list[str] = []
    for line in output.split(title)[1].splitlines()[1:]:
        if line.startswith("    "):
            tests.append(line.strip().removeprefix("test_it.py::"))
        else:
            tests = groups.setdefault(line, [])
    return {heading: tests for heading, tests in groups.items() if tests}


def test_like_moto(run):
    output = run(HELPERS + MOTO, "--atoll-like=moto -p xdist -n1", AWS_REGION="eu-west-2")
    ((heading, tests),) = section(output, "AWS would have rejected").items()
    assert heading.startswith("5 x CreateTable: ") and "ProvisionedThroughput" in heading
    assert tests == [*(f"test_lax[{n}]" for n in range(3)), "and 2 more (-vv lists all tests)"]
    assert "14 passed" in output and "atoll: warning" not in output, output


def test_workers_share_the_port_of_dynamodb_local(run):
    tests = """
import shutil, urllib.request
@pytest.mark.parametrize("name", ["first", "second"])
def test_port(name):
    create(name, attributes=["pk", "spare"], GlobalSecondaryIndexes=[INDEX | THROUGHPUT])
    assert name.encode() in urllib.request.urlopen(urllib.request.Request(
        f"http://localhost:{os.environ['PORT']}", b"{}",
        {"X-Amz-Target": "DynamoDB_20120810.ListTables",
         "Content-Type": "application/x-amz-json-1.0"})).read()
def test_java():
    assert shutil.which("java").startswith(os.environ["ATOLL_DIR"])
"""
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = str(taken.getsockname()[1])
        options = f"--atoll-like=dynamodb-local --atoll-port={port} -p xdist -n2"
        assert f"cannot listen on port {port}" in run("", options, status=4)
    output = run(HELPERS + tests, options, PORT=port)
    ((heading, names),) = section(output, "AWS would have rejected").items()
    assert heading.startswith("2 x CreateTable: ")
    assert names == ["test_port[first]", "test_port[second]"]


def test_the_suite_uses_the_cluster_of_atoll_exec(run, tmp_path):
    (tmp_path / "seed.py").write_text(f"{HELPERS}\ncreate('ready')")
    tests = """
def test_first():
    create("orders")
    assert "AWS_ENDPOINT_URL_LAMBDA" not in os.environ
def test_second(atoll, atoll_table):
    assert tables() == ["ready", atoll_table]
    assert atoll.json("faults")["faults"] == []
"""
    inside = [BINARY, "exec", "local", "--"]
    steps = ["sh", "-c", '"$0" seed.py && "$@" && atoll status', sys.executable]
    assert "2 passed" in run(HELPERS + tests, "--atoll", prefix=inside + steps)
    assert "use atoll exec --like moto" in run("", "--atoll-like=moto", status=4, prefix=inside)


def test_explore_gets_the_emulator_and_its_resets(run):
    tests = """
from moto import mock_aws
def test_it():
    for _ in range(2):
        with mock_aws():
            create_without_index_throughput("orders")
            db().put_item(TableName="orders", Item={"pk": {"S": "a"}})
"""
    assert "PASS" in run(HELPERS + tests, "--atoll-explore --atoll-like=moto")


def test_failures_name_the_known_difference(run):
    output = run(HELPERS + FAILURES, "--atoll --atoll-topology=local --tb=no", status=1)
    hints = section(output, "known differences")
    assert {heading.partition(":")[0]: tests for heading, tests in hints.items()} == {
        "Deleted table": ["test_deleted"],
        "Rejected request": ["test_rejected"],
        "ARNs and regions": ["test_arn"],
        "Error text": ["test_text"],
        "Number format": ["test_number"],
        "Last page": ["test_page"],
        "Scan order": ["test_order"],
    }
    assert "--atoll-keep-tables" in output and "--atoll-like moto" in output


def test_redirected_requests_bypass_the_proxy(run):
    tests = """
def test_it():
    boto3.client("dynamodb", endpoint_url="http://dynamodb.invalid:8000").list_tables()
"""
    with socket.socket() as refusing:
        refusing.bind(("127.0.0.1", 0))
        proxy = f"http://127.0.0.1:{refusing.getsockname()[1]}"
        run(HELPERS + tests, "--atoll --atoll-topology=local", HTTP_PROXY=proxy)
