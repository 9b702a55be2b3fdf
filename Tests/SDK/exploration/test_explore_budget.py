"""How `atoll explore` spends its budget: on runs that do not end, broken suites and later runs."""

import json
import re

import pytest
from conftest import BINARY

from exploration import test_explore
from exploration.test_explore import PYTEST, Project
from exploration.test_explore_verdicts import BLOCKING, SHOP, write_tests

pytestmark = pytest.mark.release

project = test_explore.project
EFFECT = ["--effect", "lost-response"]
SLOW_ONCE = """
def test_a(): shop.save(table)
def test_b():
    if not os.path.exists("blocked"):
        open("blocked", "w").close()
        threading.Event().wait()
    shop.drop(table)
def test_c(): pass
"""


def test_a_slow_test_is_postponed_and_still_explored(project: Project) -> None:
    write_tests(project, SLOW_ONCE)
    report = project.explore(*EFFECT, "--budget", "5m", "--", *PYTEST, status=0)
    assert (report["coverage"]["faultsCovered"], report["notes"]) == (2, [])


def test_a_trial_ends_with_the_budget_as_not_tried(project: Project) -> None:
    write_tests(project, BLOCKING)
    shop = SHOP.replace("table.delete_item", "return table.delete_item")
    (project.folder / "shop.py").write_text(shop)
    words = [*EFFECT, "--budget", "1m", "--timeout", "1h"]
    report = project.explore(*words, "--", *PYTEST, status=2)
    assert (report["trials"], report["trialsLeft"], report["canResume"]) == (1, 1, True)
    assert {"count": 1, "unit": "run", "reason": "cut off by the budget"} in report["notTried"]
    assert (report["notes"], report.get("problem")) == ([], None)


BROKEN = """
@pytest.mark.parametrize("number", range(24))
def test_a(number):
    shop.save(table)
    if number < {failing}:
        raise RuntimeError("the setting REGION_TABLE is missing")
"""


def test_a_suite_whose_first_tests_fail_alike_stops_with_the_error(project: Project) -> None:
    write_tests(project, BROKEN.format(failing=24))
    output = project.run(BINARY, "explore", *EFFECT, "--", *PYTEST, status=2)
    assert "the setting REGION_TABLE is missing" in "".join(output)
    assert re.search(r"the first (8|9|1\d) tests fail without any fault", "".join(output))


def test_a_suite_with_some_failing_tests_is_explored(project: Project) -> None:
    write_tests(project, BROKEN.format(failing=2))
    output = project.start(BINARY, "explore", "--json", *EFFECT, "--", *PYTEST).communicate()[0]
    assert json.loads(output)["coverage"]["faultsCovered"] == 1


def test_coverage_only_grows_while_an_exploration_continues(project: Project) -> None:
    tests = "".join(
        f"def test_{n}():\n    time.sleep(0.2)\n    shop.write_{n}(table)\n" for n in range(12)
    )
    write_tests(project, tests)
    writes = [f"def write_{n}(table): table.put_item(Item={{'pk': '{n}'}})\n" for n in range(12)]
    (project.folder / "shop.py").write_text(SHOP + "".join(writes))
    known = covered = 0
    for _ in range(40):
        words = [BINARY, "explore", "--json", *EFFECT, "--budget", "5s", "--", *PYTEST]
        report = json.loads(project.start(*words).communicate()[0])
        coverage = report["coverage"]
        print(coverage)
        assert coverage["faults"] >= known and coverage["faultsFromEarlierRuns"] == covered
        known, covered = coverage["faults"], coverage["faultsCovered"]
        if not report["canResume"]:
            break
    assert (known, covered, report["verdict"]) == (12, 12, "PASS")
