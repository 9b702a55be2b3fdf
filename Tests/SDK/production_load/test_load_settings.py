"""Settings of load that cannot run are refused with their line."""

import subprocess

import pytest
from conftest import BINARY

pytestmark = pytest.mark.computes

FILE = """\
regions: [us-east-1, eu-west-1]
production: 1200/s
services:
  api:
    command: python3 api.py
    capacity: 1000/s
  worker: python3 worker.py
router: api
customers:
  journey: [call: PUT /orders]
steps:
  - {at: 3s, do: surge x2 for 5s}
expect: [goodput > 90%, attempts < 1.5, recovered < 10s after heal]
"""
CAPACITY = "    capacity: 1000/s\n"
JOURNEY = "  journey: [call: PUT /orders]\n"


def check(place, text, *options):
    (place / "app.yaml").write_text(text)
    command = [BINARY, "run", "app.yaml", "--check", *options]
    done = subprocess.run(command, cwd=place, capture_output=True, text=True, timeout=60)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


@pytest.mark.parametrize("rate", ["1200/s", "1,200/s", "1200", "1200 /s"])
def test_spellings_of_a_rate(tmp_path, rate):
    assert check(tmp_path, FILE.replace("1200/s", rate))[0] == 0


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("1200/s", "0/s", "app.yaml:2: production is"),
        ("1200/s", "-5/s", "app.yaml:2: production is"),
        ("1200/s", "1,2/s", "app.yaml:2: production is"),
        ("1200/s", "1200/m", "app.yaml:2: production is"),
        ("1200/s", "5/s", "app.yaml:2: production is below the run's own 10/s"),
        ("1200/s", "9000/s", "app.yaml:6: each call would stand for 900, which is too coarse"),
        ("1000/s", "0/s", "app.yaml:6: capacity is"),
        ("1000/s", "100/s", "raise the customers' rate to 24/s"),
        ("1000/s", "{us-east-1: 1000/s}", "app.yaml:6: capacity has no rate for eu-west-1"),
        (CAPACITY, CAPACITY + "    shed: 50ms\n", "raise the customers' rate to 24/s"),
        (CAPACITY, "    shed: 50ms\n", "app.yaml:6: shed needs a capacity"),
        ("python3 worker.py", "{command: w, capacity: 5/s}", "app.yaml:7: capacity is a queue"),
        (JOURNEY, JOURNEY + "  retry-budget: ten\n", "app.yaml:11: retry-budget is"),
        ("customers:\n" + JOURNEY, "program: locust\n", "needs a journey, a probe or a load"),
        ("router: api", "router: api\ncapacity: x0.01", "app.yaml:2: production sets the tables'"),
        ("x2", "x0", "app.yaml:12: do: write surge x3 for 10s"),
        ("x2", "xnan", "app.yaml:12: do: write surge x3 for 10s"),
        ("x2", "x60", "needs over 500 journeys a second"),
        ("attempts < 1.5", "attempts < 5s", "has the wrong unit for attempts"),
    ],
)
def test_a_setting_is_refused(tmp_path, old, new, message):
    code, output = check(tmp_path, FILE.replace(old, new))
    assert code == 2 and message in output


def test_headroom_needs_production(tmp_path):
    code, output = check(tmp_path, FILE.replace("production: 1200/s\n", ""), "--headroom")
    assert code == 2 and "--headroom needs the rate of production" in output
