"""Runs the experiments in released/project, which leave the folders of released_runs.py."""

import json
import pathlib
import shlex
import shutil
import signal
import subprocess

from conftest import end_with_parent, wait_until

SOURCES = pathlib.Path(__file__).with_name("released") / "project"
# Each simulation has its exit status and its command.
SIMULATIONS = [
    (0, "run load.yaml --simulate"),
    (1, 'run load.yaml --seeds 1..2 --no-shrink --expect "rto < 1s"'),
    (0, 'run load.yaml --simulate --set "fault=partition us-east-1 rest --for 2s"'),
    (1, "run failback.yaml --simulate --no-shrink"),
    (1, "run modes.yaml --simulate --no-shrink"),
    (0, "run cache.yaml --simulate"),
    (0, "run load.yaml --simulate --baseline .atoll/runs/load-1/report.json"),
    (1, 'run load.yaml --simulate --no-shrink --set "fault=region-down us-east-1 --for 9s"'),
]
VARY = "run audit.yaml --vary AUDIT=true,false --jobs 2"
SEARCH = "run search.yaml --scenarios random --seed 1 --jobs 1 --output search"


def copy_sources(project):
    shutil.copytree(SOURCES, project.folder, dirs_exist_ok=True)
    return project


def run(project, line, status):
    """Returns a command's JSON."""
    done = project.atoll(*shlex.split(line), "--json")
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


def simulations(project):
    for status, line in SIMULATIONS:
        run(project, line, status)


def application(project):
    run(project, "run app.yaml", 1)


def journey(project):
    run(project, "run journey.yaml", 1)


def answers(project):
    run(project, "run answers.yaml", 1)


def scenarios(project):
    line = "run app.yaml --scenarios errors.yaml --set AUDIT=true --jobs 2 --output scenarios"
    run(project, line, 1)


def without_times(baseline):
    """Returns the text of a baseline without the metrics that depend on the machine's load."""
    content = json.loads(baseline.read_text())
    for row in content["rows"]:
        for result in row["runs"]:
            result.update(dict.fromkeys(["rto", "rpo", "availability", "latency"]))
    return json.dumps(content)


def settings(project):
    run(project, f"{VARY} --output vary", 1)


def search(project):
    (project.folder / ".atoll").mkdir(exist_ok=True)
    interrupt(project, SEARCH, "search/report.json", lambda report: report["search"]["failure"])
    # Shrinking takes minutes, so the search continues as if its first two runs had taken an hour.
    journal = project.folder / "search" / "runs" / "schedules" / "search.json"
    progress = {"spent": 3600 * 10**9, "batchSizes": [1, 1]}
    journal.write_text(json.dumps(json.loads(journal.read_text()) | progress))
    run(project, SEARCH, 1)
