"""The death of one of Atoll's own processes is named, and never counts against the application."""

import json
import os
import shlex
import subprocess
from pathlib import Path

import pytest
from conftest import BINARY, port_offset
from experiments.test_run import environment, run
from sweeps import sweep

from applications.test_functions import counter
from applications.test_journeys import playing, shop
from applications.test_known_harm import PROBE
from applications.test_lost_write_export import EU, US
from applications.test_services import PYTHON, rehearse

# Each run would fail without the death, which shows that the death overrides a failure.
IMPOSSIBLE = "latency max < 1us"
LOAD = f"load: {{{US}: 20/s}}\nexpect: [{IMPOSSIBLE}]\n"


def killing(words):
    """A command that kills the process with these arguments, among those of the enclosing run."""
    killer = shlex.quote(str(Path(__file__).with_name("process_killer.py")))
    return f"{PYTHON} {killer} {os.getpid()} {words}"


def steps(words):
    return [
        {"at": "1s", "fault": f"partition {US} rest --for 2s"},
        {"at": "2s", "run": killing(words)},
    ]


def assert_named(status, report, name):
    assert status == 2 and f"ended unexpectedly: {name} (" in report["reason"], report["reason"]
    assert {check["result"] for check in report["expectations"]} <= {"undecided"}


@pytest.mark.parametrize(
    ("words", "name", "options"),
    sweep(
        [
            (f"node {EU}-a", f"{EU}-a", []),
            (f"node {EU}-a", f"{EU}-a", ["--clock", "skip"]),
            ("gateway", "the gateway", []),
            ("up", "the supervisor", []),
            ("process-tree-guard", f"the parent process of api@{US}", []),
            ("program-supervisor", "the program's parent process", []),
        ],
        in_ci=2,
    ),
    ids=["node", "skipping", "gateway", "supervisor", "guard", "program"],
)
def test_a_death_overrides_a_failure(tmp_path, words, name, options):
    plan = shop(probe=PROBE, program="sleep 600", steps=steps(words), expect=[IMPOSSIBLE])
    assert_named(*rehearse(tmp_path, plan, *options), name)


def test_a_function_host_is_not_the_application(tmp_path):
    plan = counter(tmp_path, "none") | {"steps": steps("function-host")}
    status, report = rehearse(tmp_path, plan)
    assert_named(status, report, f"the function host of api@{US}")


def test_a_cache_node_counts_although_it_restarts(tmp_path):
    text = f"topology: cached\n{LOAD}steps: {json.dumps(steps('dax-node'))}"
    assert_named(*run(tmp_path, text), f"{US}-dax-a")


def test_a_death_that_a_fault_ordered_is_planned(tmp_path):
    faults = [f"kill {US}-a --for 1s", f"restart {US}-a"]
    planned = [{"at": f"{1 + 2 * index}s", "fault": each} for index, each in enumerate(faults)]
    status, report = run(tmp_path, f"topology: two-small\n{LOAD}steps: {json.dumps(planned)}")
    assert status == 1 and "unplannedExits" not in report


def test_a_run_on_a_running_cluster_answers_for_its_own_time(tmp_path):
    def atoll(*words):
        subprocess.run([BINARY, *words], cwd=tmp_path, env=environment(tmp_path), check=True)

    offset = str(port_offset())
    atoll("up", "two-small", "--detach", "--record", "record", "--port-offset", offset)
    try:
        owner = json.loads(next(tmp_path.rglob("cluster.json")).read_text())
        (pid,) = [node["pid"] for node in owner["nodes"] if node["name"] == f"{EU}-a"]
        cut = {"at": "1s", "fault": f"partition {US} rest --for 1s"}
        text = f"{LOAD}steps: {json.dumps([cut, {'at': '1s', 'run': f'kill -9 {pid}'}])}"
        assert_named(*run(tmp_path, text, "--cluster", "two-small"), f"{EU}-a")
        atoll("fault", "restart", f"{EU}-a")
        text = f"{LOAD}steps: {json.dumps([cut])}"
        assert run(tmp_path, text, "--cluster", "two-small")[0] == 1
    finally:
        atoll("down")


def test_a_set_neither_fails_nor_keeps_such_a_row_as_known(tmp_path):
    plan = shop(probe=PROBE, expect=[IMPOSSIBLE]) | {"after-start": killing("gateway")}
    status, report = rehearse(tmp_path, plan, "--scenarios", "no-fault")
    assert status == 2 and "the gateway (killed by signal 9)" in json.dumps(report["rows"])


def test_all_orders_has_no_finding_after_a_death(tmp_path):
    plan = shop("own-table", tables=None, **playing()) | {"after-start": killing("gateway")}
    status, report = rehearse(tmp_path, plan, "--all-orders")
    assert_named(status, report, "the gateway")
    assert report["findings"] == []


def test_explore_has_no_finding_after_a_death(tmp_path):
    script = f"[ -e killed ] || {{ touch killed; {killing('gateway')}; }}"
    command = [BINARY, "explore", "--json", "--jobs", "1", "--", "sh", "-c", script]
    done = subprocess.run(command, cwd=tmp_path, env=environment(tmp_path), stdout=subprocess.PIPE)
    report = json.loads(done.stdout)
    assert done.returncode == 2 and "the gateway (killed" in report["problem"]["message"]
