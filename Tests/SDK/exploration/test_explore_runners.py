"""How `atoll explore` finds and runs tests: two commands, files as units, several runners."""

import json
import shlex

import pytest
from conftest import BINARY

from exploration import test_explore
from exploration.test_explore import HANGING, LOST_RESPONSE, PYTEST
from exploration.test_explore_verdicts import write_tests

pytestmark = pytest.mark.release

project = test_explore.project
# One test retries an increment, and the other a plain assignment.
SCRIPT = (
    HANGING.partition("call PutItem")[0]
    + """
case $1 in 'adds $(touch x)') update='ADD n :n' ;; sets) update='SET n = :n' ;; *) exit 9 ;; esac
body='{"TableName": "notes", "Key": {"pk": {"S": "a"}}, "UpdateExpression": "'$update'",
  "ExpressionAttributeValues": {":n": {"N": "1"}}}'
call UpdateItem "$body" || call UpdateItem "$body"
"""
)


def test_two_commands_drive_any_runner(project):
    (project.folder / "run.sh").write_text(SCRIPT)
    (project.folder / "list").write_bytes(b" sets \r\n\r\nadds $(touch x)\r\n")
    # The emitted script must pass a line break and quotes through /bin/sh.
    listing = "cat 'list'\necho noise >&2"
    words = [*LOST_RESPONSE, "--list-tests", listing, "--", "sh", "run.sh", "{}"]
    report = project.explore("--emit-test", *words, status=1)
    [finding] = report["findings"]
    assert (report["tests"], finding["tests"], report["notes"]) == (2, ["adds $(touch x)"], [])
    project.explore("--timeout", "2m", "--replay", finding["replay"], status=1)
    project.explore("--test", "sets", *words, status=0)

    [regression] = project.folder.glob("test_atoll_*.sh")
    path = f"{BINARY.parent}:{project.environment['PATH']}"
    assert "of 1 test" in project.run("sh", regression, status=1, PATH=path)[0]
    assert not (project.folder / "x").exists()


@pytest.mark.ci
@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("--list-tests 'echo a; exit 3' -- true", "--list-tests failed"),
        ("--list-tests 'echo a' --test b -- true", "the command has no test b"),
        ("--list-tests 'echo a' -- sh -c 'echo {}'", "$ATOLL_TEST"),
        ("--adapter cobol -- true", "node, go, java, ruby, none"),
        ("--whole-command --unit file -- true", "--whole-command excludes --unit"),
    ],
)
def test_a_mistake_is_explained(project, words, message):
    process = project.start(BINARY, "explore", *shlex.split(words))
    assert message in process.communicate(timeout=300)[1]
    assert process.returncode > 1


DEPENDENT = """
def test_a(): shop.save(table)
def test_b():
    assert table.scan(ConsistentRead=True)["Count"] == 2
    shop.add(table, "n")
"""


def test_a_library_that_is_installed_beside_the_program_has_no_call_sites(project):
    (project.folder / "orm.py").write_text(test_explore.SHOP)
    (project.folder / "orm-1.dist-info").mkdir()
    (project.folder / "orm-1.dist-info" / "RECORD").write_text("orm.py,,\n")
    (project.folder / "shop.py").write_text("import orm\ndef restock(t, n): orm.restock(t, n)\n")
    [finding] = project.explore(*LOST_RESPONSE, "--", *PYTEST, status=1)["findings"]
    assert (finding["file"], finding["line"]) == ("shop.py", 2)


def test_a_file_is_the_unit_for_tests_that_depend_on_each_other(project):
    write_tests(project, DEPENDENT)
    report = project.explore(*LOST_RESPONSE, "--unit", "file", "--", *PYTEST, status=1)
    assert [(one["test"], one["function"]) for one in report["findings"]] == [
        ("test_shop.py", "add")
    ]


def test_dependent_tests_are_noticed_and_replayed_as_a_file(project):
    write_tests(project, DEPENDENT)
    (project.folder / "test_red.py").write_text("def test_a(): pass\ndef test_b(): assert 0\n")
    report = project.explore(*LOST_RESPONSE, "--", *PYTEST, status=1)
    [finding] = report["findings"]
    assert (finding["test"], finding["function"]) == ("test_shop.py", "add")
    assert [note["test"] for note in report["notes"]] == ["test_red.py::test_b"]
    assert (report["coverage"]["gaps"], report["coverage"]["testsLeft"]) == ([], 0)
    project.explore("--timeout", "2m", "--replay", finding["replay"], status=1)
    project.explore("--test", "test_shop.py", *LOST_RESPONSE, "--", *PYTEST, status=1)


WRAPPED = """
def send(table, request): return table.update_item(**request)
def update(table, key, update, values):
    send(table, {"Key": key, "UpdateExpression": update, "ExpressionAttributeValues": values})
def restock(table, count):
    update(table, {"pk": "a"}, "ADD qty :n", {":n": count})
"""


def test_the_caller_of_a_wrapper_is_named_and_the_wrapper_stays_accepted(project):
    (project.folder / "shop.py").write_text(WRAPPED)
    line = "data-loss lost-response shop.py:update UpdateItem shop ADD qty :n\n"
    (project.folder / "atoll-accepted.txt").write_text(line)
    [finding] = project.explore(*LOST_RESPONSE, "--", *PYTEST, status=0)["accepted"]
    assert (finding["function"], finding["line"]) == ("restock", 6)


READ_AND_PUT = """
def bump(table):
    item = table.get_item(Key={"pk": "a"})["Item"]
    table.put_item(Item={**item, "n": item["n"] + 1})
"""


def test_one_cause_is_one_finding_and_is_accepted_whole(project):
    write_tests(project, "table.put_item(Item=dict(pk='a', n=1))\ndef test_a(): shop.bump(table)\n")
    (project.folder / "shop.py").write_text(READ_AND_PUT)
    words = ["--effect", "race,stale-read", "--scope", "single-region", "--timeout", "2m"]
    [finding] = project.explore("--accept", *words, "--", *PYTEST, status=0)["accepted"]
    assert [one["effect"] for one in [finding, *finding["related"]]] == ["race", "stale-read"]
    assert project.explore(*words, "--", *PYTEST, status=0)["findings"] == []


def test_every_runner_of_a_command_is_explored(project):
    write_tests(project, "def test_a(): shop.save(table)\n")
    text = (project.folder / "test_shop.py").read_text()
    second = text.replace('"shop"', '"other"').replace("save(table)", 'add(table, "n")')
    (project.folder / "test_second.py").write_text(second)
    script = f"{shlex.join(PYTEST)} test_shop.py && {shlex.join(PYTEST)} test_second.py"
    report = project.explore(*LOST_RESPONSE, "--", "sh", "-c", script, status=1)
    assert (report["tests"], report["findings"][0]["test"]) == (2, "test_second.py::test_a")


@pytest.mark.ci
def test_requests_after_the_last_runner_prevent_a_pass(project):
    write_tests(project, "def test_a(): shop.save(table)\n")
    script = f"{shlex.join(PYTEST)} && sh hang.sh"
    report = project.explore(*LOST_RESPONSE, "--", "sh", "-c", script, status=2)
    assert (report["trials"], report["coverage"]["testsLeft"]) == (1, 1)


@pytest.mark.parametrize(
    ("script", "steps_left"),
    [("sh check.sh && {}", 1), ("{} && false", 1), ("sh hang.sh && {}", 0)],
    ids=["test before", "failure after", "seed before"],
)
def test_only_a_step_that_prepares_tables_allows_a_pass(project, script, steps_left):
    write_tests(project, "table.scan()\ndef test_a(): shop.save(table)\n")
    read = """\ncall Scan '{"TableName": "notes"}'"""
    (project.folder / "check.sh").write_text(HANGING.partition(" && exit")[0] + read)
    command = ["sh", "-c", script.format(shlex.join(PYTEST))]
    report = project.explore(*LOST_RESPONSE, "--", *command, status=2 if steps_left else 0)
    assert (report["trials"], report["coverage"]["testsLeft"]) == (1, steps_left)


THRESHOLD = """
import pytest
@pytest.hookimpl(hookwrapper=True)
def pytest_runtestloop(session):
    yield
    session.testsfailed += 1
"""


def test_a_missed_coverage_threshold_is_no_failing_step(project):
    write_tests(project, "def test_a(): shop.save(table)\n")
    (project.folder / "conftest.py").write_text(THRESHOLD)
    report = project.explore(*LOST_RESPONSE, "--", "sh", "-c", shlex.join(PYTEST), status=0)
    assert report["trials"] == 1


def test_a_line_without_a_call_site_accepts_one_only_in_a_released_file(project):
    script, accepted = project.folder / "run.sh", project.folder / "atoll-accepted.txt"
    words = [*LOST_RESPONSE, "--", "sh", "run.sh", "adds $(touch x)"]
    script.write_text(SCRIPT)
    [finding] = project.explore("--accept", *words, status=0)["accepted"]
    site = json.dumps({"file": "a.go", "line": 1, "function": "add", "level": 0, "statement": 1})
    script.write_text(SCRIPT.replace("curl", f"curl -H 'x-atoll-call-site: {site}'"))
    assert project.explore(*words, status=1)["findings"][0]["file"] == "a.go"

    accepted.write_text(finding["fingerprint"] + "\n")
    _, errors = project.run(BINARY, "explore", *words, status=0)
    assert "a line without a call site accepts a.go:1" in errors


def test_a_line_without_a_call_site_never_accepts_a_request_of_botocore(project):
    line = "data-loss lost-response UpdateItem shop pk=<b>#* ADD qty :n\n"
    (project.folder / "atoll-accepted.txt").write_text(line)
    assert project.explore(*LOST_RESPONSE, "--", *PYTEST, status=1)["accepted"] == []


@pytest.mark.ci
def test_requests_on_a_missing_table_are_no_pass(project):
    read = """call GetItem '{"TableName": "absent", "Key": {"pk": {"S": "a"}}}' || true"""
    script = HANGING.partition("call CreateTable")[0] + read
    report = project.explore("--", "sh", "-c", script, status=2)
    assert "Its tables must exist" in report["problem"]["hint"]


@pytest.mark.ci
def test_a_test_that_exits_its_process_has_not_passed(project):
    write_tests(project, "def test_a():\n    shop.save(table)\n    os._exit(0)\n")
    report = project.explore(*LOST_RESPONSE, "--", *PYTEST, status=2)
    assert "exited before the test ended" in report["problem"]["message"]
