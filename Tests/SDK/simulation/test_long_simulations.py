"""Long simulations show progress, stop on a signal, and have limits."""

import json
import os
import pty
import select
import signal
import subprocess

import pytest
from conftest import BINARY, wait_until
from experiments.test_run import environment

EXPERIMENT = """
topology: two-small
load: {{us-east-1: {rate}/s}}
steps: [{{at: 1s, fault: partition us-east-1 eu-west-1 --for {duration}}}]
expect: [{expectation}]
"""


@pytest.fixture
def start(tmp_path):
    """Starts a command with a terminal as its stderr, and waits until it shows a text there."""
    processes = []
    terminal, device = pty.openpty()

    def start(line, until, duration="20h", expectation="lost = 0"):
        text = EXPERIMENT.format(rate=20, duration=duration, expectation=expectation)
        (tmp_path / "x.yaml").write_text(text)
        process = subprocess.Popen(
            [BINARY, *line.split()],
            cwd=tmp_path,
            env=environment(tmp_path),
            stdout=subprocess.PIPE,
            stderr=device,
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        )
        processes.append(process)
        shown = bytearray()

        def is_shown():
            while select.select([terminal], [], [], 0)[0]:
                shown.extend(os.read(terminal, 4096))
            return until.encode() in shown

        wait_until(is_shown, 60, until)
        return process

    yield start
    for process in processes:
        process.kill()
        process.communicate()
    os.close(terminal)
    os.close(device)


@pytest.mark.parametrize(
    "line, number",
    [
        ("run x.yaml --simulate", signal.SIGINT),
        ("run x.yaml --seeds 1..2", signal.SIGTERM),
        ("sim two-small --for 20h", signal.SIGINT),
    ],
)
def test_the_first_seed_shows_progress_and_stops_on_a_signal(start, line, number):
    process = start(line, until="of 20h 0m (")
    process.send_signal(number)
    assert process.wait(30) == -number


def test_an_interrupted_series_reports_its_finished_seeds_without_shrinking(start, tmp_path):
    line = "run x.yaml --seeds 1..99999 --json"
    process = start(line, until="seed 2: FAIL", duration="1s", expectation="lost > 0")
    process.send_signal(signal.SIGTERM)
    report = json.loads(process.communicate(timeout=60)[0])
    assert process.returncode == 1 and report["isInterrupted"]
    assert 2 <= len(report["runs"]) < 99999
    assert not list(tmp_path.rglob("seed-*.json"))


@pytest.mark.parametrize(
    "rate, duration, limit",
    [
        (1, "1000d", "at most one year"),
        (1, "100d", "at most 720h"),
        (5000, "2h", "at most 20,000,000"),
    ],
)
def test_an_experiment_that_is_too_long_is_rejected(tmp_path, rate, duration, limit):
    text = EXPERIMENT.format(rate=rate, duration=duration, expectation="lost = 0")
    (tmp_path / "x.yaml").write_text(text)
    done = subprocess.run(
        [BINARY, "run", "x.yaml", "--simulate"],
        cwd=tmp_path,
        env=environment(tmp_path),
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert done.returncode == 2 and limit in done.stderr, done.stderr
