"""The page of a saved `--all-orders` report, and the commands that cannot use such a report."""

import json

import chromium
import pytest
from report_page import report_page

from experiments.test_report_views import atoll

browser = chromium.browser
REGIONS = ["us-east-1", "eu-west-1"]
MARKUP = "<img src=x onerror=alert(1)></script>"


def call(customer, **members):
    region = REGIONS["AB".index(customer)]
    write = {"operation": "PutItem", "table": "users", "key": "name-7", "isWrite": True}
    return {
        "customer": customer, "region": region, "request": 'POST /users {"name":"name-7"}',
        "status": 201, "body": "", "isResponseLost": False, "isFinal": False,
        "requests": [write | {"region": region}],
    } | members  # fmt: skip


def finding(trial, kind, anomaly, calls):
    events = [
        {"kind": "write", "region": 0, "id": "0", "label": "A1: 201"},
        {"kind": "write", "region": 1, "id": "1", "label": "B1: 201"},
        {"kind": "deliver", "region": 0, "id": "1", "label": "", "winner": "1", "loser": "0"},
    ]
    return {
        "trial": trial, "trials": [trial], "title": "two customers in two regions", "class": kind,
        "anomaly": anomaly, "calls": calls, "events": events, "fix": "Use one region.",
        "observations": ["Both regions changed users name-7 before replication."],
        "command": f"atoll run shop.yaml --all-orders --trial {trial}",
    }  # fmt: skip


def trial(name, result, **members):
    return {"name": name, "kind": name.split("-")[0], "title": "order", "result": result} | members


def make_report():
    final = call("A", request="GET /users/name-7", status=200, isFinal=True, requests=[])
    final |= {"body": MARKUP, "difference": f"$.owner is {MARKUP}", "oneCopy": "x" * 120}
    stale = call("A", request="GET /users/name-7", status=404, oneCopy="200")
    calls = [call("A"), call("B", oneCopy="409"), final]
    return {
        "format": 1, "revision": 2, "name": "shop", "title": "shop", "regions": REGIONS,
        "startedAt": "2026-01-01T00:00:00Z", "expectations": [], "figures": [],
        "verdict": "broken", "reason": "1 of 4 trials gives a result that one copy never gives",
        "repeat": ["atoll run shop.yaml --all-orders"],
        "trials": [
            trial("plain-1", "held"),
            trial("move-1", "held", finding="move-1"),
            trial("race-1", "notApplicable", reason="the call made one request"),
            trial("rivals-1", "broken", finding="rivals-1"),
        ],
        "findings": [
            finding("rivals-1", "lasting", "two winners", calls),
            finding("move-1", "transient", "read your writes", [call("A"), stale]),
        ],
    }  # fmt: skip


def save(folder, report):
    run = folder / "atoll" / "runs" / "shop-1"
    run.mkdir(parents=True)
    (run / "report.json").write_text(json.dumps(report))
    return atoll(folder, "report", "shop-1")


def test_the_page_has_the_findings_and_then_the_trials(tmp_path, browser):
    assert save(tmp_path, make_report()).returncode == 1
    with report_page(browser, tmp_path, "shop-1") as page:
        assert page.open_sections == ["Two winners", "Trials"]
        page.shows("409", MARKUP, "A1: 201 lost", "--trial rivals-1", "1 FAIL, 2 PASS, 1 N/A")
        page.check_layout()
        page.check()
        titles = ["Two winners", "Read your writes", "Trials", "Run it again"]
        assert page.open_sections == [*titles, "Versions and settings"]
        # The events have no timestamps, so the diagram must not compare any.
        assert "1 ms" not in page.text and page.tab.locator("img").count() == 0


def test_a_run_that_stopped_early_has_no_empty_section(tmp_path, browser):
    report = make_report() | {"verdict": "undecided", "trials": [], "findings": []}
    assert save(tmp_path, report).returncode == 2
    with report_page(browser, tmp_path, "shop-1") as page:
        page.check_layout()
        assert page.open_sections == ["Run it again", "Versions and settings"]


@pytest.mark.parametrize(
    "line",
    [
        "report shop-1 shop-1",
        "replay shop-1",
        "cost shop-1",
        "run lose-a-region --simulate --baseline atoll/runs/shop-1",
    ],
)
def test_a_command_that_needs_a_timed_run_says_so(tmp_path, line):
    save(tmp_path, make_report())
    done = atoll(tmp_path, *line.split())
    assert done.returncode != 0 and "--all-orders" in done.stderr
