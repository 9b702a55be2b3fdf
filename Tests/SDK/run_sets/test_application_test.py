"""`atoll test`: its early findings, its sign-off, and its end at Ctrl-C."""

import json
import signal
import subprocess
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest
from applications.test_all_orders import NAMES, describe
from chromium import Page, browser  # noqa: F401
from conftest import BINARY, wait_until
from experiments.test_run import environment

ROUTER = {"service": "api", "health": "/likes", "interval": "1s", "threshold": 2, "ttl": "1s"}
MARKUP = "<img src=x>"


def write(place, **keys):
    customers = {"journey": NAMES, "regions": "all", "rate": "4/s"}
    text = describe(place, NAMES, **{"router": ROUTER, "customers": customers} | keys)
    (place / "atoll.yaml").write_text(text)


def start(place, *options):
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    line = [BINARY, "test", "--output", place / "atoll" / "out", *options]
    return subprocess.Popen(line, cwd=place, env=environment(place), **pipes)


def processes_in(place):
    def is_inside(process):
        try:
            return (process / "cwd").readlink().is_relative_to(place)
        except OSError:
            return False

    return [process for process in Path("/proc").glob("[0-9]*") if is_inside(process)]


@pytest.mark.release
def test_ctrl_c_after_the_first_finding_gives_the_report_so_far(tmp_path, browser):  # noqa: F811
    write(tmp_path, title=MARKUP)
    git = ["git", "-c", "user.name=a", "-c", "user.email=a@example.com", "-C", tmp_path]
    for words in ["init -q", "add atoll.yaml", "commit -qm first"]:
        subprocess.run([*git, *words.split()], check=True)
    commit = subprocess.check_output([*git, "rev-parse", "HEAD"], text=True)[:12]
    with start(tmp_path, "--jobs", "2", "--json") as test:
        first = next(line for line in test.stderr if "FAIL" in line)
        test.send_signal(signal.SIGINT)
        output, _ = test.communicate(timeout=120)
    report = json.loads(output)
    assert "two winners (all-orders)" in first and test.returncode == 1
    wait_until(lambda: not processes_in(tmp_path), what="no process is left")
    finding = report["findings"][0]
    assert (
        "to one region" in finding["fix"] and "--all-orders --trial rivals-" in finding["command"]
    )
    assert any(gap["text"].startswith("NOT RUN") for gap in report["notTested"])
    assert any("production" in (gap["advice"] or "") for gap in report["notTested"])

    folder = tmp_path / "atoll" / "out"
    failures = ET.parse(folder / "junit.xml").findall(".//failure")
    assert any(finding["fix"] in failure.text for failure in failures)
    page = Page(browser, (folder / "report.html").as_uri())
    page.shows("Objectives", "1. two winners", commit, "What was not tested", MARKUP)
    for width in (390, 1280):
        page.tab.set_viewport_size({"width": width, "height": 800})
        assert page.tab.evaluate("document.documentElement.scrollWidth") <= width
    assert page.tab.locator("img").count() == 0
    page.check()


@pytest.mark.parametrize(
    "keys, options, message",
    [
        (None, [], "atoll init"),
        ({"services": {}, "router": None, "customers": None}, [], "atoll.yaml"),
        ({}, ["--baseline", "absent.json"], "absent.json does not exist"),
        ({}, ["--set", "speed=1"], "unknown parameter"),
        ({"consistency": "both", "regions": ["us-east-1", "us-east-2", "eu-west-1"]}, [], "single"),
    ],
)
def test_a_mistake_is_refused_before_anything_starts(tmp_path, keys, options, message):
    if keys is not None:
        write(tmp_path, **keys)
    with start(tmp_path, *options) as test:
        _, error = test.communicate(timeout=60)
    assert test.returncode == 2 and message in error
    assert not (tmp_path / "atoll" / "out").exists()


def test_an_application_that_does_not_start_ends_the_test(tmp_path):
    write(tmp_path, services={"api": {"command": "exit 7"}})
    with start(tmp_path, "--jobs", "2") as test:
        output, _ = test.communicate(timeout=300)
    assert test.returncode == 2 and "did not start: it exited (exit 7)" in " ".join(output.split())
    assert "beside other runs" not in output
    # Only the run without faults and its neighbors have been tried.
    assert len(list(tmp_path.glob("atoll/out/runs/*/output.log"))) < 10


@pytest.mark.release
def test_a_baseline_accepts_the_findings_of_a_whole_test_with_production(tmp_path):
    # The flaw is a health check that only reads. A race would fail other rows in each test.
    journey = ["POST /names/name{n}/{n}", {"call": "GET /items/name{n}", "recheck": True}]
    write(
        tmp_path,
        customers={"journey": journey, "regions": "all", "rate": "4/s"},
        production="400/s",
        services={
            "api": {
                **json.loads(describe(tmp_path, NAMES))["services"]["api"],
                "capacity": "4000/s",
            }
        },
    )
    with start(tmp_path, "--json") as test:
        report = json.loads(test.communicate(timeout=1800)[0])
    assert test.returncode == 1 and "writes-fail" in json.dumps(report["findings"])
    assert report["headroom"]["limit"] > 400
    assert {row["name"] for row in report["rows"]} > {"all-orders", "short-outage", "headroom"}
    baseline = tmp_path / "atoll" / "baseline.json"
    (tmp_path / "atoll" / "out" / "baseline.json").rename(baseline)
    with start(tmp_path, "--json", "--baseline", baseline) as test:
        again = json.loads(test.communicate(timeout=1800)[0])
    assert (test.returncode, again["verdict"]) == (0, "broken"), again["baseline"]
    assert [one["name"] for one in again["findings"]] == [one["name"] for one in report["findings"]]
