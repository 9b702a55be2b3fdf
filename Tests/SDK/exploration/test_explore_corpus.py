"""`atoll explore` finds every bug in corpus/, and nothing in the fixed and harmless programs.

Each start of pytest and a cluster takes seconds, so the Python cases share their explorations.
"""

import functools
import json
import os
import subprocess
import sys

import pytest
from conftest import BINARY, ROOT, end_with_parent

pytestmark = pytest.mark.release

CORPUS = ROOT / "Tests" / "SDK" / "corpus"
LOSS, WRONG, READ_BACK = "data-loss", "wrong-result", "read-back"
# Both effects show the same bugs, and a finding names only one of them.
TWO_REGIONS = "failover or active-active"

# The class, effect and operation of each case's finding.
SINGLE_REGION = {
    "batch_get": (WRONG, "unprocessed", "BatchGetItem"),
    "batch_write": (LOSS, "unprocessed", "BatchWriteItem"),
    "batch_wrong_member": (WRONG, "unprocessed", "BatchGetItem"),
    "broken_handler": (WRONG, "error", "GetItem"),
    "double_refund": (LOSS, "lost-response", "UpdateItem"),
    "empty_page": (WRONG, "short-page", "Scan"),
    "first_page": (WRONG, "short-page", "Query"),
    "idempotency_record": (WRONG, "stale-read", "GetItem"),
    "index_guard": (WRONG, "stale-index", "Query"),
    "index_lookup": (READ_BACK, "stale-index", "Query"),
    "job_lock": (WRONG, "lost-response", "PutItem"),
    "leader_lease": (READ_BACK, "stale-read", "GetItem"),
    "list_append": (LOSS, "lost-response", "UpdateItem"),
    "lock_heartbeat": (WRONG, "lost-response", "UpdateItem"),
    "one_time_code": (WRONG, "lost-response", "DeleteItem"),
    "optimistic_lock": (LOSS, "lost-response", "PutItem"),
    "outbox": (WRONG, "lost-response", "PutItem"),
    "own_create": (WRONG, "lost-response", "PutItem"),
    "page_count": (WRONG, "short-page", "Query"),
    "partiql_stock": (LOSS, "lost-response", "ExecuteStatement"),
    "pynamodb_save": (LOSS, "stale-read", "PutItem"),
    "rename_rollback": (LOSS, "lost-response", "DeleteItem"),
    "retry_new_id": (LOSS, "lost-response", "PutItem"),
    "stream_reader": (WRONG, "expired-iterator", "GetRecords"),
    "swallowed_get": (WRONG, "error", "GetItem"),
    "swallowed_query": (WRONG, "error", "Query"),
    "trigger_handler": (WRONG, "duplicate-delivery", "TransactWriteItems"),
    "unique_name": (WRONG, "lost-response", "PutItem"),
    "view_counter": (LOSS, "lost-response", "UpdateItem"),
}
# The default exploration reports no finding for these two; each has a test of its own.
ALL_SINGLE_REGION = [*SINGLE_REGION, "canceled_transfer", "job_status"]
MULTI_REGION = {
    "global_balance": (LOSS, TWO_REGIONS, "UpdateItem"),
    "global_likes": (LOSS, TWO_REGIONS, "UpdateItem"),
    "global_profile": (LOSS, TWO_REGIONS, "UpdateItem"),
    "global_seat": (LOSS, TWO_REGIONS, "PutItem"),
    "global_sequence": (LOSS, TWO_REGIONS, "PutItem"),
    "global_webhook": (LOSS, TWO_REGIONS, "PutItem"),
}
# By the shop's method.
SHOP = {
    "restock": (LOSS, "lost-response", "UpdateItem"),
    "add_to_cart": (LOSS, "stale-read", "PutItem"),
    "register": (LOSS, TWO_REGIONS, "PutItem"),
    "buy": (LOSS, TWO_REGIONS, "UpdateItem"),
    "price": (READ_BACK, "stale-read", "GetItem"),
    "orders": (READ_BACK, "stale-index", "Query"),
}
# Without pytest, a finding has a table but no call site.
COMMANDS = {
    "go_revocation": (READ_BACK, "stale-read", "GetItem", "revoked"),
    "go_usage": (LOSS, "lost-response", "UpdateItem", "usage"),
    "sh_deploy_lock": (WRONG, "lost-response", "PutItem", "deploys"),
    "sh_export": (WRONG, "short-page", "Scan", "hosts"),
}
# These tests pass under the fault, so only the data show the bug.
SILENT = {"batch_write", "list_append", "pynamodb_save", "view_counter"}
SILENT |= {"double_refund", "global_likes", "global_webhook"}
# The stale read that causes these bugs can also miss the test's item.
ALSO_READ_BACK = {"pynamodb_save"}
HARMLESS = ["idempotent_retry", "last_seen", "rate_cache", "requeued_write", "same_value"]
FIXED_BY_DESIGN = [case for case in MULTI_REGION if (CORPUS / case / "fixed.py").exists()]
FIXED_BY_MRSC = [case for case in MULTI_REGION if case not in FIXED_BY_DESIGN]


@pytest.fixture(scope="module")
def explore(tmp_path_factory):
    """Runs an exploration once, and returns its exit status and report."""

    @functools.cache
    def run_once(options, *command):
        folder = tmp_path_factory.mktemp("explore")
        done = subprocess.run(
            [BINARY, "explore", "--json", "--timeout", "3m", "--output", folder, *options.split()]
            + ["--fail-on", READ_BACK, "--", *command],
            cwd=CORPUS,
            env={**os.environ, "ATOLL_DIR": str(folder)},
            capture_output=True,
            text=True,
            preexec_fn=end_with_parent,
        )
        (folder / "report.json").write_text(done.stdout)
        return done

    def run(options, *command):
        done = run_once(options, *command)
        assert done.returncode in (0, 1), done.stdout + done.stderr
        report = json.loads(done.stdout)
        assert report["trials"] and not report.get("problem"), done.stdout + done.stderr
        # A flaky test is not explored, so it would pass for a correct program.
        assert [note for note in report["notes"] if note["class"] == "flaky"] == []
        return done.returncode, report

    return run


def pytest_of(programs, *cases):
    return [sys.executable, "-B", "-m", "pytest", "-k", programs, *cases]


def kind_of(finding):
    effect = TWO_REGIONS if finding["effect"] in TWO_REGIONS.split() else finding["effect"]
    return finding["class"], effect, finding["operation"]


def marked_sites(case):
    """The file and line of each statement that follows a `Bug:` comment."""
    lines = enumerate((CORPUS / case / "bug.py").read_text().splitlines(), start=1)
    return {(f"{case}/bug.py", number + 1) for number, line in lines if "# Bug: " in line}


def findings_in(report, case):
    return [one for one in report["findings"] if one["test"].startswith(f"{case}/")]


def assert_found(result, case, expected):
    """The expected finding is the most serious one, and every finding is at the bug's line."""
    status, report = result
    findings = findings_in(report, case)
    assert status == 1 and findings, report["notes"]
    assert kind_of(findings[0]) == expected, findings
    if case in ALSO_READ_BACK:
        assert kind_of(findings.pop()) == (READ_BACK, "stale-read", "GetItem")
    assert {(one["file"], one["line"]) for one in findings} == marked_sites(case), findings
    assert case not in SILENT or "The test passed" in findings[0]["what"]


def assert_clean(result):
    status, report = result
    assert (status, report["findings"]) == (0, [])


@pytest.mark.ci
def test_a_sample(explore):
    bug = explore("--effect lost-response", *pytest_of("bug or fixed", "view_counter"))
    assert_found(bug, "view_counter", SINGLE_REGION["view_counter"])
    assert [finding["tests"] for finding in bug[1]["findings"]] == [
        ["view_counter/test_view_counter.py::test_a_view_is_recorded[bug]"]
    ]
    assert (bug[1]["tests"], bug[1]["trials"]) == (2, 2)


@pytest.mark.ci
def test_every_case_is_listed():
    folders = {path.parent.name for path in CORPUS.glob("*/*") if path.stem in ("bug", "harmless")}
    # test_explore_races.py takes every folder with one of these prefixes.
    prefixes = ("race_", "crash_", "threads_", "regions_", "calm_", "plain_")
    folders = {folder for folder in folders if not folder.startswith(prefixes)}
    assert folders == {*ALL_SINGLE_REGION, *MULTI_REGION, *COMMANDS, *HARMLESS, "shop"}


@pytest.mark.parametrize("case", SINGLE_REGION)
def test_a_single_region_bug_is_found(explore, case):
    # Some of these programs also have a race or a crash, which would be reported first.
    options = "--scope single-region --skip-effect race,crash"
    result = explore(options, *pytest_of("bug", *ALL_SINGLE_REGION))
    assert_found(result, case, SINGLE_REGION[case])


def test_a_misread_error_is_only_a_note(explore):
    """Returning the wrong error looks the same as returning the right one."""
    _, report = explore("--effect transaction-conflict", *pytest_of("bug", "canceled_transfer"))
    site = marked_sites("canceled_transfer")
    notes = [kind_of(note) for note in report["notes"] if (note["file"], note["line"]) in site]
    assert notes == [("error-surfaced", "transaction-conflict", "TransactWriteItems")]


def test_a_late_write_overtakes_the_next_one_if_the_effect_is_named(explore):
    result = explore("--effect late-write", *pytest_of("bug or fixed", "job_status"))
    assert_found(result, "job_status", (LOSS, "late-write", "PutItem"))


def test_the_single_region_twins_have_no_finding(explore):
    result = explore("--scope single-region", *pytest_of("fixed", *ALL_SINGLE_REGION))
    assert_clean(result)
    assert result[1]["tests"] >= len(ALL_SINGLE_REGION)


@pytest.mark.parametrize("case", MULTI_REGION)
def test_a_multi_region_bug_is_found_and_needs_two_regions(explore, case):
    result = explore("--scope all", *pytest_of("bug", *MULTI_REGION, "shop"))
    assert_found(result, case, MULTI_REGION[case])
    assert {kind_of(finding)[1] for finding in findings_in(result[1], case)} == {TWO_REGIONS}


@pytest.mark.parametrize("method", SHOP)
def test_a_bug_of_the_shop_is_found(explore, method):
    _, report = explore("--scope all", *pytest_of("bug", *MULTI_REGION, "shop"))
    findings = [one for one in findings_in(report, "shop") if one["function"] == method]
    findings += [{**one, **other} for one in findings for other in one["related"] or []]
    assert SHOP[method] in [
        kind_of(one) for one in findings if (one["file"], one["line"]) in marked_sites("shop")
    ], findings


def test_multi_region_twins_and_harmless_programs_have_no_finding(explore):
    cases = [*FIXED_BY_DESIGN, *HARMLESS]
    result = explore("--scope all", *pytest_of("fixed or harmless", *cases))
    assert_clean(result)
    assert result[1]["tests"] >= len(cases)


def test_strong_tables_fix_the_other_multi_region_bugs(explore):
    programs = "(global_ and bug) or (test_shop and fixed)"
    result = explore("--consistency strong", *pytest_of(programs, *FIXED_BY_MRSC, "shop"))
    assert_clean(result)
    assert result[1]["tests"] == len(FIXED_BY_MRSC) + len(SHOP)


def command_of(case, program, folder, corpus=CORPUS):
    if case.startswith("sh_"):
        return ["bash", f"{case}/test.sh", f"{case}/{program}.sh"]
    # Debian's Go libraries are sources below one GOPATH, without modules.
    go = {"GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "GOFLAGS": "", "CGO_ENABLED": "0"}
    subprocess.run(
        ["go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-o", folder / program]
        + [f"{program}.go", "case_test.go"],
        cwd=corpus / case,
        env={**os.environ, **go},
        check=True,
    )
    return [folder / program]


@pytest.mark.parametrize("case", COMMANDS)
def test_a_bug_in_go_or_shell_is_found(explore, case, tmp_path):
    status, report = explore("--scope single-region", *command_of(case, "bug", tmp_path))
    found = [(*kind_of(finding), finding["table"]) for finding in report["findings"]]
    assert (status, found) == (1, [COMMANDS[case]])


@pytest.mark.parametrize("case", COMMANDS)
def test_a_twin_in_go_or_shell_has_no_finding(explore, case, tmp_path):
    assert_clean(explore("--scope single-region", *command_of(case, "fixed", tmp_path)))
