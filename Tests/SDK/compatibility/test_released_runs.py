"""A release's runs, sets and baselines read and compare as before. released_runs.py makes them."""

import json

import pytest
import released_project as runs
from released_archives import unpack
from released_runs import RELEASES, UNFINISHED, facts, junit_results, read
from user_project import Project


class ReleasedProject(Project):
    def __init__(self, folder, release):
        super().__init__(folder)
        self.expected = unpack(f"{release}-runs", folder)


@pytest.fixture(params=RELEASES)
def project(tmp_path, request):
    return ReleasedProject(tmp_path, request.param)


def differences(now, then, path=""):
    """Yields each lost or changed value. Later versions may add members to an object."""
    if isinstance(now, dict) and isinstance(then, dict):
        for name, member in then.items():
            yield from differences(now.get(name, "<missing>"), member, f"{path}.{name}")
    elif isinstance(now, list) and isinstance(then, list) and len(now) == len(then):
        for index, element in enumerate(then):
            yield from differences(now[index], element, f"{path}[{index}]")
    elif now != then:
        yield f"{path} was {then!r:.200}, and is {now!r:.200}"


def assert_same_facts(now, then):
    found = list(differences(facts(now), facts(then)))
    assert not found, f"{len(found)} differences:\n" + "\n".join(found[:40])


def test_reports_read_as_before(project):
    then = project.expected["reports"]
    assert_same_facts({name: read(project, "report", name) for name in then}, then)
    for name in then:
        shown, status = project.atoll("report", name), then[name]["status"]
        assert shown.returncode == status, shown.stderr
        assert ("PASS", "FAIL", "INCONCLUSIVE")[status] in shown.stdout


def test_reports_and_baselines_compare_as_before(project):
    then = project.expected["comparisons"]
    assert {result["status"] for result in then.values()} == {0, 1, 2}
    assert_same_facts({pair: read(project, "report", *pair.split()) for pair in then}, then)


def test_a_run_gets_its_page_and_junit_results_again(project):
    folders = sorted((project.folder / ".atoll" / "runs").iterdir())
    assert folders
    for folder in folders:
        name = folder.name
        then, report = junit_results(folder / "junit.xml"), (folder / "report.json").read_text()
        (folder / "junit.xml").unlink()
        project.atoll("report", name)
        now = junit_results(folder / "junit.xml")
        for expectation in json.loads(report)["expectations"]:
            assert now[expectation["text"]] == then[expectation["text"]], name
        assert (["error"] in now.values()) == (["error"] in then.values()), name
        assert (folder / "report.html").exists()
        assert (folder / "report.json").read_text() == report


@pytest.mark.parametrize("name", ["app-1", "load-1"])
def test_a_run_can_be_replayed(project, name):
    project.atoll("replay", name, "--output", "timeline.json", check=True)
    timeline = json.loads((project.folder / "timeline.json").read_text())
    assert timeline["moments"]


def test_a_replay_gives_the_outage_of_a_released_run_its_shape(project):
    project.atoll("replay", "app-region-lost-1", "--output", "timeline.json", check=True)
    moments = json.loads((project.folder / "timeline.json").read_text())["moments"]
    failing = [moment for moment in moments if any(moment["outages"])]
    assert failing
    for moment in failing:
        assert [bool(each) for each in moment["failures"]] == [bool(o) for o in moment["outages"]]


def test_a_run_can_be_priced(project):
    # Prices change, so only the fields are compared.
    now, then = read(project, "cost", "app-1"), project.expected["cost"]
    assert now["status"] == 0
    assert set(now["json"]) >= set(then["json"])


@pytest.mark.parametrize(("outage", "status"), [("2s", 0), ("9s", 1)])
def test_a_report_is_the_baseline_of_a_new_run(project, outage, status):
    line = "run load.yaml --simulate --no-shrink --baseline .atoll/runs/load-1/report.json"
    report = runs.run(project, f"{line} --set 'fault=region-down us-east-1 --for {outage}'", status)
    assert report["baseline"]["verdict"] == ("held", "broken")[status]


def test_an_unfinished_set_starts_over_and_meets_its_baseline(project):
    """The results of another binary do not count, but their folder and baseline remain usable."""
    first = project.folder / "unfinished" / "runs" / "AUDIT=true" / "report.json"
    started = json.loads(first.read_text())["startedAt"]
    project.write({"known.json": runs.without_times(project.folder / "vary" / "baseline.json")})
    report = runs.run(project, f"{UNFINISHED} --baseline known.json", 0)
    assert [row["verdict"] for row in report["rows"]] == ["held", "broken"]
    assert [row["verdict"] for row in report["baseline"]["rows"]] == ["held", "held"]
    assert json.loads(first.read_text())["startedAt"] != started


def test_only_prose_may_change_and_only_members_may_be_added():
    then = {"reason": "a", "gone": None, "rto": 1, "expectations": [{"text": "lost = 0"}]}
    assert_same_facts(then | {"reason": "b", "new": 1}, then)
    now = {"rto": 2, "expectations": [{"text": "no losses"}]}
    paths = [line.split()[0] for line in differences(facts(now), facts(then))]
    assert paths == [".reason", ".gone", ".rto", ".expectations[0].text"]
