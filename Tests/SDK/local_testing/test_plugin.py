"""The pytest plugin, atoll exec and docs/how-to/testing.md, as strangers use them."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys

import pytest
from conftest import BINARY, ROOT, end_with_parent, is_running, regions_text, wait_until
from manual.test_pages import is_alike, sessions

PAGE = (ROOT / "docs/how-to/testing.md").read_text()
NAMED = re.compile(r"^`(\S+)`:\n\n```\w+\n(.*?)^```$", re.DOTALL | re.MULTILINE)

SUITE = '''
import os
import boto3
import pytest

tables = set()


@pytest.fixture(scope="module")
def cut(atoll):
    with atoll.fault("partition us-east-1 eu-west-1"):
        yield


@pytest.mark.parametrize("number", range(2))
def test_each_has_a_table(atoll_table, number):
    table = boto3.resource("dynamodb").Table(atoll_table)
    assert table.scan(ConsistentRead=True)["Count"] == 0
    table.put_item(Item={"pk": "1"})
    tables.add(atoll_table)
    assert len(tables) == number + 1


@pytest.mark.atoll_table({"id": "S", "at": "N"}, regions=["eu-west-1"])
def test_a_marker_chooses(atoll, atoll_table):
    table = atoll.client("eu-west-1").describe_table(TableName=atoll_table)["Table"]
    assert [key["AttributeName"] for key in table["KeySchema"]] == ["id", "at"]
    assert atoll_table not in atoll.client("us-east-1").list_tables()["TableNames"]


def test_other_tests_keep_their_environment():
    assert "AWS_ENDPOINT_URL_DYNAMODB" not in os.environ


def test_fails_in_a_fault(atoll, atoll_table):
    atoll.fault("pause-replication us-east-1")
    with atoll.fault("endpoint eu-west-1 --shape errors"):
        atoll.resource("us-east-1").Table(atoll_table).put_item(Item={"pk": "lonely"})
        atoll.converged(timeout=0)


def test_a_verdict_of_its_own_traffic(atoll, atoll_table):
    with atoll.fault("partition us-east-1 eu-west-1"):
        for region in ("us-east-1", "eu-west-1"):
            atoll.resource(region).Table(atoll_table).put_item(Item={"pk": "both"})
    atoll.converged()
    report = atoll.verdict("lost = 1", "unavailable = 0")
    assert len(report["steps"]) == 1 and report["writes"]["overwritten"] == 1
    with pytest.raises(AssertionError, match="1 write was lost [(]expected 0[)]"):
        atoll.verdict()
    assert "equal" in atoll.run(f"diff {atoll_table} --wait 30s")


def test_nothing_is_left(atoll):
    assert atoll.faults() == []


def test_a_fixture_holds_its_fault(atoll, cut):
    assert len(atoll.faults()) == 1


def test_it_still_does(atoll, atoll_table):
    assert len(atoll.faults()) == 1
'''

RESET = '''
import boto3
import pytest

pytestmark = pytest.mark.atoll_snapshot("./seed.tar.zst")


@pytest.fixture(scope="module", autouse=True)
def seed(atoll):
    name = atoll.table(regions=["us-east-1"])
    atoll.resource().Table(name).put_item(Item={"pk": "seed"})
    atoll.save("./seed.tar.zst")
    # As if another session had saved it.
    atoll.tables.numbers = iter(range(1, 100))
    return name


@pytest.mark.parametrize("number", range(2))
def test_each_finds_the_seed_alone(seed, number):
    table = boto3.resource("dynamodb").Table(seed)
    assert table.scan(ConsistentRead=True)["Items"] == [{"pk": "seed"}]
    table.put_item(Item={"pk": "more"})


def test_all_else_works_as_ever(atoll, atoll_table, seed):
    assert atoll_table != seed
    atoll.resource().Table(atoll_table).put_item(Item={"pk": "new"})
    atoll.converged()
    atoll.verdict()
'''

ENDLESS = '''
import os
import pathlib
import signal


def test_endless(atoll):
    pathlib.Path("ready").write_text(f"{atoll.directory} {os.getpid()}")
    signal.pause()
'''
# Each waits for its end, and tells where its cluster is and who waits.
ENDLESS_RUNS = {
    "pytest": "exec pytest -q test_endless.py",
    "exec":
        "exec atoll exec small.yaml -- sh -c 'echo $ATOLL_DIR $$ > ready; exec tail -f /dev/null'"}


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    """Where pip has put the package; from a copy, so that it does not know this clone."""
    copy, target = tmp_path_factory.mktemp("copy") / "python", tmp_path_factory.mktemp("installed")
    shutil.copytree(ROOT / "scripts" / "python", copy)
    subprocess.run(
        [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check",
         "--no-build-isolation", "--no-deps", "--no-index", "--target", target, copy], check=True)
    return target


@pytest.fixture
def start(installed, tmp_path):
    """Starts a command as a stranger types it, in a directory with a small topology."""
    # pytest prints longer lines where these two say that nobody looks at a terminal.
    kept = {
        name: value for name, value in os.environ.items()
        if not name.startswith("AWS_") and name not in ("CI", "BUILD_NUMBER")}
    environment = {
        **kept, "PYTHONPATH": str(installed), "TMPDIR": str(tmp_path),
        "PATH": f"{os.path.dirname(sys.executable)}:{os.path.dirname(BINARY)}:{os.environ['PATH']}",
        "ATOLL_BINARY": str(BINARY), "ATOLL_HOME": str(ROOT), "COLUMNS": "80",
        "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
        "AWS_EC2_METADATA_DISABLED": "true", "AWS_MAX_ATTEMPTS": "1"}
    (tmp_path / "small.yaml").write_text(
        regions_text("us-east-1", "eu-west-1", network="{latency: none}"))

    def start(command):
        return subprocess.Popen(
            ["bash", "-c", command], cwd=tmp_path, env=environment, text=True,
            start_new_session=True, preexec_fn=end_with_parent, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    return start


@pytest.mark.release
def test_the_page_prints_what_it_says(start, tmp_path):
    for name, program in NAMED.findall(PAGE):
        (tmp_path / name).write_text(program)
    commands = list(sessions(PAGE))
    assert len(commands) == 2
    runs = [start(command) for command, _ in commands]
    printed = [run.communicate(timeout=400)[0] for run in runs]
    for text, (command, expected) in zip(printed, commands):
        assert is_alike(text, expected), f"$ {command}\n{text}\nbut the page says\n{expected}"


def test_two_runs_of_a_suite_at_once(start, tmp_path):
    (tmp_path / "test_suite.py").write_text(SUITE)
    (tmp_path / "pytest.ini").write_text("[pytest]\natoll_topology = small.yaml\n")
    runs = [start("pytest -q") for _ in range(2)]
    for run in runs:
        printed = run.communicate(timeout=60)[0]
        assert "1 failed, 8 passed" in printed, printed
        assert "the regions have not converged" in printed and " pk=lonely " in printed
        story = printed[printed.index("Atoll events (seconds since the test started)"):]
        events = ["fault f1: pause", "fault f2: endpoint", "the test failed", "healed f2"]
        places = [story.index(event) for event in events]
        assert places == sorted(places), story


def test_a_marker_puts_the_cluster_back(start, tmp_path):
    (tmp_path / "test_reset.py").write_text(RESET)
    (tmp_path / "pytest.ini").write_text("[pytest]\natoll_topology = small.yaml\n")
    printed = start("pytest -q").communicate(timeout=120)[0]
    assert "3 passed" in printed, printed


@pytest.mark.parametrize("name, number, status", [
    ("pytest", signal.SIGINT, 2), ("pytest", signal.SIGKILL, -9),
    ("exec", signal.SIGINT, 130), ("exec", signal.SIGTERM, 143),
    ("exec", signal.SIGKILL, -9)])
def test_whoever_is_killed_leaves_no_process(start, tmp_path, name, number, status):
    (tmp_path / "test_endless.py").write_text(ENDLESS)
    (tmp_path / "pytest.ini").write_text("[pytest]\natoll_topology = small.yaml\n")
    ready = tmp_path / "ready"
    run = start(ENDLESS_RUNS[name])
    wait_until(lambda: run.poll() is not None or ready.exists() and ready.read_text(), 30)
    directory, waiting = ready.read_text().split()
    state = json.loads(pathlib.Path(directory, "tests", "cluster.json").read_text())
    pids = [int(waiting), state["pid"], state["gatewayPid"], *(n["pid"] for n in state["nodes"])]
    assert all(map(is_running, pids))
    # Ctrl-C reaches all that the terminal has in its foreground.
    (os.killpg if number == signal.SIGINT else os.kill)(run.pid, number)
    assert run.wait(20) == status
    wait_until(lambda: not any(map(is_running, pids)), 10, "the end of all processes")
    if name == "exec":
        wait_until(lambda: not os.path.exists(directory), 10, "the end of its data")


def test_who_has_no_atoll_is_told_what_to_do(start, tmp_path):
    (tmp_path / "test_endless.py").write_text(ENDLESS)
    run = start(f"env -u ATOLL_BINARY PATH=/usr/bin:/bin {sys.executable} -m pytest -q")
    printed = run.communicate(timeout=20)[0]
    assert "Atoll was not found." in printed and "export PATH=" in printed
    assert "plugin.py" not in printed
