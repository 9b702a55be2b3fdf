"""Suites that pass on moto pass under `--like moto`, with the plugin, exec and explore."""

import os
import re
import socket
import subprocess
import sys

import pytest
from conftest import BINARY, end_with_parent

from local_testing import test_plugin_suites
from local_testing.test_like_plugin import HELPERS, section

pytestmark = pytest.mark.release

run = test_plugin_suites.run

IMPORTS = "from moto import mock_aws\nimport unittest\n" + HELPERS
EXEC = [BINARY, "exec", "--like", "moto", "--"]
EXPLORE = [BINARY, "explore", "--like", "moto", "--effect", "lost-response", "--"]
UNITTEST = [sys.executable, "-m", "unittest"]

NOTES = """
REGION = os.environ.get("AWS_REGION", "eu-north-1")

@mock_aws
class Notes(unittest.TestCase):
    def setUp(self):
        create("notes", REGION, DeletionProtectionEnabled=True)
    def test_add(self):
        assert REGION == "eu-north-1"
        db(REGION).put_item(TableName="notes", Item={"pk": {"S": "a"}})
    def test_starts_empty(self):
        assert db(REGION).scan(TableName="notes", ConsistentRead=True)["Count"] == 0
    def test_other_services_stay_mocked(self):
        assert "amazonaws" in boto3.client("lambda", REGION).meta.endpoint_url
"""

LIFETIMES = """
create("seeded")
with mock_aws():
    with pytest.raises(Exception, match="ResourceInUse"):
        create("seeded")
    with mock_aws():
        create("inner")
    backup = db().create_backup(TableName="inner", BackupName="backup")["BackupDetails"]
    db().restore_table_from_backup(TargetTableName="restored", BackupArn=backup["BackupArn"])
    db().update_table(TableName="inner", BillingMode="PAY_PER_REQUEST")
    db().update_table(TableName="inner", ReplicaUpdates=[{"Create": {"RegionName": "us-east-2"}}])
    assert (tables(), tables("us-east-2")) == (["inner", "restored", "seeded"], ["inner"])
assert (tables(), tables("us-east-2")) == (["seeded"], [])
"""

REGIONS = """
import subprocess
from unittest import mock

def own(): return os.getenv("AWS_REGION", "eu-north-1")

assert own() == "eu-north-1"
assert os.environ["AWS_REGION"] == os.getenv("AWS_REGION") == "us-east-1"
assert os.getenv("AWS_REGION", "missing") == boto3.client("s3").meta.region_name == "us-east-1"
assert subprocess.getoutput("echo $AWS_REGION") == "us-east-1"
with mock.patch.dict(os.environ, AWS_REGION="us-east-1"):
    assert own() == "us-east-1"
assert own() == "eu-north-1"
with pytest.MonkeyPatch.context() as patch:
    patch.setenv("AWS_REGION", "us-east-1")
    assert own() == "us-east-1"
assert own() == "eu-north-1"
os.environ.setdefault("AWS_DEFAULT_REGION", "sa-east-1")
os.environ.setdefault("AWS_DEFAULT_REGION", "us-west-1")
assert boto3.Session().region_name == "sa-east-1"
"""

SETTINGS = """
@pytest.fixture(autouse=True)
def mock():
    db.cache_clear()
    with mock_aws():
        yield

@pytest.mark.parametrize("region, partition", [
    ("us-gov-west-1", "aws-us-gov"), ("cn-north-1", "aws-cn"), ("eu-west-2", "aws")])
def test_arn(monkeypatch, region, partition):
    monkeypatch.setenv("MOTO_ACCOUNT_ID", "222233334444")
    tags = [{"Key": "team", "Value": "blue"}]
    arn = create("boats", region, Tags=tags)["TableArn"]
    assert arn == f"arn:{partition}:dynamodb:{region}:222233334444:table/boats"
    assert db(region).list_tags_of_resource(ResourceArn=arn)["Tags"] == tags
    assert tables() == []

@pytest.mark.parametrize("guard", [
    pytest.param("all", marks=pytest.mark.disable_socket),
    pytest.param("hosts", marks=pytest.mark.allow_hosts(["127.0.0.2"]))])
def test_only_atoll_passes_the_guard(guard):
    assert ":123456789012:" in create("boats")["TableArn"]
    db().put_item(TableName="boats", Item={"pk": {"S": "a"}})
    port = int(os.environ["PORT"])
    with pytest.raises(Exception, match="A test tried to use socket"):
        socket.create_connection(("127.0.0.1", port))
    with pytest.raises(Exception, match="A test tried to use socket"):
        boto3.client("sqs", "us-east-1", endpoint_url=f"http://127.0.0.1:{port}").list_queues()

def test_rules_of_the_installed_version():
    create("boats")
    update = dict(TableName="boats", Key={"pk": {"S": "a"}}, UpdateExpression="SET sails = :a",
                  ExpressionAttributeValues={":a": {"N": "1"}, ":b": {"N": "2"}})
    with pytest.raises(Exception, match="unused"):
        db().update_item(**update)
    db().transact_write_items(TransactItems=[{"Update": update}])
"""

ACCOUNTS = """
@mock_aws
def test_it(monkeypatch):
    create("boats")
    monkeypatch.setenv("MOTO_ACCOUNT_ID", "222233334444")
    create("cars")
"""


@pytest.fixture
def command(tmp_path):
    """Runs a command beside test_it.py, without the plugin, and returns its output."""
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": str(tmp_path),
        "AWS_EC2_METADATA_DISABLED": "true",
    }

    def command(source, words, status=0, **variables):
        (tmp_path / "test_it.py").write_text(source)
        done = subprocess.run(
            words,
            cwd=tmp_path,
            env=environment | variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            preexec_fn=end_with_parent,
            timeout=240,
        )
        assert done.returncode == status, done.stdout
        return done.stdout

    return command


@pytest.mark.parametrize("prefix", [[], EXEC, EXPLORE], ids=["moto", "exec", "explore"])
def test_unittest(command, prefix):
    output = command(IMPORTS + NOTES, prefix + UNITTEST)
    assert ("PASS" if prefix == EXPLORE else "Ran 3 tests") in output
    assert "warning" not in output


def test_a_mock_deletes_exactly_its_own_tables(command):
    assert command(IMPORTS + LIFETIMES, [*EXEC, sys.executable, "test_it.py"]) == ""


def test_the_supplied_region_yields_only_to_the_programs_own(command):
    command(HELPERS + REGIONS, [*EXEC, sys.executable, "test_it.py"])
    source = "import os; print(os.getenv('AWS_REGION', 'eu-north-1'))"
    script = [sys.executable, "test_it.py"]
    assert command(source, EXEC + script, AWS_REGION="us-east-1").startswith("us-east-1")
    assert command(source, [*EXEC, "env", "AWS_REGION=us-east-1", *script]).startswith("us-east-1")


@pytest.mark.parametrize("step", [1, -1])
def test_a_client_without_a_region_shares_the_programs_default_region(command, step):
    first, second = ["None", "os.getenv('AWS_REGION', 'eu-north-1')"][::step]
    source = f"create('notes', {first})\nassert tables({second}) == ['notes']\n"
    assert command(HELPERS + source, [*EXEC, sys.executable, "test_it.py"]) == ""


def test_the_hooks_keep_the_users_sitecustomize_and_import_no_sdk(command, tmp_path):
    (tmp_path / "sitecustomize.py").write_text("OWNER = 'user'")
    source = "import sys; print(sys.modules['sitecustomize'].OWNER, 'botocore' in sys.modules)"
    output = command(source, [*EXEC, sys.executable, "test_it.py"], PYTHONPATH=str(tmp_path))
    assert output.startswith("user False")


def test_exec_explains_a_failure_without_the_hooks(command):
    source = HELPERS + "raise SystemExit(create('boats')['TableArn'])"
    words = [*EXEC, sys.executable, "-E", "test_it.py"]
    output = command(source, words, status=1, MOTO_ACCOUNT_ID="222233334444")
    assert ":222233334444:" in output
    assert "extend PYTHONPATH" in output and "got AWS_REGION=us-east-1" in output
    words.remove("-E")
    output = command(source, words, status=1, AWS_DEFAULT_REGION="us-east-1")
    assert "PYTHONPATH" not in output and "AWS_REGION" not in output


@pytest.mark.parametrize(
    ("prefix", "option"),
    [([], ""), ([], "--atoll-like=moto"), (EXEC, ""), (EXEC, "--atoll"), (EXPLORE, "")],
    ids=["moto", "plugin", "exec", "plugin-in-exec", "explore"],
)
def test_settings(run, prefix, option):
    with socket.socket() as refusing:
        refusing.bind(("127.0.0.1", 0))
        port = str(refusing.getsockname()[1])
        options = f"-p pytest_socket {option}"
        output = run(IMPORTS + SETTINGS, options, prefix=prefix, PORT=port, AWS_MAX_ATTEMPTS="2")
    expected = r"(?s)test_it.py:\d+ PutItem.*PASS" if prefix == EXPLORE else "6 passed"
    assert re.search(expected, output), output
    assert not re.search(r"atoll: warning|\bfail(s|ed)?\b", output), output


def test_the_fixtures_work_without_sockets(run):
    tests = """
def test_it(atoll, atoll_table):
    assert atoll_table in tables()
    atoll.converged()
"""
    assert "1 passed" in run(IMPORTS + tests, "--atoll-like=moto -p pytest_socket --disable-socket")


@pytest.mark.parametrize(("prefix", "option"), [([], "--atoll-like=moto"), (EXEC, "-s")])
def test_several_accounts_cause_a_warning(run, prefix, option):
    assert "used several accounts" in run(IMPORTS + ACCOUNTS, option, prefix=prefix)


def test_exec_names_the_region_that_it_rejected(command):
    source, script = HELPERS + "tables('us-west-2')", ["--", sys.executable, "test_it.py"]
    output = command(source, [BINARY, "exec", *script], status=1)
    assert "rejected requests for us-west-2" in output and "real AWS" not in output
    assert "atoll exec local --" in output
    assert command(source, [BINARY, "exec", "local", *script]) == ""


def test_no_hint_suggests_a_given_option(run):
    tests = """
def test_ttl():
    create("orders")
    db().update_time_to_live(
        TableName="orders", TimeToLiveSpecification={"Enabled": True, "AttributeName": "end"})
    assert tables() == []
def test_port(): raise ConnectionRefusedError("localhost:8000")
def test_rejected(): create("orders", attributes=["other"])
"""
    options = "--atoll-like=moto --atoll-ttl-sweep=1s --atoll-port=0 --tb=no"
    hints = section(run(HELPERS + tests, options, status=1), "known differences")
    assert len(hints) == 3 and "--atoll" not in "".join(hints), hints
