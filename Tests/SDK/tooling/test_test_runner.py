"""scripts/test runs each test in some tier, and reports every failure, in a project of stubs."""

import os
import shutil
import signal
import subprocess
import sys

import pytest
from conftest import ROOT, end_with_parent, is_running, wait_until

ENVIRONMENT = {"PATH": os.environ["PATH"], "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
SWIFT_TESTS = ".build/release/atollPackageTests.xctest"
STUBS = ["build", "prepare", "prepare.d/lambda", "swiftpm", "lint", "release"]
MARKS = {
    "plain": [],
    "quick": ["quick"],
    "dynamic": ["dynamic"],
    "computes": ["computes"],
    "both": ["dynamic", "computes"],
    "sample": ["release", "ci"],
    "long": ["release", "computes"],
}


class Project:
    def __init__(self, root):
        self.root = root

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)

    def start(self, *words):
        return subprocess.Popen(
            [self.root / "scripts/test", *words],
            env=ENVIRONMENT,
            stdout=subprocess.PIPE,
            text=True,
            preexec_fn=end_with_parent,
        )

    def run(self, *words, status=0):
        (self.root / "ran").unlink(missing_ok=True)
        process = self.start(*words)
        output = process.communicate(timeout=300)[0]
        assert process.returncode == status, output
        return output

    def recorded(self):
        path = self.root / "ran"
        return sorted(path.read_text().split()) if path.exists() else []


@pytest.fixture
def project(tmp_path):
    shutil.copytree(ROOT / "scripts/test.d", tmp_path / "scripts/test.d")
    shutil.copy(ROOT / "scripts/test", tmp_path / "scripts")
    project = Project(tmp_path)
    for name in STUBS:
        project.write(f"scripts/{name}", "")
    for name in (".venv", ".venv-quick"):
        project.write(f"{name}/bin/python", "echo pytest >>ran")
    project.write(".build/release/atoll", "")
    project.write(SWIFT_TESTS, 'for last; do :; done; echo "<a/>" >"$last"; echo swift >>ran')
    return project


def test_each_test_runs_once_in_ci_unless_it_is_marked_for_the_release(project):
    tests = ["import pytest"]
    for name, marks in MARKS.items():
        tests += [f"@pytest.mark.{mark}" for mark in marks]
        tests.append(f"def test_{name}(): print('{name}', file=open('ran', 'a'))")
    project.write("Tests/SDK/a/test_stub.py", "\n".join(tests))
    marks = "".join(f"\n  {mark}" for mark in {mark for row in MARKS.values() for mark in row})
    (project.root / "pytest.ini").write_text(f"[pytest]\nmarkers ={marks}")
    for name in (".venv", ".venv-quick"):
        project.write(f"{name}/bin/python", f'exec {sys.executable} "$@" -p xdist.plugin -n 0')
    project.run("ci")
    assert project.recorded() == sorted([*set(MARKS) - {"long"}, "swift", "swift"])
    project.run("quick")
    assert project.recorded() == ["quick", "swift"]
    # The release tier's other commands do not exist here. One of them is the quick tier.
    project.run("release", status=1)
    assert project.recorded() == ["long", "quick"]


@pytest.mark.parametrize(
    ("failing", "others"),
    [
        ("scripts/lint", ["pytest"] * 3 + ["swift"] * 2),
        ("scripts/release", ["pytest"] * 2 + ["swift"] * 2),
        (".venv/bin/python", ["swift"] * 2),
        (SWIFT_TESTS, ["pytest"] * 3),
        ("scripts/build", []),
        ("scripts/prepare", []),
    ],
)
def test_a_failed_step_fails_the_tier_and_independent_steps_still_run(project, failing, others):
    project.write(failing, "exit 3")
    assert "'ci' FAILED" in project.run("ci", status=1)
    assert project.recorded() == others


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_a_step_in_the_background_ends_with_the_runner(project, number):
    pid = project.root / "pid"
    project.write("scripts/lint", "echo $$ >new; mv new pid; exec sleep 600")
    with project.start("ci") as runner:
        wait_until(pid.exists, 60)
        runner.send_signal(number)
        wait_until(lambda: not is_running(int(pid.read_text())), 60)


def test_sdk_tests_find_the_binary_while_a_build_replaces_its_link(project):
    link = project.root / ".build/release"
    link.symlink_to(link.rename(link.with_name("triple")))
    project.write(".build/triple/atoll", "echo atoll >>ran")
    project.write(".venv/bin/python", 'rm .build/release; "$ATOLL_BINARY"')
    project.run("sdk")
    assert project.recorded() == ["atoll"]
