"""The files that a released `atoll explore` wrote keep working. released_explore.py makes them."""

import pathlib

import pytest
from released_archives import unpack
from released_explore import explore
from released_format_17 import RELEASES
from user_project import Project

# The other members are text for people, or depend on the order of the trials.
MEMBERS = ("class", "effect", "test", "file", "line", "function", "operation", "table", "index")
MEMBERS += ("key", "expression", "fingerprint")


class ReleasedProject(Project):
    def __init__(self, folder, release):
        super().__init__(folder)
        self.explorations = unpack(f"{release}-explore", folder)["explorations"]

    def finding(self, kind, effect):
        [found] = [one for one in self.explorations[kind]["findings"] if one["effect"] == effect]
        return found

    def regression_test(self, kind):
        """Returns the test for the lost response, and stops accepting its finding."""
        (self.folder / "atoll-accepted.txt").unlink()
        finding = self.finding(kind, "lost-response")
        [path] = self.folder.glob(f"test_atoll_{pathlib.Path(finding['replay']).stem}.*")
        return path


@pytest.fixture(params=RELEASES)
def project(tmp_path, request):
    return ReleasedProject(tmp_path, request.param)


def identities(findings):
    found = [{name: finding[name] for name in MEMBERS} for finding in findings]
    return sorted(found, key=lambda finding: finding["fingerprint"])


@pytest.mark.parametrize(
    ("kind", "effect"),
    [
        ("pytest", "lost-response"),
        ("pytest", "stale-index"),
        ("pytest", "failover"),
        ("command", "lost-response"),
    ],
)
def test_a_replay_file_reproduces_its_finding(project, kind, effect):
    finding = project.finding(kind, effect)
    report = explore(project, "--replay", finding["replay"], status=1)
    assert identities(report["findings"]) == identities([finding])


@pytest.mark.parametrize("kind", ["pytest", "command"])
def test_accepted_findings_still_match(project, kind):
    then = project.explorations[kind]
    report = explore(project, *then["arguments"], status=0)
    assert identities(report["accepted"]) == identities(then["findings"])


def test_races_and_crashes_replay_and_stay_accepted(tmp_path):
    project = ReleasedProject(tmp_path, "b521cd32")
    then = project.explorations["races"]
    assert {"race", "crash"} <= {finding["effect"] for finding in then["findings"]}
    for finding in then["findings"]:
        report = explore(project, "--replay", finding["replay"], status=1)
        assert identities(report["findings"]) == identities([finding])
    report = explore(project, *then["arguments"], status=0)
    assert identities(report["accepted"]) == identities(then["findings"])


def test_an_emitted_pytest_test_fails_until_the_bug_is_fixed(project):
    command = ("python3", "-m", "pytest", project.regression_test("pytest"))
    done = project.run(*command)
    assert done.returncode == 1 and "data-loss" in done.stdout, done.stdout + done.stderr
    shop = (project.folder / "shop.py").read_text()
    project.write({"shop.py": shop.replace("ADD qty :n", "SET qty = :n")})
    done = project.run(*command)
    assert done.returncode == 0 and "1 passed" in done.stdout, done.stdout + done.stderr


def test_an_emitted_shell_test_fails(project):
    done = project.run("sh", project.regression_test("command"))
    assert done.returncode == 1 and "data-loss" in done.stdout, done.stdout + done.stderr
