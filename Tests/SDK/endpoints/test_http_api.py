"""The public HTTP API: its OpenAPI description, its reference page, and access off loopback.

A schemathesis failure prints a `curl` line for each finding. `HTTP_API_SEED=N` tries other
requests, and pytest's tmp_path keeps the description that was used.
"""

import copy
import json
import os
import re
import stat
import subprocess
import sys

import pytest
from conftest import BINARY, ROOT, Cluster, regions_text, wait_until
from control_api import request
from openapi_spec_validator import validate

EAST, WEST = "us-east-1", "eu-west-1"

SCHEMATHESIS = ROOT / ".venv-schemathesis" / "bin" / "schemathesis"
SEED = os.environ.get("HTTP_API_SEED", "1")
CHECKS = "status_code_conformance,content_type_conformance,response_schema_conformance"
# Generated values of these fields also name what exists, so that requests get past validation.
NAMES = {"table": "orders", "region": EAST, "among": f"{EAST},{WEST}", "id": "c1"}
NAMES |= {"operation": "Scan"}
# Generated faults name no real target, since a real one could take minutes. This one is real.
FAULT = {"kind": "endpoint", "region": WEST, "shape": "refuse", "forMs": 200}
EXAMPLES = {
    "/v1/item": {"table": "orders", "key": {"pk": {"S": "k"}}},
    "/v1/dynamodb": {"region": EAST, "operation": "Scan", "request": {"TableName": "orders"}},
}


def add_transaction_and_alarm(cluster):
    writes = [{"Put": {"TableName": "orders", "Item": {"pk": {"S": key}}}} for key in "az"]
    cluster.client(EAST).transact_write_items(TransactItems=writes)
    cluster.client(EAST, service="cloudwatch").put_metric_alarm(
        AlarmName="errors",
        Namespace="AWS/DynamoDB",
        MetricName="UserErrors",
        Statistic="Sum",
        Period=60,
        EvaluationPeriods=1,
        Threshold=100,
        ComparisonOperator="GreaterThanThreshold",
    )


@pytest.fixture(scope="module")
def cluster():
    """Two regions with a conflict, a transaction and an alarm to report."""
    text = regions_text(EAST, WEST, network="{latency: none}")
    cluster = Cluster(text=text, options=("--global-endpoint", "failover"))
    try:
        cluster.create_table("orders", regions=[WEST])
        fault = cluster.fault("pause-replication", EAST)
        cluster.put("orders", EAST, "k", v=1)
        cluster.put("orders", WEST, "k", v=2)
        cluster.heal(fault)
        wait_until(lambda: cluster.json("conflicts")["total"], what="the conflict")
        add_transaction_and_alarm(cluster)
        yield cluster
    finally:
        cluster.close()


@pytest.fixture(scope="module")
def description(cluster):
    return json.loads(request(cluster, "GET", "/v1/openapi.json")[1])


def operations(description):
    for path, item in description["paths"].items():
        for method, operation in item.items():
            yield method.upper(), path, operation


def constrained(description):
    """The description without what generated requests must not do, and with real names."""
    result = copy.deepcopy(description)
    for method, path, operation in operations(description):
        # Loopback-only routes stop or upgrade the cluster, or name files, addresses and
        # commands. Four others change nodes, traffic or tables. The live film never ends.
        starts_work = method != "GET" and path in ("/v1/change", "/v1/load", "/v1/sample")
        is_harmless = not starts_work and not operation.get("x-loopback-only")
        if not is_harmless or path in ("/v1/film/live", "/v1/demos/cleanup"):
            del result["paths"][path][method.lower()]
    # A generated `waitMs` costs no time, because the regions agree and no fault separates them.
    schemas = result["components"]["schemas"]
    for _, path, operation in operations(result):
        for parameter in operation.get("parameters", []):
            if parameter["name"] in NAMES and parameter["schema"].get("type") == "string":
                parameter["example"] = NAMES[parameter["name"]]
        if "requestBody" not in operation:
            continue
        content = operation["requestBody"]["content"]["application/json"]
        if path == "/v1/faults":
            content["example"] = FAULT
        elif path == "/v1/faults/parse":
            content["example"] = {"words": ["partition", EAST, "rest", "--for", "1s"]}
        else:
            if path in EXAMPLES:
                content["example"] = EXAMPLES[path]
            properties = schemas[content["schema"]["$ref"].rpartition("/")[2]]["properties"]
            for name in properties.keys() & NAMES.keys():
                properties[name] = {"enum": [NAMES[name], "unknown"]}
    return result


def test_the_description_is_valid_and_matches_the_page(description):
    validate(description)
    page = (ROOT / "docs/reference/http-api.md").read_text()
    listed = {
        (method, path if path.startswith("/") else f"/v1/{path}", access == "loopback")
        for method, paths, access in re.findall(r"^\| ([A-Z]+) \| (.+) \| (\w+) \|$", page, re.M)
        for path in re.findall(r"`(.+?)`", paths)
    }
    assert listed == {
        (method, path, "x-loopback-only" in operation)
        for method, path, operation in operations(description)
    }


def test_wrong_requests_are_explained(cluster):
    assert request(cluster, "PUT", "/v1/faults", "{}")[0] == 405
    status, text = request(cluster, "POST", "/v1/faults/parse", '{"words": ["kil", "all"]}')
    error = json.loads(text)
    printed = cluster.atoll("fault", "kil", "all", check=False).stderr
    assert (status, printed) == (400, f"atoll: {error['error']}\n  {error['hint']}\n")


@pytest.mark.release
def test_generated_requests_get_described_responses(cluster, description, tmp_path):
    tested = constrained(description)
    (tmp_path / "openapi.json").write_text(json.dumps(tested, indent=1))
    processes = cluster.processes()
    command = [
        *(SCHEMATHESIS, "run", "openapi.json", f"--url=http://127.0.0.1:{8090 + cluster.offset}"),
        *(f"--seed={SEED}", f"--checks={CHECKS}", "--header=x-atoll-control: 1", "--mode=all"),
        *("--phases=examples,fuzzing", "--max-examples=10", "--no-shrink", "--no-color"),
        *("--generation-database=none", "--generation-with-security-parameters=false"),
        *("--suppress-health-check=all", "--warnings=off", "--request-timeout=120"),
    ]
    print("in", tmp_path, *command)
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr
    assert f"Tested: {len(list(operations(tested)))}\n" in done.stdout, done.stdout
    assert cluster.process.poll() is None and cluster.processes() == processes


# Access off loopback

# An address for documentation (RFC 5737), which the test gives to a network of its own.
ADDRESS = "192.0.2.1"
CLIENT = r"""
import glob, http.client, json, os, sys

files = glob.glob("data/*/api.token")
token = open(files[0]).read().strip() if files else os.environ["ATOLL_API_TOKEN"]
good = {"Authorization": f"Bearer {token}", "x-atoll-control": "1"}

def status(method, path, headers=good, address=sys.argv[1]):
    connection = http.client.HTTPConnection(address, 8090, timeout=60)
    try:
        connection.request(method, path, headers=headers)
        return connection.getresponse().status
    except ConnectionRefusedError:
        return "refused"

print(json.dumps({
    "loopback": status("GET", "/v1/status", {}, "127.0.0.1"),
    "no token": status("GET", "/v1/status", {}),
    "loopback host name": status("GET", "/v1/status", {"Host": "127.0.0.1"}),
    "wrong token": status("GET", "/v1/status", {"Authorization": f"Bearer {token[:-1]}!"}),
    "read": status("GET", "/v1/status"),
    "heal": status("POST", "/v1/heal"),
    "no control header": status("POST", "/v1/heal", {"Authorization": good["Authorization"]}),
    "web page": status("GET", "/v1/status", {**good, "Origin": "http://example.test"}),
    "dashboard": status("GET", "/"),
    **{path: status("POST", f"/v1/{path}") for path in sys.argv[2:]},
}))
"""
LOCAL = "upgrade snapshot/save snapshot/load alarms/route plan service shutdown"
OPEN = {
    **dict.fromkeys(["loopback", "read", "heal", "dashboard"], 200),
    **dict.fromkeys(["no token", "loopback host name", "wrong token"], 401),
    **dict.fromkeys(["no control header", "web page", *LOCAL.split()], 403),
}


def probe(directory, options, token=""):
    """Runs CLIENT against a new cluster; returns its statuses and the output of `atoll up`."""
    (directory / "topology.yaml").write_text(regions_text(EAST))
    script = f"""
        set -e
        ip link set lo up
        ip address add {ADDRESS}/32 dev lo
        "$ATOLL" up topology.yaml --detach {options} >&2
        trap '"$ATOLL" down >&2' EXIT
        "$PYTHON" -c "$CLIENT" {ADDRESS} {LOCAL}
    """
    variables = {"ATOLL": str(BINARY), "ATOLL_HOME": str(ROOT), "ATOLL_API_TOKEN": token}
    variables |= {"ATOLL_DIR": str(directory / "data"), "PYTHON": sys.executable, "CLIENT": CLIENT}
    done = subprocess.run(
        ["unshare", "--net", "sh", "-c", script],
        cwd=directory,
        env=os.environ | variables,
        capture_output=True,
        text=True,
        timeout=180,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout), done.stderr


def test_the_api_is_closed_unless_asked_for(tmp_path):
    statuses, _ = probe(tmp_path, "--listen 0.0.0.0", token="a-token-that-opens-nothing")
    assert statuses == dict.fromkeys(OPEN, "refused") | {"loopback": 200}


def test_a_generated_token_is_private_and_required(tmp_path):
    statuses, printed = probe(tmp_path, f"--api-listen {ADDRESS}")
    assert statuses == OPEN
    (file,) = tmp_path.glob("data/*/api.token")
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    assert "/api.token" in printed and file.read_text().strip() not in printed


def test_a_token_from_the_environment_is_not_stored(tmp_path):
    statuses, _ = probe(tmp_path, "--api-listen 0.0.0.0", token="a-token-from-the-environment")
    assert statuses == OPEN and not list(tmp_path.glob("data/*/api.token"))


@pytest.mark.parametrize(
    ("address", "token", "message"),
    [
        ("::", "", "is not an IPv4 address"),
        ("192.0.2.7", "", "is not an address of this machine"),
        (ADDRESS, "short", "must be 16 to 512"),
    ],
)
def test_bad_settings_are_explained(tmp_path, address, token, message):
    with pytest.raises(AssertionError, match=message):
        probe(tmp_path, f"--api-listen {address}", token)
