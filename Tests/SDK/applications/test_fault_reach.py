"""Faults reach an experiment's services, or the experiment is refused."""

import shlex

import pytest

from applications.test_functions import counter
from applications.test_lost_write_export import EU, US
from applications.test_services import PYTHON, SHOP, rehearse

EMPTY_DNS = [{"at": "3s", "fault": f"empty-dns {US} --for 6s"}]
POOLED = """
import boto3, time
db = boto3.client("dynamodb")
while True:
    db.put_item(TableName="shop", Item={"pk": {"S": str(time.time())}})
    time.sleep(0.05)
"""


def test_a_service_that_cannot_fail_over_is_down_under_empty_dns(tmp_path):
    status, report = rehearse(tmp_path, SHOP | {"steps": EMPTY_DNS, "expect": ["rto < 3s"]})
    assert (status, report["expectations"][0]["result"]) == (1, "broken")
    assert {group["error"] for group in report["evidence"]["requests"]} == {"UnknownHost"}
    assert "UnknownHost" in report["cause"]["sentence"]
    assert "new connections fail at once" in str(report["assumptions"])


def test_a_cached_address_outlasts_a_short_empty_record(tmp_path):
    plan = SHOP | {
        "topology": None,
        "regions": [US, EU],
        "global-endpoint": {"ttl": "1h"},
        "steps": EMPTY_DNS,
        "expect": ["rto < 3s"],
    }
    status, report = rehearse(tmp_path, plan)
    assert status == 2 and "no service met" in report["reason"]


def test_an_open_connection_does_not_test_empty_dns(tmp_path):
    worker = {"command": f"{PYTHON} -c {shlex.quote(POOLED)}", "regions": US}
    steps = [{"at": "0s", "run": "until atoll sql 'SELECT * FROM shop' | grep -q pk; do :; done"}]
    steps.append({"after": "0s", "fault": f"empty-dns {US} --for 3s"})
    plan = {"services": {"worker": worker}, "steps": steps, "expect": ["lost = 0"]}
    status, report = rehearse(tmp_path, plan)
    assert status == 2 and "endpoint --shape refuse" in report["reason"]


def test_a_function_that_starts_under_empty_dns_finds_no_address(tmp_path):
    plan = counter(tmp_path, "none") | {"expect": ["rto < 3s"]}
    # The restart closes the connections of the function's processes.
    plan["steps"] = [*EMPTY_DNS, {"at": "3s", "fault": f"restart api@{US}"}]
    plan["router"] = {"service": "api", "checks": "none"}
    status, report = rehearse(tmp_path, plan)
    callers = {(group["caller"], group["error"]) for group in report["evidence"]["requests"]}
    assert status == 1 and callers == {(f"api@{US}", "UnknownHost")}


@pytest.mark.parametrize(
    ("fault", "advice"),
    [
        (f"empty-dns {US}", "add global-endpoint: on"),
        (f"partition {US} {EU} --services-only", "add services"),
    ],
)
def test_a_fault_that_cannot_reach_a_client_is_refused(tmp_path, fault, advice):
    plan = {"load": {US: "10/s"}, "steps": [{"at": "1s", "fault": f"{fault} --for 1s"}]}
    status, message = rehearse(tmp_path, plan, "--check")
    assert status != 0 and "experiment.yaml:1" in message and advice in message
