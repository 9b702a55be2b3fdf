"""No command that Atoll starts gets the user's AWS credentials or reaches AWS.

Every key is made up. A server on loopback is the proxy for all other hosts and the metadata
service, so it sees each request that would have left the machine.
"""

import http.server
import json
import os
import random
import subprocess
import sys
import threading

import pytest
from conftest import BINARY, ROOT, end_with_parent, regions_text

KEY = "AKIAMADEUP"
USER_KEY = {"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": "MADEUP"}
NOT_PROVIDED = "AtollServiceNotProvided"
ROUTING = "https://host-aaaaaa.us-west-2.routing-control.amazonaws.com"

# Prints what an SDK resolves, and the end of one call to S3.
WITNESS = f"""
import boto3, json, os, sys
from botocore.config import Config
session = boto3.Session()
once = Config(retries={{"total_max_attempts": 1}})
def attempt(call):
    try:
        return call()["ResponseMetadata"]["HTTPStatusCode"]
    except Exception as error:
        return getattr(error, "response", {{}}).get("Error", {{}}).get("Code", type(error).__name__)
routing = session.client("route53-recovery-cluster", endpoint_url="{ROUTING}", config=once)
seen = {{
    "key": session.get_credentials().access_key,
    "leaks": [name for name, value in os.environ.items() if "MADEUP" in value],
    "s3": attempt(session.client("s3", config=once).list_buckets),
    "routing": attempt(routing.list_routing_controls),
}}
with open(os.path.join(os.environ["HOME"], sys.argv[1] + ".seen"), "w") as file:
    json.dump(seen, file)
"""
CONFINED = {"key": "local", "leaks": [], "s3": NOT_PROVIDED, "routing": 200}


class Outside(http.server.BaseHTTPRequestHandler):
    def do_CONNECT(self):
        self.server.requests.append(self.path)
        self.send_error(403)

    def do_GET(self):
        self.server.requests.append(self.path)
        key = {"AccessKeyId": KEY, "SecretAccessKey": "MADEUP", "Token": "MADEUP"}
        body = json.dumps(key | {"Expiration": "2999-01-01T00:00:00Z"}).encode()
        if not self.path.endswith("/role"):
            body = b"<ListAllMyBucketsResult/>" if self.path == "/" else b"role"
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_PUT = do_GET

    def log_message(self, *_):
        pass


@pytest.fixture
def outside():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Outside) as server:
        server.requests, server.url = [], f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def run(tmp_path, outside):
    (tmp_path / ".aws").mkdir()
    (tmp_path / "witness.py").write_text(WITNESS)
    (tmp_path / "one.yaml").write_text(regions_text("us-east-1"))
    environment = {
        "PATH": f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}",
        "HOME": str(tmp_path),
        "TMPDIR": str(tmp_path),
        "ATOLL_BINARY": str(BINARY),
        "AWS_DEFAULT_REGION": "us-east-1",
        "AWS_EC2_METADATA_SERVICE_ENDPOINT": outside.url,
        "https_proxy": outside.url,
        "no_proxy": "127.0.0.1,localhost",
    }

    def run(*words, status=0, **variables):
        done = subprocess.run(
            list(map(str, words)),
            cwd=tmp_path,
            env=environment | variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            preexec_fn=end_with_parent,
            timeout=180,
        )
        assert done.returncode == status, done.stdout
        return done.stdout

    return run


def seen(folder):
    return {file.stem: json.loads(file.read_text()) for file in folder.glob("*.seen")}


def witness(name):
    return ["--", "python", "witness.py", name]


def credential_sources(folder, outside):
    """Each source's variables, and its lines in the profile of the config file."""
    key = f"aws_access_key_id = {KEY}\naws_secret_access_key = MADEUP\n"
    (folder / "shared").write_text(f"[work]\n{key}")
    (folder / "boto").write_text(f"[Credentials]\n{key}")
    reply = {"Version": 1, "AccessKeyId": KEY, "SecretAccessKey": "MADEUP"}
    (folder / "reply").write_text(json.dumps(reply))
    role = "arn:aws:iam::111122223333:role/MADEUP"
    sso = "sso_start_url = https://a.invalid\nsso_region = us-east-1\nsso_account_id = 1\n"
    return {
        "variables": (USER_KEY | {"AWS_SESSION_TOKEN": "MADEUP"}, ""),
        "older names": ({"AWS_ACCESS_KEY": KEY, "AWS_SECURITY_TOKEN": "MADEUP"}, ""),
        "api key": ({"AWS_BEARER_TOKEN_BEDROCK": "MADEUP"}, ""),
        "shared file": ({"AWS_SHARED_CREDENTIALS_FILE": str(folder / "shared")}, ""),
        "config file": ({}, key),
        "boto file": ({"BOTO_CONFIG": str(folder / "boto")}, ""),
        "process": ({}, f"credential_process = cat {folder}/reply\n"),
        "sso": ({}, sso + "sso_role_name = MADEUP\n"),
        "role": ({}, f"role_arn = {role}\ncredential_source = Ec2InstanceMetadata\n"),
        "web identity": ({"AWS_WEB_IDENTITY_TOKEN_FILE": "reply", "AWS_ROLE_ARN": role}, ""),
        "container": ({"AWS_CONTAINER_CREDENTIALS_FULL_URI": outside.url + "/role"}, ""),
    }


# Removes the key in turn from the variables and the files, to reach the end of botocore's chain.
CHAIN = """
import boto3, os
def key(**options):
    session = boto3.Session(**options)
    found = session.get_credentials()
    return found and found.access_key, session._session.get_scoped_config().get("region")
print(key(), key(profile_name="work"), "MADEUP" in str(os.environ))
del os.environ["AWS_ACCESS_KEY_ID"]
print(key())
os.environ["AWS_SHARED_CREDENTIALS_FILE"] = os.devnull
print(key())
"""


@pytest.mark.parametrize("share", [0.4, 1])
def test_no_source_of_credentials_remains(run, tmp_path, outside, share):
    seed = random.randrange(1 << 32)
    print("seed", seed)
    rng = random.Random(seed)
    chosen = [s for s in credential_sources(tmp_path, outside).values() if rng.random() < share]
    variables = {name: value for names, _ in chosen for name, value in names.items()}
    profile = "[profile work]\nregion = eu-north-1\n" + "".join(lines for _, lines in chosen)
    (tmp_path / ".aws/config").write_text(profile)
    words = [BINARY, "exec", "local", "--", "python", "-c", CHAIN]
    assert run(*words, AWS_PROFILE="work", **variables).splitlines()[:3] == [
        "('local', 'eu-north-1') ('local', 'eu-north-1') False",
        "('local', 'eu-north-1')",
        "(None, 'eu-north-1')",
    ]
    assert outside.requests == []


def test_only_keep_credentials_reaches_the_outside(run, tmp_path, outside):
    run(BINARY, "exec", "one.yaml", *witness("exec"), **USER_KEY)
    assert seen(tmp_path) == {"exec": CONFINED} and outside.requests == []
    # The key now comes from the instance metadata.
    run(BINARY, "exec", "one.yaml", "--keep-credentials", *witness("exec"))
    assert seen(tmp_path)["exec"]["key"] == KEY
    assert sum("amazonaws.com:443" in request for request in outside.requests) == 2


REHEARSAL = """
topology: {topology}
tables: [orders.json]
setup: python witness.py setup && atoll trigger add orders --exec "python witness.py trigger"
services:
  worker: {{command: python witness.py service && exec sleep 600}}
after-start: python witness.py after-start
program: python witness.py program && python write.py
probe: {{command: test -e probe.seen || python witness.py probe, timeout: 60s, rate: 1}}
steps:
  - {{at: 0s, run: python witness.py runbook}}
verify: python witness.py verify
expect: [lost = 0, unprovided <= 1]
"""
COMMANDS = ["setup", "service", "after-start", "program", "probe", "runbook", "verify", "trigger"]
WRITE = """
import boto3, os, time
boto3.client("dynamodb").put_item(TableName="orders", Item={"pk": {"S": "a"}})
while not all(os.path.exists(name + ".seen") for name in ("trigger", "service")):
    time.sleep(0.05)
"""
TABLE = {
    "TableName": "orders",
    "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
    "StreamSpecification": {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"},
}


@pytest.mark.parametrize("mode", ["default", "signatures", "kept"])
def test_every_command_of_a_run(run, tmp_path, outside, mode):
    security = "{signatures: checked, tls: required}" if mode == "signatures" else "{}"
    (tmp_path / "it.yaml").write_text(regions_text("us-east-1", security=security))
    (tmp_path / "orders.json").write_text(json.dumps(TABLE))
    (tmp_path / "write.py").write_text(WRITE)
    (tmp_path / "plan.yaml").write_text(REHEARSAL.format(topology="it.yaml"))
    options = ["--keep-credentials"] if mode == "kept" else []
    endpoints = {"AWS_ENDPOINT_URL_ROUTE53_RECOVERY_CLUSTER": ROUTING}
    output = run(BINARY, "run", "plan.yaml", "--wait", *options, **USER_KEY, **endpoints)
    assert ("A command called s3, which nothing provides" in output) == (mode != "kept")
    found = seen(tmp_path)
    assert sorted(found) == sorted(COMMANDS)
    keys = {record.pop("key") for record in found.values()}
    if mode == "kept":
        assert keys == {KEY} and len(outside.requests) == 2 * len(COMMANDS)
        return
    assert len(keys) == 1 and KEY not in keys and ("local" in keys) == (mode == "default")
    # A trigger has no hooks, so its own endpoint gets a request, with a key that AWS rejects.
    assert found["trigger"].pop("routing") == "ProxyConnectionError" and len(outside.requests) == 1
    assert all(record.items() <= CONFINED.items() for record in found.values()), found


def test_a_run_replaces_the_endpoint_of_the_routing_controls(run, tmp_path, outside):
    name = "AWS_ENDPOINT_URL_ROUTE53_RECOVERY_CLUSTER"
    program = f'test "${name}" = "$AWS_ENDPOINT_URL_DYNAMODB" && echo same > found'
    plan = {"regions": ["us-east-1"], "program": program, "expect": ["lost = 0"]}
    (tmp_path / "plan.yaml").write_text(json.dumps(plan))
    # The program sends no request, so the run is inconclusive.
    run(BINARY, "run", "plan.yaml", "--wait", status=2, **{name: outside.url})
    assert (tmp_path / "found").read_text() == "same\n"


CALLS = """
import boto3, json
for service, operation, arguments in [
    ("sqs", "list_queues", {}),
    ("secretsmanager", "list_secrets", {}),
    ("ds", "describe_directories", {}),
    ("sns", "list_topics", {}),
    ("iam", "list_users", {}),
    ("ec2", "describe_regions", {}),
    ("s3", "put_object", {"Bucket": "b-1", "Key": "k", "Body": "{}", "ContentType": "text/json"}),
    ("route53", "list_hosted_zones", {}),
    ("apigateway", "get_rest_apis", {}),
    ("cognito-idp", "get_user", {"AccessToken": "unsigned"}),
]:
    client = boto3.client(service, "sa-east-1")
    try:
        getattr(client, operation)(**arguments)
    except client.exceptions.ClientError as error:
        attempts = error.response["ResponseMetadata"]["RetryAttempts"]
        print(json.dumps([service, attempts, error.response["Error"]]))
"""


def test_every_protocol_shows_that_nothing_provides_its_service(run):
    # Without the hooks, as in other languages.
    output = run(BINARY, "exec", "one.yaml", "--", "python", "-E", "-c", CALLS)
    calls = [json.loads(line) for line in output.splitlines() if line.startswith("[")]
    assert len(calls) == 10, output
    for service, retries, error in calls:
        assert (retries, error["Code"]) == (0, NOT_PROVIDED), service
        assert error["Message"].startswith(f"Nothing provides {service},")
        assert f"provides: [{service}]" in error["Message"]


@pytest.mark.parametrize("place", ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "profile"])
def test_a_local_emulator_keeps_its_service(run, tmp_path, outside, place):
    variables = {place: outside.url}
    if place == "profile":
        services = f"[services own]\ns3 =\n  endpoint_url = {outside.url}\n"
        (tmp_path / ".aws/config").write_text(f"[default]\nservices = own\n{services}")
    run(BINARY, "exec", "local", *witness("it"), **variables)
    assert seen(tmp_path)["it"]["s3"] == 200 and "/" in outside.requests


def test_only_local_endpoints_are_passed_on(run):
    local = ["localhost:1", "[::1]:1", "minio/a", "172.17.0.2", "s3.localhost.localstack.cloud"]
    remote = ["s3.amazonaws.com", "172.32.0.1", "localhost.a.invalid", "localhost:1@a.invalid", "1"]
    urls = [f"http://{host}" for host in local + remote]
    variables = {f"AWS_ENDPOINT_URL_X{number}": url for number, url in enumerate(urls)}
    lines = run(BINARY, "exec", "local", "--", "env", **variables).splitlines()
    kept = [line.partition("=")[2] for line in lines if line.startswith("AWS_ENDPOINT_URL_X")]
    assert sorted(kept) == sorted(urls[: len(local)])


def test_moto_still_mocks_other_services(run, outside):
    source = """
import boto3, moto
early = boto3.client("s3")
with moto.mock_aws():
    early.create_bucket(Bucket="mocked")
    print(boto3.client("s3").list_buckets()["Buckets"][0]["Name"])
early.list_buckets()
"""
    output = run(BINARY, "exec", "local", "--", "python", "-c", source, status=1)
    assert "mocked" in output.splitlines() and "Nothing provides s3" in output
    assert outside.requests == []


def test_a_run_loads_the_adapter_of_its_commands(run, tmp_path):
    (tmp_path / "old.js").write_text("""
const headers = { "x-amz-target": "DynamoDB_20120810.ListTables" };
require("https")
  .request({ host: "dynamodb.invalid", method: "POST", headers }, (r) => r.pipe(process.stdout))
  .end("{}");
""")
    plan = "topology: one.yaml\nsetup: node old.js > tables\nprogram: 'true'\nexpect: [lost = 0]\n"
    (tmp_path / "plan.yaml").write_text(plan)
    run(BINARY, "run", "plan.yaml", status=2)
    assert json.loads((tmp_path / "tables").read_text()) == {"TableNames": []}


SUITE = f"""
import boto3, os, pytest
db, s3 = boto3.client("dynamodb"), boto3.client("s3")

@pytest.fixture(scope="session")
def orders(atoll):
    db.create_table(**{TABLE})
    yield
    db.get_waiter("table_exists").wait(TableName="orders", WaiterConfig={{"Delay": 1}})
    db.delete_table(TableName="orders")

def test_with_the_cluster(atoll, orders):
    assert atoll.client("us-east-1").list_tables()["TableNames"] == ["orders"]
    assert boto3.Session().get_credentials().access_key == "local"
    with pytest.raises(s3.exceptions.ClientError, match="Nothing provides s3"):
        s3.list_buckets()

def test_without_it():
    assert os.environ["AWS_ACCESS_KEY_ID"] == "{KEY}"
    with pytest.raises(Exception, match="proxy"):
        s3.list_buckets()
"""


def test_the_fixtures_take_clients_of_import_time_off_aws(run, tmp_path, outside):
    (tmp_path / "test_it.py").write_text(SUITE)
    words = ["python", "-Bm", "pytest", "-q", "-ppytest_atoll.plugin", "--atoll-topology=one.yaml"]
    variables = {"PYTHONPATH": str(ROOT / "scripts/python"), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    assert "2 passed" in run(*words, AWS_MAX_ATTEMPTS="1", **variables, **USER_KEY)
    # Only the test that does not use the cluster has left it.
    assert [request.split(".")[0] for request in outside.requests] == ["s3"]
