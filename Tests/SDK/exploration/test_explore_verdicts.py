"""What `atoll explore` fails on, what is only a note, and when it cannot tell."""

import json
import re
import signal
import sys

import pytest
from conftest import BINARY, ROOT, wait_until

from exploration import test_explore
from exploration.test_explore import HANGING, LOST_RESPONSE, PYTEST, Project

pytestmark = pytest.mark.release

project = test_explore.project
CASES = ROOT / "Tests" / "SDK" / "verdicts"
# The class and effect that each function of verdicts/app.py must get.
FINDINGS = {
    "count_open": ("wrong-result", "short-page"),
    "nicknames": ("wrong-result", "reordered-batch"),
    "add_and_find": ("wrong-result", "stale-read"),
    "list_or_nothing": ("wrong-result", "error"),
    "open_account": ("wrong-result", "lost-response"),
    "place_order": ("wrong-result", "lost-response"),
    "mark_all": ("data-loss", "failed-statement"),
    "award": ("data-loss", "race"),
    "replace": ("data-loss", "error"),
    "remove_quietly": ("data-loss", "error"),
}
NOTES = {
    "load": ("read-back", "stale-read"),
    "one_page": ("partial-result", "short-page"),
    "put_batch": ("partial-result", "unprocessed"),
    "transfer": ("loss-if-global", "failover"),
    "retry_on_500": ("error-surfaced", "error"),
    "fill_cache": ("cache-entry", "error"),
}


def with_cases(project):
    for name in ("app.py", "checks.py"):
        (project.folder / name).write_text((CASES / name).read_text())
    return project


@pytest.fixture(scope="module")
def report(tmp_path_factory):
    project = with_cases(Project(tmp_path_factory.mktemp("verdicts")))
    words = ["--timeout", "2m", "--declare", "cache:fill_cache"]
    return project.explore(*words, "--", *PYTEST, "checks.py", status=1)


def kinds(findings):
    return {(one["function"], (one["class"], one["effect"])) for one in findings}


def test_only_damage_fails_the_run(report):
    assert kinds(report["findings"]) == set(FINDINGS.items())
    [award] = [one for one in report["findings"] if one["function"] == "award"]
    assert "stale-read" in [other["effect"] for other in award["related"]]


@pytest.mark.parametrize("function", NOTES)
def test_a_surprise_without_damage_is_a_note(report, function):
    assert (function, NOTES[function]) in kinds(report["notes"])


def test_a_failing_test_is_skipped_and_the_rest_is_covered(report):
    skipped = [note["test"] for note in report["notes"] if note["effect"] is None]
    assert skipped == ["checks.py::test_red"]
    assert (report["coverage"]["gaps"], report["coverage"]["testsLeft"]) == ([], 0)


def test_transactions_get_no_advice_to_use_mrsc(report):
    losses = [note for note in report["notes"] if note["class"] == "loss-if-global"]
    [note] = [note for note in losses if note["function"] == "transfer"]
    assert "MRSC" not in note["fix"]


@pytest.mark.parametrize(
    ("test", "options", "kind", "text"),
    [
        ("round_trip", "stale-read", "read-back", "assert None == 'x'"),
        ("total", "partial-transaction", "replication-lag", "== 10"),
        ("without_retries", "transaction-in-progress", "error-surfaced", "TransactionInProgress"),
        ("transfer", "throttle", "error-surfaced", "TransactionCanceled"),
        ("stream", "empty-records", "partial-result", "assert 0 == 3"),
        ("touch", "replicated-write-conflict --consistency strong", "error-surfaced", "Replicated"),
    ],
)
def test_fail_on_turns_a_note_into_a_finding_with_its_log(project, test, options, kind, text):
    words = ["--timeout", "2m", "--fail-on", kind, "--effect", *options.split()]
    command = [*PYTEST, f"checks.py::test_{test}"]
    report = with_cases(project).explore(*words, "--", *command, status=1)
    assert {finding["class"] for finding in report["findings"]} == {kind}
    for finding in report["findings"]:
        assert text in finding["assertion"]
        assert finding["assertion"] in (project.folder / finding["log"]).read_text()


@pytest.mark.ci
def test_error_handlers_are_judged_by_what_the_call_leaves(project):
    for name in ("handlers.py", "handler_checks.py"):
        (project.folder / name).write_text((CASES / name).read_text())
    words = ["--timeout", "2m", "--effect", "error", "--", *PYTEST, "handler_checks.py"]
    report = with_cases(project).explore(*words, status=1)
    assert {one["function"]: one["class"] for one in report["findings"] + report["notes"]} == {
        "find_or_none": "wrong-result",
        "each_or_stop": "wrong-result",
        "read_in_pool": "wrong-result",
        "broken_handler": "wrong-result",
        "deliberate_error": "error-surfaced",
        "flush": "possible-loss",
    }
    [gap] = report["coverage"]["gaps"]
    assert "--declare tolerant:flush" in gap["reason"]


IGNORING = """import contextlib, boto3, botocore.config
db = boto3.client("dynamodb", config=botocore.config.Config(retries={"total_max_attempts": 1}))
db.create_table(
    TableName="log",
    BillingMode="PAY_PER_REQUEST",
    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
)
with contextlib.suppress(db.exceptions.ClientError):
    db.put_item(TableName="log", Item={"pk": {"S": "a"}})
"""


@pytest.mark.parametrize(("declared", "status"), [(None, 2), ("tolerant:*", 0), ("strict:*", 1)])
def test_a_whole_command_that_ignores_a_write_error_needs_a_declaration(project, declared, status):
    (project.folder / "ignoring.py").write_text(IGNORING)
    words = ["--timeout", "2m", "--effect", "error", *(["--declare", declared] if declared else [])]
    report = project.explore(*words, "--", sys.executable, "ignoring.py", status=status)
    assert ("tolerant:*" in str(report["coverage"]["gaps"])) == (declared is None)


# For each effect, the functions of verdicts/reads.py with a finding, and those with a gap.
READS = {
    "short-page": ("filtered first_ten_large large_sum purge", "filtered_one limited_sum"),
    "stale-read": ("post_unless_banned", "post_if_named post_never_banned post_or_log"),
    "error": ("name_or_404 save_with_ticket", "name_or_default save_or_queue warm_up"),
}


@pytest.mark.parametrize("effect", READS)
def test_a_misused_read_is_a_finding_or_a_gap_that_a_declaration_closes(project, effect):
    for name in ("reads.py", "read_checks.py"):
        (project.folder / name).write_text((CASES / name).read_text())
    words = ["--timeout", "2m", "--effect", effect, "--", *PYTEST, "read_checks.py"]
    words += ["-k", effect.replace("-", "_")]
    failing, unsettled = (names.split() for names in READS[effect])
    report = with_cases(project).explore(*words, status=1)
    assert sorted(one["function"] for one in report["findings"]) == failing
    assert sorted(re.findall(r"tolerant:(\w+)", str(report["coverage"]["gaps"]))) == unsettled
    declarations = [word for name in unsettled for word in ("--declare", f"tolerant:{name}")]
    report = project.explore(*declarations, *words, status=1)
    assert (len(report["findings"]), report["coverage"]["gaps"]) == (len(failing), [])


SHOP = """
def save(table): table.put_item(Item={"pk": "a"})
def drop(table): table.delete_item(Key={"pk": "a"})
def add(table, name):
    table.update_item(Key={"pk": "a"}, UpdateExpression=f"ADD {name} :n",
                      ExpressionAttributeValues={":n": 1})
"""
TABLE = test_explore.TESTS.partition("def test_")[0] + "import os, pytest, threading, time\n"


def write_tests(project, text):
    (project.folder / "shop.py").write_text(SHOP)
    (project.folder / "test_shop.py").write_text(TABLE + text)


@pytest.mark.ci
def test_a_site_that_only_a_failing_test_reaches_is_inconclusive(project):
    write_tests(project, "def test_a(): shop.save(table)\ndef test_b(): assert shop.drop(table)\n")
    coverage = project.explore(*LOST_RESPONSE, "--", *PYTEST, status=2)["coverage"]
    assert [gap["site"] for gap in coverage["gaps"]] == ["shop.py:3 DeleteItem"]


def test_a_test_that_passes_once_per_process_is_explored(project):
    write_tests(project, "runs = [1]\ndef test_a():\n runs.pop()\n shop.save(table)\n")
    assert project.explore(*LOST_RESPONSE, "--", *PYTEST, status=0)["trials"] == 1


@pytest.mark.ci
def test_an_accepted_finding_hides_no_other_at_its_line(project):
    write_tests(project, "def test_a(): shop.add(table, 'likes')\n")
    project.explore("--accept", *LOST_RESPONSE, "--", *PYTEST, status=0)
    write_tests(project, "def test_a():\n shop.add(table, 'likes')\n shop.add(table, 'money')\n")
    report = project.explore(*LOST_RESPONSE, "--", *PYTEST, status=1)
    assert [finding["expression"] for finding in report["findings"]] == ["ADD money :n"]


# Only the second test allows a failover, and its length puts its trials last.
TWO_EFFECTS = """
def test_a(): shop.add(table, "n")
def test_b():
    time.sleep(2)
    shop.add(table, "n")
    shop.add(table, "n")
"""


def test_the_order_of_trials_does_not_decide_the_effect_of_a_finding(project):
    write_tests(project, TWO_EFFECTS)
    words = ["--effect", "failover,cross-region-race", "--timeout", "2m", "--", *PYTEST]
    [finding] = project.explore(*words, status=1)["findings"]
    saved = json.loads((project.folder / finding["replay"]).read_text())["finding"]
    assert (finding["effect"], saved["effect"]) == ("failover", "failover")


# Only the first run, which has no scheduler, gets the order that the assertion needs.
LUCKY_THREADS = """
def test_a():
    calls = [shop.drop, shop.save] if os.path.exists("ran") else [shop.save, shop.drop]
    for call in calls:
        thread = threading.Thread(target=call, args=[table])
        thread.start()
        thread.join()
    open("ran", "w").close()
    assert "Item" not in table.get_item(Key={"pk": "a"}, ConsistentRead=True)
"""


def test_a_test_that_fails_only_in_the_scheduled_order_leaves_a_gap(project):
    write_tests(project, LUCKY_THREADS)
    report = project.explore("--effect", "interleaving", "--timeout", "2m", "--", *PYTEST, status=2)
    assert [gap["effects"] for gap in report["coverage"]["gaps"]] == [["interleaving"]] * 2
    [note] = report["notes"]
    assert "threads take turns: " in note["what"]


BLOCKING = """
def test_a():
    shop.save(table)
    attempts = shop.drop(table)["ResponseMetadata"]["RetryAttempts"]
    if attempts and not os.path.exists("blocked"):
        open("blocked", "w").close()
        time.sleep(1000)
"""


@pytest.mark.parametrize("is_edited", [False, True])
def test_a_later_run_continues_unless_the_code_has_changed(project, is_edited):
    write_tests(project, BLOCKING)
    shop = project.folder / "shop.py"
    shop.write_text(SHOP.replace("table.delete_item", "return table.delete_item"))
    process = project.start(BINARY, "explore", "--json", *LOST_RESPONSE, "--", *PYTEST)
    wait_until((project.folder / "blocked").exists, 120)
    process.send_signal(signal.SIGINT)
    first = json.loads(process.communicate(timeout=120)[0])
    assert (first["verdict"], first["canResume"], first["trials"]) == ("INCONCLUSIVE", True, 1)
    shop.write_text(shop.read_text() + "# edited\n" * is_edited)
    coverage = project.explore(*LOST_RESPONSE, "--", *PYTEST, status=0)["coverage"]
    assert (coverage["faultsCovered"], coverage["faultsFromEarlierRuns"]) == (2, int(not is_edited))


SLOW_SETUP = """
@pytest.fixture
def ready():
    time.sleep(1.5)
    table.put_item(Item={"pk": "a", "n": 5})
def test_a(ready):
    shop.drop(table)
    assert table.delete_item(Key={"pk": "seed"}, ReturnValues="ALL_OLD")["Attributes"]
"""
THREAD = """
@pytest.fixture(autouse=True)
def thread(): threading.Thread(target=time.sleep, args=[1000], daemon=True).start()
"""


@pytest.mark.parametrize(("extra", "forked"), [("", 1), (THREAD, 0)], ids=["alone", "thread"])
def test_trials_share_a_setup_only_where_a_fork_is_safe(project, extra, forked):
    write_tests(project, SLOW_SETUP + extra)
    report = project.explore(*LOST_RESPONSE, "--", *PYTEST, status=0)
    assert (report["trials"], report["forkedTrials"], report["notes"]) == (1, forked, [])


def test_shuffled_tests_keep_their_trials(project):
    call, _, rest = HANGING.partition("call CreateTable")
    notes = "call CreateTable" + rest.partition(" && exit")[0]
    others = notes.replace("notes", "others").replace("PutItem", "DeleteItem")
    others = others.replace('"Item"', '"Key"')
    (project.folder / "flip.sh").write_text(
        f"{call}a() {{ {notes}; }}\nb() {{ {others}; }}\n"
        "if rm flip; then b; a; else touch flip; a; b; fi; true\n"
    )
    assert project.explore(*LOST_RESPONSE, "--", "sh", "flip.sh", status=0)["trials"] == 2
