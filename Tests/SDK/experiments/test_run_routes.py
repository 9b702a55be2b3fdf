"""Experiments through a global endpoint: the parts of a failover."""
import json
import subprocess

import pytest
from conftest import BINARY, ROOT, regions_text
from experiments.test_run import environment, figure, place, run  # noqa: F401

PARTS = [f"failover {part}" for part in ("detection", "decision", "redirection", "recovery")]
ROUTING = "{interval: 200ms, threshold: 2, ttl: 1s, keep-alive: 1s, table: shop}"

# It knows of one endpoint, and of no region that it could go to.
PLAIN = """
import boto3, time
from botocore.config import Config
client = boto3.client("dynamodb", config=Config(retries={"total_max_attempts": 1}))
log = open("calls.log", "w", buffering=1)
while True:
    start, is_ok = time.monotonic(), 1
    try:
        client.get_item(TableName="shop", Key={"pk": {"S": "customers"}})
    except Exception:
        is_ok = 0
    log.write(f"{start} {time.monotonic()} {is_ok}\\n")
    time.sleep(0.02)
"""


def parts(report):
    """They must add up to the whole; each is cut to microseconds."""
    values = [figure(report, name) for name in PARTS]
    assert sum(values) == pytest.approx(figure(report, "failover"), abs=1e-5)
    return values


def test_health_checks_move_a_program(place):
    (place / "plain.py").write_text(PLAIN)
    (place / "small.yaml").write_text(regions_text("us-east-1", "eu-west-1", global_endpoint=ROUTING))
    status, report = run(place, """
        topology: small.yaml
        tables: [shop.json]
        program: python3 plain.py
        steps: [{at: 300ms, fault: endpoint us-east-1 --shape errors --for 3s}]
        expect: [failover detection > 0, failover decision = 0]
    """)
    assert status == 0 and parts(report)
    assert sum(lane["region"] == "eu-west-1" for lane in report["timeline"]["traffic"]) == 1
    # The failover ends between the program's last error and its next timely success.
    calls = [[float(word) for word in line.split()] for line in (place / "calls.log").open()]
    over = report["originNs"] / 1e9 + report["faults"][0]["from"] + figure(report, "failover")
    last = max(index for index, (start, end, is_ok) in enumerate(calls[:-1])
               if not is_ok or end - start > 1)
    assert max(start for start, _, is_ok in calls if not is_ok) <= over <= calls[last + 1][1] + 0.1


def test_a_switch_moves_a_load_on_both_hosts(place):
    status, both = run(place, """
        regions: [us-east-1, eu-west-1]
        global-endpoint: {ttl: 0s}
        replication: none  # A failover that is faster than the lag would lose increments.
        load: {us-east-1: 50/s}
        steps:
          - {at: 300ms, fault: endpoint us-east-1 --shape errors --for 3s}
          - {after: 0s, do: route on us-east-1}
          - {at: 1500ms, do: route off us-east-1}
        expect: [failover decision > 0, failover > 0]
    """, "--both")
    assert status == 0 and parts(both["real"]) and parts(both["simulation"])


def test_without_a_failover_it_is_undecided(place):
    text = (ROOT / "scripts" / "experiments" / "failover-by-hand.yaml").read_text()
    unswitched = text.replace("route off", "route on")
    status, report = run(place, unswitched, "--seeds", "1")
    assert status == 1 and "rto was" in report["reason"]
    status, report = run(place, unswitched.replace("  - rto < 8s\n", ""), "--seeds", "1")
    assert status == 2 and "health checks never detected the fault" in report["reason"]
    assert "DNS never pointed to another region" in str(report["expectations"])
    assert [figure(report, name) for name in PARTS] == [None] * 4
    status, error = run(place, text.replace("global-endpoint:", "# "), "--seeds", "1")
    assert status == 2 and "write global-endpoint: on" in error
    status, error = run(place, text.replace("global-endpoint: {", "global-endpoint: {table: shop, "), "--seeds", "1")
    assert status == 2 and "read a table are not simulated" in error
    both_off = text.replace("expect:", "  - {at: 6s, do: route off eu-west-1}\nexpect:")
    status, error = run(place, both_off, "--seeds", "1")
    assert status == 2 and "route off eu-west-1: at least one region must stay on" in error


def test_a_record_is_empty_until_the_last_fault_is_healed(place):
    status, report = run(place, """
        regions: [us-east-1, eu-west-1]
        global-endpoint: {ttl: 0s}
        load: {us-east-1: 50/s, reconnects: 100%}
        steps:
          - {at: 500ms, fault: empty-dns us-east-1 --for 3s}
          - {at: 600ms, fault: empty-dns us-east-1 --for 100ms}
        expect: [unavailable > 2s]
    """, "--seeds", "1")
    assert status == 0, report


def test_a_kept_scenario_has_the_global_endpoint(place):
    done = subprocess.run(
        [BINARY, "run", "empty-dns-2025", "--seeds", "1", "--verbose"], cwd=place,
        env=environment(place), capture_output=True, text=True, timeout=100)
    assert " = detection " in done.stdout, done.stdout + done.stderr
    kept, = (place / "atoll").glob("runs/*/scenario.json")
    assert '"emptied"' in json.dumps(json.loads(kept.read_text()))
