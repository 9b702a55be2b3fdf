"""Experiments whose steps work on tables: a bad write and its restore, a migration and its way back."""
import json
import re
import sys

import pytest
from conftest import ROOT, regions_text
from durability.test_history import RecordedCluster
from experiments.test_run import run as run_in

US, EU = "us-east-1", "eu-west-1"

# Writes to the tables that the experiment names, until it is ended.
PROGRAM = """
import boto3, itertools, os, time
client = boto3.client("dynamodb")
for number in itertools.count():
    for table in open(os.environ["ATOLL_TABLES_FILE"]).read().split() or ["own"]:
        client.put_item(TableName=table, Item={"pk": {"S": f"own-{number}"}, "w": {"S": f"own#{number}"}})
    time.sleep(0.02)
"""


@pytest.fixture(scope="module")
def cluster():
    """One for all runs, so that their tables can be looked at; in the end its record is judged."""
    cluster = RecordedCluster(text=regions_text(US, EU))
    try:
        yield cluster
        cluster.stop()
        checks = json.loads(cluster.check("--json", cluster.recording, check=False).stdout)["checks"]
        assert [one for one in checks if one["verdict"] == "wrong"] == []
        assert next(one for one in checks if one["check"] == "convergence")["verdict"] == "good"
    finally:
        cluster.close()


def shipped(name):
    """With shorter pauses, and slower clients."""
    text = (ROOT / "scripts" / "experiments" / f"{name}.yaml").read_text()
    assert "# Source:" in text and "Learn:" in text
    return re.sub(r"after: [1-9]s", "after: 500ms", text).replace("100/s", "40/s")


def run(cluster, text, *expectations):
    """The report, with its figures by name; expectations of time are none for a test."""
    (cluster.directory / "experiment.yaml").write_text(text)
    done = cluster.atoll(
        "run", "experiment.yaml", "--cluster", cluster.state["name"], "--json",
        *[word for one in expectations for word in ("--expect", one)], check=False, timeout=300)
    print(done.stderr)
    report = json.loads(done.stdout)
    return report, {one["name"]: one["value"] for one in report["figures"]}


def failures(report):
    return sum(sum(region["failed"] + region["unanswered"]) for region in report["timeline"]["traffic"])


def test_a_migration_finds_the_gap_fills_it_and_goes_back_without_loss(cluster):
    # On a busy machine no pause is enough for writes to reach the other region.
    settled = "  - {after: 0s, run: 'atoll diff --wait 60s'}\n  - {after: 0s, do: compare atoll-load with next}\n"
    text = re.sub(r"(?m)^(?=  - .*do: copy)", settled, shipped("migration").replace(
        "after: 0s, do: use atoll-load and next", "after: 1s, do: use atoll-load and next"))
    report, figures = run(cluster, text, "differ > 0")
    assert report["verdict"] == "held", report["reason"]
    counts = [int(step["outcome"].split()[0]) for step in report["steps"] if step["text"].startswith("co")]
    gap, copied, *later = counts
    # A dual write whose client gave up may have reached one table only.
    slack = failures(report)
    assert figures["differ"] == gap and copied >= gap - slack
    assert len(later) == 2 and max(later) <= slack and figures["lost"] <= slack
    assert 0 < figures["restore"] < figures["global again"]
    assert cluster.items("next", EU).keys() <= cluster.items("atoll-load", EU).keys() or slack


def test_a_bad_write_spreads_and_the_restore_costs_what_came_since(cluster):
    report, figures = run(cluster, shipped("bad-deploy"), "spoilt = 0", "lost > 0", "spread > 0")
    assert report["verdict"] == "held", report["reason"]
    old, restored = cluster.items("atoll-load", EU), cluster.items("restored", EU)
    spoilt = [key for key, item in old.items() if item["w"].startswith("spoilt#")]
    assert report["steps"][1]["outcome"] == f"{len(spoilt)} items corrupted"
    assert restored.keys() & set(spoilt)
    assert not any(item["w"].startswith("spoilt#") for item in restored.values())
    missing = old.keys() - restored.keys()
    assert len(missing) - failures(report) <= figures["lost"] == report["writes"]["abandoned"] <= len(missing)
    assert {write["key"] for write in report["writes"]["listed"]} <= missing


def test_a_program_is_told_its_tables_and_a_failure_ends_what_follows(cluster):
    cluster.create_table("own")
    cluster.create_table("other")
    (cluster.directory / "program.py").write_text(PROGRAM)
    report, figures = run(cluster, f"""
        regions: [{US}, {EU}]
        program: {sys.executable} program.py
        steps:
          - {{at: 0s, do: use other and own}}
          - {{after: 0s, run: 'until atoll sql "SELECT * FROM other" | grep -q own-; do sleep 0.1; done'}}
          - {{after: 0s, do: spoil other}}
          - {{after: 0s, do: restore other as never}}
          - {{after: 0s, do: use never}}
        """, "spoilt = 0")
    assert report["verdict"] == "broken" and figures["spoilt"] > 0 and "restore" not in figures
    assert "PointInTimeRecoveryUnavailableException" in report["steps"][3]["problem"]
    assert report["steps"][4]["from"] is None and "skipped" in report["steps"][4]["problem"]


def test_virtual_time_has_restores_and_refuses_the_rest(tmp_path):
    text = """
        regions: [us-east-1]
        load: {us-east-1: 50/s}
        steps:
          - {at: 0s, do: back-up atoll-load}
          - {at: 2s, do: restore atoll-load as again to 1s}
        expect: [restore < 2s]
        """
    status, report = run_in(tmp_path, text, "--seeds", "1..2")
    assert status == 0 and int(report["steps"][1]["outcome"].split()[0]) > 5
    outage = "  - {at: 1900ms, fault: freeze us-east-1 --for 4s}\n        expect"
    status, report = run_in(tmp_path, text.replace("expect", outage), "--simulate")
    assert status == 1 and report["expectations"][0]["value"] > 3.9
    status, error = run_in(tmp_path, shipped("bad-deploy"), "--simulate")
    assert status == 2 and '"corrupt atoll-load in us-east-1" is not simulated' in error
    released = shipped("bad-deploy").replace("corrupt items", "spoilt").replace("corrupt", "spoil")
    status, error = run_in(tmp_path, released, "--simulate")
    assert status == 2 and '"spoil atoll-load in us-east-1" is not simulated' in error
