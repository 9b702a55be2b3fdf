"""The binary alone in an empty folder: built-in files, `atoll exec`, credentials, `--cluster`."""

import json
import pathlib
import subprocess
import sys

import pytest
from conftest import BINARY, ROOT, is_running, port_offset, regions_text, unique, wait_until

REAL_KEY = {
    "AWS_ACCESS_KEY_ID": "AKIAIOSFODNN7EXAMPLE",
    "AWS_SECRET_ACCESS_KEY": "secret",
    "AWS_SESSION_TOKEN": "token",
}
# Prints what an SDK resolves, and the status that shows whether immediate mode is on.
CLIENT = """
import boto3
session = boto3.Session()
table = session.client("dynamodb").create_table(
    TableName="notes", BillingMode="PAY_PER_REQUEST",
    KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
    AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}])["TableDescription"]
key = session.get_credentials()
print(key.access_key, key.token, len(session.available_profiles), table["TableStatus"])
"""
ISOLATED = "local None 1 ACTIVE"
NO_REQUEST = "no request reached a region"


@pytest.fixture
def run(tmp_path):
    """Runs a command without ATOLL_HOME or ATOLL_DIR, for a user who has a default profile."""
    (tmp_path / ".aws").mkdir()
    (tmp_path / ".aws/credentials").write_text(
        "[default]\naws_access_key_id = AKIAFILE\naws_secret_access_key = secret\n"
    )
    (tmp_path / "one.yaml").write_text(regions_text("us-east-1"))
    (tmp_path / "plan.yaml").write_text(
        "topology: one.yaml\nsteps:\n  - {at: 1s, fault: kill us-east-1 --for 1s}\n"
        "expect: [lost = 0]\n"
    )
    environment = {
        "PATH": "/usr/bin:/bin",
        "HOME": str(tmp_path),
        "TMPDIR": str(tmp_path),
        "ATOLL_BINARY": str(BINARY),
        "AWS_EC2_METADATA_DISABLED": "true",
    }

    def run(*words, status=0, folder=".", input="", **variables):
        (tmp_path / folder).mkdir(exist_ok=True)
        done = subprocess.run(
            list(map(str, words)),
            cwd=tmp_path / folder,
            env=environment | variables,
            input=input,
            text=True,
            capture_output=True,
            timeout=120,
        )
        assert done.returncode == status, done.stdout + done.stderr
        return done

    return run


@pytest.mark.parametrize("command, folder", [("up", "topologies"), ("run", "scripts/experiments")])
def test_every_shipped_file_is_built_in(run, command, folder):
    files, binary = list((ROOT / folder).glob("*.yaml")), BINARY.read_bytes()
    names = run(BINARY, "complete", "--", command, "").stdout.split()
    assert sorted(names) == sorted(file.stem for file in files)
    assert [file.name for file in files if file.read_bytes() not in binary] == []


def test_every_adapter_file_is_built_in():
    files, binary = list(ROOT.glob("Sources/Lab/Explore/Adapters/*/*")), BINARY.read_bytes()
    assert files and [file for file in files if file.read_bytes() not in binary] == []


def test_a_built_in_experiment_finds_its_topology(run):
    done = run(BINARY, "run", "raw-clocks", "--", "true", status=2)
    assert NO_REQUEST in done.stderr


def test_a_local_file_overrides_a_built_in_topology(run, tmp_path):
    assert "2 regions" in run(BINARY, "topology", "check", "two-small").stdout
    (tmp_path / "topologies").mkdir()
    (tmp_path / "one.yaml").rename(tmp_path / "topologies/two-small.yaml")
    assert "1 region," in run(BINARY, "topology", "check", "two-small").stdout


@pytest.mark.parametrize(
    "line, variables, expected",
    [
        ("exec one.yaml", REAL_KEY | {"AWS_PROFILE": "default"}, ISOLATED),
        ("exec one.yaml --keep-credentials --no-immediate", {}, "AKIAFILE None 1 CREATING"),
        ("run plan.yaml --keep-credentials", REAL_KEY, "AKIAIOSFODNN7EXAMPLE token 1 CREATING"),
        ("run plan.yaml --immediate", REAL_KEY, ISOLATED),
    ],
)
def test_credentials_and_mode_of_each_entry_point(run, line, variables, expected):
    entry, *options = line.split()
    words = [BINARY, entry]
    # The experiment is inconclusive, because the client touches no item.
    status = 2 if entry == "run" else 0
    done = run(*words, *options, "--", sys.executable, "-c", CLIENT, status=status, **variables)
    assert expected in done.stdout.splitlines(), done.stdout + done.stderr
    assert NO_REQUEST not in done.stderr


def test_exec_passes_streams_and_status_and_removes_its_data(run):
    script = 'cat; ls -d "$ATOLL_DIR"; echo "$no_proxy"; exit 7'
    words = [BINARY, "exec", "local", "--", "sh", "-c", script]
    done = run(*words, input="typed\n", status=7, http_proxy="http://proxy.invalid")
    typed, directory, no_proxy = done.stdout.splitlines()
    assert (typed, no_proxy) == ("typed", "localhost,127.0.0.1")
    assert not pathlib.Path(directory).exists()
    assert NO_REQUEST in done.stderr and "JavaScript v2" in done.stderr


def test_children_of_the_command_end_when_exec_is_killed(run):
    script = "sleep 60 >/dev/null 2>&1 & echo $!; kill -KILL $PPID; wait"
    child = int(run(BINARY, "exec", "local", "--", "sh", "-c", script, status=-9).stdout)
    wait_until(lambda: not is_running(child), 30, "the end of the child")


def test_exec_forwards_an_interrupt_that_no_terminal_delivered(run):
    script = "import os, signal; os.kill(os.getppid(), signal.SIGINT); signal.pause()"
    words = [BINARY, "exec", "local", "--", sys.executable, "-c", script]
    assert "KeyboardInterrupt" in run("setsid", "--wait", *words, status=130).stderr


def test_bad_command_lines_are_explained(run):
    entry = [BINARY, "exec"]
    assert "-- npm test" in run(*entry, "--", status=2).stderr
    assert "no program absent" in run(*entry, "--", "absent", status=127).stderr
    assert "two-small" in run(*entry, "two-smal", "--", "true", status=1).stderr
    assert "without 'hosts'" in run(*entry, "three-hosts", "--", "true", status=1).stderr


def test_a_cluster_is_found_from_any_folder_unless_its_name_is_ambiguous(run, tmp_path):
    choice = ["--cluster", unique("far")]

    def up(folder):
        options = ["--detach", "--port-offset", port_offset()]
        run(BINARY, "up", "local", *choice, *options, folder=folder)

    try:
        up("a")
        done = run(BINARY, "status", *choice, "--json")
        assert json.loads(done.stdout)["topology"].endswith("/topologies/local.yaml")
        assert f"{tmp_path}/a/.atoll" in done.stderr
        run(BINARY, "down", *choice, status=1, ATOLL_DIR=str(tmp_path / "other"))
        up("b")
        error = run(BINARY, "down", *choice, status=1).stderr
        assert f"cd {tmp_path}/a " in error and f"cd {tmp_path}/b " in error
        # An installed Atoll has the topology as a file.
        hint = run(BINARY, "down", *choice, folder="b").stdout
        assert "atoll up local --cluster" in hint or "/topologies/local.yaml --cluster" in hint
        # Repeating the command must not stop the other folder's cluster.
        assert "is not running" in run(BINARY, "down", *choice, folder="b", status=1).stderr
        assert f"{tmp_path}/a/.atoll" in run(BINARY, "down", *choice).stdout
    finally:
        for folder in "ab":
            run(BINARY, "down", "--all", folder=folder)


def test_a_temporary_cluster_is_listed_but_never_chosen(run, tmp_path):
    outsider = ["env", "-u", "ATOLL_DIR", "atoll", "status", "--cluster", "tests"]
    done = run(BINARY, "exec", "local", "--", *outsider, status=1)
    assert f"ATOLL_DIR={tmp_path}/atoll-exec-" in done.stderr
