"""Execution environments: their freeze, their cold starts, and the delays that Atoll adds."""

import contextlib
import json
import os
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from conftest import wait_until
from experiments.test_run import notices

from applications.test_function_host import ENV, deployed
from applications.test_lost_write_export import US
from applications.test_services import rehearse

# The thread saves once the file `go` exists. The child has left the function's process group.
BACKGROUND = """
import os, pathlib, subprocess, threading, time
child = subprocess.Popen(["sleep", "600"], start_new_session=True)
def save():
    while not os.path.exists("go"): time.sleep(0.001)
    pathlib.Path("saved").touch()
def main(event, context):
    if event["path"] == "/start": threading.Thread(target=save).start()
    while event["path"] == "/await" and not os.path.exists("saved"): time.sleep(0.01)
    return {"statusCode": 200, "body": str([os.getpid(), child.pid])}
"""
# Confirms an order, and stores it 50 ms later.
HASTY = """
import os, pathlib, threading
def main(event, context):
    order = pathlib.Path("order" + event["path"].replace("/", "-"))
    if event["httpMethod"] == "GET": return {"statusCode": 200 if order.exists() else 404}
    writer = threading.Timer(0.05, order.touch)
    writer.start()
    if os.environ["AWAITS"] == "yes": writer.join()
    return {"statusCode": 200}
"""
# While the folder `starts` exists, a process starts only together with two others.
TOGETHER = """
import os, pathlib, time
def meet(folder, count):
    pathlib.Path(folder, str(os.getpid())).touch()
    while len(os.listdir(folder)) < count: time.sleep(0.02)
if os.path.exists("starts"): meet("starts", 3)
def main(event, context):
    meet("calls", 4)
    return {"statusCode": 200, "body": str(os.getpid())}
"""
STUCK = """
import os, pathlib, time
def main(event, context):
    if event["path"] == "/stuck":
        pathlib.Path("calls", str(os.getpid())).touch()
        while not os.path.exists("open"): time.sleep(0.02)
    return {"statusCode": 200, "body": "1"}
"""
# Shares one processor with its children until it has waited there for 1.5 s.
CROWDED = """
import os, pathlib, subprocess
def waited(): return int(pathlib.Path("/proc/self/schedstat").read_text().split()[1])
def crowd():
    os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
    rivals = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in range(9)]
    start = waited()
    while waited() < start + 1.5e9: pass
    for rival in rivals: rival.kill(); rival.wait()
def main(event, context):
    if event["path"] == "/order": pathlib.Path("ordered").touch()
    if event["path"] == os.environ["CROWDED"] and os.path.exists("ordered"):
        try: os.mkdir("crowded")
        except FileExistsError: pass
        else: crowd()
    return {"statusCode": 200}
"""


def service(place, code, **keys):
    (place / "app.py").write_text(code)
    return {"handler": "app.main", "timeout": "25s", "env": ENV, "regions": [US]} | keys


def status_of(pid):
    with contextlib.suppress(OSError):
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split()
    return ["Z"]


def await_state(pids, state):
    wait_until(lambda: {status_of(pid)[0] for pid in pids} == {state}, 30)


def test_work_that_is_not_awaited_waits_for_the_next_invocation(tmp_path):
    with deployed(tmp_path, api=service(tmp_path, BACKGROUND)) as api:
        pids = api.value("/start")
        await_state(pids, "T")
        (tmp_path / "go").touch()
        host = int(status_of(pids[0])[1])
        api.atoll("fault", "freeze", f"api@{US}")
        await_state([host], "T")
        api.atoll("heal", "--all")
        await_state([host], "S")
        await_state(pids, "T")
        assert not (tmp_path / "saved").exists()
        assert api.value("/await") == pids
        api.finish()
    await_state(pids, "Z")


@pytest.mark.parametrize(("awaits", "expected"), [("no", 2), ("yes", 0)])
def test_a_write_that_is_not_awaited_does_not_pass(tmp_path, awaits, expected):
    # The reads have their own function, so that they do not thaw the writer.
    functions = {
        method: {
            "Type": "AWS::Serverless::Function",
            "Properties": {
                "Handler": "app.main",
                "Runtime": "python3.12",
                "CodeUri": ".",
                "Policies": "AmazonDynamoDBFullAccess",
                "Events": {"E": {"Type": "Api", "Properties": {"Path": "/{n}", "Method": method}}},
            },
        }
        for method in ("POST", "GET")
    }
    (tmp_path / "app.py").write_text(HASTY)
    (tmp_path / "template.json").write_text(json.dumps({"Resources": functions}))
    api = {"template": "template.json", "env": ENV | {"AWAITS": awaits}}
    journey = [{"call": "POST /{n}"}, {"call": "GET /{n}", "status": 200, "recheck": True}]
    plan = {
        "services": {"api": api},
        "router": {"service": "api", "checks": "none"},
        "customers": {"rate": "2/s", "journey": journey},
        "steps": [{"at": "2250ms", "fault": f"kill api@{US} --for 1s"}],
        "expect": ["missing = 0"],
    }
    status, report = rehearse(tmp_path, plan)
    assert status == expected, report["reason"]
    assert expected == 0 or "HTTP 404" in report["reason"]


@pytest.mark.parametrize("victim", ["run", "guard", "host", "function"])
def test_no_frozen_process_outlives_a_kill(tmp_path, victim):
    with deployed(tmp_path, api=service(tmp_path, BACKGROUND)) as api:
        pids = api.value("/")
        await_state(pids, "T")
        host = int(status_of(pids[0])[1])
        guard = int(status_of(host)[1])
        victims = {"run": api.process.pid, "guard": guard, "host": host, "function": pids[0]}
        os.kill(victims[victim], signal.SIGKILL)
        if victim == "guard":
            # Only the guard knows a process that has left its group.
            os.kill(pids[1], signal.SIGKILL)
        await_state(pids, "Z")


def test_cold_starts_run_side_by_side(tmp_path):
    with deployed(tmp_path, api=service(tmp_path, TOGETHER)) as api, ThreadPoolExecutor(4) as pool:
        (tmp_path / "starts").mkdir()
        (tmp_path / "calls").mkdir()
        assert len(set(pool.map(api.value, ["/"] * 4))) == 4


def test_a_health_check_does_not_wait_behind_stuck_calls(tmp_path):
    (tmp_path / "calls").mkdir()
    with deployed(tmp_path, api=service(tmp_path, STUCK, concurrency=2)) as api:
        with ThreadPoolExecutor(3) as pool:
            calls = [pool.submit(api.value, "/stuck") for _ in range(3)]
            log = next(tmp_path.rglob(f"api@{US}*.log"))
            wait_until(lambda: "processes are in use" in log.read_text(), 60)
            wait_until(lambda: len(os.listdir(tmp_path / "calls")) == 2, 60)
            assert api.value("/", headers=[("User-Agent", "atoll-health-check")]) == 1
            assert len(os.listdir(tmp_path / "calls")) == 2
            (tmp_path / "open").touch()
            assert [call.result() for call in calls] == [1, 1, 1]
        assert "used all its 2 processes" in notices(api.finish())


@pytest.mark.real_time
@pytest.mark.parametrize(("path", "expected"), [("/order", 0), ("/health", 2)])
def test_the_verdict_names_a_delay_by_the_machine(tmp_path, path, expected):
    api = service(tmp_path, CROWDED, health="/health", env=ENV | {"CROWDED": path})
    del api["regions"]
    timeout = "1s" if path == "/health" else "4s"
    plan = {
        "services": {"api": api},
        "router": {"service": "api", "interval": timeout, "timeout": timeout},
        "probe": {"url": "/order", "rate": 2, "timeout": "10s"},
        "steps": [{"at": "6s", "fault": f"kill api@{US} --for 1s"}],
        "expect": ["availability > 1%"],
    }
    status, report = rehearse(tmp_path, plan)
    assert status == expected, report["reason"]
    assert "or more for a processor" in notices(report)
    assert ("a health check of" in report["reason"]) == (path == "/health")
