"""Races and crashes: the corpus, and what a user can do with such a finding."""

import re
import shutil
import sys

import pytest
from conftest import BINARY

from exploration import test_explore, test_explore_corpus
from exploration.test_explore import PYTEST
from exploration.test_explore_corpus import (
    CORPUS,
    assert_clean,
    findings_in,
    marked_sites,
    pytest_of,
)

project = test_explore.project
explore = test_explore_corpus.explore
ONE_REGION = "--effect race,crash --scope single-region"


def cases(*prefixes):
    return sorted(path.name for prefix in prefixes for path in CORPUS.glob(f"{prefix}_*"))


def places(findings):
    return {(one["file"], one["line"]) for one in findings}


@pytest.mark.release
@pytest.mark.parametrize("case", cases("race", "crash"))
def test_the_corpus_bug_is_found_at_its_line(explore, case):
    _, report = explore(ONE_REGION, *pytest_of("bug", *cases("race", "crash")))
    findings = findings_in(report, case)
    assert places(findings) == marked_sites(case), report["notes"]
    assert {(one["class"], one["effect"]) for one in findings} == {
        ("data-loss", case.split("_")[0])
    }


@pytest.mark.release
def test_the_corpus_twins_have_no_finding(explore):
    folders = cases("race", "crash", "threads", "calm")
    result = explore(ONE_REGION, *pytest_of("fixed or harmless", *folders))
    assert_clean(result)
    assert result[1]["tests"] >= len(folders)


@pytest.mark.release
@pytest.mark.parametrize("case", cases("threads"))
def test_the_corpus_threads_fail_in_some_order(explore, case):
    _, report = explore("--effect interleaving", *pytest_of("bug", *cases("threads")))
    findings = findings_in(report, case)
    assert {(one["class"], one["file"]) for one in findings} == {("wrong-result", f"{case}/bug.py")}
    assert {step["caller"] for step in findings[0]["interleaving"]["steps"]} == {0, 1}


@pytest.mark.release
@pytest.mark.parametrize("case", cases("regions"))
def test_the_corpus_condition_holds_in_one_region_and_on_strong_tables(explore, case):
    command = pytest_of("bug", *cases("regions"))
    status, report = explore("--effect race", *command)
    assert (status, [note["class"] for note in report["notes"]]) == (0, ["loss-if-global"] * 2)
    findings = findings_in(explore("--effect race --scope all", *command)[1], case)
    assert places(findings) == marked_sites(case)
    assert findings[0]["interleaving"]["callers"] == ["call 1 in us-west-2", "call 2 in us-east-1"]
    assert_clean(explore("--effect race --consistency strong", *command))


@pytest.mark.release
@pytest.mark.parametrize(
    ("case", "effect"), [("plain_counter", "race"), ("plain_transfer", "crash")]
)
def test_the_corpus_command_needs_no_call_sites(explore, case, effect):
    command = [sys.executable, "-B", f"{case}/main.py"]
    [finding] = explore(ONE_REGION, *command, "bug")[1]["findings"]
    assert finding["effect"] == effect and "Without call sites" in finding["what"]
    assert_clean(explore("--effect race,crash", *command, "fixed"))


def copy_case(project, case):
    (project.folder / "test_shop.py").unlink()
    shutil.copy(CORPUS / "conftest.py", project.folder)
    shutil.copytree(CORPUS / case, project.folder / case, ignore=shutil.ignore_patterns("fixed.*"))


def test_a_race_is_shown_side_by_side_with_the_readiness_of_its_write(project):
    copy_case(project, "race_points")
    words = ["--timeout", "2m", "--effect", "race,lost-response"]
    output, _ = project.run(BINARY, "explore", *words, "--", *PYTEST, status=1)
    assert "points of pk=ann is 13; one after the other they leave 16." in output
    lines = [
        "call 1             call 2",
        "GetItem  bug.py:2",
        "                   GetItem  bug.py:2",
        "PutItem  bug.py:5",
        "                   PutItem  bug.py:5  <- this write",
    ]
    assert "\n      ".join(lines) in output
    page = (project.folder / ".atoll/findings/report.html").read_text()
    assert "<td></td><td>PutItem  bug.py:5  &lt;- this write</td>" in page
    fails = '<td class="fails">FAILS</td>'
    assert f"<td>ok</td>{fails}<td>n/a</td>{fails}{fails}" in page


@pytest.mark.release
@pytest.mark.parametrize("case", ["race_other_test", "crash_done_marker"])
def test_a_finding_is_replayed_kept_as_a_test_and_accepted(project, case):
    copy_case(project, case)
    words = [*ONE_REGION.split(), "--timeout", "2m", "--", *PYTEST]
    [finding] = project.explore("--emit-test", "--accept", *words, status=0)["accepted"]
    replay = ["--timeout", "2m", "--replay", finding["replay"]]
    [again] = project.explore(*replay, status=1)["findings"]
    assert again["interleaving"] == finding["interleaving"]
    assert len(project.explore(*words, "--ignore-glob=*/test_atoll_*", status=0)["accepted"]) == 1

    (project.folder / "atoll-accepted.txt").unlink()
    [regression] = project.folder.glob("*/test_atoll_*.py")
    assert "FAIL  data-loss" in project.run(*PYTEST, "--noconftest", regression, status=1)[0]
    shutil.copy(CORPUS / case / "fixed.py", project.folder / case / "bug.py")
    project.run(*PYTEST, "--noconftest", regression, status=0)


def test_the_edges_of_the_rules(project):
    for name in ("racing.py", "racing_checks.py"):
        shutil.copy(CORPUS.parent / "verdicts" / name, project.folder)
    words = [*ONE_REGION.split(), "--timeout", "2m", "--", *PYTEST, "racing_checks.py"]
    report = project.explore(*words, status=1)
    races = ["tag", "rename", "set_phone", "book", "extend", "next_revision", "visit", "withdraw"]
    expected = {(name, "race") for name in races} | {("book", "crash"), ("pay", "crash")}
    assert {(one["function"], one["effect"]) for one in report["findings"]} == expected
    notes = {one["function"]: one["class"] for one in report["notes"]}
    assert notes == {"number_user": "crash-leftover", "suspend": "minor-race"}


def explore_varied(project, options, selection, status):
    for name in ("varied.py", "varied_checks.py"):
        shutil.copy(CORPUS.parent / "verdicts" / name, project.folder)
    command = [*PYTEST, "varied_checks.py", "-k", selection]
    return project.explore(*options.split(), "--timeout", "2m", "--", *command, status=status)


@pytest.mark.release
def test_a_rival_with_other_data_shows_what_a_copy_cannot(project):
    report = explore_varied(project, ONE_REGION, "changes_its_item", status=1)
    losing = ["merge", "merge_prefixed", "merge_json", "merge_or_give_up", "keep_best", "claim"]
    found = {one["function"]: one["class"] for one in report["findings"]}
    assert found == dict.fromkeys(losing, "data-loss")
    cells = [row["results"]["race"] for row in report["readiness"]]
    assert cells == [*["FAILS"] * 4, "ok", "not tried", "FAILS", "FAILS", "ok", "n/a"]
    first = report["findings"][0]
    [again] = project.explore("--timeout", "2m", "--replay", first["replay"], status=1)["findings"]
    assert again["what"] == first["what"]


def explore_rivals(project, options, selection, status):
    for name in ("rivals.py", "rivals_checks.py"):
        shutil.copy(CORPUS.parent / "verdicts" / name, project.folder)
    command = [*PYTEST, "rivals_checks.py", "-k", selection]
    return project.explore(*options.split(), "--timeout", "2m", "--", *command, status=status)


def offered_declarations(report):
    """The first option that each gap offers."""
    return sorted(
        re.findall(r"--declare '?([\w:*]+)", gap["reason"])[0] for gap in report["coverage"]["gaps"]
    )


@pytest.mark.release
def test_a_race_is_a_loss_on_evidence_and_otherwise_a_gap(project):
    report = explore_rivals(project, ONE_REGION, "", status=1)
    found = {one["function"]: one["class"] for one in report["findings"]}
    assert found == dict.fromkeys(["count_beside_id", "keep_record"], "data-loss")
    offered = offered_declarations(report)
    assert offered == ["ignored:logins", "tolerant:finish", "tolerant:leave", "tolerant:redeem"]
    options = " --declare ".join([ONE_REGION, *offered])
    explore_rivals(project, options, "login or finish or leave or redeem", status=0)


@pytest.mark.release
def test_a_version_that_a_retry_raises_twice_may_be_a_counter(project):
    report = explore_rivals(project, "--effect lost-response", "count_login", status=2)
    assert offered_declarations(report) == ["ignored:logins"]
    report = explore_rivals(
        project, "--effect lost-response --declare data:logins", "count_login", status=1
    )
    assert [one["function"] for one in report["findings"]] == ["count_login_again"]


@pytest.mark.release
@pytest.mark.parametrize(("attempts", "status"), [(12, 0), (13, 2)])
def test_an_sdk_that_outlasts_the_error_leaves_a_gap(project, attempts, status):
    setting = f'import os\nos.environ["AWS_MAX_ATTEMPTS"] = "{attempts}"\n'
    (project.folder / "conftest.py").write_text(setting)
    report = explore_rivals(project, "--effect error", "finish", status=status)
    assert ("tolerant:finish" in offered_declarations(report)) == bool(status)


@pytest.mark.release
@pytest.mark.parametrize(
    ("case", "status"),
    [(case, 2) for case in ("voucher", "voucher_ignored", "merge", "transfer", "two_deposits")]
    + [("voucher_checked", 0)],
)
def test_a_suspected_loss_without_call_sites_is_a_gap(project, case, status):
    for path in (CORPUS / "dynamodb.sh", CORPUS.parent / "verdicts" / "whole_command.sh"):
        shutil.copy(path, project.folder)
    # To name an effect would turn the suspicion into a finding.
    skipped = "lost-response,late-write,error,throttle,delay"
    words = ["--scope", "single-region", "--skip-effect", skipped, "--timeout", "2m"]
    words += ["--", "bash", "whole_command.sh", case]
    report = project.explore(*words, status=status)
    if status:
        assert offered_declarations(report) == ["tolerant:*"]
        project.explore("--declare", "tolerant:*", *words, status=0)


@pytest.mark.release
def test_an_effect_that_could_not_fail_excludes_a_pass(project):
    options, tests = "--effect race,stale-index --scope single-region", "binary or unused"
    report = explore_varied(project, options, tests, status=2)
    assert [gap["effects"] for gap in report["coverage"]["gaps"]] == [["stale-index"], ["race"]]
    options += " --declare tolerant:merge_binary --declare tolerant:remove_unused"
    assert explore_varied(project, options, tests, status=0)["verdict"] == "PASS"


@pytest.mark.release
def test_an_index_lags_on_the_data_of_a_test(project):
    [finding] = explore_varied(project, "--effect stale-index", "folder", status=1)["findings"]
    assert (finding["class"], finding["operation"]) == ("wrong-result", "Query")


def test_skipped_effects_are_not_tried(project):
    copy_case(project, "race_points")
    report = project.explore("--skip-effect", "race", "--timeout", "2m", "--", *PYTEST, status=0)
    [row] = report["readiness"]
    assert [row["results"][name] for name in ("retry", "race", "twoRegions")] == [
        "ok",
        "not tried",
        "not tried",
    ]
