"""scripts/test keeps its time budget and continues a full run, in a project of stub commands."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from conftest import ROOT, wait_until

ENVIRONMENT = {"PATH": os.environ["PATH"]}
SWIFT_TESTS = 'for last; do :; done; echo "<a/>" >"$last"; echo passed'


class Project:
    def __init__(self, root: Path) -> None:
        self.root = root

    def write(self, name: str, text: str) -> None:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)

    def add_group(self, name: str, script: str = "", **fields: object) -> None:
        self.write(f"groups/{name}", f"echo {name} >>.build/ran\n{script}")
        fields = {"about": name, "minutes": 0, "run": f"groups/{name}", "paths": "src/"} | fields
        with (self.root / "Tests/Tiers/slow-groups.ini").open("a") as file:
            file.writelines([f"[{name}]\n", *(f"{key} = {fields[key]}\n" for key in fields)])

    def git(self, *words: str, hour: int = 0) -> None:
        command = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words]
        date = {"GIT_COMMITTER_DATE": f"2020-01-01T{hour:02}:00:00Z"}
        subprocess.run(command, cwd=self.root, env=ENVIRONMENT | date, check=True)

    def commit(self, *names: str, hour: int = 0) -> None:
        for name in names:
            self.write(name, str(hour))
        self.git("add", ".")
        self.git("commit", "-qm", "change", hour=hour)

    def clone(self, depth: int) -> "Project":
        self.git("clone", "-q", f"--depth={depth}", self.root.as_uri(), f".build/{depth}")
        return Project(self.root / f".build/{depth}")

    def start(self, line: str) -> subprocess.Popen[str]:
        (self.root / ".build/ran").unlink(missing_ok=True)
        command = [self.root / "scripts/test", *line.split()]
        return subprocess.Popen(command, env=ENVIRONMENT, stdout=subprocess.PIPE, text=True)

    def run(self, line: str, status: int = 0) -> str:
        process = self.start(line)
        output = process.communicate(timeout=120)[0]
        assert process.returncode == status, output
        return output

    def recorded(self, name: str = "ran") -> list[str]:
        path = self.root / ".build" / name
        return path.read_text().split() if path.exists() else []


def results(output: str) -> dict[str, str]:
    return dict(re.findall(r"^  (\S+) +\S+ min  (passed|FAILED|UNFINISHED|left out)", output, re.M))


@pytest.fixture
def project(tmp_path: Path) -> Project:
    for folder in ("scripts/test.d", "Tests/Tiers"):
        shutil.copytree(ROOT / folder, tmp_path / folder)
    shutil.copy(ROOT / "scripts/test", tmp_path / "scripts")
    project = Project(tmp_path)
    project.write("Tests/Tiers/slow-groups.ini", "")
    project.write(".gitignore", ".build\n__pycache__")
    for name in ("build", "prepare", "swiftpm", "lint"):
        project.write(f"scripts/{name}", "")
    for name in (".venv", ".venv-quick"):
        project.write(f"{name}/bin/python", 'echo "$*" | grep -oP "tier=\\K\\w+" >>.build/ran')
    project.write(".build/release/atollPackageTests.xctest", SWIFT_TESTS)
    project.git("init", "-q")
    project.commit()
    return project


def test_sdk_tests_find_the_binary_while_a_build_replaces_its_link(project: Project) -> None:
    link = project.root / ".build/release"
    link.symlink_to(link.rename(link.with_name("triple")))
    project.write(".build/triple/atoll", "echo atoll >>.build/ran")
    project.write(".venv/bin/python", 'rm .build/release; "$ATOLL_BINARY"')
    project.run("sdk")
    assert project.recorded() == ["atoll"]


def test_recent_commits_select_the_most_specific_group_first(project: Project) -> None:
    project.add_group("broad")
    project.add_group("slow", minutes=5, paths="src/ shared/")
    project.add_group("wider", paths="src/ shared/")
    project.add_group("specific", paths="own/ shared/")
    project.add_group("old", paths="old/")
    project.commit("old/a", hour=1)
    project.commit("own/a", "shared/a", hour=10)
    project.commit(*(f"src/{number}" for number in range(9)), hour=11)
    assert project.run("recent --dry-run").count("would run") == 4 and not project.recorded()
    assert "'recent' passed" in project.run("recent")
    assert project.recorded() == ["specific", "wider", "broad", "slow"]
    assert "old" in results(project.run("recent HEAD~3"))


def test_touched_groups_that_guard_verdicts_get_the_time_first(project: Project) -> None:
    project.add_group("specific", minutes=4, paths="own/")
    project.add_group("broad", minutes=4)
    project.add_group("meters", minutes=8, verdicts="yes")
    project.add_group("untouched", verdicts="yes", paths="other/")
    project.commit("other/a")
    project.commit("src/a", "own/a", hour=10)
    planned = re.findall(r"(\S+) +\S+ min  would run", project.run("recent --dry-run --minutes 12"))
    assert planned == ["meters", "specific"]
    project.clone(depth=1).run("recent")
    assert set(Project(project.root / ".build/1").recorded()[:2]) == {"meters", "untouched"}


def test_groups_that_cannot_run_are_listed(project: Project) -> None:
    project.add_group("long", minutes=30, paths="own/")
    project.add_group("excluded", ci="no")
    project.add_group("short", minutes=1)
    project.commit("src/a", "own/a")
    output = project.run("recent --minutes 20")
    left_out = dict.fromkeys(["long", "excluded"], "left out")
    assert results(output) == left_out | {"short": "passed"}
    assert project.recorded() == ["short"] and "'recent' passed" not in output
    assert results(project.run("recent --minutes -3")) == left_out | {"short": "left out"}


def test_a_shallow_clone_uses_the_history_that_it_has(project: Project) -> None:
    project.add_group("touched")
    project.add_group("other", paths="other/")
    project.commit("other/a")
    project.commit("src/a")
    assert set(results(project.clone(depth=2).run("recent"))) == {"touched"}
    assert set(results(project.clone(depth=1).run("recent"))) == {"touched", "other"}


def test_a_failed_group_fails_the_run_and_the_next_still_runs(project: Project) -> None:
    project.add_group("broken", "exit 124", paths="own/ src/")
    project.add_group("sound")
    project.commit("src/a", "own/a")
    assert results(project.run("recent", status=1)) == {"broken": "FAILED", "sound": "passed"}


def test_an_overrun_is_unfinished_even_if_it_exits_cleanly(project: Project) -> None:
    project.add_group("endless", "trap 'exit 0' INT; sleep 600")
    project.commit("src/a")
    output = project.run("recent --minutes 0.05")
    assert results(output) == {"endless": "UNFINISHED"} and "passed" not in output


def test_stopping_a_group_ends_its_detached_processes(project: Project) -> None:
    daemon = "(trap '' INT TERM; setsid sleep 600 & echo $! $$ >.build/pids)"
    project.add_group("endless", f"{daemon}; sleep 600")
    project.commit("src/a")
    with project.start("recent") as runner:
        wait_until(lambda: project.recorded("pids"), 60)
        runner.kill()
    wait_until(lambda: not any(Path("/proc", pid).exists() for pid in project.recorded("pids")), 90)


def test_a_failure_before_the_stop_is_a_failure(project: Project) -> None:
    # The second test ends the time limit early, by a signal to the process that enforces it.
    tests = "def test_a(): assert 1 == 2\ndef test_b(): os.kill(os.getppid(), 15); signal.pause()"
    project.write("Tests/SDK/a/test_stub.py", f"import os, signal\n{tests}")
    project.write(".venv/bin/python", f'exec {sys.executable} "$@"')
    project.add_group("endless", sdk="test_stub.py", pytest="--numprocesses=0")
    project.commit()
    output = project.run("recent", status=1)
    assert results(output) == {"endless": "FAILED"}
    assert re.search(r"✘ \S+::test_a", output)


def test_a_full_run_continues_with_the_parts_that_did_not_pass(project: Project) -> None:
    project.add_group("sound")
    project.add_group("failing", "test -e .build/fixed")
    project.add_group("killed", "test -e .build/fixed || { kill -9 $PPID; exit 1; }")
    project.add_group("last")
    everything = ["quick", "rest", "always", "sound", "failing", "killed", "last"]
    project.run("full", status=-9)
    assert project.recorded() == everything[:-1]
    project.write(".build/fixed", "")
    project.commit()
    project.run("full --continue")
    assert project.recorded() == ["failing", "killed", "last"]
    project.run("full --skip-quick")
    assert project.recorded() == everything[1:]
    project.write("src/a", "")
    project.run("full --continue")
    assert project.recorded() == everything
