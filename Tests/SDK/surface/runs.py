"""Runs the experiments in project/; records their exit statuses, JSON fields, files and variables.

The kinds of these entries start with "run", which separates them from those of tour.py.
"""

import json
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

from conftest import end_with_parent, report_retry, wait_until

from . import FOLDER, entry, tour
from .programs import Project

KINDS = ("run exit", "run json", "run value", "run file", "run variable")
SOURCES = FOLDER / "project"
# These fields hold user data, or depend on timing.
OPAQUE = ("key", "request", "finalItem", "proof")
# Timing decides whether real runs have these entries. Simulations and stored reports cover them.
UNSTABLE = re.compile(
    r"\t(application|scenarios|search|vary|set-baseline|baseline\.json)\t.*\.("
    r"lagOverhead|lostWriteExport\.services\.|longestWait\.|expectations\[]\.requests\[]"
    r"|(returns|losses|windows|changes)\[]|isPartial|warnings\[]|harm\.|sample\.|failures\."
    r"|(phases|routes)\[]\.\w+\.bounds\."
    r"|(runs\[]|before|after)\.(rto|rpo|lost|availability|latency|expectations\[]\.value))"
)
# The runs with a journey record only these parts. The others repeat those of the application.
JOURNEY = re.compile(r"\t\.(journeys|router\.customers|router\.operatorActions)\b")
ANSWERS = re.compile(r"\t\.(journeys|outside|cause)\b")
TRIALS = re.compile(r"\t\.(verdict|trials|findings)\b")
FILES = ("report.json", "report.html", "junit.xml", "baseline.json", "lost-writes.jsonl", "logs")

# Each line has the exit status, the name of the entries, and the command.
SIMULATIONS = """
0 simulation run load.yaml --simulate
1 seeds run load.yaml --seeds 1..2 --no-shrink --expect "rto < 1s"
0 simulation run load.yaml --simulate --set "fault=partition us-east-1 rest --for 2s"
1 simulation run failback.yaml --simulate --no-shrink
1 modes run modes.yaml --simulate --no-shrink
0 cache run cache.yaml --simulate
0 run-baseline run load.yaml --simulate --baseline .atoll/runs/load-1/report.json
1 simulation run load.yaml --simulate --no-shrink --set "fault=region-down us-east-1 --for 9s"
1 comparison report load-1 load-5
"""
CHECKS = """
0 check run app.yaml --check
0 check run journey.yaml --check
0 check run settings.yaml --check
0 check run app.yaml --check --scenarios extended
"""
DEMOS = """
0 demo demo demo.yaml
0 all-orders demo demo.yaml --all-orders
0 all-orders demo lost-update --all-orders --consistency one-region
0 all-orders demo lost-update --all-orders --consistency eventual
0 all-orders demo two-winners --all-orders --consistency strong
0 demo demo lost-update --outcome 1
"""
# These commands print no JSON. Each line has the exit status and the command.
STATUSES = """
0 demo write-skew --copy copy.yaml
1 demo write-skew --copy copy.yaml
0 demo copy.yaml --all-orders --consistency eventual --output lesson.html
2 demo copy.yaml --all-orders --consistency strong
2 demo copy.yaml --outcome 99
2 demo app.yaml
0 init
1 init
0 init draft.yaml
2 init folder/draft.yaml
2 run demo.yaml --check
"""
VARY = "run audit.yaml --vary AUDIT=true,false --jobs 2"
SEARCH = "run search.yaml --scenarios random --seed 1 --jobs 1 --output search"


def copy_sources(project):
    shutil.copytree(SOURCES, project.folder, dirs_exist_ok=True)
    return project


def run(project, line, status):
    """Returns a command's JSON. Repeats the command if a busy machine made its faults late."""
    for _ in range(3):
        done = project.atoll(*shlex.split(line), "--json")
        if done.returncode == status or "missed its schedule" not in done.stdout:
            break
        report_retry(f"{line} missed its schedule")
    assert done.returncode == status, f"{line}\n{done.stderr}{done.stdout[:2000]}"
    return json.loads(done.stdout)


def interrupt(project, line, path, condition):
    """Presses Ctrl-C once a set's report at `path` meets the condition; returns the last report."""
    report = project.folder / path

    def is_ready():
        assert process.poll() is None, f"{line} ended too early"
        return report.exists() and condition(json.loads(report.read_text()))

    with subprocess.Popen(
        ["atoll", *shlex.split(line)],
        cwd=project.folder,
        env=project.environment,
        preexec_fn=end_with_parent,
    ) as process:
        try:
            wait_until(is_ready, 300, f"the progress of {line}")
        finally:
            process.send_signal(signal.SIGINT)
    return json.loads(report.read_text())


def fields(name, value, has_stable_values=False):
    """The entries of a JSON value. In a real run, the values of enumerations depend on timing."""
    found = [line for line in tour.fields(name, value, opaque=OPAQUE) if not UNSTABLE.search(line)]
    return {f"run {line}" for line in found if has_stable_values or line.startswith("json")}


def step(project, status, name, line, has_stable_values=False):
    yield from fields(name, run(project, line, status), has_stable_values)
    yield entry("run exit", line, status)


def files(name, folder):
    return {entry("run file", name, file) for file in FILES if (folder / file).exists()}


def stable_steps(project, script):
    for line in script.strip().splitlines():
        status, name, command = line.split(" ", 2)
        yield from step(project, int(status), name, command, has_stable_values=True)


def variables(folder):
    """The variables that the commands of a run have written to their .env files."""
    for path in folder.rglob("*.env"):
        pattern = r"^(PORT|AUDIT|AWS_\w+|ATOLL_\w+_(?:URL|DIR|REGION)|ATOLL_REGIONS)="
        names = re.findall(pattern, path.read_text(), re.MULTILINE)
        yield from (entry("run variable", path.stem, name) for name in names)


def simulations(project):
    yield from stable_steps(project, SIMULATIONS)
    project.atoll("example", "shop", check=True)
    yield from (entry("run file", "example", path.name) for path in project.folder.glob("shop/*"))


def application(project):
    yield from step(project, 1, "application", "run app.yaml")
    folder = max(project.folder.glob(".atoll/runs/app-?"))
    yield from files("application", folder)
    for line in (folder / "lost-writes.jsonl").read_text().splitlines():
        yield from fields("lost-writes.jsonl", json.loads(line))
    yield from variables(folder)


def journey(project):
    line = "run journey.yaml"
    yield from filter(JOURNEY.search, fields("journey", run(project, line, 1)))
    yield entry("run exit", line, 1)
    yield from variables(max(project.folder.glob(".atoll/runs/journey-?")))


def answers(project):
    yield from filter(ANSWERS.search, step(project, 1, "answers", "run answers.yaml"))


def trials(project):
    project.atoll("example", "signup", check=True)
    line = "run signup/signup.yaml --all-orders --trial rivals-1"
    yield from filter(TRIALS.search, step(project, 1, "trials", line))


def demos_and_drafts(project):
    yield from stable_steps(project, CHECKS)
    yield from stable_steps(project, DEMOS)
    before = set(project.folder.glob("*.*ml"))
    for line in STATUSES.strip().splitlines():
        status, command = line.split(" ", 1)
        done = project.atoll(*command.split())
        assert done.returncode == int(status), f"{command}\n{done.stderr}"
        yield entry("run exit", command, status)
    for path in set(project.folder.glob("*.*ml")) - before:
        yield entry("run file", "demo and init", path.name)
    project.atoll("example", "write-modes", check=True)
    for path in project.folder.glob("write-modes/*"):
        yield entry("run file", "example write-modes", path.name)


def scenarios(project):
    line = "run app.yaml --scenarios errors.yaml --set AUDIT=true --jobs 2 --output scenarios"
    yield from step(project, 1, "scenarios", line)
    yield from step(project, 1, "application", "report scenarios/runs/errors")
    yield from files("scenarios", project.folder / "scenarios")


def without_times(baseline):
    """Returns the text of a baseline without the metrics that depend on the machine's load."""
    content = json.loads(baseline.read_text())
    for row in content["rows"]:
        for result in row["runs"]:
            result.update(dict.fromkeys(["rto", "rpo", "availability", "latency"]))
    return json.dumps(content)


def settings(project):
    yield from step(project, 1, "vary", f"{VARY} --output vary", has_stable_values=True)
    baseline = project.folder / "vary" / "baseline.json"
    yield from fields("baseline.json", json.loads(baseline.read_text()), has_stable_values=True)
    project.write({"known.json": without_times(baseline)})
    yield from step(project, 0, "set-baseline", f"{VARY} --baseline known.json --output again")


def search(project):
    (project.folder / ".atoll").mkdir(exist_ok=True)
    interrupt(project, SEARCH, "search/report.json", lambda report: report["search"]["failure"])
    # Shrinking takes minutes, so the search continues as if its first two runs had taken an hour.
    journal = project.folder / "search" / "runs" / "schedules" / "search.json"
    progress = {"spent": 3600 * 10**9, "batchSizes": [1, 1]}
    journal.write_text(json.dumps(json.loads(journal.read_text()) | progress))
    yield from step(project, 1, "search", SEARCH)
    yield from files("search", project.folder / "search")
    yield from (entry("run file", "search", path.name) for path in project.folder.glob("*-seed-*"))


PARTS = (
    search,
    application,
    scenarios,
    journey,
    answers,
    trials,
    settings,
    simulations,
    demos_and_drafts,
)


def observe_part(part):
    with tempfile.TemporaryDirectory(prefix="atoll-test-") as folder:
        return set(part(copy_sources(Project(folder))))


def observe():
    # Real runs mostly wait for their steps, so two parts run side by side.
    with ThreadPoolExecutor(2) as pool:
        return set().union(*pool.map(observe_part, PARTS))
