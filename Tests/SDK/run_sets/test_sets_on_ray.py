"""`atoll run --ray` and `atoll campaign`, installed from a wheel and without a clone."""

import io
import json
import os
import shlex
import signal
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

import pytest
from conftest import BINARY, ROOT, end_with_parent, wait_until
from experiments.test_run import environment
from run_sets.test_set_runner import Project, finish, passed

sys.path += [str(ROOT / "scripts/campaign.d"), str(ROOT / "scripts/packaging")]

import atoll_wheel
import on_ray
import set_files
from trouble import CampaignError

pytestmark = pytest.mark.release

# Kills the `atoll run` above this script, as a machine without memory would.
KILL_RUN = """
pid=$$
while [ -e "$CONTROL/kill-$MODE" ] && [ "$pid" -gt 1 ]; do
  if grep -qzx "MODE=$MODE" /proc/$pid/cmdline; then kill -9 $pid; exit; fi
  pid=$(awk '/^PPid/ {print $2}' /proc/$pid/status)
done
"""
# Records the hosts that any Python process looks up or connects to, and blocks all but loopback.
AUDIT_HOSTS = """
import os, sys
def audit(event, arguments):
    if event == "socket.getaddrinfo":
        host = arguments[0]
    elif event == "socket.connect" and isinstance(arguments[1], tuple):
        host = arguments[1][0]
    else:
        return
    with open(os.environ["CONTROL"] + "/hosts", "a") as file:
        file.write(f"{host}\\n")
    if host not in ("127.0.0.1", "::1", "localhost"):
        raise OSError("not loopback")
sys.addaudithook(audit)
"""


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A virtual environment with a wheel of the binary under test, and without Ray."""
    subprocess.run([ROOT / "scripts/prepare", "campaign"], check=True)
    tree, venv = tmp_path_factory.mktemp("tree"), tmp_path_factory.mktemp("venv")
    (tree / "share/doc/atoll/linked").mkdir(parents=True)
    (tree / "bin").mkdir()
    (tree / "bin/atoll").symlink_to(BINARY)
    wheel = tree / atoll_wheel.write(tree, tree, compression_level=0)
    subprocess.run(["/usr/bin/python3", "-m", "venv", "--without-pip", venv], check=True)
    pip = [sys.executable, "-m", "pip", "--python", venv / "bin/python", "install", "--quiet"]
    subprocess.run([*pip, "--no-index", "--no-deps", wheel], check=True)
    wheel.unlink()
    return venv


class InstalledProject(Project):
    def __init__(self, control: Path, venv: Path) -> None:
        super().__init__(control)
        self.binary = venv / "bin/atoll"
        self.variables = environment(self.folder) | {"CONTROL": str(control)}
        self.variables |= {"PATH": "/usr/bin:/bin", "RAY_TMPDIR": str(control)}
        for name in ("ATOLL_HOME", "RAY_ADDRESS", "PYTHONPATH"):
            self.variables.pop(name, None)
        [packages] = venv.glob("lib/*/site-packages")
        [ray] = ROOT.glob(".venv-ray/lib/*/site-packages")
        (packages / "audit_hosts.py").write_text(AUDIT_HOSTS)
        self.ray = packages / "ray.pth"
        self.ray.write_text(f"{ray}\nimport audit_hosts\n")
        with (self.folder / "setup.sh").open("a") as setup:
            setup.write(f"touch made-by-a-run\n{KILL_RUN}")

    def start(self, line: str) -> subprocess.Popen[str]:
        child = subprocess.Popen(
            [self.binary, *shlex.split(line), "--json"],
            cwd=self.folder,
            env=self.variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            preexec_fn=end_with_parent,
        )
        self.children.append(child)
        return child


@pytest.fixture
def project(tmp_path: Path, installed: Path) -> Iterator[InstalledProject]:
    project = InstalledProject(tmp_path, installed)
    yield project
    for child in project.children:
        child.kill()
        child.wait()
    wait_until(lambda: not project.processes(), 60, "the end of Ray")


def test_a_missing_ray_or_python_names_the_fix(project: InstalledProject, installed: Path) -> None:
    lines = ["campaign --seeds 1", "run app.yaml --vary MODE=a,b --ray"]
    project.ray.unlink()
    for line in lines:
        assert f"{installed}/bin/python3 -m pip install ray==" in finish(project.start(line), 2)[1]
    [metadata] = installed.glob("lib/*/site-packages/atoll-*/METADATA")
    assert 'extra == "ray"' in metadata.read_text()
    project.binary, project.variables["PATH"] = BINARY, str(project.control)
    for line in lines:
        assert "Install Python 3.10" in finish(project.start(line), 2)[1]


def test_a_campaign_finds_built_in_names_and_stays_on_loopback(project: InstalledProject) -> None:
    summary, _ = finish(project.start("campaign gray-link --seeds 1 --workers 1"), 0)
    assert summary["counts"]["good"] == 1
    hosts = set((project.control / "hosts").read_text().split())
    assert hosts - {"::1", "localhost"} == {"127.0.0.1"}


def test_an_interrupted_set_continues_and_an_abandoned_run_does_not_pass(
    project: InstalledProject,
) -> None:
    line = "run app.yaml --vary MODE=a,b,c --jobs 1 --ray"
    child = project.start_until("b", line)
    stored = "atoll/runs/*/runs/MODE=a/result.json"
    wait_until(lambda: list(project.folder.glob(stored)), 60, "the first result")
    child.send_signal(signal.SIGINT)
    assert passed(finish(child, 2)[0]) == [True, False, False]
    project.release("b")
    (project.control / "kill-c").touch()
    report, _ = finish(project.start(line), 2)
    assert passed(report) == [True, True, False]
    assert "abandoned" in json.dumps(report["rows"][2])
    assert project.started() == ["a", "b", "b", "c", "c", "c"]


def test_a_running_cluster_gets_the_files_and_returns_the_reports(
    project: InstalledProject, installed: Path
) -> None:
    with (
        mock.patch.dict(os.environ, project.variables, clear=True),
        mock.patch.object(sys, "executable", str(installed / "bin/python")),
        on_ray.of_its_own(2) as address,
    ):
        project.variables = dict(os.environ)
        line = f"run app.yaml --vary MODE=a,bad --output ../out --ray {address}"
        report, log = finish(project.start(line), 1)
    assert f"on the Ray cluster at {address}" in log
    assert [row["verdict"] for row in report["rows"]] == ["held", "broken"]
    assert report["rows"][1]["command"] == "atoll run app.yaml --set MODE=bad"
    assert not (project.folder / "made-by-a-run").exists()
    for name in ("report.json", "report.html", "output.log"):
        assert "atoll-campaign-" not in (project.control / "out/runs/MODE=bad" / name).read_text()


def test_only_the_application_is_sent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    sent = {"app/app.yaml", "app/lib/db.py", "api/main.py", "api/imported.py", "app/.wanted"}
    kept = {"app/.env", "app/.git/config", "app/env/pyvenv.cfg", "app/env/bin/python", "other/a.py"}
    for name in sent | kept:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    (tmp_path / "app/app.yaml").write_text("program: env/bin/python ../api/main.py # ../other\n")
    (tmp_path / "app/lib/cycle").symlink_to("..")
    monkeypatch.chdir(tmp_path)
    settings = {"included": ["app/.wanted"], "tables": [], "programDirectory": "app"}
    application = set_files.Application(settings, [["run", "app/app.yaml"]])
    with tarfile.open(fileobj=io.BytesIO(application.archive())) as archive:
        assert {os.path.relpath(f"/{each.name}") for each in archive if each.isfile()} == sent
    assert application.describe().endswith("--include: app/.env")
    monkeypatch.setenv("HOME", str(tmp_path / "app"))
    with pytest.raises(CampaignError, match="would send all of"):
        set_files.Application(settings, [["run", "app/app.yaml"]])
