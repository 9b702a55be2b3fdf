"""Experiments on the clock that skips the waiting."""

import json
import shlex
import signal
import socket
import subprocess

import pytest
from applications.test_lost_write_export import EU, US, figure
from applications.test_services import PYTHON, SERVICE, plan_text, rehearse
from conftest import BINARY, ROOT, is_running, wait_until
from experiments.test_run import environment, notices

from skipping_clock.test_clock_hazards import busy_loops

# Route 53's timings: the router notices after two to three checks, and customers follow in a TTL.
PRODUCTION = {
    "clock": "skip",
    "services": {"api": {"command": SERVICE, "health": "/health"}},
    "router": {"service": "api", "interval": "10s", "threshold": 3, "ttl": "20s"},
    "probe": {"url": "/orders/{n}", "method": "POST", "rate": "1/s", "timeout": "5s"},
    "steps": [{"at": "5s", "fault": f"region-down {US} --for 70s"}],
    "verify": f"{SERVICE} audit",
    "expect": ["rto < 60s", "lost = 0"],
}
SHORT = {
    "clock": "skip",
    "load": {US: "5/s"},
    "steps": [{"at": "1s", "fault": f"pause-replication {US} {EU} --for 2s"}],
    "expect": ["lost = 0"],
}


@pytest.mark.parametrize(("limit", "status", "loops"), [("60s", 0, 0), ("15s", 1, 2)])
def test_production_timings_give_their_rto(tmp_path, limit, status, loops):
    with busy_loops(loops):
        code, report = rehearse(tmp_path, PRODUCTION | {"expect": [f"rto < {limit}", "lost = 0"]})
    assert (code, report["clock"]) == (status, "skip"), report["reason"]
    assert 20 <= figure(report, "rto") <= 52
    assert not report["isOverloaded"]
    assert [notice["kind"] for notice in report["assumptions"]].count("clock") == 1


def test_a_function_is_not_charged_for_the_processor_time_of_others(tmp_path):
    """Six calls share one processor, so each lasts twice its timeout and uses a third of it."""
    (tmp_path / "app.py").write_text(
        "import os, time\n"
        "os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])\n"
        "def main(event, context):\n"
        "    end = time.process_time() + 0.33\n"
        "    while time.process_time() < end: pass\n"
        "    return {'statusCode': 200}\n"
    )
    call = "curl -so /dev/null -w '%{http_code}\\n' $ATOLL_API_US_EAST_1_URL >> statuses"
    plan = SHORT | {
        "services": {"api": {"handler": "app.main", "timeout": "1s", "concurrency": 6}},
        "load": None,
        "steps": [{"at": "0s", "run": f"for n in 1 2 3 4 5 6; do {call} & done; wait"}],
    }
    _, report = rehearse(tmp_path, plan)
    assert report["clock"] == "skip", report["warnings"]
    assert (tmp_path / "statuses").read_text().split() == ["200"] * 6


def test_after_a_timeout_a_function_must_start_within_its_timeout(tmp_path):
    (tmp_path / "app.py").write_text(
        "import time\n"
        "time.sleep(5)\n"
        "def main(event, context):\n"
        "    time.sleep(int(event['path'][1:]))\n"
        "    return {'statusCode': 200}\n"
    )
    call = "curl -so /dev/null -w '%{http_code}\\n' $ATOLL_API_US_EAST_1_URL/$n >> statuses"
    plan = SHORT | {
        "services": {"api": {"handler": "app.main", "timeout": "3s"}},
        "load": None,
        "steps": [{"at": "0s", "run": f"for n in 0 4 0; do {call}; done"}],
    }
    rehearse(tmp_path, plan)
    assert (tmp_path / "statuses").read_text().split() == ["200", "502", "502"]


def test_a_function_times_out_after_its_own_timeout(tmp_path):
    (tmp_path / "app.py").write_text(
        "import boto3, os, time\n"
        "table = boto3.resource('dynamodb').Table('shop')\n"
        "def main(event, context):\n"
        "    time.sleep(100 if os.path.exists(os.environ['FLAG']) else 0)\n"
        "    table.put_item(Item={'pk': event['path']})\n"
        "    return {'statusCode': 200}\n"
    )
    flag = tmp_path / "slow"
    api = {"handler": "app.main", "timeout": "20s", "env": {"FLAG": str(flag)}}
    plan = PRODUCTION | {
        "services": {"api": api},
        "probe": PRODUCTION["probe"] | {"timeout": "25s"},
        "steps": [{"at": "5s", "run": f"touch {flag}; sleep 4; rm {flag}; sleep 30"}],
        "verify": None,
    }
    _, report = rehearse(tmp_path, plan)
    assert report["clock"] == "skip", report["warnings"]
    assert "exceeded its timeout" in notices(report)
    latencies = {
        row["scope"]: row["value"] for row in report["figures"] if row["name"] == "latency"
    }
    assert 20 <= latencies["p99 probe"] < 25


@pytest.mark.parametrize("options", [[], ["--output", "out"]])
def test_an_escape_repeats_the_run_in_real_time(tmp_path, options):
    with socket.create_server(("127.0.0.1", 0)) as mock:
        code = f"import socket; socket.create_connection({mock.getsockname()})"
        steps = [*SHORT["steps"], {"at": "1s", "run": f"{PYTHON} -c {shlex.quote(code)}"}]
        status, report = rehearse(tmp_path, SHORT | {"steps": steps}, *options)
        port = mock.getsockname()[1]
    assert (status, report["clock"]) == (0, "real")
    (warning,) = (notice["text"] for notice in report["warnings"] if notice["kind"] == "clock")
    assert "import socket" in warning and f"127.0.0.1 port {port}" in warning
    assert len(list(tmp_path.rglob("topology.yaml"))) == 1


def test_a_limit_within_the_resolution_is_inconclusive(tmp_path):
    limits = [f"latency p50 < {limit}ms" for limit in range(1, 500, 10)]
    _, report = rehearse(tmp_path, SHORT | {"expect": limits})
    checks = report["expectations"][: len(limits)]
    undecided = [check for check in checks if check["result"] == "undecided"]
    assert 1 <= len(undecided) <= 3 and checks[-1]["result"] == "held"
    for check in undecided:
        assert abs(check["value"] - check["limitValue"]) < 0.02 and "resolution" in check["reason"]


def test_a_baseline_is_compared_only_with_its_own_clock(tmp_path):
    assert rehearse(tmp_path, SHORT, "--output", "first")[0] == 0
    options = ["--baseline", "first/report.json"]
    assert rehearse(tmp_path, SHORT, *options)[0] == 0
    status, report = rehearse(tmp_path, SHORT, *options, "--clock", "real")
    assert status == 2 and "skipped the waiting" in report["baseline"]["reason"]


def test_every_run_of_a_set_skips(tmp_path):
    steps = [{"at": "1s", "fault": "pause-replication us-east-1 eu-west-1 --for ${pause}"}]
    plan = SHORT | {"clock": None, "parameters": {"pause": "1s"}, "steps": steps}
    status, report = rehearse(tmp_path, plan, "--vary", "pause=2s,4s", "--clock", "skip")
    assert status == 0
    assert [run["clock"] for row in report["rows"] for run in row["runs"]] == ["skip"] * 2


@pytest.mark.parametrize(
    ("change", "options", "message"),
    [
        ({}, ["--hold"], "cannot be used with --hold"),
        ({}, ["--keep"], "cannot be used with --keep"),
        ({}, ["--cluster", "other"], "cannot be used with --cluster"),
        ({"topology": str(ROOT / "topologies" / "three-hosts.yaml")}, [], "several hosts"),
        ({"load": None}, [], "clients outside the run"),
        ({}, ["--clock", "fast"], "is not real or skip"),
        ({"clock": "fast"}, [], "experiment.yaml:1"),
        ({}, ["--clock", "skip", "--seeds", "1"], "cannot be combined with --seeds"),
    ],
)
def test_what_needs_real_time_is_refused(tmp_path, change, options, message):
    status, error = rehearse(tmp_path, SHORT | change, *options)
    assert status == 2 and message in error


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_a_stopped_run_leaves_no_process(tmp_path, number):
    steps = [{"at": "1s", "run": "echo $$ > started; exec sleep 86400"}, {"at": "20h", "run": ":"}]
    (tmp_path / "long.yaml").write_text(plan_text(tmp_path, SHORT | {"steps": steps}))
    command, started = [BINARY, "run", "long.yaml", "--json"], tmp_path / "started"
    with subprocess.Popen(
        command, cwd=tmp_path, env=environment(tmp_path), stdout=subprocess.PIPE
    ) as process:
        wait_until(lambda: started.exists() and started.read_text() or process.poll(), 120)
        tree = descendants(process.pid)
        process.send_signal(number)
        output = process.communicate(timeout=120)[0]
    assert int(started.read_text()) in tree
    wait_until(lambda: not any(map(is_running, tree)), 60)
    if number == signal.SIGINT:
        assert json.loads(output)["isInterrupted"]


def descendants(pid):
    listing = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, check=False)
    children = [int(word) for word in listing.stdout.split()]
    return children + [other for child in children for other in descendants(child)]
