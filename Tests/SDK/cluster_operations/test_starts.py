"""Commands that come at the same time as others, and supervisors that were killed or stopped."""
import fcntl
import json
import os
import signal
import subprocess

import pytest
from conftest import BINARY, Cluster, is_running, process_state, regions_text, wait_until

US = "us-east-1"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US))
    yield cluster
    cluster.close()


def detach(cluster, offset=0):
    """`atoll up --detach`, still under way."""
    return subprocess.Popen(
        [BINARY, "up", cluster.topology, "--detach", "--port-offset", str(cluster.offset + offset)],
        cwd=cluster.directory, env=cluster.environment, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def is_locked(path):
    file = os.open(path, os.O_RDONLY)
    try:
        fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    finally:
        os.close(file)
    return False


def test_a_killed_supervisor_holds_up_no_start(cluster):
    os.kill(cluster.process.pid, signal.SIGKILL)
    cluster.process.wait()
    # While its node and its gateway are still ending.
    cluster.start()
    assert cluster.client(US).list_tables()["TableNames"] == []


def test_a_stopped_supervisor_is_told_of_and_can_be_ended(cluster):
    pids = cluster.processes()
    cluster.process.send_signal(signal.SIGSTOP)
    try:
        wait_until(lambda: process_state(cluster.process.pid) == "T")
        told = cluster.atoll("status", check=False, timeout=20)
        assert told.returncode == 1 and f"kill -CONT {cluster.process.pid}" in told.stderr
        assert "stopped made-for-a-test" in cluster.atoll("down").stdout
    finally:
        cluster.process.send_signal(signal.SIGCONT)
    assert cluster.process.wait(20) == 0 and not any(map(is_running, pids))


def test_of_two_starts_one_wins(cluster):
    cluster.stop()
    starts = [detach(cluster), detach(cluster, 50)]
    outputs = [start.communicate(timeout=60)[0] for start in starts]
    try:
        assert sorted(start.returncode for start in starts) == [0, 1], outputs
        (lost, won) = sorted(zip(starts, outputs), key=lambda start: -start[0].returncode)
        assert "is already running" in lost[1] or "is already starting" in lost[1]
        assert "ready after" in won[1]
        assert len(cluster.processes()) == 3 and all(map(is_running, cluster.processes()))
    finally:
        cluster.atoll("down")


def test_down_ends_what_is_just_starting(cluster):
    def ended_starting():
        """What a start says that was ended; None when it was quicker."""
        start = detach(cluster)
        wait_until(lambda: is_locked(cluster.cluster_directory), 20, "the start")
        assert "stopped made-for-a-test" in cluster.atoll("down").stdout
        said = start.communicate(timeout=20)[0]
        assert not any(map(is_running, cluster.processes()))
        return (start.returncode, said) if start.returncode else None

    cluster.stop()
    code, said = wait_until(ended_starting, 60, "a start that is under way")
    assert code == 1 and "did not start" in said


def is_pending(number, pid):
    """Whether a signal waits for a process that stands still."""
    with open(f"/proc/{pid}/status") as status:
        mask = next(line for line in status if line.startswith("ShdPnd")).split()[1]
    return int(mask, 16) >> (number - 1) & 1


def test_a_start_in_the_background_that_is_interrupted_leaves_nothing(cluster):
    def caught_starting():
        """A start whose supervisor stands still before it is ready; None when it was quicker."""
        cluster.atoll("down", "--all")
        former = cluster.state["pid"]
        start = detach(cluster)
        wait_until(lambda: cluster.state["pid"] != former, 20, "the start")
        pid = cluster.state["pid"]
        os.kill(pid, signal.SIGSTOP)
        wait_until(lambda: process_state(pid) == "T")
        if cluster.state["phase"] == "starting":
            return start
        os.kill(pid, signal.SIGCONT)
        start.communicate(timeout=20)
        return None

    cluster.stop()
    start = wait_until(caught_starting, 60, "a start that is under way")
    supervisor = cluster.state["pid"]
    start.terminate()
    try:
        wait_until(lambda: is_pending(signal.SIGTERM, supervisor), 20, "the signal's arrival")
        os.kill(supervisor, signal.SIGCONT)
        start.communicate(timeout=20)
        assert start.returncode == 1 and not any(map(is_running, cluster.processes()))
    finally:
        cluster.atoll("down", "--all")


# What a process inherits

def shell(cluster, line):
    """Runs a line of bash, in which $UP is the cluster's start."""
    up = f"up {cluster.topology} --port-offset {cluster.offset}"
    return subprocess.run(
        ["bash", "-c", f'atoll() {{ "{BINARY}" "$@"; }}; {line}'], cwd=cluster.directory,
        env=dict(cluster.environment, UP=up), capture_output=True, text=True, timeout=60)


def test_closed_streams_do_no_harm_and_results_that_are_refused_are_a_failure(cluster):
    cluster.stop()
    try:
        for words in ["$UP --detach", "status", "diff", "heal --all", "lag"]:
            assert shell(cluster, f"atoll {words} <&- >&- 2>&-").returncode == 0, words
        for words in ["status", "status --json", "faults", "version", "--help", "operations"]:
            done = shell(cluster, f"atoll {words} > /dev/full")
            assert done.returncode == 1 and "No space left" in done.stderr, words
    finally:
        assert shell(cluster, "atoll down <&- >&- 2>&-").returncode == 0


def test_output_waits_for_a_pipe_that_does_not(cluster):
    reading, writing = os.pipe2(os.O_NONBLOCK)
    fcntl.fcntl(writing, fcntl.F_SETPIPE_SZ, 4096)
    process = subprocess.Popen([BINARY, "topology", "show", "global-ten", "--json"],
                               stdout=writing, env=cluster.environment)
    os.close(writing)
    os.set_blocking(reading, True)
    with open(reading, "rb", buffering=0) as pipe:
        text = b"".join(iter(lambda: pipe.read(1), b""))
    assert process.wait() == 0 and len(text) > 4096 and json.loads(text)


def test_under_nohup_a_hang_up_stops_nothing(cluster):
    cluster.stop()
    process = subprocess.Popen(
        ["nohup", BINARY, "up", cluster.topology, "--port-offset", str(cluster.offset)],
        cwd=cluster.directory, env=cluster.environment, stdout=cluster.log, stderr=cluster.log)
    try:
        wait_until(lambda: (cluster.state["pid"], cluster.state["phase"]) == (process.pid, "ready"))
        process.send_signal(signal.SIGHUP)
        cluster.fault("restart", f"{US}-a")
    finally:
        process.terminate()
        process.wait(20)


@pytest.mark.parametrize("line, advice", [
    ("ulimit -n 64; atoll $UP --die-with-parent < /dev/null", "ulimit -n 4096"),
    ("atoll up <(cat topology.yaml) --detach", "is not a regular file"),
])
def test_what_would_fail_later_is_refused_with_its_reason(cluster, line, advice):
    cluster.stop()
    done = shell(cluster, line)
    assert done.returncode == 1 and advice in done.stderr
