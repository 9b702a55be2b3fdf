"""Faults start and end on schedule, whatever else is active.

These tests assert the order of events. `scripts/bench schedule` measures the times.
"""

import json
import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import BINARY, is_running, wait_until
from rawhttp import get

US, EU, AP = "us-east-1", "eu-west-1", "ap-northeast-1"
TOO_SHORT = "the fault was too short to probe"


def listed(cluster):
    return get(cluster.state["controlPort"], "/v1/faults").json["faults"]


def test_no_start_or_end_waits_for_a_probe(healthy):
    with ThreadPoolExecutor(1) as pool:
        # No reply crosses this link within the probe's timeout of ten seconds.
        slow = pool.submit(healthy.fault, "slow", US, EU, "--latency", "30s", "--for", "10m")
        wait_until(lambda: listed(healthy), what="the slow link")
        cut = healthy.fault("partition", US, EU, "--for", "100ms")
        assert [probe["unproved"] for probe in cut["measurements"]] == [TOO_SHORT]
        assert (cut["ended"], cut["active"], cut["remainingMs"]) == (True, False, 0)
        (fault,) = listed(healthy)
        assert fault["kind"] == "slow" and fault["measuring"]
        assert 0 < fault["remainingMs"] <= 600_000 - fault["ageMs"]
        healthy.heal(fault)
        assert [probe["unproved"] for probe in slow.result()["measurements"]] == [TOO_SHORT]
    assert listed(healthy) == []


def test_a_fault_repeats_until_it_is_healed(healthy):
    port = healthy.region_port(EU)
    fault = healthy.fault("endpoint", EU, "--shape", "errors", "--for", "200ms", "--every", "400ms")
    assert (fault["everyMs"], fault["count"], fault["remainingMs"]) == (400, None, None)
    for status in (200, 503, 200, 503):
        wait_until(lambda status=status: get(port).status == status, what=f"status {status}")
        assert [entry["id"] for entry in listed(healthy)] == [fault["id"]]
    assert "every 400" in healthy.atoll("faults").stdout
    # The dashboard heals a fault by the name of an occurrence.
    healthy.atoll("heal", f"{fault['id']}.2")
    assert listed(healthy) == [] and get(port).status == 200

    def bands():
        film = get(healthy.state["controlPort"], "/v1/film").json
        return [band["id"] for band in film["faults"] if band["id"].split(".")[0] == fault["id"]]

    wait_until(lambda: len(bands()) >= 3, what="three occurrences on the timeline")
    assert bands()[0] == fault["id"]


def test_a_node_that_is_killed_and_frozen_during_startup_recovers(healthy):
    node = "us-east-1-b"
    first = healthy.node(node)["pid"]
    freeze = healthy.fault("freeze", node, "--for", "70ms", "--every", "130ms")
    healthy.fault("kill", node, "--for", "50ms", "--every", "200ms", "--count", "8")
    wait_until(lambda: len(listed(healthy)) == 1, 60, "the end of the last kill")
    healthy.heal(freeze)
    report = healthy.heal()
    assert (report["started"], report["left"]) == ([], [])
    assert not is_running(first)
    wait_until(lambda: (healthy.reports()[node] or {}).get("ready"), what="a ready node")


def test_a_failed_heal_is_retried_and_then_no_longer_listed(healthy):
    cut = healthy.fault("partition", "us-east-1-a", "eu-west-1-a")
    pid = healthy.node("eu-west-1-a")["pid"]
    os.kill(pid, signal.SIGSTOP)
    try:
        done = healthy.atoll("heal", cut["id"], check=False)
        assert done.returncode == 1 and "eu-west-1-a: no answer; Atoll keeps trying" in done.stdout
        (fault,) = listed(healthy)
        assert fault["healing"] and fault["active"] and "eu-west-1-a" in fault["problem"]
    finally:
        os.kill(pid, signal.SIGCONT)
    wait_until(lambda: listed(healthy) == [], what="a successful retry")
    wait_until(lambda: healthy.probe("us-east-1-a", "eu-west-1-a")[1] == 0, what="a working link")
    # A script that repeats the failed command sees it succeed.
    wait_until(lambda: healthy.atoll("heal", cut["id"], check=False).returncode == 0)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--every 1s", "--every requires a shorter --for"),
        ("--for 1s --every 1s", "--every requires a shorter --for"),
        ("--for 1ms --every 10ms", "at least 100ms"),
        ("--for 1s --count 3", "--count requires --every"),
        ("--for 1s --every 2s --count 0", "not a positive whole number"),
        ("--for 1s --every 2h --count 999999", "too large"),
        ("--for 1s --every 2s --wipe", "--every conflicts with --wipe"),
    ],
)
def test_an_invalid_schedule_changes_nothing(healthy, options, message):
    done = healthy.atoll("fault", "kill", "us-east-1-a", *options.split(), check=False)
    assert done.returncode == 1 and message in done.stderr
    assert listed(healthy) == []


def run(folder, steps, *options):
    regions = f"[{{name: {US}, nodes: 1}}, {{name: {EU}, nodes: 1}}]"
    (folder / "pair.yaml").write_text(f"regions: {regions}\nreplication-factor: 1\n")
    experiment = {"topology": "pair.yaml", "load": {US: "20/s", EU: "20/s"}, "steps": steps}
    (folder / "e.yaml").write_text(json.dumps(experiment | {"expect": ["unavailable < 1ms"]}))
    return subprocess.run(
        [BINARY, "run", "e.yaml", "--json", *options],
        cwd=folder,
        env=os.environ | {"ATOLL_DIR": str(folder / "atoll")},
        capture_output=True,
        text=True,
        timeout=200,
    )


def test_an_experiment_has_a_step_for_each_occurrence(tmp_path):
    cut = f"partition {US} {EU} --for 300ms --every 1s"
    steps = [
        {"at": "1s", "fault": f"{cut} --count 3"},
        {"after": "200ms", "fault": f"clock {US} --offset 1s --for 1s"},
    ]
    report = json.loads(run(tmp_path, steps, "--simulate").stdout)
    assert [step["at"] for step in report["steps"]] == [1, 2, 3, 3.5]
    assert report["steps"][2]["text"].endswith("(3 of 3)")
    endless = run(tmp_path, [{"at": "1s", "fault": cut}], "--simulate")
    assert f"would never end; add a count: {cut} --count 5" in endless.stderr


# Suspends the supervisor while a fault is active, until 1.5 s after the fault's planned end.
STALL = """
import json, os, pathlib, signal, subprocess, time
def faults():
    return json.loads(subprocess.check_output(["atoll", "faults", "--json"]))["faults"]
# A fault is listed before its start is confirmed.
while not (active := [fault for fault in faults() if fault["startDelayMs"] is not None]):
    pass
pid = json.loads(next(pathlib.Path().rglob("cluster.json")).read_text())["pid"]
os.kill(pid, signal.SIGSTOP)
time.sleep(active[0]["remainingMs"] / 1000 + 1.5)
os.kill(pid, signal.SIGCONT)
"""


def test_a_run_that_missed_its_schedule_is_inconclusive(tmp_path):
    """The expectation fails too, but on a longer outage than the file describes."""
    (tmp_path / "stall.py").write_text(STALL)
    steps = [
        {"at": "0s", "run": f"{sys.executable} stall.py"},
        {"at": "1s", "fault": f"endpoint {EU} --shape errors --for 3s"},
    ]
    done = run(tmp_path, steps)
    report = json.loads(done.stdout)
    assert (done.returncode, report["verdict"]) == (2, "undecided"), report["reason"]
    assert "missed its schedule" in report["reason"]
    assert report["expectations"][0]["result"] == "broken"
    step = report["steps"][1]
    assert step["endDelay"] > 1
    assert step["until"] == pytest.approx(step["at"] + 3 + step["endDelay"], abs=0.01)
