"""`atoll up` with `--regions` and `--nodes`, and `atoll.yaml` under `up`, `run` and pytest."""

import json
import os
import pathlib
import signal
import subprocess
import sys
from collections.abc import Iterator

import boto3
import pytest
from conftest import BINARY, ROOT, end_with_parent, is_running, port_offset, wait_until

US, EU, WEST = "us-east-1", "eu-west-1", "us-west-2"
SEED = """atoll sql "INSERT INTO orders VALUE {'id': 'seed'}" && echo ran >> runs"""
SMALL = f"regions: [{{name: {US}, nodes: 1}}, {{name: {EU}, nodes: 1}}]\n"
ORDERS = "tables:\n  - {name: orders, key: id}\n"


class Project:
    """A folder in which a user runs commands."""

    def __init__(self, folder: pathlib.Path):
        self.folder, self.offset = folder, port_offset()
        self.environment = dict(os.environ, NO_COLOR="1", ATOLL_BINARY=str(BINARY))
        self.environment.pop("ATOLL_DIR", None)

    def write(self, text: str, setup: str | None = None) -> None:
        line = f"setup: {json.dumps(setup)}\n" if setup else ""
        (self.folder / "atoll.yaml").write_text(line + text)

    def run(self, *words: str, status: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run(
            words, cwd=self.folder, env=self.environment, capture_output=True, text=True
        )
        assert done.returncode == status, done.stdout + done.stderr
        return done

    def atoll(self, *words: str, status: int = 0) -> subprocess.CompletedProcess:
        return self.run(str(BINARY), *words, status=status)

    def up(self, *words: str, status: int = 0) -> subprocess.CompletedProcess:
        return self.atoll("up", *words, "--detach", f"--port-offset={self.offset}", status=status)

    @property
    def state(self) -> dict:
        return json.loads((self.folder / ".atoll/atoll/cluster.json").read_text())

    @property
    def shape(self) -> dict[str, int]:
        regions = [node["region"] for node in self.state["nodes"]]
        return {region: regions.count(region) for region in regions}

    @property
    def setup_runs(self) -> int:
        return len((self.folder / "runs").read_text().split())

    def keys(self, region: str, table: str = "orders") -> list[str]:
        client = boto3.client(
            "dynamodb",
            region_name=region,
            endpoint_url=f"http://127.0.0.1:{self.state['gatewayPort']}",
            aws_access_key_id="local",
            aws_secret_access_key="local",
        )
        items = client.scan(TableName=table, ConsistentRead=True)["Items"]
        return sorted(item["id"]["S"] for item in items)


@pytest.fixture
def project(tmp_path: pathlib.Path) -> Iterator[Project]:
    project = Project(tmp_path)
    yield project
    project.atoll("down", "--all")


def test_options_describe_a_new_cluster_and_never_resize_one(project: Project) -> None:
    banner = project.up("--regions", "5", "--nodes", "1").stdout
    assert len(banner.splitlines()) <= 12 and 'eval "$(atoll env)"' in banner
    shape = dict.fromkeys([US, EU, "ap-northeast-1", WEST, "sa-east-1"], 1)
    assert project.shape == shape
    project.atoll("down")
    for other in (["--regions", f"{US},{EU}"], ["--nodes", "2"], ["two-small", "--regions", "2"]):
        refusal = project.up(*other, "--cluster", "atoll", status=1).stderr
        assert "exists with other regions or nodes" in refusal
    project.up()
    assert project.shape == shape
    project.atoll("down")
    project.up("--regions", EU, "--nodes", "2", "--fresh")
    assert project.shape == {EU: 2}


@pytest.mark.parametrize(
    "words, cause",
    [
        (["--regions", "0"], "--regions 0 is not a number from 1 to 32"),
        (["--nodes", "many"], "--nodes many is not a number from 1 to 64"),
        (["--regions", f"{US},{US}"], f"duplicate region '{US}'"),
        (["--regions", f"{US},eu-wst-1"], f"did you mean '{EU}'?"),
    ],
)
def test_bad_options_start_nothing(project: Project, words: list[str], cause: str) -> None:
    assert cause in project.up(*words, status=1).stderr
    assert not list(project.folder.iterdir())


def test_errors_name_the_lines_of_the_file(project: Project) -> None:
    project.write(
        f"# ours\n{ORDERS}regions:\n  - {US}\n\n  - {{name: {EU}, nodes: x}}\ntabels: []\n"
    )
    for done in (project.up(status=1), project.atoll("run", "atoll.yaml", status=2)):
        assert f"atoll.yaml:7: nodes of {EU} is 'x'" in done.stderr
        assert "atoll.yaml:8: unknown key 'tabels'; did you mean 'tables'?" in done.stderr


def test_the_setup_runs_once_and_later_changes_keep_the_data(project: Project) -> None:
    project.write(SMALL + ORDERS + "steps: [{at: 1s, fault: not-written-yet}]\n", SEED)
    project.up()
    assert project.keys(EU) == ["seed"]
    project.atoll("sql", "INSERT INTO orders VALUE {'id': 'mine'}")
    project.atoll("down")

    grown = SMALL.replace("]", f", {{name: {WEST}, nodes: 1}}]")
    users = ORDERS + "  - {name: users, key: id}\n"
    project.write(grown + users, SEED + " # edited")
    resumed = project.up()
    assert "without the later changes" in resumed.stderr and "has not run" in resumed.stderr
    assert project.shape == {US: 1, EU: 1} and project.keys(EU, "users") == []

    project.write(grown + users + "  - {name: carts, key: id}\n", SEED + " # edited")
    project.atoll("snapshot", "save", "before")
    project.atoll("snapshot", "load", "before")
    assert "will create table carts" in project.atoll("cluster", "plan").stdout
    project.atoll("cluster", "apply")
    assert project.keys(WEST) == ["mine", "seed"] and project.keys(WEST, "carts") == []
    project.write(grown + users.replace("users, key: id", "users, key: name"), SEED)
    assert "users already exists" in project.atoll("cluster", "apply", status=1).stderr
    project.atoll("down")

    project.write(grown + "tables: [missing.json]\n", SEED)
    assert "missing.json" in project.up("--fresh", status=1).stderr
    assert "missing.json" in project.up().stdout
    assert project.keys(US) == ["mine", "seed"] and project.setup_runs == 1
    project.atoll("down")

    project.write(SMALL + ORDERS, SEED)
    project.up("--fresh", "--regions", f"{EU},{WEST}", "--nodes", "1")
    assert project.shape == {EU: 1, WEST: 1}
    assert project.keys(WEST) == ["seed"] and project.setup_runs == 2


def test_a_failed_or_killed_setup_runs_again_on_empty_data(project: Project) -> None:
    # The INSERT fails if the item of an earlier attempt is still there.
    project.write(SMALL + ORDERS, SEED + " && echo no luck && exit 3")
    failure = project.up(status=1).stderr
    assert "the setup failed (exit 3)" in failure and "no luck" in failure
    assert project.state["phase"] == "failed"

    project.write(SMALL + ORDERS, SEED + " && echo $$ > pid && exec tail -f /dev/null")
    pid_file = project.folder / "pid"
    for number in (signal.SIGTERM, signal.SIGKILL):
        with subprocess.Popen(
            [BINARY, "up", f"--port-offset={project.offset}"],
            cwd=project.folder,
            env=project.environment,
            preexec_fn=end_with_parent,
        ) as supervisor:
            try:
                wait_until(lambda: pid_file.exists() and pid_file.read_text(), 60, "the setup")
                assert project.state["phase"] == "starting"
                assert "still setting up" in project.up(status=1).stderr
            finally:
                supervisor.send_signal(number)
        processes = [int(pid_file.read_text()), *(node["pid"] for node in project.state["nodes"])]
        wait_until(lambda left=processes: not any(pid and is_running(pid) for pid in left))
        pid_file.unlink()

    project.write(SMALL + ORDERS, SEED)
    assert "did not finish" in project.up().stderr
    assert project.keys(EU) == ["seed"] and project.setup_runs == 4


def test_a_topology_that_becomes_the_projects_file_keeps_added_regions(project: Project) -> None:
    """Earlier releases read `atoll.yaml` as any other topology."""
    topology = project.folder / "topology.yaml"
    topology.write_text(f"# ours\nregions: [{{name: {US}, nodes: 1}}]\n")
    project.up("topology.yaml", "--cluster", "atoll")
    project.atoll("region", "add", EU, "--nodes", "1")
    project.atoll("down")
    topology.rename(project.folder / "atoll.yaml")
    assert project.up().stderr == ""
    project.atoll("down")
    project.up("atoll.yaml")
    project.atoll("cluster", "wait")
    assert project.shape == {US: 1, EU: 1}


SUITE = f"""
import boto3, pytest

@pytest.mark.parametrize("round", range(2))
def test_seed(atoll, round):
    assert atoll.regions == ["{US}", "{EU}"] and len(atoll.state["nodes"]) == 2
    table = boto3.resource("dynamodb", region_name="{EU}").Table("orders")
    assert table.scan(ConsistentRead=True)["Items"] == [{{"id": "seed"}}]
"""


@pytest.mark.parametrize("options", [[], ["--atoll"]], ids=["fixture", "suite"])
def test_pytest_takes_the_file(project: Project, options: list[str]) -> None:
    project.write(SMALL + ORDERS, SEED)
    (project.folder / "test_seed.py").write_text(SUITE)
    project.environment |= {
        "PYTHONPATH": str(ROOT / "scripts/python"),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
    }
    project.environment.pop("PYTEST_XDIST_WORKER", None)
    done = project.run(sys.executable, "-m", "pytest", "-p", "pytest_atoll.plugin", *options)
    assert "2 passed" in done.stdout and project.setup_runs == 1


def test_a_run_without_an_experiment_takes_the_files_cluster(project: Project) -> None:
    project.write(SMALL + ORDERS + "steps: [{at: 9s, run: date}]\n", SEED)
    outline = json.loads(project.atoll("run", "--check", "--json", "--", "true").stdout)
    assert (outline["regions"], outline["tables"]) == ([US, EU], ["orders"])
    assert [step.split()[:2] for step in outline["steps"]] == [["region-down", "BUSIEST"]]
