"""Deprecated command lines behave as they did in their release, and warn once on stderr."""

import contextlib
import json
import re
import signal

import pytest
from conftest import Cluster, process_state, regions_text, wait_until
from surface import FOLDER
from surface.names import atoll

EAST, WEST = "us-east-1", "eu-west-1"
TOPOLOGY = regions_text(EAST, WEST, partitions_per_table=1)


def deprecated(directory, line, status=0):
    """Runs a command line that must warn exactly once; returns its output, parsed if JSON."""
    done = atoll(*line.split(), cwd=directory)
    assert done.returncode == status, done.stdout + done.stderr
    assert done.stderr.count("is deprecated; use") == 1, done.stderr
    assert "deprecated" not in done.stdout
    return json.loads(done.stdout) if "--json" in line else done.stdout


@pytest.fixture(scope="module")
def cluster():
    with contextlib.closing(Cluster(text=TOPOLOGY)) as cluster:
        yield cluster


def test_verify_and_conflicts_report_a_concurrent_write(cluster):
    cluster.create_table("orders", regions=[WEST])
    pause = cluster.fault("pause-replication", EAST)
    cluster.put("orders", EAST, "k", v=1)
    cluster.put("orders", WEST, "k", v=2)
    [table] = deprecated(cluster.directory, "verify orders --json", 1)["tables"]
    assert (table["differingBuckets"], table["differencesListed"]) == (1, 1)
    assert table["unanswered"] == []
    cluster.heal(pause)
    assert deprecated(cluster.directory, "verify orders --wait 60s --json")["equal"]
    [conflict] = wait_until(lambda: cluster.conflicts("orders"))
    assert (conflict["loserKind"], conflict["loserItem"]["v"]) == ("put", {"N": "1"})


def test_pause_keeps_its_name_and_verify_fails_without_the_region(cluster):
    cluster.create_table("local", region=WEST)
    assert deprecated(cluster.directory, "verify local --wait 60s --json")["equal"]
    fault = deprecated(cluster.directory, f"fault pause {WEST} --json")
    assert fault["kind"] == "pause"
    assert process_state(cluster.node(f"{WEST}-a")["pid"]) == "T"
    status = cluster.json("status")
    assert status["gatewayRuns"] is True
    assert status["regions"][1]["nodes"][0]["state"] == "paused"
    [table] = deprecated(cluster.directory, "verify local --json", 1)["tables"]
    assert table["unanswered"] == [{"region": WEST, "partitions": [0]}]
    cluster.heal(fault)


@pytest.mark.parametrize(
    "options, effect",
    [
        ("--refuse", "connection refused"),
        ("--blackhole", "no answer"),
        ("--latency 100ms", "200 after 100.0 ms"),
        ("--error 503", "error 503"),
        ("--error 500 --latency 100ms", "error 500 after 100.0 ms"),
    ],
)
def test_endpoint_faults_need_no_shape(cluster, options, effect):
    fault = deprecated(cluster.directory, f"fault endpoint {EAST} {options} --json")
    cluster.heal(fault)
    assert [(probe["expected"], probe["ok"]) for probe in fault["measurements"]] == [(effect, True)]


@pytest.mark.parametrize("options", ["--refuse --shape slow", "--error 503 --share 5%"])
def test_mixed_endpoint_forms_are_rejected(cluster, options):
    deprecated(cluster.directory, f"fault endpoint {EAST} {options}", 1)
    assert cluster.json("faults")["faults"] == []


@pytest.mark.parametrize("line", ["plan", "snapshot list", "capacity --last 1m"])
def test_renamed_commands_and_options_run(cluster, line):
    deprecated(cluster.directory, line)


def test_aliases_are_hidden():
    offered = atoll("complete", "--", "").stdout + atoll("complete", "--", "up", "--").stdout
    words = {line.split("\t")[0] for line in offered.splitlines()}
    assert {"diff", "--record"} <= words
    assert not {"verify", "agree", "check", "--history"} & words


def test_up_history_overwrites_only_its_own_files(cluster_factory, tmp_path):
    others = ["notes.jsonl", f"h.jsonl.2.{EAST}-a.applies"]
    parts = ["h.jsonl", f"h.jsonl.{EAST}-a.applies", f"h.jsonl.{WEST}-a.applies"]
    for name in others + parts:
        (tmp_path / name).write_text("earlier\n")
    cluster = cluster_factory(text=TOPOLOGY, options=("--history", tmp_path / "h.jsonl"))
    cluster.create_table("orders", regions=[WEST])
    cluster.put("orders", EAST, "k", v=1)
    cluster.converged("orders")
    cluster.stop(signal.SIGINT)
    assert cluster.output().count("is deprecated") == 1
    report = deprecated(tmp_path, f"check {' '.join(parts)} --json")
    assert {check["check"]: check["verdict"] for check in report["checks"]}["convergence"] == "good"
    assert [(tmp_path / name).read_text() for name in others] == ["earlier\n"] * 2


def test_a_history_of_the_first_release_is_checked():
    assert deprecated(FOLDER, "check 5563df2-history.jsonl --json")["verdict"] == "good"


def test_a_scenario_of_the_first_release_keeps_its_faults_and_omissions(tmp_path):
    scenario = json.loads((FOLDER / "5563df2-scenario.json").read_text())
    del scenario["bug"], scenario["failure"]
    scenario["faults"] = [{"at": 0, "lasts": 1_000_000, "node": 0, "fault": "pause"}]

    def operations(keys=(), numbers=()):
        scenario["workload"].update(skippedKeys=list(keys), skippedOperations=list(numbers))
        (tmp_path / "s.json").write_text(json.dumps(scenario))
        done = atoll("sim", "--replay", "s.json", "--history", "h.jsonl", cwd=tmp_path)
        assert (tmp_path / "h.jsonl").exists(), done.stderr
        return (tmp_path / "h.jsonl").read_text().count('"invoke"')

    everything = operations()
    assert operations(numbers=[1, 2]) < everything
    assert operations(keys=range(scenario["workload"]["keys"])) < everything


def test_agree_runs_its_scenarios(tmp_path):
    line = "agree paused-replication replica-under-load --host simulation --seed 3"
    output = deprecated(tmp_path, line)
    assert "2 of 2 runs passed" in output
    [faults] = re.findall(r"^seed .* s +\S+ +\S+ +(\d+) ", output, re.MULTILINE)
    assert int(faults) > 0, "no region rejoined"
    for arguments in ("unknown", "--host mars", "--seed x"):
        deprecated(tmp_path, f"agree {arguments}", 2)
