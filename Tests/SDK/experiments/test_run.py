"""Experiments on real clusters and in virtual time: `atoll run` and `atoll report`."""
import json
import os
import signal
import subprocess
import sys
import xml.etree.ElementTree as xml
from pathlib import Path

import pytest
from chromium import browser  # noqa: F401
from clocks import clock_options
from conftest import BINARY, ROOT, is_running, wait_until
from report_page import report_page
from sweeps import sweep
from preloading import ALLOCATOR

# Those on auto scaling have no seeds, and are in test_scaling.py; those that move clients to another
# table, or disassociate a replica, run only for real, in test_run_tables.py and test_disassociation.py.
EXPERIMENTS = [path for path in sorted((ROOT / "scripts" / "experiments").glob("*.yaml"))
               if not any(word in path.read_text() for word in ("\nscaling:", "do: use", "do: disassociate", "\nproduction:"))]

# A shop that counts its customers in one region, and goes elsewhere when that fails.
SHOP = """
import boto3, os, sys, time
from botocore.config import Config
assert os.environ["AWS_ENDPOINT_URL"] == os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
for service in ("CLOUDWATCH", "APPLICATION_AUTO_SCALING", "FIS"):
    assert os.environ[f"AWS_ENDPOINT_URL_{service}"] == os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
config = Config(connect_timeout=0.5, read_timeout=0.5, retries={"total_max_attempts": 1})
regions = [boto3.client("dynamodb", region_name=name, config=config)
           for name in ("us-east-1", "eu-west-1")]
home = 0
end = time.monotonic() + float(sys.argv[1])
while time.monotonic() < end:
    try:
        regions[home].update_item(
            TableName="shop", Key={"pk": {"S": "customers"}},
            UpdateExpression="ADD n :one", ExpressionAttributeValues={":one": {"N": "1"}})
        time.sleep(0.02)
    except Exception:
        home = 1 - home
time.sleep(float((sys.argv[2:] or [0])[0]))
"""

TABLE = {"Table": {
    "TableName": "shop", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
    "TableStatus": "ACTIVE", "ItemCount": 7}}


@pytest.fixture
def place(tmp_path):
    (tmp_path / "shop.py").write_text(SHOP)
    (tmp_path / "shop.json").write_text(json.dumps(TABLE))
    return tmp_path


def environment(place):
    clean = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
    return dict(clean, ATOLL_HOME=str(ROOT), ATOLL_DIR=str(place / "atoll"), NO_COLOR="1",
                PATH=f"{Path(sys.executable).parent}:{os.environ['PATH']}")


def run(place, text, *arguments, command="run"):
    """Runs an experiment's text; its exit status and its report."""
    (place / "experiment.yaml").write_text(text)
    with clock_options(text, arguments) as clock:
        done = subprocess.run(
            [BINARY, command, "experiment.yaml", "--json", *(clock if command == "run" else []), *arguments],
            cwd=place, env=environment(place), capture_output=True, text=True, timeout=400)
    print(done.stdout[-3000:], done.stderr[-3000:])
    return done.returncode, json.loads(done.stdout) if done.stdout.startswith("{") else done.stderr


def notices(report):
    """The text of a run's warnings and assumptions."""
    return "\n".join(notice["text"] for notice in report["warnings"] + report["assumptions"])


def figure(report, name, scope=None):
    return next(f["value"] for f in report["figures"]
                if (f["name"], f["scope"]) == (name, scope))


@pytest.mark.computes
@pytest.mark.parametrize("path", EXPERIMENTS, ids=lambda path: path.stem)
@pytest.mark.parametrize("seed", sweep([1, 2, 3], in_ci=1))
def test_those_that_come_with_atoll_hold_in_virtual_time(place, path, seed):
    done = subprocess.run(
        [BINARY, "run", str(path), "--seeds", str(seed)], cwd=place,
        env=environment(place) | ALLOCATOR, capture_output=True, text=True, timeout=200)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "PASS: all" in done.stdout
    text = path.read_text()
    assert "# Source:" in text and "Learn:" in text


WITNESSED = """
regions: [us-east-1, us-east-2, eu-west-1]
consistency: strong
witness: us-east-2
load: {us-east-1: 40/s, eu-west-1: 40/s, items: shared, keys: 5, reading: strong}
expect: [anomalies = 0, old reads = 0]
"""


def test_a_missed_objective_is_reported_with_its_value_and_limit(place, browser):  # noqa: F811
    status, report = run(place, """
regions: [us-east-1, eu-west-1]
replication: none
load: {us-east-1: 50/s}
steps:
  - {at: 1s, fault: pause-replication us-east-1 eu-west-1 --for 3s}
  - {at: 3s, fault: region-down us-east-1 --shape errors --for 3s}
expect: [rto < 2s, rpo < 3s, rpo > 10, late < 3s]
""", "--seeds", "1", "--no-shrink")
    rto, rpo, _, late = report["expectations"]
    assert (status, report["verdict"], late["figure"]) == (1, "broken", "late")
    assert rto["value"] == figure(report, "rto") == pytest.approx(3, abs=0.25)
    assert rpo["value"] == late["value"] == pytest.approx(2, abs=0.25)
    failure = f"rto was {rto['measured']} (limit 2 s)"
    shown = subprocess.run([BINARY, "report"], env=environment(place), capture_output=True, text=True)
    assert shown.stdout.startswith(f"FAIL: 1 of 4 expectations failed: {failure}\n")
    assert f'<failure message="{failure}' in next(place.glob("atoll/runs/*/*.xml")).read_text()
    with report_page(browser, place) as page:
        assert page.tab.inner_text("h1") == f"FAIL: 1 of 4 expectations failed: {failure}"
        assert page.tiles("RTO") == [[rto["measured"], "longest downtime", "FAIL rto < 2s"]]
        value, writes, result = page.tiles("RPO")[0]
        assert (value, result) == (rpo["measured"], "PASS rpo < 3s")
        assert writes.startswith(f"{figure(report, 'rpo', 'writes')} writes not yet replicated")
        assert "No acknowledged write was lost." in page.summary
        assert page.open_sections == ["Timeline", "Causes of loss", "Expectations"]
        # Printing shows every section, and then restores the page.
        page.tab.evaluate("dispatchEvent(new Event('beforeprint'))")
        assert {"Timeline", "All metrics", "Steps"} < set(page.open_sections)
        page.tab.evaluate("dispatchEvent(new Event('afterprint'))")
        assert page.open_sections == ["Timeline", "Causes of loss", "Expectations"]
        # The time of the first breach leads to the charts.
        page.tab.locator("#timeline > summary").click()
        page.tab.locator("#expectations button").first.press("Enter")
        assert page.open_sections == ["Timeline", "Causes of loss", "Expectations"]
        assert page.tab.locator(".tag:visible").count() == 1
        page.check_layout()
        page.check()


def test_what_holds_on_a_strong_table_breaks_on_an_eventual_one(place, browser):  # noqa: F811
    status, report = run(place, WITNESSED, "--simulate", "--consistency", "both")
    eventual, strong = report["kinds"]
    assert (status, eventual["verdict"], strong["verdict"]) == (1, "broken", "held")
    assert figure(eventual, "refused writes") == 0 < figure(strong, "refused writes")
    with report_page(browser, place) as page:
        assert "Eventual (MREC) FAIL" in page.summary and "Strong (MRSC) PASS" in page.summary
        assert page.tiles("RPO") == [["unknown", "no fault was injected"]] * 2
        lost = [int(lines[0]) for lines in page.tiles("Lost writes")]
        assert lost == [figure(eventual, "lost"), 0]
        page.check_layout()
        page.tab.get_by_role("link", name="Details of the strong run").click()
        page.tab.get_by_role("heading", name="PASS: all 2 expectations met").wait_for()
    # Without strong reads the history cannot tell.
    status, report = run(place, WITNESSED.replace(", reading: strong", ""), "--simulate")
    assert (status, report["verdict"]) == (2, "undecided")
    status, text = run(place, WITNESSED.replace("witness: us-east-2", "witness: eu-west-1"))
    assert status == 2 and "a witness serves no requests" in text


def test_the_page_of_several_runs_has_medians_and_the_causes_of_one(place, browser):  # noqa: F811
    status, report = run(place, """
regions: [us-east-1, eu-west-1]
load: {us-east-1: 20/s, eu-west-1: 20/s, items: shared, keys: 20}
steps: [{at: 1s, fault: partition us-east-1 eu-west-1 --for 3s}]
expect: [lost > 0, lag p99 < 5s, lag max < 5100ms]
""", "--seeds", "1..3")
    lost = next(row for row in report["figures"] if row["name"] == "lost")
    with report_page(browser, place) as page:
        assert (status, page.open_sections) == (0, ["Timeline", "Causes of loss (seed 1)"])
        assert page.tiles("Lost writes")[0][:2] == [lost["text"], f"median; worst {lost['worst']}"]
        assert "Causes of loss (seed 1)" in page.summary
        assert f"lost {report['causes'][0]['count']} writes" in page.summary
        page.check_layout()


def test_an_alarm_is_raised_by_what_arrives_late_and_undecided_without_data(place):
    text = (ROOT / "scripts" / "experiments" / "silent-alarm.yaml").read_text()
    slow = text.replace("pause-replication us-east-1 eu-west-1", "slow us-east-1 eu-west-1 --latency 1s")
    _, report = run(place, slow.replace("3000", "1000"), "--seeds", "1", "--expect", "lost = 0")
    assert 30 <= figure(report, "alarm", "ordinary") == figure(report, "alarm", "watchful") < 60
    status, report = run(place, text.replace("{us-east-1: 20/s", "{eu-west-1: 20/s"), "--seeds", "1",
                         "--expect", "alarm ordinary = 0")
    assert status == 2 and "the alarm's metric had no data" in report["reason"]
    wide = text.replace("EvaluationPeriods: 1", "EvaluationPeriods: 5\n    DatapointsToAlarm: 2")
    status, report = run(place, wide, "--seeds", "1", "--expect", "alarm watchful > 20s")
    assert status == 2 and "the time before the run" in report["reason"]
    status, error = run(place, text.replace("alarm watchful", "alarm wachful").replace(
        "MetricName: ReplicationLatency", "MetricName: UserErrors", 1), "--seeds", "1")
    assert status == 2 and "did you mean 'watchful'" in error and "only ReplicationLatency" in error


@pytest.mark.quick
def test_a_program_of_ones_own(place):
    """A region falls silent; the program goes elsewhere, and overwrites its last counts."""
    status, report = run(place, """
        title: "The shop: loses its region"
        regions: [us-east-1, eu-west-1]
        tables: [shop.json]
        program: python3 shop.py 600
        steps:
          - {at: 1s, fault: region-down us-east-1 --shape silent --for 4s}
          - {at: 2s, run: 'atoll faults > faults.txt || true'}
        expect:
          - unavailable in us-east-1 < 2s
          - lost > 0
          - converged < 10s after heal
        """)
    assert status == 0 and report["verdict"] == "held"
    assert report["traffic"]["ended"] == "stopped when all was over"
    assert 0.3 < figure(report, "unavailable") < 2
    step = report["steps"][0]
    assert 0.9 < step["from"] < 2 and 3.5 < step["until"] - step["from"] < 8
    directory = next((place / "atoll" / "runs").iterdir())
    assert sorted(path.name for path in directory.iterdir()) == [
        "cluster.log", "film.json", "junit.xml", "lost-writes.jsonl", "report.html", "report.json",
        "topology.yaml",
        "traffic.json"]
    suite = xml.parse(directory / "junit.xml").getroot()[0]
    assert suite.get("tests") == "3" and suite.get("failures") == "0"
    # The same again from what was kept.
    again = subprocess.run(
        [BINARY, "report"], cwd=place, env=environment(place), capture_output=True, text=True)
    assert again.returncode == 0 and "PASS: all 3 expectations met" in again.stdout


ADMITTED = """
import boto3, os
client = boto3.client("dynamodb")
client.put_item(TableName="shop", Item={"pk": {"S": "in"}})
assert client.meta.endpoint_url.startswith("https://") and "AWS_ENDPOINT_URL_KMS" not in os.environ
assert os.environ["AWS_ACCESS_KEY_ID"] == open("root").read().strip()
"""


def test_a_program_passes_closed_doors_and_keeps_its_kms(place):
    (place / "admitted.py").write_text(ADMITTED)
    (place / "closed.yaml").write_text(
        "regions: [us-east-1]\nsecurity: {policies: enforced, tls: required, inside: closed}\n")
    _, report = run(place, """
        topology: closed.yaml
        tables: [shop.json]
        setup: 'test "$AWS_ENDPOINT_URL_KMS" = "$AWS_ENDPOINT_URL_DYNAMODB" && printenv AWS_ACCESS_KEY_ID > root'
        program: python3 admitted.py
        """)
    assert (report["traffic"]["ended"], report["traffic"]["requests"]) == ("exit 0", 1)


INCREMENTS = """
import boto3, json, signal, subprocess, sys
clients = [boto3.client("dynamodb", region_name=name) for name in ("us-east-1", "eu-west-1")]
key = {"pk": {"S": open("key.txt", encoding="utf-8").read()}}
def add(client):
    client.update_item(
        TableName="shop", Key=key, UpdateExpression="ADD n :one",
        ExpressionAttributeValues={":one": {"N": "1"}})
def read(client): return client.get_item(TableName="shop", Key=key).get("Item")
if sys.argv[1:]:
    add(clients[0])
    while not read(clients[1]): pass
    sys.exit()
read(clients[0])  # The steps begin with the first request.
def faults():
    return json.loads(subprocess.check_output(["ATOLL", "faults", "--json"]))["faults"]
while not [fault for fault in faults() if not fault["measuring"]]: pass
for _ in range(10): add(clients[0])
for _ in range(7): add(clients[1])
signal.pause()
"""


def test_increments_beneath_a_losing_version_are_lost(place, browser):  # noqa: F811
    """Ten in one region and seven in the other while they are cut leave seven: ten are lost."""
    key = "</script><img src=x>\n\u202e" + "k" * 1900
    (place / "key.txt").write_text(key, encoding="utf-8")
    (place / "add.py").write_text(INCREMENTS.replace("ATOLL", str(BINARY)))
    status, report = run(place, """
        regions: [us-east-1, eu-west-1]
        tables: [shop.json]
        setup: python3 add.py first
        program: python3 add.py
        steps: [{at: 0s, fault: partition us-east-1 eu-west-1 --for 5s}]
        expect: [lost = 0]
        """)
    assert status == 1 and report["verdict"] == "broken"
    assert figure(report, "lost") == 10 and figure(report, "conflicts") == 1
    assert {write["fate"] for write in report["writes"]["listed"]} == {"overwritten"}
    line = report["expectations"][0]
    assert line["measured"] == "10" and line["breachedAt"] > 0
    with report_page(browser, place) as page:
        assert page.tiles("Lost writes") == [["10", "acknowledged, then gone", "FAIL lost = 0"]]
        assert "UpdateItem ADD lost 10 increments" in page.summary
        page.check_layout()
        # The key is text on one line, until the reader opens it.
        cell = page.tab.get_by_role("table", name="Writes").get_by_role("rowheader").first
        assert cell.locator("details").bounding_box()["height"] < 50
        assert page.tab.locator("img").count() == 0
        cell.locator("summary").press("Enter")
        assert cell.inner_text().endswith(r"</script><img src=x>\n\u{202e}" + "k" * 1900)


@pytest.mark.parametrize("seconds, reason", [
    ("0.5", "the program ended before"), ("2.3", "no request was made"),
])
def test_who_is_not_there_holds_nothing(place, browser, seconds, reason):  # noqa: F811
    """A program that ends before the fault, or that asks nothing while it lasts."""
    program = f"python3 shop.py {seconds}" + ("" if seconds == "0.5" else " 600")
    status, report = run(place, f"""
        regions: [us-east-1, eu-west-1]
        tables: [shop.json]
        program: {program}
        steps: [{{at: 3s, fault: kill eu-west-1-a --for 1s}}]
        expect: [lost = 0]
        """)
    assert status == 2 and report["verdict"] == "undecided"
    assert reason in report["reason"]
    with report_page(browser, place) as page:
        assert page.tab.inner_text("h1").startswith("INCONCLUSIVE: ")
        assert page.tiles("RTO")[0][0] == "unknown"


def test_a_program_that_fails_fails_the_run(place):
    status, report = run(place, """
        regions: [us-east-1]
        tables: [shop.json]
        program: python3 shop.py 3; exit 7
        steps: [{at: 1s, fault: kill us-east-1-a --for 1s}]
        """, "--wait")
    assert status == 1
    assert report["expectations"][0]["measured"] == "exit 7"


def test_an_interruption_heals_and_reports(place):
    (place / "experiment.yaml").write_text("""
        regions: [us-east-1, eu-west-1]
        load: {us-east-1: 50/s}
        steps: [{at: 1s, fault: region-down us-east-1 --shape silent --for 500s}]
        expect: [lost = 0]
        """)
    process = subprocess.Popen(
        [BINARY, "run", "experiment.yaml"], cwd=place, env=environment(place), text=True,
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True)
    for line in process.stderr:
        if "fault region-down" in line:
            break
    state = next((place / "atoll" / "runs").glob("*/cluster/*/cluster.json"))
    nodes = [node["pid"] for node in json.loads(state.read_text())["nodes"]]
    os.killpg(process.pid, signal.SIGINT)
    output, _ = process.communicate(timeout=60)
    assert process.returncode == 2 and "INCONCLUSIVE: the run was interrupted" in output
    wait_until(lambda: not any(map(is_running, nodes)), what="the end of every node")


def test_a_run_that_is_killed_leaves_no_process(place):
    (place / "experiment.yaml").write_text("regions: [us-east-1]\nload: {us-east-1: 50/s}\n")
    process = subprocess.Popen(
        [BINARY, "run", "experiment.yaml"], cwd=place, env=environment(place), text=True,
        stderr=subprocess.PIPE, stdout=subprocess.DEVNULL)
    for line in process.stderr:
        if "load:" in line:
            break
    state = next((place / "atoll" / "runs").glob("*/cluster/*/cluster.json"))
    nodes = [node["pid"] for node in json.loads(state.read_text())["nodes"]]
    process.kill()
    process.wait()
    wait_until(lambda: not any(map(is_running, nodes)), what="the end of every node")


def test_both_hosts_agree(place):
    (place / "experiment.yaml").write_text("""
        regions: [us-east-1, eu-west-1]
        load: {us-east-1: 100/s, eu-west-1: 100/s, items: shared}
        steps: [{at: 1s, fault: partition us-east-1 rest --for 5s}]
        expect: [unavailable < 2s, lost > 50, converged < 10s]
        """)
    done = subprocess.run(
        [BINARY, "run", "experiment.yaml", "--both"], cwd=place, env=environment(place),
        capture_output=True, text=True, timeout=100)
    assert done.returncode == 0 and "runs agree" in done.stdout, done.stdout + done.stderr


def test_clients_fail_over_into_a_cache_that_nobody_told(place):
    """Its time to live outlasts the run: that old items come to an end must not be said."""
    status, report = run(place, """
        regions: [us-east-1, eu-west-1]
        dax: {nodes: 1, item-ttl: 1h}
        load: {us-east-1: 50/s, eu-west-1: 100/s, reads: 80%, items: shared, keys: 100, writers: [us-east-1]}
        steps: [{at: 2s, do: fail-over us-east-1 to eu-west-1}]
        expect: [stale reads in eu-west-1 > 0, stale reads in us-east-1 = 0, stale after failover < 1h, lost >= 0]
        """)
    assert status == 2 and "stale items were still being served at the end" in report["reason"]
    assert [line["result"] for line in report["expectations"]] == ["held", "held", "undecided", "held"]
    assert 0 < figure(report, "hits") < 1 and figure(report, "staleness") > 0
    assert sum(report["timeline"]["caches"][-1]["stale"]) == figure(report, "stale reads")
    assert not any(report["timeline"]["traffic"][0]["succeeded"][-5:])
