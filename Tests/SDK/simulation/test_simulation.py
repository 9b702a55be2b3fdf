"""`atoll sim`: the same seed is the same run in every process; failures replay, shrink and exit with 1."""
import json
import os
import pathlib
import re
import resource
import signal
import subprocess

import pytest
from conftest import BINARY, ROOT, is_running, wait_until

SEEDS = [1, 3, 4, 7, 10]


def sim(*words, cwd=None):
    return subprocess.run(
        [str(BINARY), "sim", *map(str, words)], capture_output=True, text=True, timeout=300, cwd=cwd)


def run(seed, *words):
    result = sim("--seed", seed, "--for", "5s", "--json", *words)
    assert result.returncode == 0, result.stdout + result.stderr
    return json.loads(result.stdout)


def first_difference(one, other):
    """The first lines of two traces that are not alike."""
    for left, right in zip(one.splitlines(), other.splitlines()):
        if left != right:
            return f"\n{left}\n{right}"
    return "one trace ends before the other"


@pytest.mark.parametrize("seed", SEEDS)
def test_two_processes_run_a_seed_alike(seed):
    one, other = run(seed), run(seed)
    if one["traceHash"] != other["traceHash"]:
        traces = [sim("--seed", seed, "--for", "5s", "--trace").stdout for _ in range(2)]
        pytest.fail(f"seed {seed}: {first_difference(*traces)}")
    assert one["events"] == other["events"]
    assert one["operations"] > 0


def test_seeds_differ():
    assert len({run(seed)["traceHash"] for seed in SEEDS[:3]}) == 3


def test_jobs_print_what_one_process_prints():
    words = ["--seeds", "1..4", "--for", "3s", "--keep-going"]

    def hashes(output):
        return [word for line in output.splitlines() if line.startswith("seed ")
                for word in line.split() if len(word) == 16]

    alone, shared = sim(*words), sim(*words, "--jobs", 2)
    assert alone.returncode == shared.returncode == 0, alone.stdout + shared.stdout
    assert hashes(alone.stdout) == hashes(shared.stdout)
    assert len(hashes(alone.stdout)) == 4


def test_a_process_that_dies_fails_only_its_seed():
    words = [str(BINARY), "sim", "--seeds", "1..6", "--for", "3s", "--keep-going", "--jobs", "2"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as parent:
        children = pathlib.Path(f"/proc/{parent.pid}/task/{parent.pid}/children")
        first = wait_until(lambda: children.read_text().split(), what="a child")[0]
        os.kill(int(first), signal.SIGKILL)
        output = parent.communicate(timeout=300)[0]
    lines = [line for line in output.splitlines() if line.startswith("seed ")]
    assert [int(line.split()[1]) for line in lines] == [1, 2, 3, 4, 5, 6]
    assert "its process was killed by signal 9 FAIL" in lines[0]
    assert all(line.endswith(" PASS") for line in lines[1:]), output
    assert output.endswith("6 seeds: 5 passed, 1 failed\n")
    assert parent.returncode == 1


def test_a_killed_swarm_leaves_no_process_behind():
    words = [str(BINARY), "sim", "--seeds", "1..1000", "--for", "1s", "--jobs", "2"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as parent:
        # Both children have come to their first results.
        assert any(line.startswith("seed 2 ") for line in parent.stdout)
        pids = pathlib.Path(f"/proc/{parent.pid}/task/{parent.pid}/children").read_text().split()
        # What they are told to print would end them, too.
        for pid in pids:
            os.kill(int(pid), signal.SIGSTOP)
        parent.kill()
    try:
        assert len(pids) == 2
        wait_until(lambda: not any(map(is_running, pids)), 10, "the end of the children")
    finally:
        for pid in filter(is_running, pids):
            os.kill(int(pid), signal.SIGKILL)


def test_a_shrinker_without_room_for_processes_says_so(tmp_path):
    done = subprocess.run(
        [str(BINARY), "sim", "--seed", "4", "--shrink"], cwd=tmp_path, capture_output=True,
        text=True, timeout=60,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (6, 6)))
    assert done.returncode == 2 and "cannot start a process" in done.stderr, done.stdout
    assert "nothing to shrink" not in done.stdout


def test_a_failure_is_told_shrunk_and_replayed(tmp_path):
    bug = ["--bug", "acknowledged-before-commit", "--for", "10s", "--shape", "1x3", "--rate", "100",
           "--faults", "crash,freeze,partition", "--tables", "plain", "--requests", "single"]
    found = sim(*bug, "--seeds", "1..40")
    assert found.returncode == 1
    seed = re.search(r"^seed (\d+) .*FAIL$", found.stdout, re.MULTILINE)[1]
    assert f"--seed {seed}" in found.stdout
    bug += ["--seed", seed]
    shrunk = sim(*bug, "--shrink", "--output", "small", cwd=tmp_path)
    assert shrunk.returncode == 1
    scenario = json.loads((tmp_path / "small.json").read_text())
    assert len(scenario["faults"]) <= 2
    replayed = sim("--replay", "small.json", cwd=tmp_path)
    assert replayed.returncode == 1, replayed.stdout
    assert scenario["failure"].split(":")[0] in replayed.stdout


def test_a_passing_history_reports_the_writes_lost_to_conflicts(tmp_path):
    folder = tmp_path / "recording"
    (tmp_path / "cut.yaml").write_text("""
topology: two-small
load: {us-east-1: 30/s, eu-west-1: 30/s, reads: 0%, items: shared, keys: 5}
steps: [{at: 1s, fault: partition us-east-1 eu-west-1 --for 1s}]
expect: [lost > 1]
""")
    subprocess.run([BINARY, "run", "cut.yaml", "--simulate"], cwd=tmp_path, check=True,
                   env=dict(os.environ, ATOLL_HOME=str(ROOT), ATOLL_DIR=str(tmp_path)))
    assert sim("--replay", next(tmp_path.glob("runs/*/scenario.json")), "--record", folder).returncode == 0

    def check(*options):
        return subprocess.check_output([BINARY, "history", "check", folder, *options], text=True)

    (conflicts,) = (one for one in json.loads(check("--json"))["checks"] if one["check"] == "conflicts")
    lost = conflicts["figures"]["acknowledged writes overwritten"]
    assert lost > 1 and conflicts["verdict"] == "good"
    assert (f"PASS: all checks passed\n{lost} acknowledged writes were lost to conflicts.\n"
            "DynamoDB allows") in check()
    assert "lost to conflicts were not counted" in check("--linearizable")


def test_a_history_can_be_judged_again(tmp_path):
    folder = tmp_path / "recording"
    assert sim("--seed", 3, "--for", "5s", "--record", folder).returncode == 0
    checked = subprocess.run([str(BINARY), "history", "check", str(folder)], capture_output=True, text=True)
    assert checked.returncode == 0, checked.stdout + checked.stderr
    assert "would be lost" in sim("--seed", 4, "--record", folder).stderr


@pytest.mark.parametrize("words, text", [
    (["--seeds", "5"], "not a range of seeds"),
    (["--seeds", f"0..{2**64 - 1}", "--jobs", "2"], "not a range of seeds"),
    (["--seed", "x"], "not a valid seed"),
    (["--faults", "gremlins"], "unknown fault"),
    (["--for", "1"], "not a duration"),
    (["--bug", "none"], "unknown bug"),
    (["--situation", "backlog", "--shape", "1x3"], "needs a second region"),
    (["--situation", "leaderless", "--shape", "2x1"], "needs several nodes"),
    (["--shrink", "--seeds", "1..2"], "one seed"),
    (["nowhere"], "not found"),
    (["--replay", "/nowhere.json"], "cannot be read"),
])
def test_what_is_not_understood_is_told(words, text):
    result = sim(*words)
    assert result.returncode == 2
    assert text in result.stderr
