"""`pytest --atoll` runs suites that were written for moto or DynamoDB Local."""

import os
import subprocess
import sys

import pytest
from conftest import BINARY, ROOT, end_with_parent

pytestmark = pytest.mark.release

NO_REQUESTS = "the tests sent no request to the cluster"
REAL_KEY = {"AWS_ACCESS_KEY_ID": "AKIAEXAMPLE", "AWS_SECRET_ACCESS_KEY": "secret"}

CONFTEST = """
import os
import boto3

os.environ.setdefault("AWS_DEFAULT_REGION", "eu-west-1")
db = boto3.client("dynamodb")

def create(name, client=db, **more):
    client.create_table(
        TableName=name, BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}], **more)
    assert client.scan(TableName=name)["Count"] == 0

def tables(client=db):
    return set(client.list_tables()["TableNames"])

create("imported")
"""

EXISTING = """
import socket
import unittest
import boto3
import pytest
from botocore.exceptions import EndpointConnectionError
from conftest import create, db, tables
from moto import mock_aws

def test_the_suite_chooses_its_region():
    assert db.meta.region_name == "eu-west-1"

@mock_aws
def test_other_services_stay_mocked():
    create("orders", boto3.client("dynamodb"))
    assert tables(boto3.client("dynamodb")) == {"imported", "orders"}
    metrics = boto3.client("cloudwatch")
    assert metrics.meta.endpoint_url.endswith("amazonaws.com")
    assert metrics.list_dashboards()["DashboardEntries"] == []

def test_each_outermost_mock_starts_empty():
    for _ in range(2):
        with mock_aws():
            with mock_aws():
                create("orders")
            assert "orders" in tables()

@mock_aws
class Decorated(unittest.TestCase):
    def setUp(self):
        create("orders")
    def test_one(self):
        assert tables() == {"imported", "orders"}
    test_two = test_one

class Started(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        mock = mock_aws()
        mock.start()
        cls.addClassCleanup(mock.stop)
        create("shared")
    def test_one(self):
        create("orders")
        assert tables() == {"imported", "shared", "orders"}
    test_two = test_one

@pytest.fixture(scope="class", params=[1, 2])
def shared():
    create("shared")
    yield
    assert "shared" in tables()

class TestWiderFixture:
    def test_one(self, shared):
        create("orders", DeletionProtectionEnabled=True)
        assert tables() == {"imported", "shared", "orders"}
    test_two = test_one

@pytest.mark.parametrize("region", ["localhost", "sa-east-1", "us-west-2"])
def test_a_hard_coded_endpoint(region):
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        url = f"http://localhost:{unused.getsockname()[1]}"
        create("orders", boto3.client("dynamodb", region, endpoint_url=url))
    assert tables(boto3.client("dynamodb", region)) == {"orders"}

@pytest.mark.parametrize("url", ["http://127.0.0.1:1/", "http://localhost:9999/"])
def test_a_kept_endpoint(url):
    def refuse(request, **_):
        raise EndpointConnectionError(endpoint_url=request.url)
    client = boto3.client("dynamodb", endpoint_url=url)
    client.meta.events.register("before-send", refuse)
    with pytest.raises(EndpointConnectionError, match=url):
        client.list_tables()

@pytest.mark.parametrize("consistency", ["EVENTUAL", "STRONG"])
def test_a_global_table(consistency):
    create("orders")
    others = ["us-east-1", "us-east-2"] if consistency == "STRONG" else ["us-east-1"]
    db.update_table(
        TableName="orders", MultiRegionConsistency=consistency,
        ReplicaUpdates=[{"Create": {"RegionName": name}} for name in others])

def test_the_fixtures_share_the_cluster(atoll, atoll_table):
    assert atoll.regions == ["us-east-1", "eu-west-1", "ap-northeast-1"]
    own = f"http://127.0.0.1:{atoll.ports['eu-west-1']}"
    assert tables(boto3.client("dynamodb", endpoint_url=own)) == {"imported", atoll_table}
    atoll.fault("endpoint eu-west-1 --shape errors")
    with pytest.raises(db.exceptions.ClientError):
        db.scan(TableName="imported")

def test_nothing_else_is_left():
    assert tables() == {"imported"}
    assert tables(boto3.client("dynamodb", "us-east-1")) == set()
"""

CREDENTIALS = """
import os
import boto3

sessions = [boto3.Session(), boto3.Session(profile_name="work")]
keys = {session.get_credentials().access_key for session in sessions}

def test_keys(atoll):
    assert keys == {os.environ["EXPECTED_KEY"]}
    assert sessions[1]._session.get_scoped_config()["region"] == "eu-north-1"
"""


@pytest.fixture
def run(tmp_path):
    """Runs pytest on a test file, and returns its output."""
    (tmp_path / "pytest.ini").write_text("[pytest]\n")
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": str(tmp_path),
        "TMPDIR": str(tmp_path),
        "ATOLL_BINARY": str(BINARY),
        "ATOLL_HOME": str(ROOT),
        "PYTHONPATH": str(ROOT / "scripts" / "python"),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        "AWS_EC2_METADATA_DISABLED": "true",
        "AWS_MAX_ATTEMPTS": "1",
    }

    def run(tests, options, status=0, prefix=(), **variables):
        (tmp_path / "test_it.py").write_text(tests)
        done = subprocess.run(
            [*prefix, sys.executable, "-Bm", "pytest", "-q", "--tb=short"]
            + ["-p", "pytest_atoll.plugin", *options.split()],
            cwd=tmp_path,
            env=environment | variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            preexec_fn=end_with_parent,
            timeout=240,
        )
        assert done.returncode == status, done.stdout
        assert list(tmp_path.glob("pytest-atoll-*")) == []
        return done.stdout

    return run


def test_an_existing_suite_passes_unchanged(run, tmp_path):
    (tmp_path / "conftest.py").write_text(CONFTEST)
    output = run(EXISTING, "--atoll --atoll-keep-endpoint=http://localhost:9999")
    assert "20 passed" in output and "atoll: warning" not in output, output


def test_xdist_workers_have_their_own_clusters_and_can_keep_tables(run, tmp_path):
    (tmp_path / "conftest.py").write_text(CONFTEST)
    tests = """
from conftest import create, tables
def test_first(): create("orders")
def test_second(): assert tables() == {"imported", "orders"}
"""
    options = "--atoll --atoll-topology=local --atoll-keep-tables -p xdist -n2 --dist=each"
    output = run(tests, options)
    assert "4 passed" in output and NO_REQUESTS not in output, output


def test_a_suite_can_ask_for_frequent_ttl_sweeps(run, tmp_path):
    (tmp_path / "conftest.py").write_text(CONFTEST)
    tests = """
from conftest import create, db
def test_expiry(atoll):
    running = atoll.directory / "tests" / "topology.yaml"
    assert atoll.json("topology", "show", str(running))["ttlSweepNs"] == 100_000_000
    assert len(atoll.regions) == 3
    create("sessions")
    db.update_time_to_live(
        TableName="sessions", TimeToLiveSpecification={"Enabled": True, "AttributeName": "at"})
    created = db.describe_table(TableName="sessions")["Table"]["CreationDateTime"]
    db.put_item(
        TableName="sessions", Item={"pk": {"S": "a"}, "at": {"N": str(int(created.timestamp()))}})
    while db.scan(TableName="sessions")["Count"]:
        pass
"""
    assert "1 passed" in run(tests, "--atoll --atoll-ttl-sweep=100ms")
    assert "100ms to 86400s" in run(tests, "--atoll --atoll-ttl-sweep=1ms", status=4)
    output = run(tests, "--atoll --atoll-ttl-sweep=1s --atoll-topology=local", status=4)
    assert "set ttl-sweep in local" in output, output


@pytest.mark.parametrize(
    "options, key, warnings",
    [
        ("--atoll", "local", [NO_REQUESTS]),
        ("--atoll --keep-credentials", "AKIAEXAMPLE", [NO_REQUESTS]),
        ("-p xdist -n1", "AKIAEXAMPLE", []),
    ],
)
def test_credentials_and_warnings(run, tmp_path, options, key, warnings):
    (tmp_path / ".aws").mkdir()
    settings = "".join(f"{name.lower()} = {value}\n" for name, value in REAL_KEY.items())
    (tmp_path / ".aws" / "credentials").write_text(f"[work]\n{settings}")
    (tmp_path / ".aws" / "config").write_text("[profile work]\nregion = eu-north-1\n")
    output = run(CREDENTIALS, f"{options} --atoll-topology=local", EXPECTED_KEY=key, **REAL_KEY)
    assert [text for text in [NO_REQUESTS] if text in output] == warnings


def test_requests_of_other_clients_count(run):
    tests = """
import os, urllib.request
def test_it():
    urllib.request.urlopen(urllib.request.Request(
        os.environ["AWS_ENDPOINT_URL_DYNAMODB"], b"{}",
        {"X-Amz-Target": "DynamoDB_20120810.ListTables",
         "Content-Type": "application/x-amz-json-1.0"}))
"""
    assert NO_REQUESTS not in run(tests, "--atoll --atoll-topology=local")


def test_a_strict_xfail_fails_alone_and_aws_region_is_enough(run):
    tests = """
import boto3, pytest
@pytest.mark.xfail(strict=True)
def test_fixed(atoll): pass
def test_region(atoll):
    assert boto3.client("dynamodb").meta.region_name == "eu-west-1"
"""
    output = run(tests, "--atoll-topology=local", status=1, AWS_REGION="eu-west-1")
    assert "XPASS(strict)" in output and "1 failed, 1 passed" in output, output


def test_an_unknown_topology_is_a_usage_error(run):
    output = run("", "--atoll --atoll-topology=nowhere", status=4)
    assert "ERROR: atoll up nowhere exited" in output
