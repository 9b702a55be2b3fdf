"""`atoll env`, `logs`, `cluster list`, `cluster delete`, and the memory that `status` shows."""

import fcntl
import json
import os
import re
import subprocess
import sys
import urllib.request

import pytest
from conftest import BINARY, end_with_parent, port_offset, regions_text, wait_until

US, EU = "us-east-1", "eu-west-1"
USER = {
    "AWS_PROFILE": "work",
    "AWS_ACCESS_KEY_ID": "AKIAIOSFODNN7EXAMPLE",
    "AWS_SECRET_ACCESS_KEY": "secret",
    "AWS_SESSION_TOKEN": "token",
    "AWS_REGION": "sa-east-1",
    "AWS_ROLE_$(touch hacked)": "1",
}
CLIENT = """
import boto3
session = boto3.Session()
key = session.get_credentials()
urls = {session.client(name).meta.endpoint_url for name in ("dynamodb", "s3")}
assert all(url.startswith("http://127.0.0.1:") for url in urls), urls
print(key.access_key, key.token, session.region_name, len(urls))
print(session.client("dynamodb").list_tables()["TableNames"])
"""


class Project:
    def __init__(self, folder):
        self.folder, self.root = folder, folder / ".atoll"
        self.environment = {"PATH": "/usr/bin:/bin", "HOME": str(folder), "ATOLL": str(BINARY)}
        (folder / "two.yaml").write_text(regions_text(US, EU))

    def run(self, *words, status=0, **variables):
        done = subprocess.run(
            list(map(str, words)),
            cwd=self.folder,
            env=self.environment | variables,
            text=True,
            capture_output=True,
            timeout=60,
        )
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout if status == 0 else done.stderr

    def atoll(self, *words, **options):
        return self.run(BINARY, *words, **options)

    def up(self, name):
        self.atoll("up", "two.yaml", "--cluster", name, "--detach", "--port-offset", port_offset())

    def states(self):
        clusters = json.loads(self.atoll("cluster", "list", "--json"))["clusters"]
        own = [one for one in clusters if one["directory"].startswith(str(self.root))]
        return {one["name"]: one["state"] for one in own}


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    """A folder with a name that needs quoting, in which the cluster "live" runs."""
    folder = tmp_path_factory.mktemp("everyday") / "it's $(touch hacked)"
    folder.mkdir()
    project = Project(folder)
    try:
        project.up("live")
        yield project
    finally:
        project.atoll("down", "--all")


@pytest.mark.parametrize(
    "line, region", [('eval "$($ATOLL env)"', US), (f"eval $($ATOLL env --region {EU})", EU)]
)
@pytest.mark.parametrize("shell", ["sh", "bash"])
def test_env_gives_an_sdk_the_cluster_and_no_credentials(project, shell, line, region):
    script = f'set -e; {line}; test -f "$AWS_CONFIG_FILE"; "$0" -c "$1"'
    printed = project.run(shell, "-c", script, sys.executable, CLIENT, **USER)
    assert printed.splitlines() == [f"local None {region} 1", "[]"]
    assert not (project.folder / "hacked").exists()


def test_env_is_complete_when_repeated_and_replaces_another_cluster(project):
    first = json.loads(project.atoll("env", "--json", **USER))
    assert first["AWS_PROFILE"] is None and first["AWS_SESSION_TOKEN"] is None
    values = {name: value for name, value in first.items() if value is not None}
    assert json.loads(project.atoll("env", "--json", **values)) == values
    other = {name: "http://127.0.0.1:1" for name in values if "ENDPOINT" in name}
    assert json.loads(project.atoll("env", "--json", **values | other)) == values


def test_a_failure_of_env_stops_a_script(project):
    for option in ("--cluster absent", "--region mars"):
        script = f'set -e; eval "$($ATOLL env {option})"'
        assert option.split()[1] in project.run("sh", "-c", script, status=1)


def test_memory_counts_shared_pages_once(project):
    status = json.loads(project.atoll("status", "--json"))
    nodes = [node for region in status["regions"] for node in region["nodes"]]
    memory = status["memory"]
    for node in nodes:
        assert 0 < memory["nodeBytes"][node["name"]] < node["report"]["residentBytes"]
    assert memory["complete"] and memory["totalBytes"] > sum(memory["nodeBytes"].values())
    assert f" in {len(nodes) + 2} processes" in project.atoll("status")
    port = json.loads((project.root / "live/cluster.json").read_text())["controlPort"]
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as page:
        assert page.read().decode().count("\natoll_node_proportional_bytes{") == len(nodes)


def test_logs_follows_whole_lines_through_a_truncation(project, tmp_path):
    log, output = project.root / "live/gateway.log", tmp_path / "output"
    log.write_text("old\nlast\nunfin")
    with output.open("w") as file:
        words = [BINARY, "logs", "gateway", "--follow", "--limit", "1"]
        follower = subprocess.Popen(
            words,
            cwd=project.folder,
            env=project.environment,
            stdout=file,
            preexec_fn=end_with_parent,
        )
    try:
        wait_until(lambda: output.read_text() == "last\n")
        with log.open("a") as file:
            file.write("ished \x1b[2J\n")
        wait_until(lambda: "unfinished" in output.read_text())
        log.write_text("new\n")
        wait_until(lambda: output.read_text().endswith("\nnew\n"))
        assert "\x1b" not in output.read_text()
    finally:
        follower.kill()
        follower.wait()


def test_a_stopped_cluster_has_logs_until_it_is_deleted(project):
    project.up("old")
    assert "atoll down --cluster old" in project.atoll("cluster", "delete", "old", status=1)
    assert "several" in project.atoll("logs", status=1)
    assert project.atoll("status", ATOLL_CLUSTER="old").startswith("old: ")
    project.atoll("down", "--cluster", "old")
    assert project.states() == {"live": "running", "old": "stopped"}
    assert re.match(
        r"[\d -]+:\d\d:\d\d\.\d+ ", project.atoll("logs", f"{US}-a", "--cluster", "old")
    )
    assert re.search(r"^supervisor +\| ", project.atoll("logs", "--cluster", "old"), re.MULTILINE)
    assert f"{EU}-a" in project.atoll("logs", "../live", "--cluster", "old", status=1)
    (project.folder / "src").mkdir()
    assert "old " in project.run("sh", "-c", 'cd src; "$ATOLL" cluster list')
    assert project.run("sh", "-c", f'cd src; "$ATOLL" logs {US}-a --cluster old')

    lock = os.open(project.root / "old", os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    assert project.states()["old"] == "starting"
    assert "is starting" in project.atoll("cluster", "delete", "old", status=1)
    os.close(lock)

    (project.root / "old/link").symlink_to(project.folder)
    assert str(project.root / "old") in project.atoll("cluster", "delete", "old")
    assert project.states() == {"live": "running"} and (project.folder / "two.yaml").exists()
    assert [path for path in project.root.iterdir() if "old" in path.name] == []


def test_delete_removes_nothing_but_a_clusters_folder(tmp_path):
    project = Project(tmp_path)
    for folder in (tmp_path / "outside", project.root / "runs"):
        (folder / "nodes").mkdir(parents=True)
        (folder / "charter").touch()
    (project.root / "linked").symlink_to(tmp_path / "outside")
    (project.root / "notes").mkdir()
    (project.root / "notes/cluster.json").write_text("{}")
    before = sorted(tmp_path.rglob("*"))
    for name in ("", ".", "..", "../outside", tmp_path / "outside", "linked", "notes", "runs", "x"):
        project.atoll("cluster", "delete", name, status=1)
    assert sorted(tmp_path.rglob("*")) == before

    (project.root / ".half.deleting/nodes").mkdir(parents=True)
    assert "interrupted" in project.atoll("cluster", "delete", "half")
    assert sorted(tmp_path.rglob("*")) == before
