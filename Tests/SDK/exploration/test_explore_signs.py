"""`atoll explore` judges by behavior, and a declaration settles what no run can show."""

import re
import shutil

import pytest
from conftest import BINARY, ROOT

from exploration import test_explore
from exploration.test_explore import PYTEST

project = test_explore.project
RACES = ("--effect", "race,crash", "--scope", "single-region", "--timeout", "2m")


def explore(project, *options, only="", status):
    for name in ("signs.py", "signs_checks.py"):
        shutil.copy(ROOT / "Tests" / "SDK" / "verdicts" / name, project.folder)
    command = [*PYTEST, "signs_checks.py", "-k", only]
    return project.explore(*RACES, *options, "--", *command, status=status)


def classes(findings):
    return {one["function"]: one["class"] for one in findings}


@pytest.mark.release
def test_behavior_decides_and_declarations_close_the_gaps(project):
    report = explore(project, status=1)
    bugs = ["cache_version", "count_in_json", "prolong", "tidy"]
    assert classes(report["findings"]) == dict.fromkeys(bugs, "data-loss")
    reasons = " ".join(gap["reason"] for gap in report["coverage"]["gaps"])
    offered = set(re.findall(r"If so: --declare (tolerant:\w+)", reasons))
    assert offered == {"tolerant:get_or_create", "tolerant:run_once"}

    names = [*offered, "ignored:version", "cache:signs.py:count_in_json", "tolerant:tidy", "data:x"]
    (project.folder / "atoll-accepted.txt").write_text("".join(f"declare {n}\n" for n in names))
    report = explore(project, only="not prolong and not slide and not claim", status=0)
    assert classes(report["notes"]) == {
        "count_in_json": "cache-entry",
        "tidy": "minor-race",
        "get_or_create": "minor-race",
        "run_once": "crash-leftover",
    }
    [unmatched] = [one for one in report["notTried"] if one["unit"] == "declaration"]
    assert unmatched["reason"] == "that no test has matched: data:x"


@pytest.mark.release
def test_a_replay_and_a_regression_test_keep_the_declarations(project):
    options = ["--declare", "strict:get_or_create", "--emit-test"]
    [finding] = explore(project, *options, only="get_or_create", status=1)["findings"]
    replay = ["--timeout", "2m", "--replay", finding["replay"]]
    [again] = project.explore(*replay, status=1)["findings"]
    assert again["fingerprint"] == finding["fingerprint"]
    [regression] = project.folder.glob("test_atoll_*.py")
    assert '"--declare", "strict:get_or_create"' in regression.read_text()


@pytest.mark.parametrize("text", ["cache", "cache:", "fast:load"])
def test_a_malformed_declaration_is_rejected(project, text):
    _, errors = project.run(BINARY, "explore", "--declare", text, "--", "true", status=2)
    assert f"--declare {text} is not valid" in errors and "cache:FUNCTION" in errors
