"""What `atoll explore` does when its pytest plugin breaks tests, and when tests really fail."""

import json
import shlex
import shutil
import signal

import pytest
from conftest import BINARY, ROOT, wait_until

from exploration import test_explore
from exploration.test_explore import LOST_RESPONSE, PYTEST, Project
from exploration.test_explore_verdicts import BLOCKING, SHOP, write_tests

pytestmark = pytest.mark.release

project = test_explore.project
WORDS = [*LOST_RESPONSE, "--", *PYTEST]
# The statements of the worker before which a test inserts its damage.
SHARED = "runtestprotocol(item, log=False"
ALWAYS = 'self.post({"phase": "call"})'
LISTING = "self.sites.test_files ="
BREAK = 'assert "victim" not in item.name, "damaged"'
GOOD = "def test_good(): shop.save(table)\n"
VICTIM = "def test_victim(): shop.add(table, 'n')\n"
DEPENDENT = "def test_victim():\n assert table.scan()['Count'] == 2\n shop.add(table, 'n')\n"
RED = "def test_red(): assert 1 == 2\n"


def damage(project: Project, place: str, statement: str = BREAK) -> None:
    folder = project.folder / ".venv" / "site-packages"
    plugin = shutil.copytree(ROOT / "scripts" / "python" / "pytest_atoll", folder / "pytest_atoll")
    text = (plugin / "worker.py").read_text()
    assert text.count(place) == 1
    (plugin / "worker.py").write_text(text.replace(place, f"{statement}; {place}"))
    project.environment["PYTHONPATH"] = f"{folder}:{project.environment['PYTHONPATH']}"


@pytest.mark.parametrize(
    ("step", "place", "victim", "unit"),
    [
        ("process", SHARED, VICTIM, "test_shop.py::test_victim"),
        ("file", SHARED, DEPENDENT, "test_shop.py"),
        ("command", ALWAYS, VICTIM, None),
    ],
    ids=["process", "file", "command"],
)
def test_jobs_replays_and_regression_tests_keep_the_step(
    project: Project, step: str, place: str, victim: str, unit: str | None
) -> None:
    write_tests(project, GOOD + victim)
    damage(project, place)
    report = project.explore("--jobs", "2", "--emit-test", *WORDS, status=1)
    assert (report["fallback"]["adapter"], report["fallback"]["step"]) == ("pytest", step)
    [finding] = report["findings"]
    assert (finding["test"], finding["function"], report["notes"]) == (unit, "add", [])
    assert (report["coverage"]["gaps"], report["coverage"]["testsLeft"]) == ([], 0)
    project.explore("--timeout", "2m", "--replay", finding["replay"], status=1)

    [regression] = project.folder.glob("test_atoll_*")
    path = f"{BINARY.parent}:{project.environment['PATH']}"
    output, _ = project.run(*(PYTEST if unit else ["sh"]), regression, status=1, PATH=path)
    assert "data-loss" in output and "adapter is the cause" not in output


@pytest.mark.parametrize(
    ("place", "statement", "step", "reason"),
    [
        (LISTING, "assert self.is_single_use", "process", "without listing"),
        (LISTING, "assert False", "command", "without listing"),
        (LISTING, "session.testsfailed = 1; session.items.pop()", "command", "do not load"),
        (SHARED, "return True", "command", "no test sends a request"),
    ],
    ids=["shared listing", "listing", "loading", "silent"],
)
def test_a_suite_without_a_failing_test_falls_back_too(
    project: Project, place: str, statement: str, step: str, reason: str
) -> None:
    write_tests(project, GOOD + "def test_last(): shop.drop(table)\n")
    damage(project, place, statement)
    report = project.explore(*WORDS, status=0)
    assert report["fallback"]["step"] == step and reason in report["fallback"]["reason"]
    retried = {row["site"] for row in report["readiness"] if row["results"]["retry"] == "ok"}
    assert "shop.py:3 DeleteItem" in retried


@pytest.mark.parametrize("script", ["{}", "{} || true"])
def test_a_failing_test_is_not_blamed_on_the_plugin(project: Project, script: str) -> None:
    write_tests(project, GOOD + "def test_also_good(): shop.drop(table)\n" + RED)
    command = ["sh", "-c", script.format(shlex.join(PYTEST))]
    report = project.explore(*LOST_RESPONSE, "--", *command, status=0)
    assert report["fallback"] is None
    assert [note["test"] for note in report["notes"]] == ["test_shop.py::test_red"]


def test_an_ignored_exit_status_hides_no_file_that_does_not_load(project: Project) -> None:
    write_tests(project, GOOD)
    (project.folder / "test_broken.py").write_text("import absent\n")
    command = ["sh", "-c", f"{shlex.join(PYTEST)} || true"]
    report = project.explore(*LOST_RESPONSE, "--", *command, status=2)
    assert (report["fallback"], report["coverage"]["testsLeft"]) == (None, 1)


def test_a_flaky_test_is_not_blamed_on_the_plugin(project: Project) -> None:
    once = " if not os.path.exists('ran'): assert os.mkdir('ran')\n"
    write_tests(project, f"def test_a():\n{once} shop.save(table)\n")
    report = project.explore(*WORDS, status=0)
    assert (report["fallback"], report["trials"]) == (None, 1)


@pytest.mark.parametrize(
    ("place", "call", "status", "text"),
    [
        (SHARED, "add(table, 'n')", 1, "adapter is the cause"),
        (ALWAYS, "add(table, 'n')", 2, "alone reaches shop.py:5 UpdateItem"),
        (ALWAYS, "save(table)", 2, "shows no failure of test_shop.py::test_victim"),
    ],
    ids=["process", "own site", "shared site"],
)
def test_a_failing_test_hides_no_broken_one(
    project: Project, place: str, call: str, status: int, text: str
) -> None:
    others = "def test_also_good(): shop.drop(table)\n" + GOOD + RED
    write_tests(project, f"{others}def test_victim(): shop.{call}\n")
    damage(project, place)
    assert text in project.run(BINARY, "explore", *WORDS, status=status)[0]


BLOCKS_WHEN_CHECKED = """
def test_red(pytestconfig):
    if not pytestconfig.pluginmanager.hasplugin("atoll-explore"):
        open("blocked", "w").close()
        threading.Event().wait()
    assert 1 == 2
"""


def interrupt_when_blocked(project: Project) -> dict:
    process = project.start(BINARY, "explore", "--json", *WORDS)
    wait_until((project.folder / "blocked").exists, 240)
    process.send_signal(signal.SIGINT)
    return json.loads(process.communicate(timeout=120)[0])


def test_the_whole_command_is_checked_after_the_trials(project: Project) -> None:
    write_tests(project, GOOD + BLOCKS_WHEN_CHECKED)
    report = interrupt_when_blocked(project)
    assert (report["trials"], report["coverage"]["testsLeft"]) == (1, 1)
    assert "isolation did not finish" in str(report["notTried"])


@pytest.mark.parametrize("step", ["process", "command"])
def test_a_resumed_run_keeps_the_step(project: Project, step: str) -> None:
    place = SHARED if step == "process" else ALWAYS
    write_tests(project, BLOCKING.replace("test_a", "test_victim"))
    (project.folder / "shop.py").write_text(SHOP.replace("table.delete", "return table.delete"))
    # A repeated diagnosis would give another reason.
    damage(project, place, "os._exit(3 + os.path.exists('blocked'))")
    first = interrupt_when_blocked(project)
    assert (first["canResume"], first["fallback"]["step"]) == (True, step)
    second = project.explore(*WORDS, status=0)
    assert second["fallback"] == first["fallback"]
    assert second["coverage"]["faultsFromEarlierRuns"] == first["trials"] > 0


def test_no_hint_suggests_a_given_option(project: Project) -> None:
    write_tests(project, RED)
    assert "add --like" in project.explore(*WORDS, status=2)["problem"]["hint"]
    hint = project.explore("--like", "moto", "--unit", "file", *WORDS, status=2)["problem"]["hint"]
    assert "add --" not in hint and "atoll exec --like moto --" in hint

    write_tests(project, VICTIM)
    words = ["--declare", "ignored:n", "--declare", "data:n", *WORDS]
    [finding] = project.explore(*words, status=1)["findings"]
    assert finding["fix"].endswith("a request ID.")
