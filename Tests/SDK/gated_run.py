"""Runs an experiment one step at a time, so that a test knows when each step began and ended."""

import json
import subprocess
import time

import pytest
from conftest import BINARY, end_with_parent, wait_until

GATE = "touch reached-{0}; until test -e open-{0}; do sleep 0.02; done"


class GatedRun:
    """An `atoll run` on a running cluster that waits for the test before and after each step."""

    def __init__(self, cluster, actions, metrics, beside=(), **keys):
        """The actions `beside` start with the run, and wait for nothing."""
        self.folder, self.gate = cluster.directory, 0
        steps = [{"at": "0s", "run": GATE.format(0)}]
        for number, action in enumerate(actions, 1):
            steps += [{"after": "0s", "do": action}, {"after": "0s", "run": GATE.format(number)}]
        steps += [{"at": "0s", "do": action} for action in beside]
        plan = {"topology": cluster.topology, "steps": steps, "expect": metrics, **keys}
        (self.folder / "gated.yaml").write_text(json.dumps(plan))
        self.process = subprocess.Popen(
            [BINARY, "run", "gated.yaml", "--cluster", cluster.state["name"], "--json"],
            cwd=self.folder,
            env=cluster.environment,
            stdout=subprocess.PIPE,
            preexec_fn=end_with_parent,
        )

    def is_waiting(self):
        assert self.process.poll() is None, self.process.stdout.read()
        return (self.folder / f"reached-{self.gate}").exists()

    def wait(self):
        """Returns a time at which the current step had ended."""
        wait_until(self.is_waiting, 120, f"gate {self.gate}")
        return time.monotonic()

    def advance(self):
        """Starts the next step, and returns a time at which it had not begun."""
        before = self.wait()
        (self.folder / f"open-{self.gate}").touch()
        self.gate += 1
        return before

    def finish(self):
        """Returns the value of each metric, and the whole report."""
        self.advance()
        report = json.loads(self.process.communicate(timeout=200)[0])
        values = [line["value"] for line in report["expectations"]]
        assert None not in values, report["expectations"]
        return values, report


@pytest.fixture
def gated():
    """Starts runs, and kills them if the test fails."""
    runs = []

    def start(*arguments, **keys):
        runs.append(GatedRun(*arguments, **keys))
        return runs[-1]

    yield start
    for run in runs:
        run.process.kill()
        run.process.wait()
